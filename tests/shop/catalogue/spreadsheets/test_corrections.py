"""A corrected cell is read as if the file itself had the new text."""

from __future__ import annotations

from contextlib import suppress
from random import Random

import pytest

from cartnet.shop.catalogue.spreadsheets.corrections import IMPORT_CORRECTIONS_MAX
from cartnet.shop.catalogue.spreadsheets.errors import UnreadableFile
from cartnet.shop.catalogue.spreadsheets.fields.context import ImportOptions
from cartnet.shop.catalogue.spreadsheets.options import with_layout
from tests import cases
from tests.shop.catalogue.spreadsheets.files import items, parse, workbook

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


def test_correction_that_turns_cents_into_whole_amounts_gets_a_warning():
    text = "name,price\nMug,859\nJug,1250\nPot,2/3\n"
    assert "859.00" in " ".join(warnings(text, correcting("B4=2.50")))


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
