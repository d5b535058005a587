"""The owner's choices about rows: which to leave out, merge, or split into variants."""

import random
from decimal import Decimal
from pathlib import Path

import pytest

from cartnet.importer.fields.context import (
    ImportOptions,
    SheetChoice,
)
from cartnet.importer.fields.options import with_layout
from cartnet.importer.rows.errors import UnreadableFile
from tests.importer.files import csv_text, items, parse, workbook


def options(columns="", omit=(), sheets=(), header="", **flags):
    return with_layout(ImportOptions(**flags), sheets, [header], [columns], None, omit)


def prices(data, chosen=None):
    return [(each.name, each.price) for each in items(data, chosen)]


def offers(data, chosen=None):
    return [each.options for each in parse(data, chosen).notices if each.warning]


def warnings(data, chosen=None, currency=None):
    notices = parse(data, chosen, currency=currency).notices
    return "\n".join(each.text for each in notices if each.warning)


NUMBERED = "Name,Price\n" + "".join(f"Mug {row},{row}.50\n" for row in range(2, 10))


@pytest.mark.parametrize(
    ("text", "kept"),
    [("3", "2456789"), ("2-4,8-", "567"), (" 9; 3 – 5  2 ", "678"), ("", "23456789")],
)
def test_rows_are_left_out(text, kept):
    chosen = options(omit=[text])
    assert [each.name[-1] for each in items(NUMBERED, chosen)] == list(kept)
    assert parse(NUMBERED, chosen).left_out.count == 8 - len(kept)


@pytest.mark.parametrize("text", ["0", "5-3", "-4", "x", "1-2-3", "٣", "1," * 101])
def test_invalid_rows_are_refused(text):
    with pytest.raises(UnreadableFile, match=r"^omit_rows: expected"):
        options(omit=[text])


def test_any_text_gives_rows_or_a_refusal():
    generator = random.Random(1)
    for _ in range(2000):
        text = "".join(generator.choices("0129-–, ;x\n", k=generator.randrange(14)))
        try:
            ranges = options(omit=[text]).omit_rows
        except UnreadableFile:
            continue
        assert all(1 <= first <= last for first, last in ranges)


def test_each_sheet_has_its_own_rows_and_their_errors_do_not_count():
    rows = [["Name", "Price"], ["Mug", "1.50"], ["Jug", "2.5.0,x"]]
    data = workbook({"A": rows, "B": [rows[0], ["Old", "?1?2"], ["Cup", "3.50"]]})
    chosen = options(omit=["3", "2"], sheets=["A", "B"])
    assert prices(data, chosen) == [("Mug", 150), ("Cup", 350)]


def test_hidden_rows_can_be_left_out():
    data = Path(__file__).with_name("hidden_rows.xls").read_bytes()
    assert {"omit_hidden_rows": "true"} in offers(data)
    everything = {each.name for each in items(data)}
    visible = {each.name for each in items(data, options(omit_hidden_rows=True))}
    assert everything - visible == {"Old mug", "Old pot"}


def test_equal_rows_are_merged_only_on_request():
    text = "Name,Price,Shelf\nMug,1.50,7\nMug,2.50,8\nMug,1.50,9\nMug,2.50,6\n"
    assert len(items(text)) == 4
    assert {"merge_repeats": "true"} in offers(text)
    assert prices(text, options(merge_repeats=True)) == [("Mug", 150), ("Mug", 250)]


def test_merging_keeps_the_products_of_other_categories():
    text = "Name,Price,Category\nCut,20.00,Men\nCut,20.00,Women\n"
    assert len(items(text, options(merge_repeats=True))) == 2


def test_exact_copy_of_a_later_namesake_is_imported_once():
    text = "Name,Price\nMug,1.50\nMug,2.50\nMug,2.50\n"
    assert prices(text) == [("Mug", 150), ("Mug", 250)]


def test_sheets_that_repeat_their_skus_are_pointed_out():
    sheets = {
        name: [["SKU", "Name", "Price"], ["m", "Mug", price]]
        for name, price in (("North", "1.50"), ("South", "1.70"))
    }
    options = ImportOptions(sheets=tuple(map(SheetChoice, sheets)))
    notices = parse(workbook(sheets), options).notices
    assert any("import only one sheet" in each.text for each in notices)


def test_headings_are_put_before_names():
    text = (
        "Name,Size,Price\nChannel,,\n8,,1.50\n,long,2.50\n"
        "ditto,x,3.50\nChannel 9,,4.50\n"
    )
    chosen = options("name_suffix=Size", heading_names=True)
    names = ["Channel 8", "Channel 8 long", "Channel 8 x", "Channel 9"]
    assert [each.name for each in items(text, chosen)] == names
    assert {"heading_names": "true"} in offers(text)


PIZZAS = """\
SKU,Name,Regular,Large,Stock
P1,Margherita,7.50,9.50,4
,Specials,,,
P2,Calzone,--,11.00,4
P3,Bianca,8.00,ask us,4
P4,Funghi,n/a,n/a,4
"""


