"""Suppliers' lists are laid out for people. No row is dropped or misread silently."""

from decimal import Decimal
from pathlib import Path

import pytest

from cartnet.importer.fields.columns.headers import parse_column_map
from cartnet.importer.fields.context import (
    ImportOptions,
    SheetChoice,
)
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.tools.main import make_parser
from tests.importer.files import (
    changes,
    compare,
    excel,
    items,
    libreoffice,
    parse,
    read,
    workbook,
)

SECTIONS = workbook(
    {
        "List": [
            ["No.", "Name", "Pack", "Price", "Amount"],
            ["Candles", "", "", "", 0],
            [1, "Tea light", "1 box", 3.5, 0],
            [2, "Total care wick", "1 box", 7.25, 0],
            ["", "Subtotal:", "", 10.75],
            ["No.", "Holders", "Pack", "PRICE"],
            [3, "Brass holder", "1 piece", 12.5, 0],
            ["Grand total", "", "", 23.25],
            ["* Prices may change."],
        ]
    }
)


def warnings(data, options=None):
    return [each.text for each in parse(data, options).notices if each.warning]


def test_headings_totals_and_notes_are_left_out():
    parsed = parse(SECTIONS)

    assert [(each.name, each.category) for each in items(SECTIONS)] == [
        ("Tea light", None),
        ("Total care wick", None),
        ("Brass holder", None),
    ]
    assert [each.row for each in parsed.left_out.first] == [2, 5, 6, 8, 9]
    notice, total, nameless, doubt = parsed.notices
    assert doubt.text.endswith("they may be totals: Total care wick (row 4)")
    assert total.text.endswith("a total: Subtotal: (row 5)")
    assert nameless.text.endswith("left out: row 8")
    assert "Candles (row 2), Holders (row 6), * Prices" in notice.text
    assert notice.options == {"heading_categories": "true"}


def test_headings_become_categories():
    found = items(SECTIONS, ImportOptions(heading_categories=True))
    assert [each.category for each in found] == ["Candles", "Candles", "Holders"]


def test_header_over_two_rows():
    rows = [["Name", "Price", "", "Stock"], ["", "net", "gross"], ["Mug", 1.5, 1.8, 3]]
    data = workbook({"List": rows})

    assert '"Price gross" ("1.8" in row 3)' in " ".join(warnings(data))
    (item,) = items(data, ImportOptions({"price": "Price gross"}))
    assert (item.price, item.stock) == (180, 3)


def test_merged_cells_count_for_each_product_but_not_for_a_further_line():
    rows = [
        ["SKU", "Name", "Price"],
        ["r", "Red mug", 8.5],
        ["b", "Blue mug"],
        [None, "with a lid"],
        ["j", "Jug"],
    ]

    found = items(workbook({"List": rows}, merged=["C2:C4", "A3:A4"]))

    assert [each.price for each in found] == [850, 850, None]


def test_products_of_one_name_keep_their_ids_in_any_order():
    header, rows = "Name,Pack,Price\n", ["Oil,small,4.00\n", "Oil,large,7.00\n"]

    first, second = items(header + "".join(rows))

    assert first.item != second.item
    assert items(header + "".join(reversed(rows))) == [second, first]
    assert items(header + rows[0] * 2)[0].item == "oil"


def test_rows_with_one_sku_can_be_kept_as_separate_products():
    text = "SKU,Name,Price\nm,Red mug,1.00\nm,Blue mug,2.00\nj,Jug,3.00\n"

    found = items(text, ImportOptions(keep_repeats=True))

    assert [each.item for each in found] == ["red-mug", "blue-mug", "j"]
    assert {"keep_repeats": "true"} in [
        n.options for n in read(text).report("").notices
    ]


def test_hidden_row_gets_a_warning():
    cells = '<c r="A3" t="inlineStr"><is><t>Jug</t></is></c><c r="B3"><v>2.5</v></c>'
    more = f'<row r="3" hidden="1">{cells}</row>'

    data = excel([["Name", "Price"], ["Mug", 1.5]], sheets=2, more=more)

    assert warnings(data) == [
        "Imported, although their rows are hidden in the workbook: Jug (row 3)"
    ]


