"""Finishes the checkouts, swaps and restocks that are in progress in a copy of a shop.

On PostgreSQL, each of them is a single transaction, so nothing there would finish a
half-done one. Each is completed here with the inventory group's decision, as the
shard's next leader would do.

The inventory was copied after the shards, so its copy may be newer. The allocations,
swaps and restocks of refunds and exchanges that no shard has are undone. Orders whose
stock was already returned in full are cancelled.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.group import group_id
from cartnet.shop.checkout import messages
from cartnet.shop.checkout.allocation import with_lookups
from cartnet.shop.checkout.commands import (
    AlreadyFinished,
    Decision,
    FinishRestock,
)
from cartnet.shop.checkout.tables import (
    AllocationRow,
    PartialRestockRow,
    RejectedAllocationRow,
    RestockRow,
    ShardProgressRow,
)
from cartnet.shop.notifications.tables import SubscriberRow, UndeliveredMailRow
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import AssignOffsets, CancelOrder
from cartnet.shop.orders.steps import tables as steps
from cartnet.shop.orders.tables import (
    FeedOffsetsRow,
    HoldRow,
    InventoryCountersRow,
    OrderRow,
    PaymentRow,
    ShardCountersRow,
)
from cartnet.shop.payments.tables import UnmatchedPaymentRow
from cartnet.shop.refunds import restocks
from cartnet.shop.refunds.rules import cancels_by_refund
from cartnet.shop.restores import rules as reviews
from cartnet.shop.sessions.users import OPERATOR
from cartnet.tools.backup import allocations, order_changes

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping

    from cartnet.config.shop import Terms
    from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy


def settle_orders(
    shop: ShopCopy, terms: Terms, withdrawals: Iterable[allocations.Withdrawal] = ()
) -> list[str]:
    """Make the shards and the inventory agree on all orders and on the order feed.

    :param terms: the shop's terms of sale, for orders that are not yet decided.
    :param withdrawals: the units to take out of stock because of corrections that the
        caller has already made to the copy.
    :return: notes for the user on the corrections.
    """
    inventory = shop.inventory
    ids = {shard_id_of(shard): shard for shard in shop.shards}
    withdrawals, restock_notes = list(withdrawals), list[str]()
    for shard_id, shard in ids.items():
        _undo_later_allocations(inventory, shard_id, shard.index)
        # Swaps come first, because they decide which units a restock concerns.
        withdrawals += order_changes.correct_swaps(shard, shard_id, inventory)
        withdrawals += _undo_lost_restocks(shard, shard_id, inventory)
        withdrawals += order_changes.correct_exchanges(shard, shard_id, inventory)
        restock_notes += _finish_restocks(shard, shard_id, inventory)
    notes = [allocations.withdraw(inventory, each) for each in withdrawals]
    notes += restock_notes + allocations.recount_codes(inventory)
    # Checkouts come last, so that they find the corrected stock and code counts.
    for shard_id, shard in ids.items():
        _finish_checkouts(shard, shard_id, inventory, terms)
        # An order cannot be cancelled while its swap is pending.
        order_changes.finish_swaps(shard, shard_id, inventory)
        notes += _cancel_restocked_orders(shard, shard_id, inventory)
        _resolve_matched_payments(shard, inventory)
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


def _undo_later_allocations(inventory: GroupCopy, shard_id: str, index: int) -> None:
    """Undo the stock allocations of a shard's orders made after log index ``index``."""
    later = "group_id = ? AND order_index > ?"
    for allocation in inventory.objects.select(AllocationRow, later, shard_id, index):
        allocations.undo_allocation(inventory, allocation)


