"""Any table can be imported, once its sheets, header rows and columns are known."""

import pickle

import pytest

from cartnet.importer.fields.context import ImportOptions, SheetChoice
from cartnet.importer.fields.options import with_layout
from cartnet.importer.plan.report import format_remark, format_report
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.shop.catalogue.results import DescribedItem
from tests.importer.files import changes, compare, items, read, workbook

SHEETS = {
    "Cover": [["Our prices for 2030"]],
    "Mugs": [["Item", "Price"], ["Blue mug", 8.5], ["Red mug", 9.5]],
    "Plates": [["Spring"], ["price", "name"], [650, "Side plate"]],
    "Staff": [["Name", "Description"], ["Ann", "Sales"]],
    "Old": [["Item", "Price"], ["Blue mug", 7.5]],
}
UNKNOWN = [["Ware", "Netto"], ["Soup bowl", 7.5]]


def options(*sheets, rows=(), columns=(), encoding=None, **others):
    return with_layout(ImportOptions(**others), sheets, rows, columns, encoding)


def prices(data, chosen=None):
    return {item.name: item.price for item in items(data, chosen)}


def test_every_recognised_sheet_is_read_with_its_own_columns_and_unit():
    data = workbook(SHEETS, hidden=["Old"])

    report = read(data).report("")

    assert prices(data) == {"Blue mug": 850, "Red mug": 950, "Side plate": 650}
    assert report.format == "workbook, sheets Mugs, Plates"
    several, left_out = report.notices
    assert several.text.startswith('Several sheets are imported: "Mugs", "Plates".')
    assert left_out.text.endswith('left out: "Cover", "Staff", "Old" (hidden)')
    assert left_out.warning
    (error,) = compare(read(data)).report("").errors
    assert error.sheet == "Plates"
    assert "Side plate may cost 650.00 or 6.50" in error.reason


def test_named_sheets_share_their_options_or_have_their_own():
    data = workbook({**SHEETS, "Bowls": UNKNOWN, "Jugs": [[4.5, "Jug"]]}, ["Old"])
    own = options(
        "Bowls",
        "Jugs",
        rows=["", "0"],
        columns=["name=A,price=Netto", "name=B,price=A"],
    )

    assert prices(data, options("old")) == {"Blue mug": 750}
    assert prices(data, own) == {"Soup bowl": 750, "Jug": 450}
    shared = options("Mugs", "Bowls", columns=["name=A,price=B"])
    assert list(prices(data, shared)) == ["Blue mug", "Red mug", "Soup bowl"]


def test_ids_are_unique_across_sheets_and_errors_name_the_sheet():
    header = ["SKU", "Name", "Price"]
    data = workbook(
        {
            "All": [header, ["m", "Mug", 1.5], ["j", "Jug", 2.5]],
            "New": [header, ["m", "Mug", 1.5], ["j", "Jug", 3.5], ["c", "Cup", "x1y"]],
            "Late": [["Name", "Price", "Code"], ["Pot", "", "p"]],
        }
    )

    options = ImportOptions(sheets=tuple(map(SheetChoice, ("All", "New", "Late"))))
    report = compare(read(data, options)).report("")

    assert [format_remark(each) for each in report.errors] == [
        'row 3 of sheet "New", SKU: j is already used in row 3 of sheet "All"',
        'row 4 of sheet "New", Price: "x1y" is not a number; write only the amount in'
        " this cell, or skip the row",
        'row 2 of sheet "Late", Price: p is a new item, so it needs a price',
    ]
    assert "Listed more than once, and imported once: m" in list(format_report(report))


def test_replacing_warns_first_of_a_sheet_that_may_have_been_overlooked():
    data = workbook({"Mugs": SHEETS["Mugs"], "Bowls": UNKNOWN})

    notice = compare(read(data)).report("").notices[0]

    assert notice.warning
    assert "will be removed from the shop" in notice.text
    assert notice.text.endswith('"Bowls"')
    assert len(changes(data)) == 2
    assert len(changes(data, options=options("Mugs"))) == 2
    whole = ImportOptions(prices="whole")
    assert len(changes(workbook(SHEETS, hidden=["Old"]), options=whole)) == 3


@pytest.mark.parametrize("row", [[], ["4"]])
def test_title_rows_above_unknown_titles(row):
    rows = [
        ["Прайс-лист"],
        ["Телефон", 5550100],
        [],
        ["Код товара", "Бренд", "Номенклатура", "Ост.", "Розн."],
        [1001, "Липа", "Свеча белая", 4, 120.5],
        [1002, "Липа", "Свеча красная", 2, 130],
    ]
    chosen = options(rows=row, columns=["id=A,name=C,stock=D,price=E"])

    found = items(workbook({"List": rows}), chosen)

    assert [(each.item, each.price, each.stock) for each in found] == [
        ("1001", 12_050, 4),
        ("1002", 13_000, 2),
    ]


