"""The cells of suppliers' price lists are read rightly, or with a warning."""

from decimal import Decimal

import pytest

from cartnet.importer.fields.columns.headers import parse_column_map
from cartnet.importer.fields.context import ImportOptions
from tests.importer.files import (
    by_row,
    csv_text,
    excel,
    items,
    parse,
)


def mapping(columns: str) -> ImportOptions:
    return ImportOptions(parse_column_map(columns))


def read_cell(title: str, cell: str, field: str) -> tuple[object, str]:
    """Return the field that a cell gives, and the notices; ``!`` marks a warning."""
    rows = [["sku", "name", "Preis", title], ["a", "A", "9,90", cell]]
    if title == "Preis":
        rows = [["sku", "name", title], ["a", "A", cell], ["b", "B", "9,90"]]
    parsed = parse(csv_text(rows, ";"), currency="EUR")
    assert (parsed.errors.first, parsed.file_error) == ([], None)
    notices = "".join(f"{'!' * each.warning}{each.text}" for each in parsed.notices)
    return getattr(by_row(parsed).get(2), field, "left out"), notices


@pytest.mark.parametrize(
    ("title", "field", "cell", "value", "notice"),
    [
        ("Preis", "price", "12,50 €/St.", 1250, ""),
        ("Preis", "price", "€12.50 each", 1250, ""),
        ("Preis", "price", "12€50", 1250, ""),
        ("Preis", "price", "€ 4,50 cad.", 450, ""),
        ("Preis", "price", "500/-", 50_000, ""),
        ("Preis", "price", "- €", "left out", "!These products were left out"),
        ("Preis", "price", "DA 500", 50_000, ""),
        ("Preis", "price", "12,50 € inkl. 19% MwSt.", 1250, ""),
        ("Preis", "price", "ab 5,–", 500, "!These prices are minimums"),
        ("Preis", "price", "7,90 € / kg", 790, "!These prices are for a unit"),
        ("Preis", "price", "9.90 + VAT", 990, "!These prices are without tax"),
        ("Preis", "price", "9,90*", 990, "!These prices have a footnote"),
        (
            "Preis",
            "price",
            "Preis auf Anfrage",
            "left out",
            "!These products were left out",
        ),
        ("Preis", "price", "P.O.A.", "left out", "!These products were left out"),
        ("Preis", "price", "–", "left out", "!These products were left out"),
        ("Bestand", "stock", "26,00", 26, ""),
        ("Bestand", "stock", "560,79", 560, "The stock of these products was rounded"),
        ("Bestand", "stock", "1.200", 1200, ""),
        ("Bestand", "stock", "26,000", 26, 'Stock such as "26,000"'),
        ("Bestand", "stock", "12 Stk.", 12, ""),
        ("Bestand", "stock", ">100", 100, 'Stock such as ">100"'),
        ("Bestand", "stock", "10+", 10, 'Stock such as ">100"'),
        ("Bestand", "stock", "10-20", 10, 'Stock such as ">100"'),
        ("Bestand", "stock", "< 5", 1, 'Stock such as "<5"'),
        ("Bestand", "stock", "nein", 0, ""),
        ("Bestand", "stock", "nicht lieferbar", 0, ""),
        ("Bestand", "stock", "YOK", 0, ""),
        ("Bestand", "stock", "Нет в наличии", 0, ""),
        ("Bestand", "stock", "在庫なし", 0, ""),
        ("Bestand", "stock", "-", None, ""),
        ("Bestand", "track_stock", "Var", False, "Stock is not tracked"),
        ("Bestand", "track_stock", "I lager", False, "Stock is not tracked"),
        ("Bestand", "track_stock", "ja", False, "Stock is not tracked"),
        ("EAN", "gtin", "'4006381333931", "4006381333931", ""),
        ("EAN", "gtin", "4 006381 333931", "4006381333931", ""),
        ("EAN", "gtin", "4006381333931.0", "4006381333931", ""),
        ("EAN", "gtin", "36000291452", "036000291452", "Leading zeros"),
        ("EAN", "gtin", "4.00638E+12", None, "!GTINs that a spreadsheet"),
        ("EAN", "gtin", "4006381333932", None, "GTINs with a wrong"),
        ("EAN", "gtin", "17", None, "GTINs with a wrong"),
        ("EAN", "gtin", "0", None, ""),
        ("Füllmenge", "net_content", "0,75 L", "0.75 l", ""),
        ("Füllmenge", "net_content", "6 x 33cl", "1980 ml", ""),
        ("Füllmenge", "net_content", "1.000 g", "1000 g", ""),
        ("Füllmenge", "net_content", "1,500 kg", "1.5 kg", ""),
        ("Füllmenge", "net_content", "2,5 m²", "2.5 m2", ""),
        ("Füllmenge (ml)", "net_content", "250", "250 ml", ""),
        ("Füllmenge", "net_content", "250", None, "Net contents"),
        ("Füllmenge", "net_content", "0 g", None, "Net contents"),
        ("Marke", "brand", "Müller &\nSohn", "Müller & Sohn", ""),
        ("visible", "hidden", "SÍ", False, ""),
        ("visible", "hidden", "visible", False, ""),
        ("visible", "hidden", "nej", True, "Hidden"),
        ("visible", "hidden", "Hidden", True, "Hidden"),
        ("visible", "hidden", "", None, "!The column visible is empty"),
        ("sale_price", "price", "7,90", 790, "!These products stay on sale"),
        ("sale_price", "compare_at_price", "7,90", 990, "!These products stay on sale"),
        ("sale_price", "compare_at_price", "", 0, ""),
        ("sale_price", "price", "0", 990, ""),
        ("sale_price", "price", "-", 990, ""),
        ("sale_price", "price", "12", 990, "!The sale price of these products"),
        ("WEIGHT_GRAMS", "weight_grams", "5200", 5200, ""),
        ("Options", "options", "Ask us", None, ""),
    ],
)
def test_cell(title: str, field: str, cell: str, value: object, notice: str) -> None:
    found, notices = read_cell(title, cell, field)
    assert found == value
    assert notices.startswith(notice) if notice else not notices


