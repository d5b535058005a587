"""Reading files of tax rates."""

import csv
import io
import re

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.uploads import tax_rows
from cartnet.importer.uploads.tax_plan import plan_upload
from cartnet.shop.settings.entries import TaxRate
from cartnet.shop.settings.model import Settings
from cartnet.shop.tax_table.calls import STAGE_TAX_RATES, PostcodeRateArgs
from cartnet.shop.tax_table.lookup import matching_patterns
from tests.importer.files import excel

WOO = (
    "Country code,State code,Postcode / ZIP,City,Rate %,Tax name,Priority,Compound,"
    "Shipping,Tax class\n"
)
GERMAN = "Land;Staat;PLZ;Ort;Satz %;Name;Priorität;Gesamt;Versand;Klasse\r\n"
MAGENTO = (
    "Code,Country,State,Zip/Post Code,Rate,Zip/Post is Range,Range From,Range To,main\n"
)
AVALARA = "State,ZipCode,TaxRegionName,StateRate,EstimatedCombinedRate\n"


def plan(file, *saved, **settings):
    """Read a file for a shop with saved rates such as ``US/OH/standard/5.75``."""
    data = file if isinstance(file, bytes) else file.encode()
    tax_rates = tuple(
        TaxRate(country=country, region=region or None, tax_class=name, rate=rate)
        for country, region, name, rate in (each.split("/") for each in saved)
    )
    return plan_upload(data, Settings(tax_rates=tax_rates, **settings))


def notices(file, *saved, **settings):
    report = plan(file, *saved, **settings).report
    assert report.errors == ()
    return " ".join(report.notices)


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
        ("CA", "V6B; t5; H3Z 2Y7", "V6B* T5* H3Z2Y7"),
        ("PT", "9500...9502", "9500* 9501* 9502*"),
        ("NL", "1011;1012 AB", "1011* 1012AB"),
        ("JP", "100;600001", "100* 0600001"),
        ("IE", "D02", "D02*"),
        ("RS", "11000", "11000"),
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


def test_ten_columns_are_read_in_woocommerces_order():
    row = "US;OH;43215;;7;Tax;1;0;0;food"
    assert rates(GERMAN.replace(" %", "") + row) == rates(GERMAN + row)
    swapped = GERMAN.replace(" %", "").replace("Gesamt", "Shipping")
    assert plan(swapped + row).error_count == 1
    parts = "Country,State,Zip,City,StateRate,County,Town,Special,Freight,Notes\n"
    assert plan(f"{parts}US,OH,43215,Columbus,5.75,1.25,0,0,1,").error_count == 1


@pytest.mark.parametrize(
    ("titles", "missing"),
    [("state,rate", "Country, ZIP"), ("State,CombinedRate", "ZipCode")],
)
def test_missing_titles_are_named_once(titles, missing):
    (error,) = plan(f"{titles}\nOH,0.0575\nVT,0.06").report.errors
    assert error.row == 1
    assert f"missing: {missing}." in error.reason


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
    st.sampled_from(
        [
            "US,OH,43215",
            "DE,,10115",
            "GB,,E1*",
            "GB,,E1",
            "PT,,9000",
            ",,",
            "BH,,317",
            "BS,,",
        ]
    ),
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
    assert "tax classes: food." in notices(WOO + rows)
    assert "split by place" in notices(WOO + rows)
    assert "split by place" not in notices(WOO + rows.replace("Tax", "Franklin", 1))


def test_reduced_rate_is_known_under_either_name():
    file = f"{WOO}GB,,,,5,VAT,1,0,1,reduced-rate"
    assert "tax classes: reduced." in notices(file, "GB//standard/20")
    for name in ("reduced", "reduced-rate"):
        assert "tax classes" not in notices(file, "GB//standard/20", f"GB//{name}/5")


@pytest.mark.parametrize(
    ("part", "inside", "outside"),
    [
        ("BT1", "BT11AA BT19ZZ", "BT101AA BT21AA"),
        ("bt10", "BT100AA", "BT10AA"),
        ("E1", "E16AN", "E1W1AA E161AA"),
        ("E1W", "E1W1AA", "E16AN"),
        ("SW1", "SW1A1AA SW1Y4UH", "SW100AA SW111AA"),
        ("BT1 5", "BT15GS", "BT151AA BT14GS"),
        ("B", "B11AA B991AA", "BT11AA"),
    ],
)
def test_part_of_a_british_postcode_covers_only_its_own(part, inside, outside):
    stored = {p for r in rates(f"{WOO}GB,,{part},,5,,1,0,1,") for p in r.postcodes}
    for postcode in f"{inside} {outside}".split():
        is_covered = not stored.isdisjoint(matching_patterns(postcode))
        assert is_covered == (postcode in inside.split()), postcode