@pytest.mark.parametrize(
    ("text", "warning"),
    [
        ("Name,Pack,Price\nMug,1 box,1.00\nJug,1 box,\n", "no price: Jug (row 3)"),
        ("Name,Pack,Price\nMug,small,1.00\n,large,2.00\n", "left out: row 3"),
        ("Name,Price\nMug,1.00\nMug,2.00\n", "have the same name"),
        ("Name,Prefix,Price\nMug,,1.00\nJug,od,2.00\n", 'says "od" in row 3'),
        ("Name,Price,RRP\nMug,1.00,2.00\n", '"RRP" ("2.00" in row 2)'),
        ("Name,Price,Web\nMug,1.00,ja\nJug,1.00,nein\n", '"Web" ("nein" in row 3)'),
        ("Name,Price,Name,Price\nMug,1.00,Jug,2.00\n", "tables side by side"),
        ("Name,Price,\nMug,1.00,\nName,Stock,Price\nJug,5,2.00\n", "Another header"),
        ("Name,Price,Ends\nMug,1.00,\nJug,1.00,x\n", '"Ends" ("x" in row 3)'),
        ("Name,Price\nMug,1.00\nJug,\n", "products without a price: Jug (row 3)"),
        ("Name,Price\nSoma,3.00\nMug,1.00\n", "may be totals: Soma"),
        ("Name,Price\nMug,1.00\nTotal 2 items,1.00\n", "may be totals: Total 2"),
        ("Name,Price\nMug,1.00\nTotal incl. VAT,1.19\n", "a total: Total incl."),
        ("Name,Price\nMug,1.00\nTotal EUR,1.00\n", "a total: Total EUR"),
        ("Name,Price\nMug,1.00\nMwSt 19%,0.19\n", "a total: MwSt"),
        ("Name,Note,Price\nMug,new,1.00\nMug,big,2.00\n", "may change with the next"),
        ("SKU,Name,Vol,Price\nm,Mug,2,1.00\nm,Mug,3,1.00\n", "differ in ignored"),
        ("Name,Group,Price\nClip,Hair,1.00\nComb,Hair,2.00\n", "shown as one product"),
        ("Name,Closing Stock,Price\nMug,4,1.00\n", '"Closing Stock" ("4" in row 2)'),
        ("Name;Price\nPeat;550.0 грн\\кг\n", "for a unit such as a kilogram"),
        ("Mug,1.00\nName,Price\nJug,2.00\n", "above the header"),
    ],
)
def test_doubtful_layouts_get_a_warning(text, warning):
    assert warning in " ".join(warnings(text))


@pytest.mark.parametrize(
    ("text", "item"),
    [
        ("id,visible\nmug,0\n", StagedItem("mug", hidden=True)),
        ("id,hidden\nmug,0\n", StagedItem("mug", hidden=False)),
        ("id,name\nmug,mug\n", StagedItem("mug", "mug")),
        (
            "name,description,price\nShampoo,Total,€5.00\n",
            StagedItem("shampoo", "Shampoo", 500, description="Total"),
        ),
    ],
)
def test_products_are_not_mistaken_for_headings_or_totals(text, item):
    assert items(text) == [item]


def test_name_beside_a_merged_price_gets_a_warning():
    rows = [["Name", "Price"], ["Mug", 5.5], ["white, 300 ml", None], ["Jug", 2.5]]
    (warning,) = warnings(workbook({"List": rows}, merged=["B2:B3"]))
    assert warning.endswith("describe the product above: white, 300 ml (row 3)")


def test_rows_that_differ_in_an_ignored_number_are_different_products():
    assert len(items("name,Volume,price\nBottle,500,5.00\nBottle,750,5.00\n")) == 2


def test_ids_depend_on_headings_rather_than_on_ignored_cells():
    text = "Name,Note,Price\nMugs\nClassic,{},5.00\nPlates\nClassic,,7.00\n"
    assert items(text.format("new")) == items(text.format("popular"))


