"""Finishes the checkouts, swaps and restocks that are in progress in a copy of a shop.

On PostgreSQL, each of them is a single transaction, so nothing there would finish a
half-done one. Each is completed here with the inventory group's decision, as the
shard's next leader would do.

The inventory was copied after the shards, so its copy may be newer. Each feature has
the rules that correct it in its ``reconciliation.py``. This module runs them in order.
"""

from collections.abc import Iterable, Mapping

from msgspec.structs import replace

from cartnet.config.shop import Terms
from cartnet.shop.checkout import reconciliation as checkouts
from cartnet.shop.checkout.stock_corrections import Deduction, deduct, shard_id_of
from cartnet.shop.checkout.tables import (
    RejectedAllocationRow,
    ShardProgressRow,
)
from cartnet.shop.kept_orders.reconciliation import link_accounts
from cartnet.shop.notifications.tables import SubscriberRow, UndeliveredMailRow
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import AssignOffsets
from cartnet.shop.orders.tables import (
    FeedOffsetsRow,
    InventoryCountersRow,
    PaymentRow,
    ShardCountersRow,
)
from cartnet.shop.payments.tables import UnmatchedPaymentRow
from cartnet.shop.refunds import reconciliation as refunds
from cartnet.shop.restores import rules as reviews
from cartnet.shop.staff_orders import reconciliation as staff_orders
from cartnet.shop.swaps import reconciliation as swaps
from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy


def settle_orders(
    shop: ShopCopy, terms: Terms, deductions: Iterable[Deduction] = ()
) -> list[str]:
    """Make the shards and the inventory agree on all orders and on the order feed.

    Accounts also learn of all their orders on other shards.

    :param terms: the shop's terms of sale, for orders that are not yet decided.
    :param deductions: the units to take out of stock because of corrections that the
        caller has already made to the copy.
    :return: notes for the user on the corrections.
    """
    inventory = shop.inventory
    ids = {shard_id_of(shard): shard for shard in shop.shards}
    deductions, restock_notes = list(deductions), list[str]()
    for shard_id, shard in ids.items():
        checkouts.undo_later_allocations(shard, shard_id, inventory)
        # Swaps come first, because they decide which units a restock concerns.
        deductions += swaps.correct_swaps(shard, shard_id, inventory)
        deductions += refunds.undo_lost_restocks(shard, shard_id, inventory)
        deductions += staff_orders.correct_exchanges(shard, shard_id, inventory)
        restock_notes += refunds.finish_restocks(shard, shard_id, inventory)
    notes = [deduct(inventory, each) for each in deductions]
    notes += restock_notes + checkouts.recount_codes(inventory)
    checkouts.repeat_code_uses(inventory, deductions)
    # Checkouts come last, so that they find the corrected stock and code counts.
    for shard_id, shard in ids.items():
        checkouts.finish_checkouts(shard, shard_id, inventory, terms)
        # An order cannot be cancelled while its swap is pending.
        swaps.finish_swaps(shard, shard_id, inventory)
        notes += refunds.cancel_restocked_orders(shard, shard_id, inventory)
        _resolve_matched_payments(shard, inventory)
    link_accounts({shard.group.name: shard.objects for shard in shop.shards})
    # Delete the rejected allocations. They are stored only to answer retries, and no
    # checkout is left to retry.
    for rejection in inventory.objects.select(RejectedAllocationRow, "TRUE"):
        inventory.objects.remove(rejection)
    events = {each: order_events.count(shard.objects) for each, shard in ids.items()}
    _truncate_feed(inventory, events)
    for shard_id, last in events.items():
        inventory.apply(AssignOffsets(shard_id, last))
    shop.flush()
    return notes


def _resolve_matched_payments(shard: GroupCopy, inventory: GroupCopy) -> None:
    """Mark unmatched payments as resolved if their order now records them as paid."""
    for payment in inventory.objects.select(UnmatchedPaymentRow, "status = 'due'"):
        order = orders.by_id(shard.objects, payment.order_id)
        paid = None if order is None else shard.objects.get(PaymentRow, order.log_index)
        if paid is not None and paid.reference == payment.reference:
            inventory.objects.put(replace(payment, status="resolved"))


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
    if (review := reviews.latest(objects)) and review.next_number:
        number = max(number, review.next_number - 1)  # Lost orders may have had those.
    # A record would void the consent of a new order that got one of these numbers.
    query = "SELECT COALESCE(MAX(last_number), 0) FROM unsubscribes"
    number = max(number, *inventory.column(query))
    counts = objects.get(InventoryCountersRow, 1) or InventoryCountersRow()
    if number > counts.numbers:
        objects.put(replace(counts, numbers=number))
    objects.flush()
