"""The dates of documents, after the shop's clock has been wrong."""

from cartnet.shop.books.commands import NumberDocuments
from tests.shop.books.entries import entry
from tests.shop.log_fixture import inventory


def number_on(*dates):
    """Number one document on each date, and return their numbers and dates."""
    ledger, found = inventory(), []
    for index, date in enumerate(dates):
        (assigned,) = ledger.do(NumberDocuments(date, (entry(index),))).numbers
        found.append((assigned.number, assigned.date))
    return found


def test_date_in_the_future_ends_its_series():
    """Otherwise all later sales would be missing from their tax reports."""
    assert number_on("2026-12-30", "2036-02-07", "2026-12-31", "2027-01-01") == [
        ("INV-1", "2026-12-30"),
        ("INV-2", "2036-02-07"),
        ("INV-231114-221320-1", "2026-12-31"),
        ("INV-231114-221320-2", "2027-01-01"),
    ]


def test_other_time_zone_or_clock_in_the_past_keeps_the_series():
    dates = "2026-11-01", "2027-01-01", "2026-12-30", "1970-01-01"
    assert number_on(*dates)[2:] == [("INV-3", "2027-01-01"), ("INV-4", "2027-01-01")]