def _undo_lost_restocks(
    shard: GroupCopy, shard_id: str, inventory: GroupCopy
) -> Iterator[allocations.Withdrawal]:
    """Undo the inventory's restocks that the shard's copy has no record of.

    The restock of a whole order is kept if the order can simply be cancelled again. It
    is undone if cancelling needs a refund, because Stripe would pay that refund out a
    second time. It is also undone if a later cancellation has decided otherwise.
    """
    objects = inventory.objects
    known = {(it.index, it.refund) for it, _ in restocks.list_partial(shard.objects)}
    for restock in objects.select(
        PartialRestockRow, "group_id = ? ORDER BY order_index, refund", shard_id
    ):
        if (restock.order_index, restock.refund) not in known:
            yield allocations.undo_restock(inventory, restock)
    restocked_in_part = {index for index, _ in known}
    for index in sorted(_restocked_in_full(inventory, shard_id)):
        order = shard.objects.get(OrderRow, index)
        if order is not None and (
            index in restocked_in_part
            or restocks.of_cancellation(order).refund is not None
            or (order.status != "cancelled" and cancels_by_refund(shard.objects, order))
        ):
            whole = objects.get(RestockRow, (shard_id, index))
            assert whole is not None, "the query just returned this restock"
            yield allocations.undo_restock(inventory, whole)


def _restocked_in_full(inventory: GroupCopy, shard_id: str) -> set[int]:
    return inventory.column(
        "SELECT order_index FROM returns WHERE group_id = ?", shard_id
    )


def _finish_restocks(
    shard: GroupCopy, shard_id: str, inventory: GroupCopy
) -> Iterator[str]:
    """Put the units of cancelled orders and refunds back into stock.

    Yield a note on each refund whose restock was lost, and has had to be repeated.
    """
    for hold in shard.objects.select(HoldRow, "ends_at = 0"):
        order = shard.objects.get(OrderRow, hold.log_index)
        assert order is not None, "only a placed order has a hold"
        begun = restocks.of_cancellation(order)
        inventory.apply(messages.restock_command(begun))
        shard.apply(FinishRestock(begun.order, begun.refund))
    for begun, is_done in list(restocks.list_partial(shard.objects)):
        key = shard_id, begun.index, begun.refund
        if inventory.objects.get(PartialRestockRow, key) is None:
            result = inventory.apply(messages.restock_command(begun))
            if is_done and begun.lines and not isinstance(result, CommandRejected):
                cause = "cancellation" if begun.refund == begun.index else "refund"
                units = allocations.describe_lines(begun.lines)
                note = f"has a {cause} of {units}: it is restocked again"
                yield _note_on_order(shard, begun.order, note)
        if not is_done:
            shard.apply(FinishRestock(begun.order, begun.refund))


def _finish_checkouts(
    shard: GroupCopy, shard_id: str, inventory: GroupCopy, terms: Terms
) -> None:
    for begun in orders.pending(shard.objects):
        command = messages.allocate_command(shard_id, begun, 0, terms)
        command = with_lookups(
            inventory.objects, command, begun.postcode, begun.email, begun.text_hashes
        )
        decision = inventory.apply(command)
        if not isinstance(decision, Decision):
            # Another order already has this order's number, so the inventory can never
            # allocate stock to this one.
            decision = AlreadyFinished()
        shard.apply(messages.finish_command(begun, decision, terms))


def _cancel_restocked_orders(
    shard: GroupCopy, shard_id: str, inventory: GroupCopy
) -> Iterator[str]:
    """Cancel the orders whose stock was returned, and yield a note on each."""
    cancelled = shard.column("SELECT log_index FROM orders WHERE status = 'cancelled'")
    for index in sorted(_restocked_in_full(inventory, shard_id) - cancelled):
        order = f"{shard_id}-{index}"
        with steps.set_aside(shard.objects):
            shard.apply(CancelOrder(None, None, order, by=OPERATOR))
        shard.apply(FinishRestock(order))
        note = "is cancelled again: check whether it was already refunded"
        yield _note_on_order(shard, order, note)


def _note_on_order(shard: GroupCopy, order_id: str, note: str) -> str:
    """Return a note with the order's id, and with the number that the owner sees."""
    order = orders.by_id(shard.objects, order_id)
    number = f" (order number {order.number})" if order and order.number else ""
    return f"order {order_id} {note}{number}"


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


def shard_id_of(shard: GroupCopy) -> str:
    shard_id = group_id(shard.objects)
    assert shard_id is not None, "the shard is initialised"
    return shard_id
