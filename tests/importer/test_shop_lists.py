"""Lists as small shops keep them are read correctly, or else get a warning."""

import io
import zipfile

import pytest

from cartnet.importer.fields.columns.headers import parse_column_map
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.rows.errors import UnreadableFile
from tests.importer.files import excel, items, parse, workbook

TWO_TABLES = "Alfajor;$ 1.200;Agua;$ 900\nChicle;$ 350;Soda;$ 700\n"


def options(columns=""):
    return ImportOptions(parse_column_map(columns) if columns else {}, prices="whole")


def warnings(data, columns=""):
    return [each.text for each in parse(data, options(columns)).notices if each.warning]


@pytest.mark.parametrize(
    ("header", "columns", "read", "is_proven"),
    [
        ("Producto;Precio;Producto;Precio\n", "", "CD", True),
        ("Producto;Precio;Artículo;Valor\n", "", "AB", False),
        ("Producto;Precio;;\n", "", "AB", False),
        ("Producto;Precio;Bebidas;Precio\n", "", "AD", True),
        ("Producto;Precio;Descripción;Precio\n", "", "AD", True),
        ("Dulces;Neto;Bebidas;Neto\n", "name=A,price=B", "AB", True),
        ("", "name=A,price=B", "AB", False),
        ("", "name=C,price=D", "CD", False),
    ],
)
def test_tables_side_by_side_get_a_warning(header, columns, read, is_proven):
    warning = warnings(header + TWO_TABLES, columns)[0]

    assert f"names in column {read[0]} and the prices in column {read[1]}" in warning
    assert ("mixes two of them" in warning) == (read == "AD")
    assert 'columns A to B, beginning with "Alfajor"' in warning
    assert 'columns C to D, beginning with "Agua"' in warning
    assert ("(names in C, prices in D)" in warning) == is_proven


def test_suggested_columns_hold_the_prices_and_not_the_costs():
    text = "Name,Cost,Price,Name,Cost,Price\nMug,1.00,2.00,Jug,3.00,4.00\n"
    (warning,) = warnings(text)
    assert "names in A, prices in C" in warning


def test_each_table_has_headings_of_its_own():
    text = "Name,Price,Name,Price\nMugs,,Jug,4.00\nMug,1.00,Pots,\nCup,2.00,Pot,5.00\n"
    left = ImportOptions(parse_column_map("name=A,price=B"), heading_categories=True)
    assert [each.category for each in items(text, left)] == ["Mugs", "Mugs"]


def test_name_in_the_neighbouring_column_is_taken_with_a_warning():
    text = ",Name,Price\n1,Lock,5.00\nHandle,,7.00\n"
    assert [each.name for each in items(text)] == ["Lock", "Handle"]
    (warning,) = warnings(text)
    assert warning.endswith("Handle (row 3)")


def test_price_matrix_is_explained():
    text = ",200,210,220,230\n180,61,62,63,64\n190,65,66,67,68\n"
    with pytest.raises(UnreadableFile, match="price matrix"):
        parse(text)
    assert "price matrix" in warnings(text, "name=A,price=B")[0]


def test_products_with_several_prices_are_no_matrix():
    text = "Mug,5,6,7,8\nJug,6,7,8,9\nCup,1,2,3,4\n"
    assert "matrix" not in " ".join(warnings(text, "name=A,price=B"))


@pytest.mark.parametrize(
    ("cells", "prices"),
    [
        ("11=90;1 700=00;12,=;12:-", [1190, 170_000, 1200, 1200]),
        ("11-90;150-00;12.–", [1190, 15_000, 1200]),
        ("12:50;12:50 kr;120 руб. 50 коп.;57=00 за 1 кг", [1250, 1250, 12_050, 5700]),
        ("по запросу;договорная;под заказ;5", [500]),
    ],
)
def test_local_notations_of_prices(cells, prices):
    rows = (f"Item {at};{cell}\n" for at, cell in enumerate(cells.split(";")))
    assert [each.price for each in items(f"Name;Preis\n{''.join(rows)}")] == prices


def test_ranges_are_not_read_as_prices_with_a_dash():
    assert parse("Name;Preis\nMug;10-20\nJug;15-25\n").errors.count == 2


@pytest.mark.parametrize(
    "title",
    [
        "PRIX PUBLIC TTC",
        "Розница",
        "Цена за 1 п.м.",
        "Цена, руб.",
        "Ceny netto od maja",
    ],
)
def test_suppliers_titles(title):
    (item,) = items(f"num. kat.;Name;{title}\n10.01;Mug;5\n")
    assert (item.item, item.price) == ("10.01", 500)


def test_title_with_a_number_does_not_hide_the_header():
    text = "Ware;REF1;Betrag\nMug;7;5,00\nJug;8;6,00\n"
    assert parse(text, options("name=A,price=C")).header.row == 1


def test_names_that_differ_in_a_sign_are_no_namesakes():
    header, rows = "Name,Price\n", ["Phone 4,4.00\n", "Phone 4+,7.00\n"]
    assert warnings(header + "".join(rows)) == []
    assert items(header + "".join(rows)) == items(header + "".join(rows[::-1]))[::-1]


def test_thousands_that_a_workbook_shows_as_three_decimals_get_a_warning():
    data = io.BytesIO(
        excel(
            [["Name", "Preis"]],
            more='<row r="2">'
            '<c r="A2" t="inlineStr"><is><t>Pan</t></is></c>'
            '<c r="B2" s="1"><v>1.25</v></c></row>',
        )
    )
    assert warnings(data.getvalue()) == []
    with zipfile.ZipFile(data, "a") as parts:
        parts.writestr(
            "xl/styles.xml",
            '<styleSheet><numFmts><numFmt numFmtId="164" formatCode="0.000"/></numFmts>'
            '<cellXfs><xf numFmtId="0"/><xf numFmtId="164"/></cellXfs></styleSheet>',
        )

    (warning,) = warnings(data.getvalue())

    assert "1.250 in row 2, which was read as 1.25. If that means 1250" in warning


def test_percentage_among_prices_gets_a_warning():
    rows = [["Name", "Preis"], ["Lock", 690], ["Drive", 1080], ["Coating", 0.07]]
    (warning,) = warnings(workbook({"List": rows}))
    assert "percentage" in warning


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
    assert "columns F to G" in warning
    assert "columns J to K" in warning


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
        "Name,Price,Colour,Weight (g)\nMug,5.00,Red,300\nJug,7.00,Blue,900\n",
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
        ("Producto;Cantidad;Precio\nPan;12;800\n", "size of a pack"),
        ("Producto;Precio (caja)\nPan;800\n", "customers pay for one item"),
        ("Producto;Precio (costo)\nPan;800\n", "customers pay for one item"),
        ("Producto;Precio (sin IVA)\nPan;800\n", "prices without tax"),
        ("Precios + IVA\nProducto;Precio\nPan;800\n", "no tax was added"),
        ("Producto;Precio\nHuevos;800 DOC\n", "may be a unit: Huevos"),
        (
            "Producto;Unidad;Precio\nQueso;kg;800\nPan;u;90\n",
            'B ("Unidad") gives a unit',
        ),
        ("Producto;Precio;Obs\nPan;800;SIN STOCK\nSal;90;\n", "not available: Pan"),
        ("Producto;Precio\nPan (agotado);800\n", "not available: Pan"),
        ("Producto;Precio\nCola;800\nidem light;900\n", "begin with a ditto mark"),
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
