"""The inventory's side of the order feed: event offsets and subscribers' progress."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from cartnet.shop.machines.results import Nothing, Part
from cartnet.shop.machines.state import FinishedOrders, OrderCounts, Places, Receiver
from cartnet.shop.notifications import rules as undelivered

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines.inventory_commands import (
        KeepReceivers,
        NoteReceiver,
        PlaceEvents,
    )


def last_place(tables: Tables) -> int:
    """Return the offset of the newest event, or 0 if there is none."""
    counts = tables.get(OrderCounts, 1)
    return 0 if counts is None else counts.places


def place(tables: Tables, command: PlaceEvents) -> Nothing:
    """Assign the next offsets to those events of a shard that have none yet."""
    known = tables.get(FinishedOrders, command.group_id)
    known = known or FinishedOrders(command.group_id, 0)
    if command.shard not in (None, known.shard):
        known = replace(known, shard=command.shard)
        tables.put(known)
    count = command.events - known.events
    if count > 0:
        counts = tables.get(OrderCounts, 1) or OrderCounts()
        last = counts.places + count
        tables.put(replace(counts, places=last))
        tables.put(replace(known, events=command.events))
        tables.add(Places(last, command.group_id, command.events, count))
    return Nothing()


def shards_with_orders(tables: Tables) -> list[str]:
    """Return the names of the shards that have reported events, where known."""
    reports = tables.select(FinishedOrders, "TRUE")
    return sorted({each.shard for each in reports if each.shard is not None})


def note(tables: Tables, command: NoteReceiver) -> Nothing:
    """Record a subscriber's progress. A new one starts at the end of the feed."""
    known = tables.get(Receiver, command.name)
    if known is None:
        tables.put(Receiver(command.name, last_place(tables)))
    else:
        tables.put(
            Receiver(
                command.name,
                max(command.place, known.place),
                command.failing_since,
                command.why,
                command.stopped,
            )
        )
    return Nothing()


def keep(tables: Tables, command: KeepReceivers) -> Nothing:
    """Delete the subscribers that the command does not list, with their undelivered
    mails.
    """
    for each in receivers(tables):
        if each.name not in command.names:
            tables.remove(each)
            for mail in undelivered.of_receiver(tables, each.name):
                tables.remove(mail)
    return Nothing()


def receivers(tables: Tables) -> list[Receiver]:
    """Return all subscribers, sorted by name."""
    return tables.select(Receiver, "TRUE ORDER BY name")


def parts(tables: Tables, place: int, limit: int) -> tuple[Part, ...]:
    """Return the ranges that cover the next ``limit`` offsets after ``offset``."""
    found = []
    for each in tables.select(Places, "place > ? ORDER BY place LIMIT ?", place, limit):
        first = max(place, each.place - each.count)
        after = each.event - (each.place - first)
        through = min(each.event, after + limit)
        found.append(Part(each.group_id, first, after, through))
        limit -= through - after
        if limit == 0:
            break
    return tuple(found)
