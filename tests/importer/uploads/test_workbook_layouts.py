"""Merged cells, errors and further tables in the workbooks of all uploads."""

from decimal import Decimal

import pytest

from cartnet.importer.uploads import discount_plan, tax_plan
from cartnet.importer.uploads.redirect_table import read_redirects
from cartnet.importer.uploads.shipment_rows import read_parcels
from cartnet.shop.settings.model import Settings
from tests.importer.files import items
from tests.importer.uploads.layouts import Cell, Page, as_csv, as_ods, as_xlsx

pytestmark = pytest.mark.parametrize("save", [as_xlsx, as_ods])

TAX_TITLES = ["Country", "State", "Postcode", "Rate %", "Tax class"]


def test_merged_and_formatted_tax_rates(save):
    rows = [
        TAX_TITLES,
        ["US", "OH", "43215", Cell(Decimal("7.5"), "%"), Cell("food", height=2)],
        ["US", "OH", "44114", Cell(30, "%"), ""],
    ]
    report = tax_plan.plan_upload(save(Page(rows)), Settings()).report
    found = [(each.rate, each.tax_class) for each in report.examples]
    assert found == [("7.5", "food"), ("30", "food")]


def test_error_does_not_widen_a_tax_rate(save):
    rows = [TAX_TITLES, ["US", "OH", "#N/A", 7], ["US", "OH", "43215", 1, "#N/A"]]
    errors = tax_plan.plan_upload(save(Page(rows)), Settings()).report.errors
    assert [each.row for each in errors if "#N/A" in each.reason] == [2, 3]


def test_unseen_tax_rates_get_notices(save):
    new = Page([TAX_TITLES, ["US", "OH", "43215", 7]], "Now", hidden_rows={2})
    old = Page([TAX_TITLES, ["US", "OH", "44114", 5]], "Until 2020")
    notices = tax_plan.plan_upload(save(new, old), Settings()).report.notices
    assert "hidden or struck-out rates, first in row 2" in notices[0]
    assert '"Now", "Until 2020"' in notices[1]


def test_headings_above_tax_rates_are_quoted(save):
    rows = [["Valid from 2040"], ["Draft", "Anna"], TAX_TITLES, ["US", "OH", "", 7]]
    notices = tax_plan.plan_upload(save(Page(rows)), Settings()).report.notices
    assert '"Valid from 2040", "Draft, Anna"' in notices[0]


def plan_codes(data):
    return discount_plan.plan_upload(data, Settings(), set(), 0, True, None)


def test_numeric_code_is_stored_as_it_is_shown(save):
    rows = [["Code", "Percent"], [Cell(42, "voucher"), 10], [43, 10]]
    report = plan_codes(save(Page(rows)))
    assert [each.code for each in report.discounts] == ["GV-0042", "43"]


def test_only_a_workbook_of_codes_gets_a_notice_about_colours(save):
    page = Page([["Code", "Percent"], ["A", 10]])
    assert "Colours" in str(plan_codes(save(page)).notices)
    assert "Colours" not in str(plan_codes(as_csv(page)).notices)


def test_redirects(save):
    rows = [
        ["From", "To", "Status"],
        ["/a", Cell("/new", height=2)],
        ["/b", ""],
        ["/c", "/new", Cell("disabled", height=2)],
        ["/d", "/new", ""],
        ["/e", "/new", "#N/A"],
        [Cell("/f", is_struck=True), "/new"],
        ["New URL", "Old URL"],
        ["/new", "/g"],
    ]
    found = read_redirects(save(Page(rows)), [], False)
    kept = {each.source: each.target for each in found if not each.problem}
    assert kept == {"/a": "/new", "/b": "/new", "/g": "/new"}


def test_parcels(save):
    rows = [
        ["Order", "Tracking", "Status"],
        [Cell(1, height=2), "A1"],
        ["", "A2"],
        [2, "B1", Cell("Voided", height=2)],
        [3, "B2", ""],
        [4, "B3", "#N/A"],
        [5, Cell("B4", is_struck=True)],
        ["Tracking", "Void flag", "Order"],
        ["A3", "no", 6],
        ["B5", "yes", 7],
    ]
    parcels = read_parcels(save(Page(rows, hidden_rows={9})), "", "").rows
    kept = [(p.order, p.tracking, bool(p.warning)) for p in parcels if not p.reason]
    assert kept == [("1", "A1", False), ("1", "A2", False), ("6", "A3", True)]
    assert len(parcels) == 8


def test_name_beside_merged_cells_is_no_second_record(save):
    def tall(*values):
        return [Cell(value, height=2) for value in values]

    rows = [
        [*TAX_TITLES[:4], "Tax name"],
        [*tall("US", "OH"), "43215", *tall(7), "Columbus"],
        ["", "", "", "", "(city)"],
    ]
    report = tax_plan.plan_upload(save(Page(rows)), Settings()).report
    assert [each.postcodes for each in report.examples] == [("43215",)]
    assert not report.errors
    rows = [["From", "To", "Note"], tall("/a", "/b"), ["", "", "Moved"]]
    assert len(read_redirects(save(Page(rows)), [], False)) == 1
    rows = [["Order", "Tracking", "Note"], tall(1, "A1"), ["", "", "Fragile"]]
    assert len(read_parcels(save(Page(rows)), "", "").rows) == 1


def test_error_in_a_city_matters_only_without_a_postcode(save):
    rows = [
        [*TAX_TITLES[:4], "City"],
        ["US", "OH", "43215", 7, "#N/A"],
        ["US", "OH", "", 7, "#N/A"],
    ]
    errors = tax_plan.plan_upload(save(Page(rows)), Settings()).report.errors
    assert [each.row for each in errors] == [3]


def test_redirects_under_german_titles_in_the_other_order(save):
    rows = [["Alt", "Neu"], ["/a", "/b"], ["Neu", "Alt"], ["/d", "/c"]]
    found = read_redirects(save(Page(rows)), [], False)
    assert {each.source: each.target for each in found} == {"/a": "/b", "/c": "/d"}


def test_each_table_of_parcels_has_its_own_struck_columns(save):
    rows = [
        ["Order", "Tracking"],
        [Cell(1001, "order"), "A1"],
        ["Note", "", "Order", "Tracking"],
        ["", "", 2, Cell("B1", is_struck=True)],
        [Cell("Late", is_struck=True), "", 3, "A2"],
    ]
    parcels = read_parcels(save(Page(rows)), "", "").rows
    assert [each.order for each in parcels if not each.reason] == ["1001", "3"]


def test_catalogue_shares_merged_cells_too(save):
    rows = [["SKU", "Name", "Price"], ["a", "Mug", Cell(5, height=2)], ["b", "Cup", ""]]
    assert [each.price for each in items(save(Page(rows)))] == [500, 500]
