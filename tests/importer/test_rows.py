"""The importer's first stage, on tables that are not catalogues."""

from decimal import Decimal
from io import BytesIO

import pytest

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import read_sheets
from cartnet.importer.rows.workbooks import MergedCell
from tests.importer.files import csv_text, excel, libreoffice, workbook


@pytest.mark.parametrize("separator", ",;\t|")
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "cp1252"])
def test_tracking_list(separator: str, encoding: str) -> None:
    rows = [
        ["Order", "Carrier", "Tracking number"],
        ["1001", "Österreichische Post", "00340434161094042557"],
        ["1002", "DHL, Päckchen", ""],
    ]

    (sheet,) = read_sheets(BytesIO(csv_text(rows, separator).encode(encoding)))

    assert list(sheet.rows()) == list(enumerate(rows, 1))


@pytest.mark.parametrize("build", [excel, libreoffice])
def test_tax_table_in_a_workbook(build) -> None:
    rows = [["State", "ZIP code", "Rate"], ["MA", "02108", Decimal("6.25")]]

    (sheet,) = read_sheets(BytesIO(build(rows)))

    assert list(sheet.rows()) == list(enumerate(rows, 1))


def test_merged_cells_are_loaded() -> None:
    rows = [["State", "ZIP code", "Rate"], ["MA", "02108", 6.25], [None, "02109"]]

    (sheet,) = read_sheets(BytesIO(workbook({"Rates": rows}, merged=["A2:A3"])))

    assert sheet.merged_cells() == {2: [MergedCell(columns=range(1), last_row=3)]}


def test_libreoffice_workbook_has_no_merged_cells() -> None:
    (sheet,) = read_sheets(BytesIO(libreoffice([["State", "Rate"], ["MA", "6.25"]])))

    assert sheet.merged_cells() == {}


def test_errors_and_gaps_in_a_workbook_are_empty_text() -> None:
    error = '<row r="2"><c r="A2" t="e"><v>#N/A</v></c><c r="C2"><v>7</v></c></row>'

    (sheet,) = read_sheets(BytesIO(excel([["State", "ZIP code", "Rate"]], more=error)))

    assert dict(sheet.rows())[2] == ["", "", Decimal(7)]


def test_expected_titles_decide_an_ambiguous_separator() -> None:
    file = BytesIO(b"State,Rate,ZIP codes (a;b)\nMA,6.25,02108;02109\n")

    (guessed,) = read_sheets(file)
    (sheet,) = read_sheets(file, is_title=lambda text: text in ("State", "Rate"))

    assert guessed.format == "CSV with semicolons"
    assert dict(sheet.rows())[2] == ["MA", "6.25", "02108;02109"]


def test_product_feed_is_not_a_table() -> None:
    with pytest.raises(UnreadableFile, match="not a table: save it as CSV"):
        list(read_sheets(BytesIO(b"<rss><item><title>Kite</title></item></rss>")))
