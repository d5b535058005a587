"""Decides which units a refund or a cancellation restocks."""

from typing import Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.orders import events
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.orders.unit_counts import (
    UnitCounts,
    to_lines,
    units_by_item,
    unrefunded_units,
)
from cartnet.shop.refunds import history
from cartnet.shop.refunds.commands import RefundOrder
from cartnet.shop.refunds.restocks import ReturnPlan, decode_plan, plan_of

EXCHANGING: Final = CommandRejected(
    "unavailable", "This order's items are being exchanged: try again in a moment."
)


def plan_refund(tables: Tables, counts: UnitCounts, command: RefundOrder) -> ReturnPlan:
    """Decide which of a refund's units count as sold, and so can be restocked.

    If the refund names an exchange, none do: they have already come back.
    """
    sold = () if command.exchange else counts.sold_share(command.lines)
    units = units_by_item(command.lines)
    is_last = bool(units) and units == unrefunded_units(counts.order)
    returns_code = is_last and _is_all_back(tables, counts, sold, command.restock)
    return ReturnPlan(sold, command.exchange, returns_code)


def plan_cancellation(
    tables: Tables, counts: UnitCounts, *, restock: bool
) -> ReturnPlan:
    """Decide which of a cancelled order's units count as sold, and can be restocked."""
    sold, is_last = to_lines(counts.sold), bool(counts.order.unrefunded_units())
    return ReturnPlan(
        sold, returns_code=is_last and _is_all_back(tables, counts, sold, restock)
    )


def _is_all_back(
    tables: Tables, counts: UnitCounts, sold: tuple[RequestedLine, ...], restock: bool
) -> bool:
    """Return whether an order has a discount code, and restocks all its sold units.

    The inventory cannot tell, because it is never asked to restock the other units.
    """
    if counts.order.discount_code is None or (sold and not restock):
        return False
    refunds = history.rows_of(tables, counts.row)
    return all(row.restock or not plan_of(row).sold for row in refunds)


def is_restocked_in_full(tables: Tables, order: OrderRow) -> bool:
    """Return whether an order's cancellation has returned all its units to stock.

    Without a return plan, that is assumed unless the order already had a refund. Its
    units are then restocked refund by refund instead.
    """
    if order.return_plan is not None:
        return decode_plan(order.return_plan).is_whole
    changes = events.changes(tables, order, None)
    for count, change in enumerate(changes, 1):
        if change.what == "cancelled":
            refunds, _ = history.after_changes(tables, order, changes[:count])
            return not refunds
    return False