def test_row_without_a_name_does_not_take_over_another_product():
    text = (
        "id,name,category,option,price,hidden\na,Mug,Mugs,Red,5.00,yes\n"
        "b,,,Blue,6.00,\nc,,,Green,7.00,\nd,,,Grey,8.00,\n"
    )
    shop = [
        DescribedItem("b", "Teapot", 200, 3, category="Pots"),
        DescribedItem("c", "Mug - Lime", 700, 3, group="Mug"),
    ]

    _, other, variant, new = changes(text, shop)

    assert other == StagedItem("b", regular_price=600, option="Blue")
    assert (variant.name, variant.hidden) == ("Mug - Green", True)
    assert (new.name, new.category, new.hidden) == ("Mug - Grey", "Mugs", True)
    notice = compare(read(text), shop).report("").notices[0]
    assert notice.warning
    assert notice.text.endswith("its visibility: b")


def test_second_table_does_not_reprice_a_namesake_silently():
    text = "Name,Price,Name,Price\nKarina,2.50,Karina,2.10\n"
    plan = read(text, ImportOptions({"name": "C", "price": "D"}))

    report = compare(plan, [DescribedItem("karina", "Karina", 250, 0)]).report("")

    assert any(n.warning and "same name: Karina" in n.text for n in report.notices)


def test_rows_priced_0_can_be_left_out():
    text, options = (
        "Name,Price\nMug,0\nJug,1.00\n",
        ImportOptions(omit_zero_prices=True),
    )

    assert [each.item for each in items(text, options)] == ["jug"]
    assert warnings(text, options)[0].endswith(": Mug (row 2)")


def test_hidden_rows_of_a_libreoffice_workbook_get_a_warning():
    def row(name, attributes):
        cell = '<table:table-cell office:value-type="string"><text:p>{}</text:p>'
        cells = "".join(f"{cell.format(t)}</table:table-cell>" for t in (name, "2.50"))
        return f"<table:table-row {attributes}>{cells}</table:table-row>"

    more = (
        '<table:table-row table:number-rows-repeated="3"><table:table-cell/>'
        "</table:table-row>"
        + row("Jug", 'table:visibility="collapse"')
        + row("Pot", "")
        + row("Cup", 'table:visibility="filter"')
    )
    data = libreoffice([["Name", "Price"], ["Mug", Decimal("1.5")]], more=more)

    (warning,) = warnings(data)
    assert warning.endswith("hidden in the workbook: Jug (row 6), Cup (row 8)")


def test_hidden_rows_of_an_xls_workbook_get_a_warning(monkeypatch):
    """The file has two sheets, in which the rows Old mug and Old pot are hidden."""
    data = Path(__file__).with_name("hidden_rows.xls").read_bytes()

    _, warning = warnings(data)
    assert warning.endswith(
        'Old mug (row 3 of sheet "Mugs"), Old pot (row 2 of sheet "Pots")'
    )

    monkeypatch.setattr("xlrd.open_workbook", lambda **_: [][0])
    _, warning = warnings(data)
    assert "does not reveal which rows are hidden" in warning
    assert len(items(data)) == 5


def test_replacing_does_not_overlook_a_sheet_whose_prices_have_remarks():
    data = workbook(
        {
            "A": [["name", "price"], ["Mug", 5.5]],
            "B": [["Ware", "Abgabe"], ["Pot", "5,50 €/St."]],
        }
    )
    named = read(data, ImportOptions(sheets=(SheetChoice("A"),)))
    notice = compare(named).report("").notices[0]
    assert notice.warning
    assert notice.text.endswith('the sheets are not imported: "B"')


def test_chosen_visibility_column_does_not_silence_another():
    text = "id,name,price,Status,Shop\na,A,1.00,draft,yes\n"
    (warning,) = warnings(text, ImportOptions({"visible": "Shop"}))
    assert '"Status" ("draft" in row 2)' in warning


def test_report_names_the_fields_of_release_0_6():
    text = "id,name,price,Published,Handle,sale_price\na,A,1.00,yes,h,\n"
    fields = [each.field for each in parse(text).columns]
    assert fields[3:] == ["hidden", "group", "compare_at_price"]


@pytest.mark.parametrize("abbreviation", ["--r", "--re", "--sk"])
def test_abbreviated_options_of_release_0_6_stay_unambiguous(abbreviation):
    parsed = make_parser().parse_args(["import-catalog", "list.csv", abbreviation])
    assert parsed.replace or parsed.skip_bad_rows


@pytest.mark.parametrize(
    ("text", "remedy"),
    [
        ("Name,Price\n???,1.00\n", "give the row a SKU or another name"),
        ("Name,Price,IVA\nMug,1.00,R17\n", "ignore this column"),
    ],
)
def test_errors_name_a_remedy(text, remedy):
    assert parse(text).errors.first[0].reason.endswith(remedy)


