"""The numbered events that record each change to a shard's orders.

An event is written by the log entry that makes the change. The inventory group later
gives it an offset in the feed of all shards (:mod:`cartnet.shop.orders.feed_offsets`).
"""

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.results import Change
from cartnet.shop.orders.tables import (
    OrderEventRow,
    OrderRow,
    ShardCountersRow,
)

FIRST_EVENT_KINDS: Final = ("placed", "unpaid")
"""The kinds of an order's first event. All later events count as changes."""

BY_ORDER: Final = "order_index = ? ORDER BY number"
"""The SQL condition that selects all events of one order."""


def record(
    tables: Tables,
    now: int,
    order: OrderRow,
    kind: str,
    by: str | None = None,
    note: str | None = None,
    internal_note: str | None = None,
    *,
    another_parcel: bool = False,
    item: str | None = None,
    preorder_date: str | None = None,
    ships_on: str | None = None,
    agree_by: str | None = None,
    unmailed: bool = False,
    source_removed: bool = False,
    followed: bool = False,
) -> OrderEventRow:
    """Store the changed row of an order, and append an event for the change."""
    last = tables.get(ShardCountersRow, 1)
    assert last is not None, "the row is created with its table"
    if kind not in FIRST_EVENT_KINDS:
        order = replace(order, changes=order.changes + 1)
    tables.put(order)
    event = OrderEventRow(
        last.events + 1,
        order.log_index,
        group.to_wall_time(tables, now),
        kind,
        by,
        note,
        order.status,
        order.delivery,
        order.tracking,
        internal_note,
        int(another_parcel),
        order.held_by,
        item=item,
        preorder_date=preorder_date,
        ships_on=ships_on,
        agree_by=agree_by,
        unmailed=int(unmailed),
        source_removed=int(source_removed),
        followed=int(followed),
    )
    tables.put(replace(last, events=event.number))
    tables.add(event)
    cached = tables.notes.get((OrderEventRow, order.log_index))
    if cached is not None:
        cache(tables, order.log_index, [*cached, event])
    return event


def count(tables: Tables) -> int:
    """Return the number of the shard's latest event."""
    last = tables.get(ShardCountersRow, 1)
    assert last is not None, "the row is created with its table"
    return last.events


def between(tables: Tables, after: int, through: int) -> list[OrderEventRow]:
    """Return the events with the numbers ``after + 1`` to ``through``."""
    return tables.select(
        OrderEventRow,
        "number > ? AND number <= ? ORDER BY number",
        after,
        through,
    )


def with_numbers(tables: Tables, numbers: Sequence[int]) -> list[OrderEventRow]:
    """Return the events with the given numbers, up to the first that is missing."""
    tables.load(OrderEventRow, numbers)
    events = []
    for number in numbers:
        if (event := tables.get(OrderEventRow, number)) is None:
            break
        events.append(event)
    return events


def cache(tables: Tables, order_index: int, events: list[OrderEventRow]) -> None:
    """Cache all events of an order, which the caller has read with :data:`BY_ORDER`."""
    tables.note((OrderEventRow, order_index), events)


def history(
    tables: Tables, order: OrderRow, through: int | None = None
) -> list[OrderEventRow]:
    """Return an order's events up to the number ``through``, except its first event."""
    if order.changes == 0:
        return []
    events = tables.notes.get((OrderEventRow, order.log_index))
    if events is None:
        events = tables.select(OrderEventRow, BY_ORDER, order.log_index)
    return [
        event
        for event in events
        if event.what not in FIRST_EVENT_KINDS
        and (through is None or event.number <= through)
    ]


def changes(tables: Tables, order: OrderRow, through: int | None) -> list[Change]:
    """Return an order's :func:`history` as the API shows it."""
    return [to_change(event) for event in history(tables, order, through)]


def to_change(event: OrderEventRow) -> Change:
    return Change(
        event.at,
        event.by,
        event.what,
        event.note,
        event.internal_note,
        another_parcel=bool(event.another_parcel),
        item=event.item,
        preorder_date=event.preorder_date,
        ships_on=event.ships_on,
        agree_by=event.agree_by,
        unmailed=bool(event.unmailed),
        source_removed=bool(event.source_removed),
        followed=bool(event.followed),
    )


def tracking_numbers(events: Sequence[OrderEventRow]) -> list[str]:
    """Return the tracking number of each parcel in an order's history, oldest first."""
    numbers: list[str] = []
    last = None
    for event in events:
        if event.tracking != last:
            replaced = None if event.another_parcel else last
            last = event.tracking
            numbers = [each for each in numbers if each not in (replaced, last)]
            numbers += [last] if last else []
    return numbers
