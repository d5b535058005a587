"""Reading files of tax rates."""

from __future__ import annotations

import csv
import io

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.config.shop import ShopConfig
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.uploads.tax_plan import plan_upload
from cartnet.shop.settings.model import settings_from_file
from cartnet.shop.tax_table.calls import STAGE_TAX_RATES, PostcodeRateArgs
from tests.importer.files import excel

WOO = (
    "Country code,State code,Postcode / ZIP,City,Rate %,Tax name,Priority,Compound,"
    "Shipping,Tax class\n"
)
GERMAN = "Land;Staat;PLZ;Ort;Satz %;Name;Priorität;Gesamt;Versand;Klasse\r\n"
AVALARA = "State,ZipCode,TaxRegionName,StateRate,EstimatedCombinedRate\n"


def plan(file):
    data = file if isinstance(file, bytes) else file.encode()
    return plan_upload(data, settings_from_file(ShopConfig()))


def rates(file):
    """Return the rates of a valid file, as the inventory decodes them."""
    planned, found = plan(file), []
    assert planned.report.errors == ()
    for part in planned.parts:
        line = msgspec.json.encode(STAGE_TAX_RATES("a", part).args)
        found += STAGE_TAX_RATES.decode(line, trusted=False).rates
    keys = {(r.country, r.region, r.tax_class, p) for r in found for p in r.postcodes}
    assert len(keys) == planned.report.rows
    return found


@pytest.mark.parametrize(
    "file",
    [
        f"{WOO}US,PR,00610,Añasco,11.5000,Tax,1,1,1,\n",
        f"Rates 2027\n\n{WOO} us ,Puerto Rico,610,*,11.5 %,Añasco,,,\n,,,\n",
        f"{WOO}US,PR,'00610-1234,,11.499999999,Añasco (00610),1,0,TRUE,Standard\n",
        f"{GERMAN}US;PR;610;Añasco;11,5;;1;0;1;\r\n".encode("cp1252"),
        f"{AVALARA}PR,00610,Añasco,0.105,0.115\n".replace(",", "\t").encode("utf-16"),
        f"{AVALARA}\ufeffState,ZipCode,CombinedRate,TaxRegionName\nPR,610,11.5%,Añasco",
        f"{AVALARA}PR,610,Añasco,0,115E-03\n{WOO}US,PR,610,Other,11.5,,1,0,1,",
        excel([AVALARA.split(","), ["PR", 610, "Añasco", 0.105, 0.105 + 0.01]]),
    ],
    ids=range(8),
)
def test_files_as_people_save_them(file):
    expected = PostcodeRateArgs("US", "11.5", ("00610",), "PR", name="Añasco")
    assert rates(file) == [expected]


@pytest.mark.parametrize(
    ("country", "cell", "postcodes"),
    [
        ("US", "43215; 44*;", "43215 44*"),
        ("US", "999 … 1001", "00999 01000 01001"),
        ("US", "", "*"),
        ("DE", "1067;27498", "01067 27498"),
        ("GB", "bt1 1aa;IM*", "BT11AA IM*"),
        ("PL", "00-950...00-951", "00950 00951"),
    ],
)
def test_postcodes(country, cell, postcodes):
    (rate,) = rates(f"{WOO}{country},,{cell},,5,VAT,1,0,0,Reduced rate")
    assert " ".join(rate.postcodes) == postcodes
    assert (rate.tax_class, rate.taxes_shipping) == ("reduced-rate", False)


