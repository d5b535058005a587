"""Adds batches of visits to the tables, and deletes the rows that have expired.

These rules run in the state machine, so changing a limit needs a new format version.
"""

from datetime import date, timedelta
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.visits.commands import RecordVisits
from cartnet.shop.visits.tables import VisitCountRow, VisitWriterRow

SOURCES_PER_DAY_MAX: Final = 200
"""The most sources with a count of their own on one day, besides the built-in ones."""

VISIT_DAYS_MAX: Final = 400
"""The days for which the counts of visits are kept."""

_OTHER: Final = ("other", "", "")
_EPOCH: Final = date(1970, 1, 1)
_DAY_SECONDS: Final = 24 * 3600


def open_days(now: int) -> list[str]:
    """Return the days to which visits can be added at a Unix time, oldest first.

    They include today and yesterday in every time zone.
    """
    return [_utc_date(now, days) for days in (-2, -1, 0, 1)]


def record(tables: Tables, now: int, batch: RecordVisits) -> None:
    """Add a batch, unless it has already been added or its day is not open.

    :param now: the wall-clock time. The replicated clock can be ahead of it for good.
    """
    if batch.day not in open_days(now):
        return
    writer = tables.get(VisitWriterRow, batch.writer)
    if writer is not None and batch.sequence <= writer.sequence:
        return
    _delete_expired(tables, now)
    _add_counts(tables, batch)
    latest_day = batch.day if writer is None else max(batch.day, writer.day)
    tables.put(VisitWriterRow(batch.writer, batch.sequence, latest_day))


def _add_counts(tables: Tables, batch: RecordVisits) -> None:
    stored = tables.select(VisitCountRow, "day = ?", batch.day)
    rows = {(row.name, row.medium, row.campaign): row for row in stored}
    room = SOURCES_PER_DAY_MAX - sum(not row.is_built_in for row in stored)
    for name, medium, campaign, visits, is_built_in in batch.counts:
        source = name, medium, campaign
        if source not in rows and not is_built_in:
            if room > 0:
                room -= 1
            else:
                source = _OTHER
        if (row := rows.get(source)) is not None:
            rows[source] = replace(row, visits=row.visits + visits)
            tables.put(rows[source])
        else:
            is_exempt = is_built_in or source == _OTHER
            rows[source] = VisitCountRow(batch.day, *source, visits, int(is_exempt))
            tables.add(rows[source])


def _delete_expired(tables: Tables, now: int) -> None:
    """Delete the writers whose days have closed, and the oldest day if it has expired.

    A repeated batch of such a writer is ignored because of its day. Deleting one day at
    a time keeps the command short after a long pause.
    """
    writers = tables.select(VisitWriterRow, "day < ?", open_days(now)[0])
    counts = tables.select(
        VisitCountRow,
        "day = (SELECT MIN(day) FROM visit_counts) AND day < ?",
        _utc_date(now, -VISIT_DAYS_MAX),
    )
    for row in (*writers, *counts):
        tables.remove(row)


def _utc_date(now: int, days_later: int) -> str:
    return (_EPOCH + timedelta(days=now // _DAY_SECONDS + days_later)).isoformat()