@pytest.mark.parametrize("row", [[], ["0"]])
@pytest.mark.parametrize(
    "data",
    [
        workbook({"A": [[None, "Świeca", "SW-1", 5.39], [None, "Knot", "SW-2", 6]]}),
        ";Świeca;SW-1;5,39\n;Knot;SW-2;6\n",
    ],
    ids=["workbook", "csv"],
)
def test_file_without_a_header(data, row):
    chosen = options(rows=row, columns=["id=C,name=B,price=D"])
    assert prices(data, chosen) == {"Świeca": 539, "Knot": 600}


def test_title_comes_before_letter():
    text = "name,C,net\nMug,1.00,2.00\n"

    assert prices(text, options(columns=["price=C"])) == {"Mug": 100}
    assert prices(text, options(columns=["price=column C"])) == {"Mug": 200}


def test_missing_columns_are_named_as_the_cause():
    text = (
        "Artikelnummer;Text1;EKPreis;VKPreis;Lagerbestand\n"
        "1;Kerze;0,80;1,50;26,00\n2;Wachs;4,10;7,90;560,79\n"
    )

    report = compare(read(text)).report("")

    (error,) = report.errors
    assert error.reason.startswith("no name or price column was found")
    assert all("skip_bad_rows" not in each.options for each in report.notices)
    mapped = items(text, options(columns=["name=Text1,price=VKPreis"]))
    assert [(each.price, each.stock) for each in mapped] == [(150, 26), (790, 560)]
    shop = [DescribedItem(each, "Known", 1, 1) for each in "12"]
    assert [each.stock for each in changes(text, shop)] == [26, 560]


SHOP_EXPORT = (
    "Identificador de URL;Nombre;Valor de propiedad 1;Precio;Precio promocional;Stock;"
    "SKU;Mostrar en tienda\n"
    "taza;Taza;;9,500.00;7,900.00;4;T1;SI\n"
    "remera;Remera;S;9,500.00;;4;R-S;NO\n"
    "remera;;M;9,500.00;;2;R-M;\n"
)


@pytest.mark.parametrize("link", ["", ",handle=A", ",group=A"])
def test_export_of_an_unknown_platform_is_mapped(link):
    warnings = [
        each.text for each in read(SHOP_EXPORT).report("").notices if each.warning
    ]
    chosen = options(columns=[f"visible=Mostrar en tienda,sale_price=E,option=C{link}"])

    cup, small, medium = items(SHOP_EXPORT, chosen)

    assert '"Mostrar en tienda" ("NO" in row 3)' in warnings[0]
    assert (cup.price, cup.compare_at_price, cup.hidden) == (790_000, 950_000, False)
    assert [(each.option, each.stock, each.hidden) for each in (small, medium)] == [
        ("S", 4, True),
        ("M", 2, True),
    ]
    assert small.group == medium.group is not None


@pytest.mark.parametrize(
    ("chosen", "message"),
    [
        ({"sheets": ["Cups"]}, 'no sheet "Cups" .* are: "Cover", "Mugs"'),
        ({"sheets": ["Cover"]}, 'sheet "Cover": no name or price column'),
        ({"sheets": ["Mugs"], "columns": ["price=F"]}, 'there is no column "F"'),
        ({"sheets": ["Mugs"], "rows": ["9"]}, "nothing in or below row 9"),
        ({"rows": ["-1"]}, "header_row: expected a number"),
        ({"rows": ["1", "2"]}, "header_row: expected one value"),
        ({"encoding": "base64"}, "encoding: expected a name"),
    ],
)
def test_wrong_options_are_explained(chosen, message):
    with pytest.raises(UnreadableFile, match=message):
        read(workbook(SHEETS), options(*chosen.pop("sheets", ()), **chosen))


def test_refusal_shows_the_first_rows_even_from_a_child_process():
    data = workbook({"Bowls": [["Our list"], *UNKNOWN]})

    with pytest.raises(UnreadableFile) as raised:
        read(data, options(preview=True))

    (sheet,) = pickle.loads(pickle.dumps(raised.value)).preview.sheets
    assert sheet.rows == [["Our list", ""], ["Ware", "Netto"], ["Soup bowl", "7.5"]]
    assert (sheet.header_row, sheet.chosen, sheet.usable) == (2, True, False)


def test_preview_has_a_column_that_is_filled_only_far_down():
    rows = [["Name", "Price"], *[["Mug", 1.5]] * 200, ["Jug", None, None, 2.5]]

    report = read(workbook({"List": rows}), options(preview=True)).report("")

    assert report.preview.sheets[0].titles == ["Name", "Price", "", ""]
