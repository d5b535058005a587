"""What has become of a shard's orders: numbered events, for people and for programs.

Each is written by the entry that it came with. The inventory gives it a place among
those of all shards (:mod:`cartnet.shop.orders.feed_offsets`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.shop.machines import state
from cartnet.shop.machines.results import Change, Paid

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables

BEGINNINGS: Final = ("placed", "unpaid")
"""What the first event of an order says; all others are changes."""

OF_ORDER: Final = "order_index = ? ORDER BY number"
"""The search for all events of an order."""


def record(
    tables: Tables,
    now: int,
    order: state.Order,
    what: str,
    by: str | None = None,
    note: str | None = None,
    internal_note: str | None = None,
) -> state.OrderEvent:
    """Keep an order, which is another one by now, and number what has become of it."""
    last = tables.get(state.LastOrder, 1)
    assert last is not None, "it is there from the start"
    if what not in BEGINNINGS:
        order = replace(order, changes=order.changes + 1)
    tables.put(order)
    event = state.OrderEvent(
        last.events + 1,
        order.log_index,
        group.date(tables, now),
        what,
        by,
        note,
        order.status,
        order.delivery,
        order.tracking,
        internal_note,
    )
    tables.put(replace(last, events=event.number))
    tables.add(event)
    known = tables.notes.get((state.OrderEvent, order.log_index))
    if known is not None:
        know(tables, order.log_index, [*known, event])
    return event


def count(tables: Tables) -> int:
    """Return how many there have been."""
    last = tables.get(state.LastOrder, 1)
    assert last is not None, "it is there from the start"
    return last.events


def between(tables: Tables, after: int, through: int) -> list[state.OrderEvent]:
    """Return the events with numbers above one, up to another."""
    return tables.select(
        state.OrderEvent, "number > ? AND number <= ? ORDER BY number", after, through
    )


def know(tables: Tables, order_index: int, events: list[state.OrderEvent]) -> None:
    """Take all events of an order from who has read them, by :data:`OF_ORDER`."""
    tables.note((state.OrderEvent, order_index), events)


def changes(tables: Tables, order: state.Order, through: int | None) -> list[Change]:
    """Return what has become of an order since it was placed, up to an event."""
    if order.changes == 0:
        return []
    events = tables.notes.get((state.OrderEvent, order.log_index))
    if events is None:
        events = tables.select(state.OrderEvent, OF_ORDER, order.log_index)
    return [
        Change(event.at, event.by, event.what, event.note, event.internal_note)
        for event in events
        if event.what not in BEGINNINGS and (through is None or event.number <= through)
    ]


def payment(tables: Tables, order: state.Order, happened: list[Change]) -> Paid | None:
    """Return what was paid for an order, as far as its changes say so."""
    if not any(change.what in ("paid", "settled") for change in happened):
        return None
    paid = tables.get(state.Payment, order.log_index)
    assert paid is not None, "there is an event of it"
    refund = None
    if order.status == "cancelled":
        is_done = any(change.what == "refunded" for change in happened)
        refund = "done" if is_done else "due"
    return Paid(paid.reference, paid.amount, refund)
