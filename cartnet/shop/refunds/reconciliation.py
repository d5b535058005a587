"""Reconciles the restocks in a restored or copied shop with a shard's refunds.

- A refund's restock that the inventory lacks is applied to the stock.
- A cancellation that the inventory lacks is restocked, if it restocked the first time.
- If a shard lacks a restocked refund, its units are taken from stock again.
- If a shard lacks a restocked cancellation, the order is cancelled again. An order that
  was paid through Stripe or partly refunded instead takes its units again.

See :mod:`cartnet.shop.checkout.stock_corrections`.
"""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.checkout import messages
from cartnet.shop.checkout.commands import FinishRestock, RequestedLine
from cartnet.shop.checkout.stock_corrections import (
    Deduction,
    WorkingCopy,
    allocation_of,
    code_of,
    describe,
    describe_units,
    note_on_order,
)
from cartnet.shop.checkout.tables import (
    AllocationRow,
    PartialRestockRow,
    RestockRow,
    ShardProgressRow,
)
from cartnet.shop.checkout.units import sum_rows, units_of
from cartnet.shop.orders.commands import CancelOrder
from cartnet.shop.orders.return_plans import is_restocked_in_full
from cartnet.shop.orders.steps import tables as steps
from cartnet.shop.orders.tables import HoldRow, OrderEventRow, OrderRow
from cartnet.shop.refunds import restocks
from cartnet.shop.refunds.results import RefundedLine
from cartnet.shop.refunds.rules import cancels_by_refund
from cartnet.shop.sessions.users import OPERATOR


def repeat_lost_restocks(
    shard: WorkingCopy, shard_id: str, inventory: WorkingCopy
) -> Iterator[str]:
    """Restock the cancelled orders whose restock the inventory's copy lacks.

    Before format version 15, the shard did not record whether staff had restocked. Such
    a cancellation only gets a note, and only if it is newer than the inventory's copy.
    """
    progress = inventory.objects.get(ShardProgressRow, shard_id)
    last_known = progress.events if progress else 0
    cancellations = "what = 'cancelled' ORDER BY number"
    for event in shard.objects.select(OrderEventRow, cancellations):
        key = shard_id, event.order_index
        order = shard.objects.get(OrderRow, event.order_index)
        allocation = inventory.objects.get(AllocationRow, key)
        if (
            order is None
            or allocation is None
            or inventory.objects.get(RestockRow, key) is not None
            or (order.return_plan is None and event.number <= last_known)
            or not is_restocked_in_full(shard.objects, order)
            or shard.objects.get(HoldRow, order.log_index) is not None
        ):
            continue
        if order.return_plan is not None or event.by in (None, order.username):
            shard.objects.put(HoldRow(order.log_index, 0))  # Its restock is due again.
            yield f"{describe(allocation)} has a cancellation: it is restocked again"
        else:
            yield (
                f"{describe(allocation)} may have lost its restock: add its items to"
                " the stock, unless it was cancelled without restocking"
            )


def undo_lost_restocks(
    shard: WorkingCopy, shard_id: str, inventory: WorkingCopy
) -> Iterator[Deduction]:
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
            yield _undo_restock(shard, inventory, restock)
    restocked_in_part = {index for index, _ in known}
    for index in sorted(_restocked_in_full(inventory, shard_id)):
        order = shard.objects.get(OrderRow, index)
        if order is not None and (
            index in restocked_in_part
            or restocks.of_cancellation(order).refund is not None
            or (order.stage != "cancelled" and cancels_by_refund(shard.objects, order))
        ):
            whole = objects.get(RestockRow, (shard_id, index))
            assert whole is not None, "the query just returned this restock"
            yield _undo_restock(shard, inventory, whole)


def _undo_restock(
    shard: WorkingCopy, inventory: WorkingCopy, restock: RestockRow | PartialRestockRow
) -> Deduction:
    """Delete a restock that the order's shard has no record of.

    Return the units that must therefore be taken from stock again. The refund that
    caused the restock is not recreated. The inventory does not know its amount, and a
    new refund could pay the customer a second time.
    """
    objects = inventory.objects
    allocation = allocation_of(inventory, (restock.group_id, restock.order_index))
    if isinstance(restock, RestockRow):
        units = units_of(allocation)
        lost = "its cancellation"
    else:
        units = sum_rows(restock.lines)
        lost = f"the refund of {describe_units(units) or 'exchanged units'}"
        if restock.refund == restock.order_index:
            lost = "its cancellation"
        restocked_units = allocation.restocked_units - units.total()
        allocation = replace(allocation, restocked_units=restocked_units)
    objects.remove(restock)
    order = shard.objects.get(OrderRow, restock.order_index)
    objects.put(replace(allocation, discount_code=code_of(allocation.breakdown)))
    return Deduction(
        units,
        f"{describe(allocation)} has lost {lost}: those items are taken from stock"
        " again; check whether the customer was already refunded",
        code_user=order if allocation.discount_code is None else None,
    )


def finish_restocks(
    shard: WorkingCopy, shard_id: str, inventory: WorkingCopy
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
                units = describe_lines(begun.lines)
                note = f"has a {cause} of {units}: it is restocked again"
                yield note_on_order(shard, begun.order, note)
        if not is_done:
            shard.apply(FinishRestock(begun.order, begun.refund))


def cancel_restocked_orders(
    shard: WorkingCopy, shard_id: str, inventory: WorkingCopy
) -> Iterator[str]:
    """Cancel the orders whose stock was returned, and yield a note on each."""
    cancelled = shard.column("SELECT log_index FROM orders WHERE status = 'cancelled'")
    for index in sorted(_restocked_in_full(inventory, shard_id) - cancelled):
        order = f"{shard_id}-{index}"
        with steps.set_aside(shard.objects):
            shard.apply(CancelOrder(None, None, order, by=OPERATOR))
        shard.apply(FinishRestock(order))
        note = "is cancelled again: check whether it was already refunded"
        yield note_on_order(shard, order, note)


def describe_lines(lines: Iterable[RequestedLine | RefundedLine]) -> str:
    return describe_units({line.item: line.quantity for line in lines})


def _restocked_in_full(inventory: WorkingCopy, shard_id: str) -> set[int]:
    return inventory.column(
        "SELECT order_index FROM returns WHERE group_id = ?", shard_id
    )