@pytest.mark.parametrize(
    ("row", "reason"),
    [
        (",OH,44114,,7,,1,0,1,", "country is missing"),
        ("USA,OH,44114,,7,,1,0,1,", "country code"),
        ("US,XX,44114,,7,,1,0,1,", "must be a state"),
        ("DE,BY,,,7,,1,0,1,", "have no state"),
        ("DE,BY,*;,,7,,1,0,1,", "have no state"),
        ("US,OH,,Akron,7,,1,0,1,", "by city"),
        ("US,OH,44114-44120,,7,,1,0,1,", "not a postcode"),
        ("DE,,10115-10119,,7,,1,0,1,", "not a postcode"),
        ("US,OH,44120...44114,,7,,1,0,1,", "must ascend"),
        ("GB,,1...999999999999,,7,,1,0,1,", "at most 100000"),
        ("US,OH,44114,,,,1,0,1,", "must be a percentage"),
        ("US,OH,44114,,100,,1,0,1,", "must be a percentage"),
        ("US,OH,44114,,7.12345,,1,0,1,", "4 decimals"),
        ("US,OH,44114,,0.0725,,1,0,1,", "Write 7.25"),
        ("US,OH,44114,,7,25,Tax,1,0,1", "Priority must"),
        ("US,OH,44114,,7,25,,1,0,1,", "10 cells, not 11"),
        ("US,OH,44114,,7", "10 cells, not 5"),
        ("US,OH,44114,,7,,1,0,maybe,", "0 or 1"),
        ("US,OH,44114,,7,,1,0,1,食品", "tax class"),
        ("US,OH,432*,,8,,1,0,1,", "Row 2 taxes"),
        ("US,OH,43215,,1,,2,0,1,", "Row 2 also covers"),
        ("US,,4321*,,1,,2,0,1,", "Row 2 also covers"),
    ],
)
def test_bad_row_is_named(row, reason):
    (error,) = plan(f"{WOO}US,OH,432*,,7,,1,0,1,\n{row}\n").report.errors
    assert error.row == 3
    assert reason in error.reason


def test_priorities_may_differ_where_rows_do_not_overlap():
    rows = "US,OH,,,7,,1,0,1,\nUS,MI,,,6,,2,0,1,\nUS,OH,,,1,,3,0,1,food"
    assert len(rates(WOO + rows)) == 3


def test_two_rate_columns_are_refused():
    file = "Country,State,ZIP,Rate,Rate %\nUS,OH,43215,7,8"
    assert [each.row for each in plan(file).report.errors] == [1]


def test_no_avalara_row_is_skipped_or_widened():
    file = f"OH,43215,A,0,0.08\n{AVALARA}TN,37201,B,7,9.25\nTN,,C,0,0.09"
    assert [each.row for each in plan(file).report.errors] == [1, 3, 4]


@pytest.mark.parametrize(
    ("file", "reason"),
    [
        (WOO, "no tax rates"),
        ("name,price\nHat,5", "no tax rates"),
        (WOO + 2 * "US,,10000...60000,,7,,1,0,1,\n", "at row 3"),
        (WOO + "".join(f"US,,,,7,,1,0,1,c{n}\n" for n in range(21)), "tax classes"),
    ],
    ids=range(4),
)
def test_unusable_file(file, reason):
    assert reason in str(plan(file))


def test_parts_fit_in_a_request():
    text = 100 * "["
    rows = [f"HN,{text},{n}0000...{n}0006,{text},{n},,1,0,0,a" for n in range(1, 99)]
    assert rates(WOO + "\n".join([*rows, "US,,43000...44000,,7,,1,0,1,"]))


@given(
    st.sampled_from(["US,OH,43215", "DE,,10115", "GB,,E1*", "BH,,317", "BS,,"]),
    st.dictionaries(
        st.integers(0, 9),
        st.text() | st.text("0123456789.,;*-%E …²", max_size=9),
        max_size=2,
    ),
    st.binary(max_size=3),
)
def test_any_file_is_refused_or_can_be_staged(place, changes, junk):
    cells = f"{place},,7.25,Zone 1,1,0,1,".split(",")
    text = io.StringIO()
    csv.writer(text).writerow([changes.get(at, c) for at, c in enumerate(cells)])
    for tail in (b"", junk):
        planned = plan(file := (WOO + text.getvalue()).encode() + tail)
        assert isinstance(planned, UnreadableFile) or planned.error_count or rates(file)


def test_notices_of_unknown_classes_and_unnamed_places():
    rows = "US,OH,43215,,7,Tax,1,0,1,food\nUS,OH,44114,,8,Tax,1,0,1,food"
    notices = " ".join(plan(WOO + rows).report.notices)
    assert "tax classes: food." in notices
    assert "split by place" in notices
    notices = " ".join(plan(WOO + rows.replace("Tax", "Franklin", 1)).report.notices)
    assert "split by place" not in notices