def test_postcodes_that_no_address_has_are_listed():
    rows = ["US,OH,432;43215;432151*", "US,TX,73960", "GB,,XX1", "PL,,950", "AE,,123"]
    text = notices(WOO + "".join(f"{row},,7,,1,0,1,\n" for row in rows))
    assert ": US-OH 00432, US-OH 432151*, GB XX1, PL 950, AE 123. Correct" in text


@pytest.mark.parametrize(
    ("area", "region"),
    [
        ("IN,MH", "Maharashtra"),
        ("in,ts", "Telangana"),
        ("JP,JP13", "東京都"),
        ("TH,TH-81", "กระบี่"),
        ("IE,D", "Co. Dublin"),
        ("MX,BC", "B.C."),
        ("MY,LBN", "Labuan"),
        ("CN,CN11", "江苏省"),  # In ISO 3166-2, 11 was Beijing.
    ],
)
def test_woocommerce_codes_of_states(area, region):
    assert [each.region for each in rates(f"{WOO}{area},,,7,,1,0,1,")] == [region]


def test_list_of_cities_does_not_name_a_place():
    rows = (
        "US,NY,14201;14150,BUFFALO; TONAWANDA,8.75,Erie,1,0,1,\nUS,NY,12207,ALBANY;,8,"
    )
    assert [each.name for each in rates(f"{WOO}{rows}Tax,1,0,1,")] == ["Erie", "ALBANY"]


def test_row_for_all_other_countries_is_left_out():
    rest = "*,*,*,*,0,None,1,0,1,\n"
    file = f"{WOO}AT,*,*,*,20,VAT,1,0,1,\n{rest}"
    assert [each.country for each in rates(file)] == ["AT"]
    assert "left out: 3." in notices(file)
    assert "names no country" in str(plan(WOO + rest))


def test_empty_shipping_cell_gets_a_notice():
    assert "Shipping is empty for all or part of US-NY" in notices(
        f"{WOO}US,NY,,,4,,1,,,"
    )
    for file in (f"{WOO}US,NY,,,4,,1,0,1,", f"{AVALARA}NY,12207,Albany,0.04,0.08"):
        assert "empty" not in notices(file)


def test_country_row_that_replaces_a_saved_region_gets_a_notice():
    saved = "ES//standard/21", "ES/TF/standard/0", "ES/M/standard/21"
    file = f"{WOO}ES,,,,21,IVA,1,0,1,\n"
    assert "settings have for ES-TF." in notices(file, *saved)
    assert "whole country" not in notices(f"{file}ES,TF,,,0,,1,0,1,", *saved)


def test_local_parts_in_magento_layout_are_refused():
    rows = "NE,US,NE,*,5.5,,,,\nOmaha,US,NE,68102,1.5,,,,\nExempt,US,NE,68039,0,,,,"
    (error,) = plan(MAGENTO + rows).report.errors
    assert error.row == 3
    assert "Magento probably adds this rate to that of row 2" in error.reason


def test_combined_rates_in_magento_layout_are_read():
    file = f"{MAGENTO}NE,US,NE,*,5.5,,,,\nOmaha,US,NE,*,7,1,68104,68105,"
    found = [(each.rate, each.postcodes) for each in rates(file)]
    assert found == [("5.5", ("*",)), ("7", ("68104", "68105"))]
    assert "Magento may add up" in notices(file)


def test_high_rate_for_the_rest_of_a_state_is_accepted_in_magento_layout():
    file = f"{MAGENTO}Rest,US,CO,*,7.5,,,,\nRural,US,CO,80101,2.9,,,,"
    assert [each.rate for each in rates(file)] == ["7.5", "2.9"]


def test_local_rate_below_that_of_the_state_gets_a_notice():
    file, saved = f"{WOO}US,NE,68102,,RATE,,1,0,1,", "US/NE/standard/5.5"
    assert "US-NE are lower" in notices(file.replace("RATE", "1.5"), saved)
    assert "lower" not in notices(file.replace("RATE", "7"), saved)


@pytest.mark.parametrize(
    ("home", "states"), [("OH", ["OH"]), ("NY", []), ("TX", []), (None, ["OH, UT"])]
)
def test_seller_in_an_origin_based_state_is_warned(home, states):
    rows = "OH,43215,A,0,0.08\nUT,84101,B,0,0.0775\nNY,12207,C,0,0.08"
    text = notices(AVALARA + rows, country="US", region=home)
    assert re.findall("ship from within (.*), your deliveries", text) == states


def test_ranges_of_bad_rows_are_not_expanded(monkeypatch):
    monkeypatch.delattr(tax_rows, "parse_postcodes")
    assert plan(WOO + 50 * "US,,1000...99999,,x,,1,0,1,\n").error_count == 50
