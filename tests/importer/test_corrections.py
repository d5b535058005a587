"""A corrected cell is read as if the file itself had the new text."""

from contextlib import suppress
from random import Random

import pytest

from cartnet.importer.fields.columns.column_names import EXPORTED_FIELDS
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.fields.options import with_layout
from cartnet.importer.rows.corrections import IMPORT_CORRECTIONS_MAX
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.letters import column_letters
from tests import cases
from tests.importer.files import changes, items, parse, workbook

LIST = "Name,Price,Stock\nMug,1.50,few\nJug,2/3, Few\nfew,4.00,few\nPot,5.00\n"


def correcting(*corrections):
    return with_layout(ImportOptions(), (), (), (), None, corrections=corrections)


def warnings(data, options):
    return [each.text for each in parse(data, options).notices if each.warning]


def test_result_equals_that_of_the_corrected_file():
    options = correcting("C4=9", "C[FEW]=3", "B3=2.50", "C5=7", "A2=Mug! A1=[big]")
    corrected = (
        "Name,Price,Stock\nMug! A1=[big],1.50,3\nJug,2.50,3\nfew,4.00,9\nPot,5.00,7\n"
    )

    assert items(LIST, options) == items(corrected)
    assert warnings(LIST, options) == []


def test_titles_and_rows_below_the_preview():
    text = "Name,Hinta\n" + "".join(f"Mug {n},1.50\n" for n in range(500))

    found = items(text, correcting("B1=Price", "B501=2.50"))

    assert [each.price for each in found] == [150] * 499 + [250]


@pytest.mark.parametrize(
    ("correction", "prices"),
    [
        ("B2=9", [900, 900]),
        ("mugs!B2=9", [900, 250]),
        ("'Ann''s jugs!'!B2=9", [150, 900]),
        ("B[2.5]=9", [150, 900]),
    ],
)
def test_sheets(correction, prices):
    header = ["Name", "Price"]
    sheets = {"Mugs": [header, ["Mug", 1.5]], "Ann's jugs!": [header, ["Jug", 2.5]]}

    found = items(workbook(sheets), correcting(correction))

    assert [each.price for each in found] == prices


@pytest.mark.parametrize("cells", ["B9", "A[Mu]", "B[Mug]", "Mugs!B2"])
def test_correction_without_effect_gets_a_warning(cells):
    (warning,) = warnings("Name,Price\nMug,1.50\n", correcting(f"{cells}=2"))
    assert "changed no cell" in warning
    assert cells in warning


def test_correction_does_not_decide_the_unit_of_the_other_prices():
    text = "name,price\nMug,859\nJug,1250\nPot,2/3\n"
    (question,) = parse(text, correcting("B4=2.50")).unit_questions.values()
    assert question == ("Mug", "859.00", "8.59")


@pytest.mark.parametrize(
    "texts",
    [
        *([text] for text in ("B2", "B=1", "B0=1", "2=1", "B[]=1", "ZZZ1=1", "!B2=1")),
        ["B2=1"] * (IMPORT_CORRECTIONS_MAX + 1),
    ],
)
def test_invalid_corrections(texts):
    with pytest.raises(UnreadableFile, match=r"^correct: expected"):
        correcting(*texts)


@pytest.mark.standard
def test_random_corrections_are_applied_or_refused():
    random, applied = Random(1), 0
    for _ in range(cases(1_000)):
        text = random.choice(["B2=1", "A1=x", "C[few]=3", "'a'!E3=2"])
        at = random.randrange(len(text) + 1)
        text = text[:at] + random.choice("'![]=\n\0 A9é٣") + text[at:]
        with suppress(UnreadableFile):
            parse(LIST, correcting(text))
            applied += 1
    assert applied


def test_replacing_a_text_leaves_the_header_alone():
    text = "Name,Price,Available\nMug,1.50,available\nJug,2.50,0\n"
    assert [each.stock for each in items(text, correcting("C[available]=5"))] == [5, 0]


@pytest.mark.parametrize(("cells", "stock"), [("12,50;26,000", 26), ("12;2.000", 2000)])
def test_typed_price_does_not_change_the_notation_of_the_file(cells, stock):
    text = f"Name;Preis;Bestand\nMug;{cells}\nPot;2/3;1\n"

    mug, pot = items(text, correcting("B3=2.50"))

    assert (mug.stock, pot.price) == (stock, 250)


def test_one_row_of_a_merged_cell():
    rows = [["Name", "Price"], ["Mug", 1.5], ["Jug"], ["Pot"]]

    found = items(workbook({"List": rows}, merged=["B2:B4"]), correcting("B3=9.50"))

    assert [each.price for each in found] == [150, 950, 150]


def test_malformed_row_stays_an_error():
    text = 'Name,Price\nMug,1.50\n"Jug" 5" high,2.50\nPot,3.50\n'
    assert (
        parse(text, correcting("B2=2.50")).errors.count == parse(text).errors.count == 1
    )


@pytest.mark.parametrize("count", [len(EXPORTED_FIELDS), len(EXPORTED_FIELDS) - 1])
def test_every_field_can_be_corrected(count):
    """With all columns, the file counts as the shop's own export."""
    row = (
        "m,Mug,1.50,3,Tall,Cups,https://a.example/1,no,19,mugs,M,reduced,200,yes,2.00,"
        "yes,Size: M,https://a.example/2,Mugs,Acme,4006381333931,330 ml,"
        "mugs,*Tall*,Sale,2027-03-31,label: Name | max_length: 9,2,Flat,5,"
        "Colour:Red,Buy a mug,A tall mug,1.20 until 2031-01-01,2040-01-01 18:00"
    )
    cells = row.split(",")[:count]
    header = ",".join(EXPORTED_FIELDS[:count])
    options = correcting(*(f"{column_letters(at)}2={cells[at]}" for at in range(count)))

    found = changes(f"{header}\n{','.join('?' * count)}\n", options=options)

    assert found == changes(f"{header}\n{','.join(cells)}\n")
