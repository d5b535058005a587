"""The journal and the tax report."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.books import reports
from tests.shop.books.bookshop import ADDRESS

pytestmark = pytest.mark.standard

FRANCE = {**ADDRESS, "country": "FR", "postcode": "75001", "city": "Paris"}


def sums(report):
    return [(r["country"], r["rate"], r["net"], r["tax"]) for r in report["rows"]]


@pytest.fixture
def two_days(shop):
    """Three sales on 14 November, and a sale and a refund on the next day."""
    first = shop.pay(shop.buy(units={"mug": 1}))
    shop.pay(shop.buy(shop.bob, units={"mug": 1}, address=FRANCE))
    shop.pay(shop.buy(units={"book": 1}))
    shop.run(1.1)
    shop.skip(3600)  # It is past midnight in Berlin, but not in UTC.
    shop.refund(first, lines=[{"item": "mug", "quantity": 1}])
    shop.pay(shop.buy(units={"book": 1}))
    shop.run(1.1)
    return shop


def test_period_includes_both_days_in_the_shops_time_zone(two_days):
    first = two_days.staff("get_tax_report", since="2023-11-14", until="2023-11-14")
    second = two_days.staff("get_tax_report", since="2023-11-15")
    assert sums(first) == [
        ("DE", "19", 2084, 396),
        ("DE", "7", 1251, 88),
        ("FR", "20", 2067, 413),
    ]
    assert sums(second) == [("DE", "19", -1672, -318), ("DE", "7", 1251, 88)]
    assert sums(two_days.staff("get_tax_report", until="2023-11-13")) == []


@pytest.mark.parametrize("size", [1, 2, 5])
def test_pages_change_nothing(two_days, monkeypatch, size):
    whole, journal = two_days.staff("get_tax_report"), two_days.journal()
    monkeypatch.setattr(reports, "ROWS_SUMMED_AT_ONCE_MAX", size)
    assert two_days.staff("get_tax_report") == whole
    for oldest_first in (True, False):
        found, before = [], None
        while before or not found:
            page = two_days.staff(
                "list_documents", limit=size, before=before, oldest_first=oldest_first
            )
            found, before = found + page["documents"], page["next"]
        assert found == (journal if oldest_first else journal[::-1])


def test_cursor_beyond_the_period_finds_nothing(two_days):
    page = two_days.staff("list_documents", limit=4, oldest_first=True)
    args = {"until": "2023-11-14", "oldest_first": True, "before": page["next"]}
    assert two_days.staff("list_documents", **args)["documents"] == []
    page = two_days.staff("list_documents", limit=3)
    args = {"since": "2023-11-15", "before": page["next"]}
    assert two_days.staff("list_documents", **args)["documents"] == []


def test_ledger_has_no_personal_data(two_days):
    cursor = two_days.groups["it"].members["it0"].cursor
    stored = repr(cursor.execute("SELECT * FROM ledger").fetchall()).lower()
    assert "eur" in stored
    assert not any(word in stored for word in ("ada", "hauptstr", "berlin", "10115"))


@pytest.mark.parametrize("day", ["2026-02-30", "0000-01-01", "31.12.2026", 20261231])
def test_invalid_day_is_refused(shop, day):
    with pytest.raises(ApiError, match="since") as raised:
        shop.staff("get_tax_report", since=day)
    assert raised.value.code == "bad_request"
