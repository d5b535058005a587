"""Finishes the checkouts and restocks that are in progress in a copy of a shop.

On PostgreSQL, checkouts and restocks are single transactions, so nothing there would
finish a half-done one. Each is completed here with the inventory group's decision, as
the shard's next leader would do.

The inventory was copied after the shards, so its copy may be newer. Stock allocations
for orders that no shard has are undone, and orders whose stock was already returned are
cancelled.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from cartnet.replication.objects.group import group_id
from cartnet.shop.accounts.rules import OPERATOR
from cartnet.shop.checkout import messages
from cartnet.shop.checkout.commands import (
    AlreadyFinished,
    Decision,
    FinishRestock,
    Restock,
)
from cartnet.shop.checkout.results import RestockBegun
from cartnet.shop.checkout.tables import (
    AllocationRow,
    RejectedAllocationRow,
    RestockRow,
    ShardProgressRow,
)
from cartnet.shop.notifications.tables import SubscriberRow, UndeliveredMailRow
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import AssignOffsets, CancelOrder
from cartnet.shop.orders.tables import (
    FeedOffsetsRow,
    HoldRow,
    InventoryCountersRow,
    ShardCountersRow,
)

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.config.shop import Terms
    from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy


def settle_orders(shop: ShopCopy, terms: Terms) -> list[str]:
    """Make the shards and the inventory agree on all orders and on the order feed.

    :param terms: the shop's terms of sale, for orders that are not yet decided.
    :return: the ids of the orders that only the inventory knew to be cancelled.
    """
    inventory = shop.inventory
    ids = {shard_id_of(shard): shard for shard in shop.shards}
    for shard_id, shard in ids.items():
        _undo_later_allocations(inventory, shard_id, shard.index)
    cancelled = []
    for shard_id, shard in ids.items():
        _finish_checkouts(shard, shard_id, inventory, terms)
        cancelled += _finish_restocks(shard, shard_id, inventory)
    # Stored refusals only serve retries, and no checkout is left to retry.
    for rejection in inventory.objects.select(RejectedAllocationRow, "TRUE"):
        inventory.objects.remove(rejection)
    events = {each: order_events.count(shard.objects) for each, shard in ids.items()}
    _truncate_feed(inventory, events)
    for shard_id, last in events.items():
        inventory.apply(AssignOffsets(shard_id, last))
    shop.flush()
    return cancelled


def _undo_later_allocations(inventory: GroupCopy, shard_id: str, index: int) -> None:
    """Undo the stock allocations of a shard's orders made after log index ``index``."""
    later = "group_id = ? AND order_index > ?"
    for allocation in inventory.objects.select(AllocationRow, later, shard_id, index):
        undo_allocation(inventory, allocation)


def undo_allocation(inventory: GroupCopy, allocation: AllocationRow) -> None:
    """Return an order's stock, unless already done, and delete its allocation."""
    order = allocation.group_id, allocation.order_index
    inventory.apply(Restock(*order))
    returned = inventory.objects.get(RestockRow, order)
    assert returned is not None, "the allocation was just restocked"
    inventory.objects.remove(returned)
    inventory.objects.remove(allocation)


def _finish_checkouts(
    shard: GroupCopy, shard_id: str, inventory: GroupCopy, terms: Terms
) -> None:
    for begun in orders.pending(shard.objects):
        decision = inventory.apply(messages.allocate_command(shard_id, begun, 0, terms))
        if not isinstance(decision, Decision):
            # Another order has its number, so this one can never be allocated.
            decision = AlreadyFinished()
        shard.apply(messages.finish_command(begun, decision, terms))


def _finish_restocks(
    shard: GroupCopy, shard_id: str, inventory: GroupCopy
) -> list[str]:
    """Return the stock of cancelled orders; cancel orders whose stock was returned.

    Return the ids of the newly cancelled orders.
    """
    cancelled = shard.column("SELECT log_index FROM orders WHERE status = 'cancelled'")
    returned = inventory.column(
        "SELECT order_index FROM returns WHERE group_id = ?", shard_id
    )
    restocked = [f"{shard_id}-{index}" for index in sorted(returned - cancelled)]
    for order in restocked:
        shard.apply(CancelOrder(None, None, order, by=OPERATOR))
    for hold in shard.objects.select(HoldRow, "ends_at = 0"):
        begun = RestockBegun(f"{shard_id}-{hold.log_index}", hold.log_index)
        inventory.apply(messages.restock_command(begun))
        shard.apply(FinishRestock(begun.order))
    return restocked


def _truncate_feed(inventory: GroupCopy, events: Mapping[str, int]) -> None:
    """Cut the order event feed at the first event that the shards' copies lack.

    :param events: the number of each shard's last event, by the shard's group id.
    """
    objects = inventory.objects
    counts = objects.get(InventoryCountersRow, 1) or InventoryCountersRow()
    ends = [counts.places]
    for shard_id, last in events.items():
        for each in objects.select(
            FeedOffsetsRow,
            "group_id = ? AND event > ? ORDER BY place LIMIT 1",
            shard_id,
            last,
        ):
            ends.append(each.place - min(each.count, each.event - last))
    end = min(ends)
    if end == counts.places:
        return
    objects.put(replace(counts, places=end))
    for each in objects.select(FeedOffsetsRow, "place > ?", end):
        objects.remove(each)
        surplus = each.place - end
        if surplus < each.count:
            remainder = (end, each.group_id, each.event - surplus, each.count - surplus)
            objects.put(FeedOffsetsRow(*remainder))
    for subscriber in objects.select(SubscriberRow, "place > ?", end):
        objects.put(replace(subscriber, place=end))
    for mail in objects.select(UndeliveredMailRow, "place > ?", end):
        objects.remove(mail)
    for shard_id in events:
        shard_row = objects.get(ShardProgressRow, shard_id)
        (placed,) = inventory.column(
            "SELECT COALESCE(MAX(event), 0) FROM places WHERE group_id = ?", shard_id
        )
        if shard_row is not None:
            objects.put(replace(shard_row, events=placed))


def rebuild_counters(shop: ShopCopy) -> None:
    """Set the order and event counters from the rows that exist.

    Replicas store these counters in their tables, but PostgreSQL does not.
    """
    inventory = shop.inventory
    objects = inventory.objects
    for shard in shop.shards:
        (order,) = shard.column("SELECT COALESCE(MAX(log_index), 0) FROM orders")
        (event,) = shard.column("SELECT COALESCE(MAX(number), 0) FROM order_events")
        last = shard.objects.get(ShardCountersRow, 1) or ShardCountersRow()
        order, event = max(order, last.log_index), max(event, last.events)
        shard.objects.put(replace(last, log_index=order, events=event))
        shard.objects.flush()
        shard_id = shard_id_of(shard)
        shard_row = objects.get(ShardProgressRow, shard_id) or ShardProgressRow(
            shard_id, 0
        )
        (placed,) = inventory.column(
            "SELECT COALESCE(MAX(event), 0) FROM places WHERE group_id = ?", shard_id
        )
        if placed > shard_row.events:
            objects.put(replace(shard_row, events=placed))
    (number,) = inventory.column("SELECT COALESCE(MAX(number), 0) FROM takings")
    counts = objects.get(InventoryCountersRow, 1) or InventoryCountersRow()
    if number > counts.numbers:
        objects.put(replace(counts, numbers=number))
    objects.flush()


def shard_id_of(shard: GroupCopy) -> str:
    shard_id = group_id(shard.objects)
    assert shard_id is not None, "the shard is initialised"
    return shard_id
