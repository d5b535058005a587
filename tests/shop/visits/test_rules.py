"""The inventory adds each batch of visits once, within limits, and forgets old rows."""

from datetime import date, timedelta

import pytest

from cartnet.replication.objects.commands import RecordClockSkew
from cartnet.shop.visits.commands import RecordVisits
from cartnet.shop.visits.rules import SOURCES_PER_DAY_MAX, VISIT_DAYS_MAX
from tests.shop.log_fixture import START, LogFixture, inventory

DAY_SECONDS = 86_400
DIRECT = ("direct", "", "", 1, True)


def day(number: int) -> str:
    """Return the date that is so many days after the start of the log."""
    return str(date(1970, 1, 1) + timedelta(days=number, seconds=START))


def record(log: LogFixture, writer: str, sequence: int, on: int = 0, *counts) -> None:
    log.do(RecordVisits(writer, sequence, day(on), counts or (DIRECT,)))


def visits_by(log: LogFixture, column: str) -> dict[str, int]:
    sql = f"SELECT {column}, SUM(visits) FROM visit_counts GROUP BY 1"
    return dict(log.replica.cursor.execute(sql).fetchall())


def blogs(count: int) -> list[tuple]:
    return [(f"blog{number}", "", "", 1, False) for number in range(count)]


@pytest.mark.parametrize(
    ("batches", "visits"),
    [
        pytest.param("a1 a1", 1, id="repeated"),
        pytest.param("a1 a2 a1", 2, id="late copy"),
        pytest.param("a1 b1", 2, id="two writers"),
        pytest.param("a5 a9", 2, id="gaps after a restore"),
    ],
)
def test_each_batch_counts_once(batches: str, visits: int) -> None:
    log = inventory()

    for writer, sequence in batches.split():
        record(log, writer, int(sequence))

    assert visits_by(log, "name") == {"direct": visits}


def test_only_days_near_today_are_open() -> None:
    log = inventory()

    for number in range(-4, 4):
        record(log, "a", 10 + number, number)

    assert sorted(visits_by(log, "day")) == [day(-2), day(-1), day(0), day(1)]


def test_counting_resumes_after_the_clocks_were_a_month_fast() -> None:
    log = inventory()
    log.time += 30 * DAY_SECONDS
    record(log, "a", 1)
    log.time = START
    log.do(RecordClockSkew(30 * DAY_SECONDS))

    record(log, "a", 2)

    assert visits_by(log, "day") == {day(0): 1}


def test_full_day_has_room_only_for_known_and_built_in_sources() -> None:
    log = inventory()
    record(log, "a", 1, 0, DIRECT, *blogs(SOURCES_PER_DAY_MAX - 1))
    later = [(name, "", "", 2, False) for name in ("last", "late", "blog0", "later")]

    record(log, "b", 1, 0, *later, ("bing", "", "", 5, True))

    visits = visits_by(log, "name")
    assert [visits[name] for name in ("last", "blog0", "bing", "other")] == [2, 3, 5, 4]
    assert len(visits) == SOURCES_PER_DAY_MAX + 3


def test_each_day_has_its_own_limit() -> None:
    log = inventory()
    record(log, "a", 1, 0, *blogs(SOURCES_PER_DAY_MAX))

    record(log, "a", 2, 1, ("news", "", "", 1, False))

    assert visits_by(log, "name")["news"] == 1


def test_writer_is_kept_until_its_latest_day_has_closed() -> None:
    log = inventory()
    record(log, "a", 1, 1)
    record(log, "a", 2, 0)

    for number in range(1, 6):
        log.time = START + number * DAY_SECONDS
        record(log, "b", number, number, ("bing", "", "", 1, True))
        record(log, "a", 1, 1)

    assert visits_by(log, "name")["direct"] == 2
    assert log.replica.rows("visit_writers") == [("b", 5, day(5))]


def test_each_batch_deletes_one_expired_day() -> None:
    log, last = inventory(), VISIT_DAYS_MAX + 1
    for number in (-1, 0, 1):
        record(log, "a", 2 + number, number, DIRECT, *blogs(2))
    log.time += last * DAY_SECONDS

    oldest = []
    for sequence in (1, 2, 3):
        record(log, "b", sequence, last)
        oldest.append(min(visits_by(log, "day")))

    assert oldest == [day(0), day(1), day(1)]


def test_wrong_clock_of_the_inventory_erases_nothing() -> None:
    log = inventory()
    record(log, "a", 1)
    log.time += 2 * VISIT_DAYS_MAX * DAY_SECONDS

    record(log, "b", 1)

    assert visits_by(log, "day") == {day(0): 1}
    assert log.replica.rows("visit_writers") == [("a", 1, day(0))]
