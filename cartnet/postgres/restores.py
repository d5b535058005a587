"""Keeps a database that has gone back in time from handing out an id twice.

A restored backup or a promoted asynchronous standby lacks its last commits, but
customers, payment providers and API clients remember them. The database cannot know
what it has lost. So whenever the shop is found on a newly started server or in new
files, its counters skip everything that a lost history may have used.

Two tables in the inventory's schema tell when that is needed:

``checked_server``
    The server start and the table file for which the counters are known to be safe. No
    command draws an id unless both match. The table is unlogged, so PostgreSQL empties
    it after a crash and leaves it out of base backups and standbys.
``heartbeat``
    When the shop was last seen running, which bounds how much can be lost.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from cartnet.base.limits import (
    ENTRIES_LOST_MAX,
    ENTRIES_PER_SECOND_MAX,
    ORDER_NUMBERS_SKIPPED_MIN,
    ORDERS_PER_DAY_MAX,
)
from cartnet.postgres.dialect import GroupCursor

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from cartnet.postgres.transaction import Transaction
    from cartnet.replication.cluster.topology import Topology

QUICK_RESTART_SECONDS: Final = 600
"""A clean restart skips no order numbers if the shop ran until this recently."""

_FEED_EPOCH: Final = 1_767_225_600
"""The start of 2026, from which feed offsets are counted.

Counting from 1970 would exceed the 18 digits that release 0.5.0 reads.
"""

_NOW: Final = "date_part('epoch', clock_timestamp())"
_STARTED: Final = "pg_postmaster_start_time()"
_FILE: Final = """pg_relation_filepath('"{}".machine')"""


class UncheckedServer(Exception):
    """The database may have been restored: :func:`check` has to run first."""


def create_statements(inventory: str, *, new: bool) -> Iterator[str]:
    """Yield the statements that create this module's tables.

    :param new: whether the shop is being created. An earlier release's shop may just
        have been restored, so its server starts out unchecked.
    """
    schema = f'"{inventory}"'
    yield (
        f"CREATE UNLOGGED TABLE IF NOT EXISTS {schema}.checked_server"
        " (one bigint PRIMARY KEY, started_at timestamptz, file text)"
    )
    yield (
        f"CREATE TABLE IF NOT EXISTS {schema}.heartbeat"
        " (one bigint PRIMARY KEY, seen_at bigint)"
    )
    yield (
        f"INSERT INTO {schema}.heartbeat VALUES (1, {_NOW if new else 'NULL'})"
        " ON CONFLICT DO NOTHING"
    )
    if new:
        yield _mark_checked(inventory)


def _mark_checked(inventory: str) -> str:
    return (
        f'INSERT INTO "{inventory}".checked_server'
        f" VALUES (1, {_STARTED}, {_FILE.format(inventory)}) ON CONFLICT (one)"
        " DO UPDATE SET started_at = excluded.started_at, file = excluded.file"
    )


def queue_next_index(
    cursor: GroupCursor, group: str, inventory: str
) -> Callable[[], int]:
    """Queue a query for a group's next log index, and return a function to fetch it.

    That function raises :class:`UncheckedServer` if the index may have been used
    before. Each transaction checks for itself, because a connection can outlive a
    restore or, through a pooler, the server.
    """
    rows = cursor.queue(
        f"""SELECT nextval('"{group}".log_index') FROM "{inventory}".checked_server"""
        f" WHERE started_at = {_STARTED} AND file = {_FILE.format(inventory)}"
    )

    def fetch() -> int:
        if not rows():
            raise UncheckedServer
        return int(rows()[0][0])

    return fetch


def check(topology: Topology, transaction: Transaction) -> int:
    """Record a heartbeat, and advance the counters if the server is unchecked.

    :return: the count of order numbers that were skipped.
    """
    name = topology.inventory.name
    inventory = GroupCursor(transaction, name)
    # The lock lets only one process skip.
    heartbeat = inventory.queue(f"SELECT seen_at, {_NOW} FROM heartbeat FOR UPDATE")
    checked = inventory.queue(
        f"SELECT (started_at = {_STARTED})::int, (file = {_FILE.format(name)})::int"
        " FROM checked_server"
    )
    ((seen_at, now),) = heartbeat()
    same_start, same_file = checked()[0] if checked() else (False, False)
    inventory.execute("UPDATE heartbeat SET seen_at = ?", (int(now),))
    if same_start and same_file:
        return 0
    for group in topology.groups:
        _skip_indexes(GroupCursor(transaction, group.name), group.name, now)
    _skip_revisions(inventory, int(now))
    _skip_feed_positions(inventory, int(now))
    inventory.execute(_mark_checked(name))
    # Customers see order numbers, so skip them only if there are signs of a loss.
    if seen_at is None or (same_file and now - seen_at <= QUICK_RESTART_SECONDS):
        return 0
    return _skip_order_numbers(inventory, name, max(0, int(now) - seen_at))


def _skip_indexes(cursor: GroupCursor, group: str, now: float) -> None:
    """Move log indexes, which order ids end with, beyond those of any lost history.

    They follow the clock, since a fixed gap would repeat if one backup is restored
    twice.
    """
    last = _fetch_value(cursor, "SELECT last_value FROM log_index")
    index = int(now * ENTRIES_PER_SECOND_MAX)
    if index <= last:
        index = last + ENTRIES_LOST_MAX + index % ENTRIES_LOST_MAX
    cursor.execute(f"""SELECT setval('"{group}".log_index', ?)""", (index,))


def _skip_revisions(inventory: GroupCursor, now: int) -> None:
    """Advance all item revisions, so that every subscriber reloads the catalogue."""
    inventory.execute("SELECT item FROM items ORDER BY item FOR UPDATE")
    inventory.execute(
        "UPDATE counters SET revision = GREATEST(revision + ?, ?)",
        (ENTRIES_LOST_MAX, now * ENTRIES_PER_SECOND_MAX),
    )
    inventory.execute("UPDATE items SET revision = (SELECT revision FROM counters)")


def _skip_feed_positions(inventory: GroupCursor, now: int) -> None:
    """Advance the feed, so that a cursor into the lost events still gets all new ones.

    The gap is a multiple of ``ENTRIES_LOST_MAX``, as after ``cartnet recover``.
    """
    inventory.execute(
        "INSERT INTO order_counts (id, numbers, places) VALUES (1, 0, 0)"
        " ON CONFLICT DO NOTHING"
    )
    last = _fetch_value(inventory, "SELECT places FROM order_counts FOR UPDATE")
    gaps = max(1, now - _FEED_EPOCH - last // ENTRIES_LOST_MAX)
    offset = last + gaps * ENTRIES_LOST_MAX
    inventory.execute("UPDATE order_counts SET places = ?", (offset,))


def _skip_order_numbers(inventory: GroupCursor, name: str, lost_seconds: int) -> int:
    gap = ORDER_NUMBERS_SKIPPED_MIN + lost_seconds * ORDERS_PER_DAY_MAX // 86_400
    inventory.execute(
        f"""SELECT setval('"{name}".order_number', last_value + ?, is_called)"""
        " FROM order_number",
        (gap,),
    )
    return gap


def _fetch_value(cursor: GroupCursor, query: str) -> Any:
    return cursor.queue(query)()[0][0]
