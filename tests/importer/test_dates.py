"""All uploads read the same forms of a date, and drop no part of a cell."""

from contextlib import suppress
from datetime import UTC, date, datetime, timedelta, timezone
from zoneinfo import ZoneInfo

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.importer.fields.cells.date_cells import parse_date
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.uploads import discount_plan, review_plan
from cartnet.shop.settings.model import Settings
from tests.importer.files import by_row, csv_text, items, parse

pytestmark = pytest.mark.standard

ZONE = "Europe/Berlin"


def at(text):
    return int(datetime.fromisoformat(text).timestamp())


def read_item(titles, cells, field):
    """Return a field of a one-row catalogue, or the row's error."""
    rows = [["id", "name", "price", *titles], ["a", "Mug", "9.00", *cells]]
    parsed = parse(csv_text(rows), ImportOptions(timezone=ZONE))
    if parsed.errors.count:
        return parsed.errors.first[0].reason
    return getattr(by_row(parsed)[2], field)


def read_sale(cell):
    data = (
        "Type,SKU,Name,Regular price,Sale price,Date sale price starts\n"
        f'simple,tent,Tent,200.00,100.00,"{cell}"\n'
    )
    (item,) = items(data, ImportOptions(timezone=ZONE))
    if sale := item.scheduled_sale:
        return sale.starts_at
    return "regular price" if item.price == 20_000 else "sale price"


def read_opening(cell):
    return read_item(["available_from"], [cell], "available_from")


def read_preorder(cell):
    return read_item(["preorder_date"], [cell], "preorder_date")


def read_code(cell):
    data = csv_text([["Code", "Discount", "Start"], ["A", "10%", cell]]).encode()
    plan = discount_plan.plan_upload(
        data, Settings(timezone=ZONE), set(), 0, True, None
    )
    return plan.discounts[0].starts_at if plan.discounts else str(plan.skipped)


def read_review(cell, *others):
    rows = [["sku", "rating", "date"], *(["A", "5", each] for each in (cell, *others))]
    plan = review_plan.plan_upload(csv_text(rows).encode(), ZONE, at("2040-01-01T00Z"))
    return (
        str(plan.report.skipped) if plan.report.skipped else plan.reviews[0].created_at
    )


@pytest.mark.parametrize(
    "cell",
    [
        *("2030-12-31", "2030/12/31", "20301231", "31.12.30", "31. 12. 2030"),
        *("31/12/30", "12/31/2030", "31-12-2030", "31 Dec 2030", "Dec 31, 2030"),
        *("31-Dec-2030", "31. Dezember 2030"),
    ],
)
def test_day(cell):
    midnight = at("2030-12-31T00:00+01")
    assert read_sale(cell) == read_opening(cell) == read_code(cell) == midnight
    assert read_preorder(cell) == "2030-12-31"
    assert read_review(cell) == at("2030-12-31T12:00+01")


@pytest.mark.parametrize(
    "cell",
    [
        *("31 Dec 2030 18:00", "2030-12-31T18", "2030-12-31 6:00 PM"),
        *("12/31/30, 6:00\u202fp.m.", "31.12.2030 18:00 Uhr", "2030-12-31 17:00 UTC"),
        *("2030-12-31 12:00:00.250 -0500", "2030-12-31 19:00 GMT+2"),
        *("20301231T170000Z", "1924966800", "1924966800000"),
    ],
)
def test_time(cell):
    readers = read_sale, read_opening, read_code, read_review
    assert {read(cell) for read in readers} == {at("2030-12-31T17:00Z")}
    assert read_preorder(cell) == "2030-12-31"


@pytest.mark.parametrize(
    "cell",
    [
        *("2030-12-31 18:00 EST", "2030-12-31 25:00", "2030-12-31 or later"),
        *("2030-12-31 18", "2030-12-31 13:00 AM", "2030-12-31 18:00-20:00"),
        *("2030-12-31+01:00", "0000-00-00 or later", "31.12.99", "12.31.2030"),
        *("May June 2030", "May 2030", "31-Dec-30", "47848", "2030123118"),
    ],
)
def test_unreadable_cell(cell):
    assert read_sale(cell) == "regular price"
    assert "it must be" in read_opening(cell)
    assert "it must be" in read_preorder(cell)
    assert "is unclear" in read_code(cell)
    assert "cannot be read" in read_review(cell)


