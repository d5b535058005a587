"""Lists as small shops keep them are read correctly, or else get a warning."""

from __future__ import annotations

import pytest

from cartnet.shop.catalogue.spreadsheets.columns.headers import parse_column_map
from cartnet.shop.catalogue.spreadsheets.fields.context import ImportOptions
from tests.shop.catalogue.spreadsheets.files import items, parse, workbook

TWO_TABLES = "Alfajor;$ 1.200;Agua;$ 900\nChicle;$ 350;Soda;$ 700\n"


def options(columns=""):
    return ImportOptions(parse_column_map(columns) if columns else {}, prices="whole")


def warnings(data, columns=""):
    return [each.text for each in parse(data, options(columns)).notices if each.warning]


@pytest.mark.parametrize(
    ("header", "columns", "read"),
    [
        ("Producto;Precio;Producto;Precio\n", "", "only name=C,price=D was read"),
        ("Producto;Precio;Artículo;Valor\n", "", "only name=A,price=B was read"),
        ("Producto;Precio;;\n", "", "only name=A,price=B was read"),
        ("Producto;Precio;Bebidas;Precio\n", "", "which mixes two of them"),
        ("Dulces;$;Bebidas;$\n", "name=A,price=B", "only name=A,price=B was read"),
        ("", "name=A,price=B", "only name=A,price=B was read"),
        ("", "name=C,price=D", "only name=C,price=D was read"),
    ],
)
def test_tables_side_by_side_get_one_warning_with_their_columns(header, columns, read):
    (warning,) = warnings(header + TWO_TABLES, columns)

    assert read in warning
    assert warning.endswith(
        'name=A,price=B, beginning with "Alfajor"; name=C,price=D, beginning with'
        ' "Agua".'
    )


def test_suggested_columns_hold_the_prices_and_not_the_costs():
    text = "Name,Cost,Price,Name,Cost,Price\nMug,1.00,2.00,Jug,3.00,4.00\n"
    (warning,) = warnings(text)
    assert "name=A,price=C" in warning


def test_pack_with_its_price_is_no_further_table():
    text = "Name,Price,Pack,Case Price\nMug,1.50,case of 12,16\nJug,2.50,box of 6,14\n"
    (warning,) = warnings(text)
    assert '"Case Price" ("16" in row 2)' in warning


def test_three_tables_with_gaps_and_codes():
    rows = [
        [1, "Rose", 2.5, None, 3, "Tulip", 1.5, None, 5, "Fern", 4.5],
        [2, "Lily", 3.5, None, 4, "Daisy", 1.25],
    ]
    (warning,) = warnings(workbook({"List": rows}), "id=A,name=B,price=C")
    assert "name=F,price=G" in warning
    assert "name=J,price=K" in warning


@pytest.mark.parametrize(
    ("columns", "expected"),
    [("name=B,price=C", ("m", "Mug", 150)), ("name=E,price=F", ("j", "Jug", 250))],
)
def test_columns_with_repeated_titles_follow_the_chosen_table(columns, expected):
    text = "SKU,Name,Price,SKU,Name,Price\nm,Mug,1.50,j,Jug,2.50\n"
    (item,) = items(text, options(columns))
    assert (item.item, item.name, item.price) == expected


@pytest.mark.parametrize(
    "text",
    [
        "Producto;Costo;Precio\nAlfajor;800;1.200\nChicle;200;$ 350\n",
        "Name,Price,Supplier,Cost\nMug,5.00,Acme,3.00\nJug,7.00,Bolt,4.00\n",
        "Name,Price,Colour,Weight\nMug,5.00,Red,300\nJug,7.00,Blue,900\n",
        ",Name,Price\n1,Mug,5.00\n2,Jug,7.00\n",
        "Name,Price\nPen,1.50\nDesk,350\nChair,120\n",
    ],
)
def test_ordinary_lists_get_no_warning(text):
    assert warnings(text) == []


@pytest.mark.parametrize(
    ("text", "warning"),
    [
        ("Producto;Precio;Kiosco\nPan;800;1200\nSal;200;350\n", 'C ("Kiosco") was'),
        ("Producto;Precio;Venta\nPan;800;1200\n", '"Venta" ("1200" in row 2)'),
        ("Producto,Precio,\nPan,1,200\nSal,350,\n", "column C was ignored"),
        ("Producto,Precio\nPan,1.2\nSal,350\nTé,800\n", "If it means thousands"),
        ("Producto;Precio (caja)\nPan;800\n", "customers pay for one item"),
        ("Producto;Precio (costo)\nPan;800\n", "customers pay for one item"),
        ("Producto;Precio (sin IVA)\nPan;800\n", "prices without tax"),
        ("Precios + IVA\nProducto;Precio\nPan;800\n", "no tax was added"),
        ("Producto;Precio\nHuevos;800 DOC\n", "may be a unit: huevos"),
        ("Producto;Unidad;Precio\nQueso;kg;800\nPan;u;90\n", "(name_suffix): queso"),
        ("Producto;Precio;Obs\nPan;800;SIN STOCK\nSal;90;\n", "not available: pan"),
        ("Producto;Precio\nPan (agotado);800\n", "not available: pan"),
        ("Producto;Precio\nCola;800\nidem light;900\n", "ditto mark, which was kept"),
        ("Artículo;Detalle;Precio\n101;Pan;800\n102;Sal;90\n", "like article numbers"),
    ],
)
def test_doubtful_lists_get_one_warning(text, warning):
    (found,) = warnings(text)
    assert warning in found


def test_thousands_that_a_workbook_stores_as_a_fraction_get_a_warning():
    rows = [["Producto", "Precio"], ["Pan", 1.25], ["Sal", 350], ["Vino", "$ 4.500"]]
    (warning,) = warnings(workbook({"Lista": rows}))
    assert warning.startswith('"1.25" in row 2')


def test_ditto_marks_stand_for_the_cell_above():
    text = (
        "Código;Producto;Tamaño;Categoría;Precio\n1;Cola;1 l;Bebidas;$ 1.200\n"
        '2;"""";2 l;-"-;$ 2.000\n3;ídem;3 l;〃;2.800\n'
    )

    found = items(text, options("name_suffix=Tamaño"))

    assert [(each.name, each.category, each.price) for each in found] == [
        ("Cola 1 l", "Bebidas", 120_000),
        ("Cola 2 l", "Bebidas", 200_000),
        ("Cola 3 l", "Bebidas", 280_000),
    ]
