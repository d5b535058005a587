"""An item's tax class, weight and shipping flag, in calls and in spreadsheets."""

from collections.abc import Iterator
from typing import Any

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.base.errors import ApiError
from cartnet.importer.fields.context import ImportOptions
from cartnet.shop.api.field_types import WEIGHT_GRAMS_MAX
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import PutItem, StagedItem
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.catalogue.size import CatalogueSize
from cartnet.shop.catalogue.tables import ItemRow
from tests import examples
from tests.importer.files import (
    changes,
    export_csv,
    items,
    parse,
)
from tests.shop.market import Market

BOOK = {"item": "book", "name": "Book", "price": 2000, "stock": 5}
FIELDS: dict[str, Any] = {
    "tax_class": "reduced",
    "weight_grams": 450,
    "requires_shipping": False,
}
CLEARED = {"tax_class": "standard", "weight_grams": 0, "requires_shipping": True}


@pytest.fixture
def market() -> Iterator[Market]:
    market = Market()
    yield market
    market.stop()


def fields_of_book(market: Market) -> dict[str, Any]:
    book = market.ask("get_item", item="book")
    return {name: book[name] for name in FIELDS if name in book}


# --- Calls ---------------------------------------------------------------------------


def test_fields_are_set_kept_and_cleared(market: Market) -> None:
    market.ask("put_item", market.operator, **BOOK, **FIELDS)
    market.ask("put_item", market.operator, **BOOK | {"price": 1900})
    assert fields_of_book(market) == FIELDS

    market.ask("change_item", market.operator, item="book", tax_class="")
    assert fields_of_book(market).keys() == {"weight_grams", "requires_shipping"}

    market.ask("stage_items", market.operator, batch="b", part=0, items=[BOOK | FIELDS])
    market.ask("import_items", market.operator, batch="b", parts=1)
    assert fields_of_book(market) == FIELDS

    market.ask("change_item", market.operator, item="book", **CLEARED)
    assert fields_of_book(market) == {}


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("tax_class", "Reduced"),
        ("tax_class", "x" * 33),
        ("weight_grams", -1),
        ("weight_grams", WEIGHT_GRAMS_MAX + 1),
        ("requires_shipping", "no"),
    ],
)
def test_invalid_values(market: Market, name: str, value: object) -> None:
    with pytest.raises(ApiError, match=f"{name} must be"):
        market.ask("put_item", market.operator, **BOOK, **{name: value})


def test_idempotency_keys(market: Market) -> None:
    """The fields count for a key, but leave the arguments of released keys alone."""
    released = PutItem(None, "k", "A", "Apple", 1, 2, category="Fruit")
    assert released.key_arguments() == ["A", "Apple", 1, 2, {"category": "Fruit"}]

    market.ask("put_item", market.operator, key="k", **BOOK, weight_grams=1)
    with pytest.raises(ApiError, match="key was used before"):
        market.ask("put_item", market.operator, key="k", **BOOK, weight_grams=2)


def test_catalogue_size() -> None:
    """The fields count with their encoded size, and only when they are set."""
    plain = ItemRow("A", "Apple", 1, 1, 0, 0, 1, 0)
    full = msgspec.structs.replace(plain, **FIELDS)
    sizes = [CatalogueSize().with_change(None, row) for row in (plain, full)]
    encoded = [
        msgspec.json.encode(catalogue.to_response(row, None)) for row in (plain, full)
    ]

    assert sizes[0].length == 150 + len('["A","Apple",null,null,null,null]')
    assert sizes[1].length - sizes[0].length == len(encoded[1]) - len(encoded[0])


# --- Spreadsheets --------------------------------------------------------------------


def shipping_and_tax(text: str, options: ImportOptions | None = None) -> list[Any]:
    return [
        (item.tax_class, item.weight_grams, item.requires_shipping)
        for item in items(text, options)
    ]


def described(item_id: str) -> st.SearchStrategy[DescribedItem]:
    return st.builds(
        DescribedItem,
        *map(st.just, (item_id, "Name", 100, 1)),
        tax_class=st.none() | st.sampled_from(["reduced", "-", "007", "1e5", "-1"]),
        weight_grams=st.none() | st.integers(1, WEIGHT_GRAMS_MAX),
        requires_shipping=st.booleans(),
    )


@given(st.tuples(described("x"), described("y")), st.sampled_from([",.", ";,"]))
@examples(40)
def test_export_then_import_changes_nothing(known: Any, signs: str) -> None:
    plan = changes(export_csv(known, 2, *signs), known)
    assert plan == [StagedItem("x"), StagedItem("y")]

    elsewhere = changes(export_csv(known, 2, *signs), [])
    for old, new in zip(known, elsewhere, strict=True):
        assert (new.tax_class, new.weight_grams) == (old.tax_class, old.weight_grams)
        assert new.requires_shipping is (None if old.requires_shipping else False)


def test_export_has_the_released_columns_until_a_field_is_used() -> None:
    header = export_csv([DescribedItem("x", "X", 1, 1)], 2).decode("utf-8-sig")
    assert header.splitlines()[0].replace('"', "") == (
        "id,name,price,stock,description,category,picture,hidden,tax,group,option"
    )


def test_empty_cells_clear_only_in_an_export() -> None:
    known = [DescribedItem("x", "X", 1, 1, **FIELDS)]
    exported = export_csv(known, 2).replace(b'"reduced","450"', b",")

    cleared = changes(exported, known)
    kept = changes("id,name,tax_class,weight_grams\nx,X,,\n", known)

    assert cleared == [StagedItem("x", tax_class="", weight_grams=0)]
    assert kept == [StagedItem("x")]


def test_price_list() -> None:
    text = "id;tax_class;weight_grams;requires_shipping\na;Reduced;1.500;nein\nb;;2;\n"
    assert shipping_and_tax(text) == [("reduced", 1500, False), (None, 2, None)]


def test_invalid_cells_name_their_column() -> None:
    parsed = parse(
        "id,tax_class,weight_grams,requires_shipping\n"
        "a,half price,,\nb,,0.5,\nc,,-1,\nd,,,maybe\n"
    )
    assert [(error.row, error.column) for error in parsed.errors.first] == [
        (2, "tax_class"),
        (3, "weight_grams"),
        (4, "weight_grams"),
        (5, "requires_shipping"),
    ]


def test_shopify() -> None:
    """Fractions of a gram are rounded, and an invalid cell does not reject the file."""
    text = (
        "Handle,Title,Variant Price,Variant Grams,Variant Requires Shipping\n"
        "a,A,1.00,453.592,true\nb,B,1.00,0.0,FALSE\nc,C,1.00,heavy,\n"
    )
    assert shipping_and_tax(text) == [
        (None, 454, True),
        (None, 0, False),
        (None, None, None),
    ]
    assert "Variant Grams were left out" in parse(text).notices[0].text


def test_other_titles_are_read_only_if_mapped() -> None:
    """Release 0.5.0 ignored such columns, whose values cartnet may not accept."""
    text = "id,name,Tax class,Mass (grams)\na,A,Reduced rate,250\n"
    assert shipping_and_tax(text) == [(None, None, None)]

    mapped = ImportOptions({"weight_grams": "Mass (grams)"})
    assert shipping_and_tax(text, mapped) == [(None, 250, None)]
