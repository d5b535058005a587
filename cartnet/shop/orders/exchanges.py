"""Finds the exchanges whose two orders no longer agree.

An even exchange has an original, which holds the money, and a free order, which has the
new goods. Each can be cancelled or refunded without the other. The problem that results
is not stored. It is derived from both orders, which are always on the same shard.
"""

from collections import Counter
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.orders.copies import original_of
from cartnet.shop.orders.links import is_exchange, link_of
from cartnet.shop.orders.responses import to_response
from cartnet.shop.orders.results import ExchangeProblem, Order
from cartnet.shop.orders.tables import ALL_ORDERS, UNSHIPPED, OrderRow, Scope
from cartnet.shop.orders.unit_counts import (
    Exchange,
    UnitCounts,
    to_lines,
    units_by_item,
    unrefunded_units,
)
from cartnet.shop.sessions.users import GUEST_PREFIX

_MAY_HAVE_PROBLEM: Final = """
  SELECT free.log_index FROM orders AS free
  JOIN orders AS paid ON paid.log_index = free.copied_from
  WHERE free.copied_from IS NOT NULL AND free.is_follow_up = 1
  AND CASE WHEN free.status = 'cancelled' THEN paid.status IS NULL
    ELSE free.refunds > 0 OR free.delivery = 'returned' OR paid.refunds > 0
      OR paid.status = 'cancelled' OR paid.is_follow_up = 1
      OR paid.log_index IN (SELECT order_index FROM disputes WHERE status = 'lost')
    END"""

_MAY_BE_HELD: Final = f"""{_MAY_HAVE_PROBLEM} AND free.status IS NULL
  AND COALESCE(free.delivery, 'packed') = 'packed' AND free.placed_at IS NOT NULL"""

_AMONG_UNSHIPPED: Final = f"free.log_index + 0 IN ({' UNION ALL '.join(UNSHIPPED)})"
"""Rules out finished exchanges from indexes alone, without reading their rows.

Adding 0 keeps the database from reading the row of every unshipped order instead.
"""


CANDIDATES_SQL: Final = f"log_index IN ({_MAY_HAVE_PROBLEM})"
"""A cheap SQL condition that every free order with a problem meets."""


def find_possibly_held(tables: Tables, scope: Scope = ALL_ORDERS) -> list[int]:
    """Return the log indexes of the unshipped exchanges that may have a problem."""
    if not old_rules.LISTED_COPIES.is_available(group.version(tables)):
        return []
    among = f"free.{scope.condition()}" if scope.test else _AMONG_UNSHIPPED
    tables.cursor.execute(f"{_MAY_BE_HELD} AND {among}", scope.bounds)
    return [index for (index,) in tables.cursor.fetchall()]


def find_held(tables: Tables, scope: Scope) -> list[int]:
    """Return the log indexes of the unshipped exchanges that have a problem."""
    rows = [tables.get(OrderRow, each) for each in find_possibly_held(tables, scope)]
    return [row.log_index for row in rows if row and has_problem(tables, row)]


def with_problem(tables: Tables, row: OrderRow, order: Order) -> Order:
    """Add the problem of a free order, or of its listed copies, to a response.

    An order that lists any exchanges also gets its counts of units.
    """
    if any(copy.returned for copy in order.copies):
        counts = UnitCounts(tables, row)
        found = _find_problems(tables, counts)
        copies = [replace(c, exchange_problem=found.get(c.id)) for c in order.copies]
        order = replace(order, copies=tuple(copies))
        if row.stage != "cancelled":
            order = replace(order, unit_counts=counts.to_response())
    if is_exchange(row):
        order = replace(order, exchange_problem=_find_own_problem(tables, row))
    return order


def has_problem(tables: Tables, row: OrderRow) -> bool:
    """Return whether an order is the free order of an exchange that is not settled."""
    return is_exchange(row) and _find_own_problem(tables, row) is not None


def _find_own_problem(tables: Tables, free: OrderRow) -> ExchangeProblem | None:
    counts = UnitCounts(tables, original_of(tables, free))
    return _find_problems(tables, counts).get(free.order_id)


def _find_problems(tables: Tables, counts: UnitCounts) -> dict[str, ExchangeProblem]:
    """Return the problems that staff have not accepted, by the free order's id."""
    is_paid_back = _is_purchase_undone(tables, counts.row, counts.order)
    problems = {}
    for each in counts.exchanges:
        free, units = each.order, each.returned
        if free.placed_at is None:
            continue
        if each.is_undone:
            reason = "refund_missing"
            units = Counter() if is_paid_back else counts.debts[free.id]
        elif is_paid_back or any(counts.kept[item] < 0 for item in units):
            reason = "original_refunded"
        elif _has_surplus_goods(each):
            reason, units = "original_refunded", each.refunded
        else:
            continue
        # An erased order has lost its metadata, and has no customer to settle with.
        if units and not each.has_accepted(reason) and free.user != GUEST_PREFIX:
            problems[free.id] = ExchangeProblem(reason, to_lines(units))
    return problems


def _has_surplus_goods(exchange: Exchange) -> bool:
    """Return whether more is left of a free order than of the units returned for it.

    Nothing says which new item stands for which old one, so this compares shares.
    """
    goods = sum([line.quantity for line in exchange.order.lines])
    returned = exchange.returned.total()
    goods_left = unrefunded_units(exchange.order).total()
    return goods_left * returned > exchange.units.total() * goods


def _is_paid_back(order: Order) -> bool:
    """Return whether an order is cancelled, or all its money has gone back."""
    if order.stage == "cancelled":
        return True
    if not order.total:
        return False  # A free order has no money that could go back.
    # A fee that the shop has kept back from a refund settles that part of the total.
    refunded = sum(each.amount + each.fee for each in order.refunds)
    lost = sum(each.amount for each in order.disputes if each.status == "lost")
    return refunded >= order.total or lost >= order.total


def _is_purchase_undone(tables: Tables, row: OrderRow, order: Order) -> bool:
    """Return whether an order, or one that it was exchanged for, is repaid."""
    while not _is_paid_back(order):
        link = link_of(row)
        if link is None or not (returned := units_by_item(link.returned)):
            return False
        row = original_of(tables, row)
        order = to_response(tables, row)
        if not any(line.item in returned for line, _ in order.unrefunded_units()):
            break
    return True
