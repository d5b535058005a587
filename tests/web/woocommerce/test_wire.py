"""Tests of the query parameters of WooCommerce's API."""

from contextlib import suppress
from datetime import datetime
from zoneinfo import ZoneInfo

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.web.woocommerce.wire import Query, WooError

BERLIN = ZoneInfo("Europe/Berlin")


@pytest.mark.parametrize("query", ["x=a,b", "x[]=a&x[]=b", "x%5B0%5D=a&x%5B1%5D=b&x="])
def test_every_form_of_a_list(query: str) -> None:
    assert Query(query, BERLIN).values("x") == ("a", "b")


@pytest.mark.parametrize(
    ("query", "utc"),
    [
        ("after=2026-10-25T12:00:00", "11:00"),
        ("after=2026-10-25 12:00:00.123Z", "12:00"),
        ("after=2026-10-25T12:00:00&dates_are_gmt=True", "12:00"),
        ("after=2026-10-25T12:00:00+03:00", "09:00"),
        ("after=2026-10-25T02:30:00", "00:30"),  # This local time occurs twice.
        ("before=2026-10-25T02:30:00", "01:30"),
    ],
)
def test_times(query: str, utc: str) -> None:
    expected = datetime.fromisoformat(f"2026-10-25T{utc}Z").timestamp()
    assert Query(query, BERLIN).time(query.partition("=")[0]) == expected


@given(st.text() | st.text("0129-+:.TZ%") | st.datetimes().map(datetime.isoformat))
def test_any_value_is_read_or_refused(value: str) -> None:
    query = Query(f"x={value}", BERLIN)
    for read in (query.time, query.integer):
        with suppress(WooError):
            assert abs(read("x") or 0) < 2**53
