"""Assigns order events their offsets (positions) in the feed, in the inventory."""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.checkout.tables import ShardProgressRow
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders.commands import AssignOffsets
from cartnet.shop.orders.results import OffsetRange
from cartnet.shop.orders.tables import FeedOffsetsRow, InventoryCountersRow

RANGES_AFTER: Final = "place > ? ORDER BY place LIMIT ?"
"""The SQL condition that selects the feed's ranges after a given offset.

PostgreSQL uses a query in :mod:`cartnet.postgres.backlog_queries` instead.
"""


def last_offset(tables: Tables) -> int:
    """Return the offset of the newest event, or 0 if there is none."""
    counts = tables.get(InventoryCountersRow, 1)
    return 0 if counts is None else counts.places


def assign(tables: Tables, command: AssignOffsets) -> NoResult:
    """Assign the next offsets to those events of a shard that have none yet."""
    known = tables.get(ShardProgressRow, command.group_id)
    known = known or ShardProgressRow(command.group_id, 0)
    if command.shard not in (None, known.shard):
        known = replace(known, shard=command.shard)
        tables.put(known)
    count = command.events - known.events
    if count > 0:
        counts = tables.get(InventoryCountersRow, 1) or InventoryCountersRow()
        last = counts.places + count
        tables.put(replace(counts, places=last))
        tables.put(replace(known, events=command.events))
        tables.add(FeedOffsetsRow(last, command.group_id, command.events, count))
    return NoResult()


def shards_with_orders(tables: Tables) -> list[str]:
    """Return the names of the shards that have reported events, where known."""
    reports = tables.select(ShardProgressRow, "TRUE")
    return sorted({each.shard for each in reports if each.shard is not None})


def ranges_after(tables: Tables, offset: int, limit: int) -> tuple[OffsetRange, ...]:
    """Return the ranges that cover the next ``limit`` offsets after ``offset``."""
    found = []
    for each in tables.select(FeedOffsetsRow, RANGES_AFTER, offset, limit):
        first = max(offset, each.place - each.count)
        after = each.event - (each.place - first)
        through = min(each.event, after + limit)
        found.append(OffsetRange(each.group_id, first, after, through))
        limit -= through - after
        if limit == 0:
            break
    return tuple(found)