def test_each_price_gives_a_variant():
    chosen = options("price=Regular+D")
    assert [
        (each.item, each.group, each.option, each.price, each.stock)
        for each in items(PIZZAS, chosen)
    ] == [
        ("P1-regular", "Margherita", "Regular", 750, None),
        ("P1-large", "Margherita", "Large", 950, None),
        ("P2-large", "Calzone", "Large", 1100, None),
        ("P3-regular", "Bianca", "Regular", 800, None),
    ]
    parsed = parse(PIZZAS, chosen)
    assert [each.row for each in parsed.left_out.first] == [3, 6]
    assert "has no amount: Bianca - Large (row 5)" in warnings(PIZZAS, chosen)


def test_ignored_prices_of_variants_get_a_warning():
    text = "Name,Regular,Large\nMargherita,7.50,9.50\nBianca,8.00,9.00\n"
    assert {"columns": "price=TITLE+TITLE"} in offers(text, options("price=B"))


def test_error_names_the_variants_column_and_row():
    good = [["Name", "S", "M", "L"], ["Cap", "1.50", "2.50", "3.50"]]
    data = workbook(
        {"A": good, "B": [good[0], [], ["Hat", "1.50", "2.50", "1 - 2 - 3"]]}
    )
    (error,) = parse(data, options("price=B+C+D")).errors.first
    assert (error.sheet, error.row, error.column) == ("B", 3, "L")


def test_matrix_of_stored_numbers():
    rows = [["", 200, 210], [180, 61, 62], [190, 65, 66]]
    data = workbook({"Gates": [[c and Decimal(c) for c in row] for row in rows]})
    assert prices(data, options("name=A,price=B+C", header="1")) == [
        *(("180 - 200", 6100), ("180 - 210", 6200)),
        *(("190 - 200", 6500), ("190 - 210", 6600)),
    ]


def test_an_export_has_only_one_price_column():
    titles = ["Handle", "Title", "Variant SKU", "Variant Price", "Cost per item"]
    text = csv_text([titles, ["mug", "Mug", "m", "2.00", "1.00"]])
    with pytest.raises(UnreadableFile, match="there is no column"):
        parse(text, options("price=D+E"))


def test_omitted_note_is_no_heading_and_headings_match_whole_words():
    text = "Name,Price\nTea,\nSteamed,1.50\nAll organic,\nRed tea,2.50\nGreen,3.50\n"
    found = prices(text, options(omit=["4"], heading_names=True))
    assert [name for name, _ in found] == ["Tea Steamed", "Red tea", "Tea Green"]


def test_variants_keep_the_name_of_an_omitted_first_row():
    text = (
        "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\n"
        "tee,Tee,Size,S,t-s,7.50\ntee,,,M,t-m,8.50\n"
    )
    assert prices(text, options(omit=["2"])) == [("Tee - M", 850)]


@pytest.mark.parametrize(
    ("text", "columns", "count"),
    [
        ("Name,Colour,S,M\nTee,red,7.50,8.50\n,pink,x,9.20\n", "option=B,price=C+D", 3),
        ("Name,10,20,50\nRope,-,20,45\nCord,11,21,46\n", "name=A,price=B+C+D", 5),
        ("SKU,Name,Group,S,M\n1,Tee,A,7.50,9.50\n2,Polo,A,8.50,9.90\n", "price=D+E", 4),
        ("SKU,Name,<10 kg,>10 kg\n1,Wash,7.50,9.50\n", "price=C+D", 2),
    ],
)
def test_every_price_gives_a_variant_with_its_own_name(text, columns, count):
    found = prices(text, options(columns, header="1"))
    assert len(found) == len(dict(found)) == count


def test_price_that_is_merged_across_variants_counts_for_each():
    rows = [["Name", "S", "M", "L"], ["Polo", "8.00", "", "9.00"]]
    found = prices(workbook({"A": rows}, merged=["B2:C2"]), options("price=B+C+D"))
    assert found == [("Polo - S", 800), ("Polo - M", 800), ("Polo - L", 900)]


def test_warnings_cover_every_variant():
    text = "Name,S,M USD,L,Remark\nTee,0,8.50,〃,discontinued\n"
    found = warnings(text, options("price=B+C+D", omit_zero_prices=True), "EUR")
    for part in (
        "not available: Tee - M",
        "no amount: Tee - L",
        "USD are not converted",
    ):
        assert part in found


def test_skus_of_variants_are_checked_like_others():
    text = "SKU,Name,S,M\n101.0,Tee,7.50,8.50\n4.00638E+12,Cap,1.50,2.50\n"
    parsed = parse(text, options("price=C+D"))
    assert {each.row for each in parsed.errors.first} == {3}
    assert parsed.table.find("101-s").price == 750


def test_untitled_side_table_is_named_but_row_numbers_are_not():
    text = "1,Cola,1.50,,Water,1 l,0.90\n2,Soda,1.20,,,2 l,1.40\n3,Tea,1.10,,,,\n"
    found = warnings(text, options("name=B,price=C", header="0"))
    assert 'G ("0.90" in row 1)' in found
    assert "A (" not in found


def test_invisible_character_in_a_workbooks_name_is_replaced():
    data = workbook({"A": [["Name", "Price"], ["Neck_x0002_rub", "9.50"]]})
    assert prices(data) == [("Neck rub", 950)]


def test_list_of_bare_names_asks_for_its_price_column():
    with pytest.raises(UnreadableFile, match="no price column was found"):
        parse("Name,Brand,Tariff A\nMug,Acme,1.50\nJug,Acme,2.50\n")
