"""A list has a column for each option, such as one for sizes and one for colours."""

import pytest

from cartnet.importer.fields.columns.headers import parse_column_map
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.plan.report import format_notice
from tests.importer.files import items, parse

CLOTHES = """\
SKU,Name,Size,Colour,Price
s-blue,Shirt,S,Blue,49.90
m-blue,Shirt,M,Blue,49.90
m-red,,M,Red,49.90
scarf,Scarf,,Red,19.00
,,XL,,
cap,Cap,,,25.00
"""


def choose(columns: str) -> ImportOptions:
    return ImportOptions(parse_column_map(columns))


@pytest.mark.parametrize("columns", ["option=Size+Colour", "option=C+column D"])
def test_options_are_named_after_their_columns(columns):
    found = items(CLOTHES, choose(columns))

    assert [(each.name, each.group, each.options) for each in found] == [
        ("Shirt - S / Blue", "Shirt", {"Size": "S", "Colour": "Blue"}),
        ("Shirt - M / Blue", "Shirt", {"Size": "M", "Colour": "Blue"}),
        ("Shirt - M / Red", "Shirt", {"Size": "M", "Colour": "Red"}),
        ("Scarf - Red", "Scarf", {"Colour": "Red"}),
        ("Cap", None, None),
    ]


@pytest.mark.parametrize(
    ("titles", "columns", "item_id", "label"),
    [
        ("Size,Colour", "option=Size", "tee-m", "M"),
        ("Size,Colour", "option=Size,option=Colour", "tee-red", "Red"),
        ("Size+Fit,Colour", "option=Size+Fit", "tee-m", "M"),
        ("Size,", "option=B+C", "tee-m-red", "M / Red"),
        ("Size,Size", "option=B+C", "tee-m-red", "M / Red"),
        ("Size,Colour", "option=B+C,price=D+E", "tee-m-red-price", "M / Red / Price"),
    ],
)
def test_choices_that_give_only_a_label(titles, columns, item_id, label):
    text = f"Name,{titles},Price,Silk\nTee,M,Red,5.00,9.00\n"

    first = items(text, choose(columns))[0]

    assert (first.item, first.option, first.options) == (item_id, label, None)


@pytest.mark.parametrize(
    ("columns", "count"), [("name=B", 1), ("option=D", 2), ("option=C+D", 0)]
)
def test_warnings_suggest_choosing_both_columns(columns, count):
    notices = parse(CLOTHES, choose(columns)).notices

    lines = [line for each in notices for line in format_notice(each)]
    assert sum("option=Size+Colour" in line for line in lines) == count
    assert not any("--columns" in each.text for each in notices)
