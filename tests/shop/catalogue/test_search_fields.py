"""An item's filter values, and its texts for search engines."""

import pytest

from cartnet.base.errors import ApiError
from tests.shop.market import Market

FIELDS = {"filter_values": ["Colour:Red"], "seo_title": "Oak", "seo_description": "Buy"}
EMPTY = {"filter_values": [], "seo_title": "", "seo_description": ""}


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def staff(market, call, **args):
    return market.ask(call, market.operator, **args)


def change_directly(market, batch, change):
    staff(market, "change_item", item="A", **change)


def change_in_bulk(market, batch, change):
    staff(market, "change_items", items=[{"ids": ["A"], **change}])


def import_at_once(market, batch, change):
    staff(market, "stage_items", batch=batch, part=0, items=[{"item": "A", **change}])
    staff(market, "import_items", batch=batch, parts=1)


def import_as_job(market, batch, change):
    items = [{"item": "A", **change}]
    staff(market, "begin_import", batch=batch)
    staff(market, "add_import_items", batch=batch, part=0, items=items)
    staff(market, "commit_import", batch=batch, count=1)


WRITES = [change_directly, change_in_bulk, import_at_once, import_as_job]


@pytest.mark.parametrize("write", WRITES)
def test_a_change_keeps_the_fields_that_it_omits(market, write):
    oak = {"description": "Oak", "description_markdown": "*Oak*"}
    steps = [
        (FIELDS, FIELDS),
        (oak, FIELDS | oak),
        ({"seo_title": "Elm"}, FIELDS | oak | {"seo_title": "Elm"}),
        ({"description": ""}, FIELDS | {"seo_title": "Elm"}),
        ({"seo_title": "", "filter_values": []}, {"seo_description": "Buy"}),
        (EMPTY, {}),
    ]
    for number, (change, expected) in enumerate(steps):
        write(market, f"b{number}", change)
        for _ in ("before a merge", "after it"):
            item = market.ask("get_item", item="A")
            assert {
                name: item[name] for name in item.keys() & (FIELDS | oak)
            } == expected
            market.run(2)


def test_the_texts_are_not_in_the_inventory(market):
    change_directly(market, "", FIELDS)

    item = market.ask("get_inventory")["items"][0]

    assert item.keys() & FIELDS == {"filter_values"}


@pytest.mark.parametrize("name", FIELDS)
def test_first_page_of_items_tells_an_export_about_the_columns(market, name):
    change_directly(market, "", {name: FIELDS[name]})
    assert staff(market, "list_items")["has_search_fields"]

    staff(market, "remove_item", item="A")

    assert "has_search_fields" not in staff(market, "list_items")


@pytest.mark.parametrize(
    "change",
    [
        *({"filter_values": [each]} for each in ("Red", " :Red", "Colour: ", "a:b\nc")),
        {"filter_values": ["a:" + "b" * 99]},
        {"filter_values": [f"Size:{number}" for number in range(11)]},
        {"filter_values": [f"{number}:{'椅' * 98}" for number in range(3)]},
        {"seo_title": "a" * 201},
        {"seo_description": "a\nb"},
    ],
)
def test_invalid_values_are_refused_by_name(market, change):
    with pytest.raises(ApiError, match=next(iter(change))):
        change_directly(market, "", change)
