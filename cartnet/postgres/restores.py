"""Prevents ids from being issued twice after PostgreSQL loses recent commits.

A restored backup or a promoted asynchronous standby lacks its last commits, but
customers, payment providers and API clients remember the ids from them. PostgreSQL
cannot know what it has lost. So whenever the server has restarted or its table files
have been replaced, the shop's counters skip every value that lost commits may have
used. Invoice numbers must have no gaps, so they start a new series instead. Staff are
then asked to review the orders (:mod:`cartnet.shop.restores`).
"""

from collections.abc import Callable
from typing import Any, Final

from msgspec.structs import replace

from cartnet.base.limits import (
    ENTRIES_LOST_MAX,
    ENTRIES_PER_SECOND_MAX,
)
from cartnet.postgres import sequences
from cartnet.postgres.dialect import GroupCursor
from cartnet.postgres.locks import LOCK_BOOKS
from cartnet.postgres.objects import TransactionObjects
from cartnet.postgres.server_state import (
    IS_CHECKED,
    NOW,
    SELECT_STATE,
    ServerState,
    mark_checked,
)
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.objects.group import GroupRow, group_id
from cartnet.replication.objects.tables import Tables
from cartnet.shop.books import series
from cartnet.shop.books.skipped_numbers import gap_after_restore
from cartnet.shop.documents.rules import keeps_books
from cartnet.shop.machines.restore_reviews import RestoreReviewRow
from cartnet.shop.product_ids import machine as product_ids
from cartnet.shop.restores import rules as reviews
lazy from cartnet.postgres.transaction import Transaction

_FEED_EPOCH: Final = 1_767_225_600
"""2026-01-01 as a Unix time. After a restore, the order feed's offset is derived from
the time since then.

Counting from 1970 would give offsets longer than 18 digits.
"""


class UncheckedServer(Exception):
    """The database may have been restored: :func:`check` has to run first."""


def queue_next_index(
    cursor: GroupCursor, group: str, behind_condition: str
) -> Callable[[], int]:
    """Queue a query for a group's next log index, and return a function to fetch it.

    That function raises :class:`UncheckedServer` if the index may have been used before
    a restore. Every transaction makes this check, because a connection can stay open
    across a restore or, behind a pooler, across a server restart.

    :param behind_condition: SQL that is true if the command's sequences are behind
        the stored rows. The function then raises :class:`UncheckedServer` too.
    """
    rows = cursor.queue(
        f"""SELECT nextval('"{group}".log_index')"""
        f" WHERE {IS_CHECKED} AND NOT {behind_condition}"
    )

    def fetch() -> int:
        if not rows():
            raise UncheckedServer
        return int(rows()[0][0])

    return fetch


def require_check_if_behind(topology: Topology, transaction: Transaction) -> None:
    """Make :func:`check` treat the server as after a failover, if a sequence is behind.

    A server that has kept running is still marked as checked when logical replication
    brings it another server's rows.
    """
    inventory = GroupCursor(transaction, topology.inventory.name)
    inventory.execute("SELECT FROM heartbeat FOR UPDATE")  # Wait for a running check.
    if sequences.are_behind(topology, transaction):
        inventory.execute("DELETE FROM checked_server")


def check(
    topology: Topology, transaction: Transaction, *, lossless_failover: bool
) -> int:
    """Update the heartbeat row, and advance the id counters if commits may be lost.

    :param lossless_failover: the operator's promise that a crash or a failover keeps
        every commit.
    :return: how many order numbers were skipped.
    """
    name = topology.inventory.name
    inventory = GroupCursor(transaction, name)
    # Lock the row, so that only one process advances the counters.
    fetch_now = inventory.queue(f"SELECT {NOW} FROM heartbeat FOR UPDATE")
    state = ServerState(*inventory.queue(SELECT_STATE)()[0])
    ((now,),) = fetch_now()
    inventory.execute("UPDATE heartbeat SET seen_at = ?", (int(now),))
    if state.is_checked:
        return 0
    sequences.catch_up(topology, transaction)
    for group in topology.groups:
        index = int(now * ENTRIES_PER_SECOND_MAX)
        if group.name == name and not state.suggests_loss():
            index = min(index, _index_after_restart(inventory, state) or index)
        _skip_indexes(GroupCursor(transaction, group.name), group.name, index)
    _skip_revisions(inventory, int(now))
    _skip_feed_positions(inventory, int(now))
    inventory.execute(mark_checked(name))
    # Customers see invoice and order numbers, so those jump only if there are signs
    # that commits were lost.
    if not state.suggests_loss():
        return 0
    lost_seconds = max(0, state.idle_seconds or 0)
    gap = gap_after_restore(lost_seconds)
    last = _skip_order_numbers(inventory, name, gap)
    if state.suggests_loss(lossless_failover=lossless_failover):
        review = reviews.new_review(int(now), int(now) - lost_seconds)
        review = replace(review, last_number=last, next_number=last + gap + 1)
        _record_loss(topology, transaction, review)
    return gap