def test_struck_out_text_and_exponents_are_not_garbled():
    html = "<b>Now</b> <del>20</del> 10 €; 10<sup>3</sup> uses; 1<sup>st</sup> 5"
    text = f"id,description\na,{html}\n"

    (item,) = items(text)

    assert item.description == "Now 10 €; 10³ uses; 1st 5"
    assert item.description_markdown == "**Now** 10 €; 10³ uses; 1st 5"
    assert "Struck-out text" in parse(text).notices[0].text


SIZES = "Name,Size,Pack,Price\nCola,0.5 l,x6,6.00\nCola,1 l,,2.00\n,2 l,x4,9.00\n"


@pytest.mark.parametrize(
    "columns",
    [
        "name_suffix=Size+Pack",
        "name_suffix=B + column C",
        "name_suffix=B,name_suffix=C",
    ],
)
def test_name_from_several_columns(columns):
    options = ImportOptions(parse_column_map(columns))

    assert [(each.item, each.name) for each in items(SIZES, options)] == [
        ("cola-0-5-l-x6", "Cola 0.5 l x6"),
        ("cola-1-l", "Cola 1 l"),
        ("cola-2-l-x4", "Cola 2 l x4"),
    ]
    assert warnings(SIZES, options) == []


def test_name_suffix_under_a_merged_name_and_without_a_price():
    rows = [["Name", "ml", "Price"], ["Oil", 250, 2.5], [None, 500, 4.5], ["Gin", 700]]
    data = workbook({"List": rows}, merged=["A2:A3"])
    options = ImportOptions({"name_suffix": "ml"})

    assert [each.name for each in items(data, options)] == ["Oil 250", "Oil 500"]
    assert warnings(data, options)[0].endswith("no price: Gin 700 (row 4)")


def test_missing_name_suffix_column_is_refused():
    with pytest.raises(UnreadableFile, match=r'no column "Size\+Colour"'):
        parse(SIZES, ImportOptions({"name_suffix": "Size+Colour"}))


@pytest.mark.parametrize(
    "text",
    [
        "Name,Size,Category,Price\nA,S,x,1.00\nA,M,x,2.00\nB,S,x,1.00\nB,S,y,2.00\n",
        "SKU,Name,Size,Price\na,Mug,S,1.00\nb,Mug,M,2.00\n",
        "SKU,Name,Size,Price\na,Mug,S,1.00\na,Mug,M,1.00\n",
        "Name,Size,Price\nMug,S,1.00\n,M,2.00\n",
    ],
)
def test_rows_of_one_name_get_one_warning_that_suggests_a_suffix(text):
    (notice,) = (each for each in parse(text).notices if each.options)
    assert notice.warning
    assert notice.options == {"columns": "name_suffix=TITLE"}


@pytest.mark.parametrize(
    ("title", "count"),
    [("Цена, руб./ тн", 1), ("Price per m²", 1), ("Preis/Stück", 0), ("Price/item", 0)],
)
def test_chosen_prices_for_a_measure_get_a_warning(title, count):
    found = warnings(f"Name;{title}\nPipe;950.00\n", ImportOptions({"price": "B"}))
    assert sum("pay for one item" in each for each in found) == count


@pytest.mark.parametrize("field", ["description", "group"])
def test_number_in_a_column_of_text(field):
    data = workbook({"List": [["Name", "Price", field], ["Mug", 1.5, 12]]})
    assert [getattr(each, field) for each in changes(data)] == ["12"]


@pytest.mark.parametrize(
    ("titles", "cells"),
    [
        ("SKU,Sale price,Date sale price starts", "59.00,{}"),
        ("id,sale_price,sale_price_effective_date", "59.00,{}"),
        ("id,price,sale_price,sale_price_effective_date", "80.00,59.00,{}"),
    ],
)
def test_a_sale_whose_dates_are_not_read_is_refused(titles, cells):
    error = parse(f"{titles}\nLAMP,{cells.format('2040-11-23')}\n").file_error

    assert (error.row, error.column) == (2, titles.rpartition(",")[2])
    assert parse(f"{titles}\nLAMP,{cells.format('')}\n").file_error is None
