"""Finds the orders whose goods have been refunded."""

from collections import defaultdict
from collections.abc import Sequence
from typing import NamedTuple

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.tables import IS_UNSHIPPED_WITH_REFUND, Scope
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.refunds.history import decode_credit
from cartnet.shop.refunds.results import Credit


class _Purchase(NamedTuple):
    """The amounts of an order, with tax. ``goods`` is the total less the shipping."""

    total: int
    goods: int
    units: int

    def is_refunded_by(self, refunds: Sequence[Credit]) -> bool:
        """Return whether at most the shipping and any return fees are unrefunded."""
        units = sum([line.quantity for each in refunds for line in each.lines])
        for_goods = sum([each.amount + each.fee - each.shipping for each in refunds])
        # Staff may refund the postage as an amount, and it may exceed cheap goods.
        is_postage = not units and self.goods < for_goods == self.total - self.goods
        return (
            units >= self.units
            or (0 < self.goods <= for_goods and not is_postage)
            or is_paid_back(self.total, refunds)
        )


def is_paid_back(total: int, refunds: Sequence[Credit]) -> bool:
    """Return whether refunds have returned all of an order's total."""
    return 0 < total <= sum([each.amount for each in refunds])


def is_refunded(order: Order) -> bool:
    if not order.refunds:
        return False
    goods = sum(
        (line.price or 0) * line.quantity if line.total is None else line.total
        for line in order.lines
    )
    units = sum([line.quantity for line in order.lines])
    return _Purchase(order.total or 0, goods, units).is_refunded_by(order.refunds)


def find_refunded(tables: Tables, scope: Scope) -> list[int]:
    """Return the log indexes of the unshipped orders whose goods are refunded.

    This takes one query, because a shop that does not record its shipments can have
    thousands of unshipped orders with a refund.
    """
    tables.cursor.execute(
        "SELECT log_index, total, shipping, breakdown, units, credit FROM ("  # noqa: S608 (made of constants)
        " SELECT log_index, total, shipping, breakdown, (SELECT SUM(quantity)"
        "  FROM order_lines AS l WHERE l.log_index = orders.log_index) AS units"
        f" FROM orders WHERE {IS_UNSHIPPED_WITH_REFUND} AND {scope.condition()}"
        ") AS candidates CROSS JOIN refunds WHERE order_index = log_index",
        scope.bounds,
    )
    purchases: dict[int, _Purchase] = {}
    refunds: defaultdict[int, list[Credit]] = defaultdict(list)
    for index, total, shipping, prices, units, credit in tables.cursor.fetchall():
        if (breakdown := decode_breakdown(prices)) is None:
            goods = total - (shipping or 0)
        else:
            goods = sum([charge.amount for charge in breakdown.lines])
        purchases[index] = _Purchase(total, goods, int(units))
        refunds[index].append(decode_credit(credit))
    return [
        i for i, purchase in purchases.items() if purchase.is_refunded_by(refunds[i])
    ]