def _index_after_restart(inventory: GroupCursor, state: ServerState) -> int | None:
    """Return a log index that keeps the ids of products and webhooks short, if known.

    A recent copy of a stopped server looks like a clean restart. So the index still
    skips all that the original can have used since the last heartbeat.
    """
    if state.idle_seconds is None:
        return None
    last = max(
        int(_fetch_value(inventory, "SELECT last_value FROM log_index")),
        product_ids.index_of_last_id(Tables(inventory)),
    )
    return last + (1 + max(0, state.idle_seconds)) * ENTRIES_PER_SECOND_MAX


def _skip_indexes(cursor: GroupCursor, group: str, index: int) -> None:
    """Advance a group's log index past any value that lost commits may have used.

    Order ids contain the log index. The new ``index`` must grow with the time,
    because a fixed gap would repeat ids if the same backup were restored twice.
    """
    last = _fetch_value(cursor, "SELECT last_value FROM log_index")
    if index <= last:
        index = last + ENTRIES_LOST_MAX + index % ENTRIES_LOST_MAX
    cursor.execute(f"""SELECT setval('"{group}".log_index', ?)""", (index,))


def _skip_revisions(inventory: GroupCursor, now: int) -> None:
    """Advance the catalogue's revision, so that every subscriber reloads it."""
    inventory.execute(
        "UPDATE counters SET revision = GREATEST(revision + ?, ?)",
        (ENTRIES_LOST_MAX, now * ENTRIES_PER_SECOND_MAX),
    )
    inventory.execute(
        "INSERT INTO catalogue_reload (id, revision) SELECT 1, revision"
        " FROM counters ON CONFLICT (id) DO UPDATE SET revision = excluded.revision"
    )


def _skip_feed_positions(inventory: GroupCursor, now: int) -> None:
    """Advance the order feed's offset, so that a client whose cursor points at a lost
    event still gets all new events.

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


def last_order_number(inventory: GroupCursor) -> int:
    """Return the number before the one that the next order will get."""
    query = "SELECT last_value - (NOT is_called)::int FROM order_number"
    return int(_fetch_value(inventory, query))


def _skip_order_numbers(inventory: GroupCursor, name: str, gap: int) -> int:
    """Leave a gap in the order numbers, and return the last number before it."""
    last = last_order_number(inventory)
    inventory.execute(
        f"""SELECT setval('"{name}".order_number', last_value + ?, is_called)"""
        " FROM order_number",
        (gap,),
    )
    return last


def _record_loss(
    topology: Topology, transaction: Transaction, review: RestoreReviewRow
) -> None:
    """Start a new series of invoice numbers, and begin the review in every group.

    The orders need no locks, because no command can commit before this transaction.
    """
    now = review.began_at
    inventory = _open_group(transaction, topology.inventory.name)
    if group_id(inventory) is None:
        return
    inventory.cursor.execute(LOCK_BOOKS)
    if keeps_books(inventory):
        series.interrupt(inventory, now)
    review = reviews.begin(inventory, review, is_certain=False)
    inventory.flush()
    for group in topology.shards:
        shard = _open_group(transaction, group.name)
        reviews.begin_in_shard(shard, review, now)
        shard.flush()


def _open_group(transaction: Transaction, name: str) -> TransactionObjects:
    cursor = GroupCursor(transaction, name)
    group = Tables(cursor).get(GroupRow, 1)
    assert group is not None, "the group's row is created with its schema"
    return TransactionObjects(cursor, group)


def _fetch_value(cursor: GroupCursor, query: str) -> Any:
    return cursor.queue(query)()[0][0]
