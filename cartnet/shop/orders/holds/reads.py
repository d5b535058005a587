"""Reads the holds of a shard's orders, and builds the SQL that selects by them."""

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.restore_reviews import RestoreReviewRow
from cartnet.shop.orders import exchanges
from cartnet.shop.orders.holds import flags, linked
from cartnet.shop.orders.holds.kinds import (
    Circumstances,
    find_holds,
    list_enforced_kinds,
)
from cartnet.shop.orders.responses import to_response
from cartnet.shop.orders.results import Order, ShippingHold
from cartnet.shop.orders.tables import ALL_ORDERS, OrderRow, Scope

_NO_CIRCUMSTANCES: Final = Circumstances()


class HoldReader:
    """Adds ``shipping_holds`` to one page of orders.

    Few orders have any circumstances, so it finds those for the whole page at once.

    :param now: The wall-clock time, at which a review may have ended.
    """

    def __init__(self, tables: Tables, rows: Sequence[OrderRow], now: int) -> None:
        self._tables = tables
        self._kinds = list_enforced_kinds(group.version(tables))
        self._flagged: set[int] = set()
        self._last_reviewed = 0
        if rows:
            self._flagged = flags.find_flagged(tables, [row.log_index for row in rows])
            review = tables.get(RestoreReviewRow, 1)
            if review and review.is_open(now) and not review.is_interruption:
                self._last_reviewed = review.last_order

    def add_to(self, row: OrderRow, order: Order) -> Order:
        """Return an order with its holds. It may be as it was at an earlier event."""
        known = _NO_CIRCUMSTANCES
        is_flagged = row.log_index in self._flagged
        if (row.is_linked or is_flagged) and order.stage != "shipped":
            known = _read_circumstances(self._tables, row)._replace(
                partners=linked.find_partners(self._tables, row),
                disputed_originals=linked.find_disputed_originals(self._tables, row),
            )
        if row.log_index <= self._last_reviewed and not row.is_returned:
            known = known._replace(is_under_review=True)
        return replace(order, shipping_holds=find_holds(order, known, self._kinds))


def find_obstacles(tables: Tables, row: OrderRow) -> list[ShippingHold]:
    """Return an order's holds above the level ``warning``, for a state machine."""
    order, known = to_response(tables, row), _read_circumstances(tables, row)
    holds = find_holds(order, known, list_enforced_kinds(group.version(tables)))
    return [hold for hold in holds if hold.level != "warning"]


def _read_circumstances(tables: Tables, row: OrderRow) -> Circumstances:
    withdrawals = list(flags.find_withdrawals(tables, row))
    return Circumstances(exchanges.has_problem(tables, row), withdrawals)


def find_held_from_outside(tables: Tables) -> list[int]:
    """Return the log indexes of the orders that an exchange or a withdrawal holds.

    Such a hold begins and ends before the order has an event for it.
    """
    return [*exchanges.find_held(tables, ALL_ORDERS), *flags.find_withdrawn(tables)]


def build_held_query(tables: Tables, scope: Scope = ALL_ORDERS) -> str:
    """Return an SQL query for the log indexes of the orders under **On hold**.

    It may also select shipped and cancelled orders, and orders outside the scope.
    """
    kinds = list_enforced_kinds(group.version(tables))
    queries = [kind.query for kind in kinds if kind.query]
    found = {i for kind in kinds if kind.find for i in kind.find(tables, scope)}
    if found:
        listed = ", ".join(map(str, sorted(found)))
        queries.append(f"SELECT log_index FROM orders WHERE log_index IN ({listed})")  # noqa: S608 (only integers)
    return " UNION ALL ".join(queries)


def build_held_condition(tables: Tables, scope: Scope = ALL_ORDERS) -> str:
    """Return the SQL condition that a placed, unshipped order has an obstacle."""
    kinds = list_enforced_kinds(group.version(tables))
    conditions = [kind.condition for kind in kinds if kind.condition]
    return " OR ".join(
        [f"log_index IN ({build_held_query(tables, scope)})", *conditions]
    )
