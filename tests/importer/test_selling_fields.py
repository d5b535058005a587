"""Pre-order dates, text fields and the order of variants in imports and exports."""

import pytest
from msgspec.structs import replace

from cartnet.importer.writer import CsvExport
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import TextField
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems
from tests.importer.files import (
    changes,
    compare,
    csv_text,
    export_csv,
    items,
    parse,
    read,
)

FIELDS = {
    "preorder_date": "2027-03-31",
    "text_field": TextField("=Name: a | b ", 20, True),
    "variant_position": 2,
}
PLAIN = DescribedItem("ring", "Ring", 900, 5)
RING = replace(PLAIN, **FIELDS)


def test_export_restores_the_fields() -> None:
    data = export_csv([RING], 2)

    assert changes(data, [PLAIN]) == [StagedItem("ring", **FIELDS)]
    assert changes(data, [RING]) == [StagedItem("ring")]
    assert b"preorder_date" not in export_csv([PLAIN], 2)


def test_empty_cells_of_an_export_clear_only_what_is_set() -> None:
    data = CsvExport(2).format(DescribedItems((PLAIN,), None, has_selling_fields=True))
    empty = {name: type(value)() for name, value in FIELDS.items()}

    assert changes(data, [PLAIN]) == [StagedItem("ring")]
    assert changes(data, [RING]) == [StagedItem("ring", **empty)]
    assert "stay on hold" in notices(data)


def test_unedited_cells_do_not_bring_a_preorder_back() -> None:
    data = CsvExport(2, for_editing=True).format(DescribedItems((RING,), None))

    assert changes(data, [PLAIN]) == [StagedItem("ring")]
    moved = data.replace(b'"2"', b'"3"')
    assert changes(moved, [PLAIN]) == [StagedItem("ring", variant_position=3)]


def test_the_digest_settles_a_date_that_a_spreadsheet_made_ambiguous() -> None:
    ring = replace(RING, preorder_date="2027-03-01")
    data = CsvExport(2, for_editing=True).format(DescribedItems((ring,), None))

    (item,) = items(data.replace(b"2027-03-01", b"3/1/2027"))

    assert item.preorder_date == "2027-03-01"


def notices(data: bytes | str) -> str:
    return str([*compare(read(data), [RING])._comparison.notices(has_errors=False)])


def test_written_stock_gets_a_warning() -> None:
    assert "wait in orders" in notices("sku,stock\nring,20\n")
    assert "wait in orders" not in notices("sku,stock\nring,5\n")


@pytest.mark.parametrize("cell", ["2027-03-31 00:00:00", "31.03.27", "3/31/2027"])
def test_cells_as_people_write_them(cell: str) -> None:
    header = "name,price,preorder_date,text_field"
    (item,) = items(f"{header}\nRing,9.00,{cell},Label: A|max_length: 9\n")

    assert (item.preorder_date, item.text_field) == ("2027-03-31", TextField("A", 9))


@pytest.mark.parametrize(
    ("column", "cell"),
    [
        *(
            ("preorder_date", c)
            for c in ("3/4/2027", "2027-02-30", "1999-01-01", "May")
        ),
        ("text_field", "label: Name | max_length: 501"),
        ("text_field", "label: Name | max_length: 9 | required: perhaps"),
        ("text_field", "no"),
        ("text_field", "max_length: 20"),
        *(("variant_position", cell) for cell in ("-1", "first")),
    ],
)
def test_invalid_cells(column: str, cell: str) -> None:
    (error,) = parse(f"name,price,{column}\nRing,9.00,{cell}\n").errors.first

    assert error.column == column


@pytest.mark.parametrize(
    ("values", "known", "positions"),
    [
        ("Fine Espresso Coarse", "", {"Fine": 1, "Espresso": 2, "Coarse": 3}),
        ("Fine Espresso Coarse", "Fine", {}),
        ("Fine Espresso Coarse", "Beans", {}),
        ("S M L", "", {}),
        ("L M S", "", {}),
    ],
)
def test_new_products_keep_the_order_of_their_rows(values, known, positions) -> None:
    header = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price"
    rows = [["c", "Coffee", "Kind", value, value, "9.00"] for value in values.split()]
    shop = [DescribedItem(sku, sku, 900, 1, group="Coffee") for sku in known.split()]

    found = changes(csv_text([header.split(","), *rows]), shop)

    assert {
        e.item: e.variant_position for e in found if e.variant_position
    } == positions