@pytest.mark.parametrize(
    ("cell", "readings", "later"),
    [
        ("03/04/2031", "3 April 2031 or 4 March 2031", "2031-04-03T00:00+02"),
        ("30-12-31", "30 December 2031 or 31 December 2030", "2031-12-30T00:00+01"),
    ],
)
def test_ambiguous_date_gets_a_message_with_its_readings(cell, readings, later):
    for read in (read_opening, read_preorder, read_code, read_review):
        assert readings in read(cell)
    assert readings in read_item(["scheduled_sale"], [f"5 from {cell}"], "price")
    assert read_sale(cell) == at(later)


@pytest.mark.parametrize("other", ["2025-01-13", "13 Jan 2025", "01.02.2025", "1/1/25"])
def test_reviews_take_no_order_from_a_date_that_does_not_show_it(other):
    assert "is unclear" in read_review("03/04/2025", other)


@pytest.mark.parametrize(
    ("other", "day"),
    [
        ("30-11-24", "2025-03-24"),
        ("24-11-30", "2024-03-25"),
        ("15-11-24", None),
    ],
)
def test_reviews_take_no_order_that_puts_one_in_the_future(other, day):
    rows = [["sku", "rating", "date"], ["A", "5", "24-03-25"], ["A", "5", other]]

    plan = review_plan.plan_upload(csv_text(rows).encode(), "UTC", at("2027-01-01T00Z"))

    found = [each.created_at for each in plan.reviews[:1]]
    assert found == ([at(f"{day}T12Z")] if day else [])


@pytest.mark.parametrize(
    ("end", "expected"),
    [
        ("31 Dec 2030", "2031-01-01T00:00+01"),
        ("2030-12-31 24:00", "2031-01-01T00:00+01"),
        ("2030-12-31 00:00 UTC", "2030-12-31T00:00Z"),
    ],
)
def test_end_of_a_sale(end, expected):
    sale = read_item(
        ["scheduled_sale"], [f"5 from 1 Dec 2030 until {end}"], "scheduled_sale"
    )
    assert (sale.starts_at, sale.ends_at) == (at("2030-12-01T00:00+01"), at(expected))


DAYS = st.sampled_from(
    [
        "%Y-%m-%d",
        "%d.%m.%y",
        "%d/%m/%Y",
        "%m/%d/%y",
        "%y-%m-%d",
        "%d %b %Y",
        "%B %d, %Y",
    ]
)
TIMES = st.sampled_from(["T%H:%M:%S%:z", " %H:%M:%S %z", ", %I:%M:%S %p GMT%z"])
DATES = st.dates(date(2000, 1, 1), date(2059, 12, 31))
ZONES = st.integers(-48, 56).map(lambda n: timezone(timedelta(minutes=15 * n)))
MOMENTS = st.builds(datetime.combine, DATES, st.times(), ZONES)


@given(MOMENTS, DAYS, TIMES)
def test_written_time_is_among_the_readings(moment, day, clock):
    cell = parse_date(moment.strftime(day + clock), UTC)
    assert moment.replace(microsecond=0) in cell.readings.values()


@given(DATES, DAYS, st.text(min_size=1))
def test_no_word_after_a_date_is_dropped(day, form, rest):
    with pytest.raises(ValueError, match=r"date|literal|must be|morning"):
        parse_date(f"{day:{form}} x{rest}", UTC)


PIECES = st.sampled_from(
    [
        *("0001-01-01", "9999-12-31", "1/2/30", "1 may 2030", "0", "1", "12", "24"),
        *("2030", " 0:00", " 23:59", "+14:00", "-12", "T", "Z", "pm", "²", "\uff11"),
        *"-/.:, ",
    ]
)


@given(st.lists(PIECES, min_size=1, max_size=5).map("".join))
def test_odd_cell_is_read_or_refused(cell):
    with suppress(ValueError):
        assert parse_date(cell, ZoneInfo(ZONE)).readings
    for read in (read_sale, read_opening, read_preorder, read_code, read_review):
        read(cell)
