"""The remarks, headings and styles around the products of a price list."""

import io
import zipfile

import pytest

from cartnet.importer.fields.columns.headers import parse_column_map
from cartnet.importer.fields.context import ImportOptions
from tests.importer.files import (
    csv_text,
    excel,
    items,
    parse,
    workbook,
)

WITH_UNIT = ImportOptions(parse_column_map("name_suffix=Unit"))
WITH_HEADINGS = ImportOptions(heading_categories=True)


def warnings(data: bytes | str, options: ImportOptions | None = None) -> str:
    return "\n".join(each.text for each in parse(data, options).notices if each.warning)


def priced(cell: str) -> str:
    return csv_text([["Name", "Retail price"], ["Mug", cell]])


@pytest.mark.parametrize(
    ("cell", "price"),
    [("P5800 / pc", 580_000), ("48.21 DPCO", 4821), ("nur 1.200,50 €", 120_050)],
)
def test_text_beside_a_price_is_quoted_in_a_warning(cell: str, price: int) -> None:
    assert items(priced(cell))[0].price == price
    assert f'"{cell}" in row 2' in warnings(priced(cell))


@pytest.mark.parametrize(
    "cell",
    [
        "5k",
        "5 тыс.",
        "5 mil",
        "5%",
        "50p",
        "5 dollars",
        "4 mm",
        "795/10T",
        *("1-year warranty", "13o", "8O", "OOOO<100"),
    ],
)
def test_text_that_changes_a_price_is_an_error_with_a_remedy(cell: str) -> None:
    (error,) = parse(priced(cell)).errors.first
    assert "write only the amount" in error.reason


def test_text_beside_a_price_does_not_hide_a_foreign_currency() -> None:
    assert parse(priced("5 USD special"), currency="EUR").file_error


@pytest.mark.parametrize("options", [None, WITH_UNIT])
def test_percentage_gets_a_warning(options: ImportOptions | None) -> None:
    data = "Name,Unit,Price\nWool 100 %,pc,9.50\nDelivery,%,7\n"
    (line,) = (each for each in warnings(data, options).split("\n") if "is %" in each)
    assert "Delivery" in line
    assert "Wool" not in line


@pytest.mark.parametrize(
    ("remark", "is_legend"),
    [
        ("Cellules grisées : épuisé", True),
        ("Items in red are sold out", True),
        ("Red wines", False),
    ],
)
def test_legend_of_colours_gets_a_warning(remark: str, is_legend: bool) -> None:
    table = "Name,Price\nMug in red,9.50\n"
    for data in (f"{remark},\n{table}", f"{table}{remark},\n"):
        assert ("cannot see colours" in warnings(data)) == is_legend


def test_struck_out_row_gets_a_warning() -> None:
    row = (
        '<row r="3"><c r="A3" s="1" t="inlineStr"><is><t>Jug</t></is></c>'
        '<c r="B3"><v>4.5</v></c></row>'
    )
    file = io.BytesIO(excel([["Name", "Price"], ["Mug", "9.50"]], more=row))
    with zipfile.ZipFile(file, "a") as parts:
        parts.writestr(
            "xl/styles.xml",
            "<styleSheet><fonts><font/><font><strike/></font></fonts><cellXfs>"
            '<xf fontId="0"/><xf fontId="1"/></cellXfs></styleSheet>',
        )
    assert warnings(file.getvalue()).endswith("leave out their rows: Jug (row 3)")


def test_headings_above_the_header_and_beside_the_names() -> None:
    rows: list[list[object]] = [
        ["Mugs"],
        ["Supplier", "Name", "Price"],
        [None, "Mug", 9.5],
        ["Jugs", None, "(each)"],
        ["All of these are thrown by hand, and so no two of them are quite alike."],
        [None, "Jug", 4.5],
        ["Acme"],
        [None, "Big jug", 6.5],
        [None, "Huge jug", 8.5],
    ]
    data = workbook({"S": rows}, merged=["A7:A8"])
    found = [each.category for each in items(data, WITH_HEADINGS)]
    assert found == ["Mugs", "Jugs", "Jugs", "Jugs"]


def test_addition_to_the_name_survives_and_makes_no_product() -> None:
    data = f"Name,Unit,Price\n{'long ' * 100},m2,9.50\n,of measure,net\n"
    (item,) = items(data, WITH_UNIT)
    assert str(item.name).endswith("… m2")
    assert "no name" not in warnings(data)


@pytest.mark.parametrize("prices", [(620, 50), (12.47, 6.4, 60, 72)])
def test_ordinary_prices_in_a_workbook_get_no_warning(prices: list[float]) -> None:
    rows = [[f"Mug {price}", price] for price in prices]
    assert warnings(workbook({"S": [["Name", "Price"], *rows]})) == ""


def test_hyphenated_title_below_many_empty_rows() -> None:
    rows = [["Наименование работ", "Рекомендо-\nвана ціна"], ["Mug", "9.50"]]
    assert items(excel(rows, above=60))[0].price == 950
