"""A shard's records of the units that refunds and cancellations put back into stock.

A refund normally restocks its lines, and an expiry restocks the whole order. Where that
would be wrong, the shard stores a :class:`ReturnPlan`. It also stores one whenever
somebody cancels an order, so that a restore knows what the inventory should have done.
"""

from collections.abc import Iterator
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.checkout.results import RestockBegun
from cartnet.shop.orders.tables import HoldRow, OrderRow
from cartnet.shop.refunds import history
from cartnet.shop.refunds.tables import RefundRow


class ReturnPlan(msgspec.Struct, frozen=True, omit_defaults=True):
    """The shard's decision about the units of a refund or a cancellation.

    :ivar sold: The units that no exchange or earlier refund has taken back. Only these
        can be restocked.
    :ivar exchange: The id of the free order whose returned units are refunded, if any.
    :ivar returns_code: Whether the order's use of its discount code stops counting.
    :ivar is_whole: Whether the inventory restocks the whole order instead of ``sold``.
    """

    sold: tuple[RequestedLine, ...]
    exchange: str | None = None
    returns_code: bool = False
    is_whole: bool = False

    def needs_inventory(self, *, restock: bool) -> bool:
        """Return whether it changes the stock, or the uses of a discount code."""
        return self.returns_code or (restock and (self.is_whole or bool(self.sold)))

    def encode(self) -> str:
        return msgspec.json.encode(self).decode()


NO_UNITS: Final = ReturnPlan(())
ALL_UNITS: Final = ReturnPlan((), is_whole=True)

decode_plan: Final = msgspec.json.Decoder(ReturnPlan).decode


def plan_of(row: RefundRow) -> ReturnPlan:
    """Return a refund's plan. Without a stored one, all its lines count as sold."""
    if row.return_plan is not None:
        return decode_plan(row.return_plan)
    lines = history.credit_of(row).lines
    return ReturnPlan(tuple([RequestedLine(ln.item, ln.quantity) for ln in lines]))


def of_refund(order: OrderRow, row: RefundRow) -> RestockBegun:
    """Describe the restock of a refund."""
    return _describe(order, row.refund, plan_of(row))


def of_cancellation(order: OrderRow) -> RestockBegun:
    """Describe the restock of a cancellation that has no refund to restock it.

    Unless it restocks the whole order, the inventory treats it as a refund whose id is
    the order's own log index.
    """
    plan = ALL_UNITS if order.return_plan is None else decode_plan(order.return_plan)
    if plan.is_whole:
        return RestockBegun(order.order_id, order.log_index)
    return _describe(order, order.log_index, plan)


def _describe(order: OrderRow, refund: int, plan: ReturnPlan) -> RestockBegun:
    return RestockBegun(
        order.order_id, order.log_index, refund, plan.sold, plan.returns_code
    )


def find_pending(tables: Tables, order: OrderRow) -> RestockBegun | None:
    """Return the latest of an order's restocks that the inventory may not have yet."""
    if order.stage == "cancelled" and tables.get(HoldRow, order.log_index):
        return of_cancellation(order)
    rows = [row for row in history.rows_of(tables, order) if row.restock == "pending"]
    return of_refund(order, rows[-1]) if rows else None


def list_pending_refunds(tables: Tables, count_max: int) -> list[RestockBegun]:
    """Return some of the shard's refunds whose lines are not back in stock yet."""
    condition = "restock = 'pending' ORDER BY order_index, refund LIMIT ?"
    return [
        of_refund(order, row)
        for row in tables.select(RefundRow, condition, count_max)
        if (order := tables.get(OrderRow, row.order_index)) is not None
    ]


def list_partial(tables: Tables) -> Iterator[tuple[RestockBegun, bool]]:
    """Yield each of a shard's restocks that names its lines, and whether it is done."""
    condition = "restock IS NOT NULL ORDER BY order_index, refund"
    for row in tables.select(RefundRow, condition):
        if (order := tables.get(OrderRow, row.order_index)) is not None:
            yield of_refund(order, row), row.restock == "done"
    for order in tables.select(OrderRow, "return_plan IS NOT NULL ORDER BY log_index"):
        begun = of_cancellation(order)
        if begun.lines or begun.returns_code:
            yield begun, not tables.get(HoldRow, order.log_index)


def finish(tables: Tables, order: OrderRow, refund: int | None) -> None:
    """Record that the inventory has restocked a refund's or a cancellation's lines."""
    if refund == of_cancellation(order).refund:
        hold = tables.get(HoldRow, order.log_index)
        if hold is not None and order.stage == "cancelled":
            tables.remove(hold)
    elif refund is not None:
        row = tables.get(RefundRow, (order.log_index, refund))
        if row is not None and row.restock == "pending":
            history.write(tables, replace(row, restock="done"))
