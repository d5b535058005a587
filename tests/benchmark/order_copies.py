"""Fills a stopped shop with copies of its orders, on either engine.

The copies are not indexed, like the orders of a shop that has just been upgraded. Each
has its own number, id, times and document numbers. Wherever an order's texts contain
``ORIGINAL``, a copy has :func:`mark` instead. Each hundred invoices have a day of their
own, and the last ones are from yesterday.
"""

from contextlib import closing
from datetime import UTC, date, datetime, timedelta
from typing import Any, Final

import psycopg

from tests.benchmark.filling import sqlite
from tests.postgres.shop import BY_HAND
from tests.system.clusters import ProcessCluster

ORIGINAL: Final = "original"
ORIGINALS: Final = 100
"""The number of orders that the shop must have. Each has one invoice."""

INVOICE_SERIES: Final = {"prefix": "R-", "first": 100_000}
"""The originals' invoice numbers then differ only in their last two digits."""

_SHARDS: Final = ("s1", "s2")
_SECONDS_APART: Final = 3_600

_INDEXES_APART: Final = 1_000_000
"""This keeps the copies' log indexes above those that the replicas will use next."""

_CHANGES: Final = {
    "log_index": f"log_index + n * {_INDEXES_APART}",
    "order_index": f"order_index + n * {_INDEXES_APART}",
    "placed_at": f"placed_at + n * {_SECONDS_APART}",
    "at": f'"at" + n * {_SECONDS_APART}',
    "content": f"""REPLACE(REPLACE(content, 'R-1000', 'R-' || (1000 + n)),
        '"id":"' || log_index, '"id":"' || (log_index + n * {_INDEXES_APART}))""",
} | {
    name: f"REPLACE({name}, '{ORIGINAL}', 'copy' || n || 'x')"
    for name in ("contact", "found_by", "tracking", "reference")
}
"""The SQL for the columns that differ in the ``n``-th copy, whatever their table."""


def mark(copy: int) -> str:
    return f"copy{copy}x"


def days_ago(days: int) -> date:
    return datetime.now(UTC).date() - timedelta(days)


def _day_of_copy(copies: int) -> str:
    """Return the SQL for the day of a document or its ledger row, as YYYYMMDD."""
    days = " ".join(
        f"WHEN {n} THEN {days_ago(1 + copies - n):%Y%m%d}" for n in range(copies + 1)
    )
    return f"CASE log_index / {_INDEXES_APART} {days} END"


def _date_in_json(day: str) -> str:
    """Return the SQL for a document's field ``date``, given the SQL for its day."""
    places = ("1, 4", "5, 2", "7, 2")
    parts = [f"SUBSTR(CAST({day} AS TEXT), {place})" for place in places]
    return """'"date":"' || """ + " || '-' || ".join(parts)


def _copy_rows(cursor: Any, table: str, copies: int, **changes: str) -> None:
    columns = cursor.execute(f"SELECT * FROM {table} LIMIT 0").description
    values = [(_CHANGES | changes).get(name, f'"{name}"') for name, *_ in columns]
    cursor.execute(
        "WITH RECURSIVE copies (n) AS (SELECT CAST(1 AS BIGINT) UNION ALL"
        f" SELECT n + 1 FROM copies WHERE n < {copies}) INSERT INTO {table}"
        f" SELECT {', '.join(values)} FROM copies CROSS JOIN {table} ORDER BY n"
    )


def _copy_shard(cursor: Any, copies: int) -> None:
    (events,) = cursor.execute("SELECT MAX(number) FROM order_events").fetchone()
    (group_id,) = cursor.execute("SELECT group_id FROM machine").fetchone()
    age = (copies + 1) * _SECONDS_APART
    cursor.execute("DELETE FROM order_lookups")
    cursor.execute("UPDATE orders SET buyer_email = NULL, lookup_revision = 0")
    cursor.execute(f'UPDATE order_events SET "at" = "at" - {age}')
    cursor.execute(f"UPDATE orders SET placed_at = placed_at - {age}")
    order_id = f"'{group_id}-' || ({_CHANGES['log_index']})"
    number = f"number + n * {ORIGINALS}"
    _copy_rows(cursor, "orders", copies, order_id=order_id, number=number)
    _copy_rows(cursor, "order_lines", copies)
    _copy_rows(cursor, "order_events", copies, number=f"number + n * {events}")
    _copy_rows(cursor, "payments", copies, event=f"event + n * {events}")
    _copy_rows(cursor, "documents", copies)
    day = _day_of_copy(copies)
    old, new = map(_date_in_json, ('"day"', day))
    content = f"REPLACE(content, {old}, {new})"
    cursor.execute(f'UPDATE documents SET "day" = {day}, content = {content}')


def _copy_ledger(cursor: Any, copies: int) -> None:
    """Copy the invoices' entries, or the shop would rebuild them as lost ones."""
    counters = ("position", "count", "order_number")
    changes = {name: f'"{name}" + n * {ORIGINALS}' for name in counters}
    number = f"'R-' || ({changes['count']})"
    index = "CAST(SUBSTR(order_id, LENGTH(group_id) + 2) AS BIGINT)"
    order_id = f"group_id || '-' || ({index} + n * {_INDEXES_APART})"
    _copy_rows(cursor, "ledger", copies, number=number, order_id=order_id, **changes)
    cursor.execute(f'UPDATE ledger SET "day" = {_day_of_copy(copies)}')
    added = copies * ORIGINALS
    cursor.execute(
        f"UPDATE invoice_series SET last_count = last_count + {added},"
        f" entries = entries + {added} WHERE entries > 0"
    )


def copy_in_files(cluster: ProcessCluster, size: int) -> None:
    """Grow a shop to a number of orders. A group's replicas must have equal rows."""
    times = size // ORIGINALS
    for member in [m for group in (*_SHARDS, "it") for m in cluster.members(group)]:
        with closing(sqlite.connect(cluster.folder / "db" / f"{member}.db")) as file:
            if member in cluster.members("it"):
                _copy_ledger(file.cursor(), times - 1)
                file.execute(f"UPDATE order_counts SET numbers = {size}")
            else:
                _copy_shard(file.cursor(), times - 1)
                file.execute(f"UPDATE last_order SET events = events * {times}")
            # The replica recomputes its digest at the next start.
            file.execute("DROP TABLE digest")
            file.execute("DROP TABLE digests")
            file.commit()


def copy_in_database(url: str, size: int) -> None:
    """Grow a shop on PostgreSQL to a number of orders."""
    times = size // ORIGINALS
    with psycopg.connect(url, autocommit=True, options=BY_HAND) as connection:
        cursor: Any = connection.cursor()
        for shard in _SHARDS:
            cursor.execute(f"SET search_path = {shard}")
            _copy_shard(cursor, times - 1)
            cursor.execute(f"SELECT setval('log_index', {times * _INDEXES_APART})")
        cursor.execute("SET search_path = it")
        _copy_ledger(cursor, times - 1)
        cursor.execute(f"SELECT setval('order_number', {size})")
        cursor.execute("VACUUM ANALYZE")
        cursor.execute("CHECKPOINT")
