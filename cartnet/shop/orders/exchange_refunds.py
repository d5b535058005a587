"""Refunds an order, with regard to its exchanges.

A refund can name an exchange. Once all units that came back for a free order are
refunded in this way, that order is cancelled by a step, and so are its own exchanges.
"""

from collections.abc import Iterator
from typing import Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders.return_plans import EXCHANGING, plan_refund
from cartnet.shop.orders.steps import tables as steps
from cartnet.shop.orders.steps.tables import CancelExchange
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.orders.unit_counts import (
    Exchange,
    UnitCounts,
    count_if_exchanged,
    units_by_item,
)
from cartnet.shop.refunds import rules as refunds
from cartnet.shop.refunds.commands import RefundOrder

NOT_EXCHANGED: Final = stored_rejection(
    "conflict",
    "That exchange does not have these units. It may have been cancelled or refunded.",
    {"reason": "not_exchanged", "field": "exchange"},
)


def refund(
    tables: Tables, index: int, now: int, order: OrderRow, command: RefundOrder
) -> CommandRejected | None:
    """Refund a part of a placed order, or return the reason for rejecting that."""
    counts = count_if_exchanged(tables, order)
    if counts and counts.has_pending_exchange:
        return EXCHANGING
    ended: list[OrderRow] = []
    if command.exchange is not None:
        exchange, units = _find_exchange(counts, command), units_by_item(command.lines)
        if exchange is None or not units <= exchange.units:
            return NOT_EXCHANGED
        if units == exchange.units:
            ended += _list_free_orders(tables, exchange)
    if any(each.placed_at is None for each in ended):
        return EXCHANGING
    if rejection := steps.check_idle(tables, *ended):
        return rejection
    plan = plan_refund(tables, counts, command) if counts else None
    if rejection := refunds.refund(tables, index, now, order, command, plan):
        return rejection
    action = CancelExchange(command.restock)
    for each in ended:
        steps.store(tables, index, order, each, action, command.by)
    return None


def _find_exchange(counts: UnitCounts | None, command: RefundOrder) -> Exchange | None:
    for each in counts.exchanges if counts else ():
        if each.order.id == command.exchange and not each.is_undone:
            return each
    return None


def _list_free_orders(tables: Tables, exchange: Exchange) -> Iterator[OrderRow]:
    """Yield a free order and its own exchanges, at any depth, unless they are undone.

    An order that has a total, such as a surcharge, is left out with its exchanges.
    Cancelling it would pay a refund that nobody has asked for.
    """
    if not (exchange.is_undone or exchange.order.total):
        yield exchange.row
        for each in UnitCounts(tables, exchange.row).exchanges:
            yield from _list_free_orders(tables, each)