@pytest.mark.parametrize(
    ("title", "cell"),
    [
        ("price", "5 - 7"),
        ("price", "4.50 / 100 pcs"),
        ("price", "from five"),
        ("price", "from 5 pieces"),
        ("stock", "week 12"),
        ("stock", "<1"),
        ("stock", "x"),
        ("visible", "soon"),
        ("sale_price", "10 %"),
    ],
)
def test_cell_that_must_not_be_guessed(title: str, cell: str) -> None:
    cells = {"id": "a", "name": "A", "price": "1.00", title: cell}

    (error,) = parse(csv_text([list(cells), list(cells.values())])).errors.first

    assert error.column == title
    assert f'"{cell}"' in error.reason


@pytest.mark.parametrize(("title", "has_hint"), [("Bestand", True), ("stock", False)])
def test_hint_for_bad_stock(title: str, has_hint: bool) -> None:
    """cartnet's own column keeps the message of earlier releases."""
    (error,) = parse(f"id,name,price,{title}\na,A,1.00,week 12\n").errors.first
    assert error.reason.endswith("or ignore the stock column") == has_hint


def test_sale_price_leaves_whole_prices_in_cents() -> None:
    [item] = items("id,name,price,sale_price\na,A,500,4.00\n")
    assert (item.price, item.compare_at_price) == (400, 500)


def test_sale_price_needs_a_regular_price() -> None:
    (error,) = parse("id,name,price,sale_price\na,A,,4.00\n").errors.first
    assert "needs the regular price" in error.reason


@pytest.mark.parametrize(
    ("title", "columns"), [("Price", ""), ("Price", "price=C"), ("Netto", "price=C")]
)
def test_whole_prices(title: str, columns: str) -> None:
    rows = [["SKU", "Name", title], ["a", "A", Decimal(35)]]
    options = mapping(columns) if columns else None

    assert items(csv_text(rows), options)[0].price == 3500
    assert items(excel(rows), options)[0].price == 3500


def test_whole_prices_without_a_header() -> None:
    options = ImportOptions(parse_column_map("name=A,price=B"), header_row=0)
    assert items("Stool,35\n", options)[0].price == 3500


def test_prices_with_three_decimals() -> None:
    found = items("id;name;Preis\na;A;1,250\nb;B;0,850\n")
    assert [item.price for item in found] == [125, 85]


def test_numbers_in_a_workbook() -> None:
    numbers = ["4006381333931", "4.9799999", "2.9999999", "36000291452"]
    rows = [
        ["Name", "SKU", "Price", "Stock", "UPC"],
        ["A", *map(Decimal, numbers)],
        ["B", Decimal("1234567890123456"), Decimal(5)],
    ]

    parsed = parse(excel(rows))

    first = by_row(parsed)[2]
    found = first.item, first.price, first.stock, first.gtin
    assert found == ("4006381333931", 498, 3, "036000291452")
    (warning,) = (each.text for each in parsed.notices if each.warning)
    assert "may have changed the last digits" in warning


SHOP = """\
Enlace;Nombre;Talla;Precio;Precio promocional;Stock;SKU;Mostrar en tienda
gorra;Gorra lisa;S;9,500.00;7,900.00;4;G-S;SI
gorra;;M;9,500.00;;2;G-M;
boina;Boina;S;8,000.00;;1;B-S;NO
boina;;M;8,000.00;;1;B-M;
"""


@pytest.mark.parametrize("key", ["group", "handle"])
def test_unknown_shop_with_variants(key: str) -> None:
    columns = f"{key}=Enlace,option=Talla,sale_price=E,visible=Mostrar en tienda"

    found = items(SHOP, mapping(columns))

    assert [
        (i.title or i.group, i.option, i.stock, i.price, i.compare_at_price, i.hidden)
        for i in found
    ] == [
        ("Gorra lisa", "S", 4, 790_000, 950_000, False),
        ("Gorra lisa", "M", 2, 950_000, 0, False),
        ("Boina", "S", 1, 800_000, 0, True),
        ("Boina", "M", 1, 800_000, 0, True),
    ]
    assert len({item.group for item in found}) == 2


def test_empty_name_in_a_group_is_left_unchanged() -> None:
    found = items("id,name,price,group\na,Cap S,1.00,Cap\nb,,2.00,Cap\n")
    assert [(each.name, each.title) for each in found] == [
        ("Cap S", None),
        (None, None),
    ]


def test_ignored_column_of_yes_and_no() -> None:
    warnings = [each.text for each in parse(SHOP).notices if each.warning]
    assert any('"Mostrar en tienda" ("NO" in row 4)' in each for each in warnings)
