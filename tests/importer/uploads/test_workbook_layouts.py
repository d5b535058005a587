"""Merged cells, errors and further tables in tax rates, redirects and parcels."""

from __future__ import annotations

from decimal import Decimal

import pytest

from cartnet.importer.uploads import tax_plan
from cartnet.importer.uploads.redirect_table import read_redirects
from cartnet.importer.uploads.shipment_rows import read_parcels
from cartnet.shop.settings.model import Settings
from tests.importer.files import items
from tests.importer.uploads.layouts import Cell, Page, as_ods, as_xlsx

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


def test_catalogue_shares_merged_cells_too(save):
    rows = [["SKU", "Name", "Price"], ["a", "Mug", Cell(5, height=2)], ["b", "Cup", ""]]
    assert [each.price for each in items(save(Page(rows)))] == [500, 500]
