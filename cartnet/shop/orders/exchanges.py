"""Finds the exchanges whose two orders no longer agree.

An even exchange has an original, which holds the money, and a free order, which has the
new goods. Each can be cancelled or refunded without the other. The problem that results
is not stored. It is derived from both orders, which are always on the same shard.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final, NamedTuple

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.machines import old_rules
from cartnet.shop.orders import events
from cartnet.shop.orders.copies import find_copies, original_of
from cartnet.shop.orders.responses import to_response
from cartnet.shop.orders.results import ExchangeProblem
from cartnet.shop.orders.tables import ALL_ORDERS, UNSHIPPED, OrderEventRow, OrderRow
from cartnet.shop.sessions.users import GUEST_PREFIX

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.orders.results import Order
    from cartnet.shop.orders.tables import Scope
    from cartnet.shop.refunds.results import RefundedLine

SETTLED_KEY: Final = "exchange_settled"
"""The key of a free order's metadata that holds the reason of an accepted problem."""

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
    """Add the problem of a free order, or of its listed copies, to a response."""
    if any(copy.returned for copy in order.copies):
        found = _Exchanges(tables, row).find_problems()
        copies = [replace(c, exchange_problem=found.get(c.id)) for c in order.copies]
        order = replace(order, copies=tuple(copies))
    if row.is_follow_up and _returned_for(order):
        found = _Exchanges(tables, original_of(tables, row)).find_problems()
        order = replace(order, exchange_problem=found.get(order.id))
    return order


def has_problem(tables: Tables, row: OrderRow) -> bool:
    """Return whether an order is the free order of an exchange that is not settled."""
    if not row.is_follow_up:
        return False
    return row.order_id in _Exchanges(tables, original_of(tables, row)).find_problems()


def _units_by_item(lines: Iterable[RequestedLine | RefundedLine]) -> Counter[str]:
    return Counter({line.item: line.quantity for line in lines})


def _returned_for(order: Order) -> Counter[str]:
    """Return the units that came back for a free order; none for any other order."""
    return _units_by_item(order.staff_entry.returned if order.staff_entry else ())


def _is_undone(free: Order) -> bool:
    """Return whether the customer gets or keeps nothing of a free order."""
    is_gone = free.status == "cancelled" or free.delivery == "returned"
    return is_gone or not free.unrefunded_units()


def _is_paid_back(order: Order) -> bool:
    """Return whether an order is cancelled, or all its money has gone back."""
    if order.status == "cancelled":
        return True
    if not order.total:
        return False  # A free order has no money that could go back.
    # A fee that the shop has kept back from a refund settles that part of the total.
    refunded = sum(each.amount + each.fee for each in order.refunds)
    lost = sum(each.amount for each in order.disputes if each.status == "lost")
    return refunded >= order.total or lost >= order.total


class _DebtChange(NamedTuple):
    """An order event that makes the shop owe units, or that settles owed units.

    :ivar undone_id: The id of the free order that the event undid, so that the units
        are owed. It is None for a refund or a new exchange.
    """

    event: int
    units: Counter[str]
    undone_id: str | None = None


class _Exchanges:
    """An order and the free orders that were given for its units."""

    def __init__(self, tables: Tables, row: OrderRow) -> None:
        self._tables, self._row = tables, row
        self._original = to_response(tables, row)
        self._free = [
            (copy, order)
            for copy in find_copies(tables, row)
            if copy.is_follow_up and copy.placed_at is not None
            if _returned_for(order := to_response(tables, copy))
        ]
        unrefunded = self._original.unrefunded_units()
        # The units that are neither refunded nor exchanged. Negative if some are both.
        self._kept = Counter({line.item: units for line, units in unrefunded})
        for _, free in self._free:
            if not _is_undone(free):
                self._kept.subtract(_returned_for(free))

    def find_problems(self) -> dict[str, ExchangeProblem]:
        """Return the problems that staff have not accepted, by the free order's id."""
        is_paid_back = self._is_purchase_undone()
        owed = {} if is_paid_back else self._find_owed_units()
        problems = {}
        for _, free in self._free:
            units = _returned_for(free)
            if _is_undone(free):
                reason, units = "refund_missing", owed.get(free.id, Counter())
            elif is_paid_back or any(self._kept[item] < 0 for item in units):
                reason = "original_refunded"
            else:
                continue
            is_accepted = (free.meta or {}).get(SETTLED_KEY) == f'"{reason}"'
            # An erased order has lost its metadata, and has no customer to settle with.
            if units and not is_accepted and free.user != GUEST_PREFIX:
                lines = tuple([RequestedLine(*each) for each in units.items()])
                problems[free.id] = ExchangeProblem(reason, lines)
        return problems

    def _is_purchase_undone(self) -> bool:
        """Return whether the original, or an order it was exchanged for, is repaid."""
        row, order = self._row, self._original
        while not _is_paid_back(order):
            if not (returned := _returned_for(order)):
                return False
            row = original_of(self._tables, row)
            order = to_response(self._tables, row)
            if not any(line.item in returned for line, _ in order.unrefunded_units()):
                break
        return True

    def _find_owed_units(self) -> dict[str, Counter[str]]:
        """Return the units that the shop still owes, by the id of an undone free order.

        Later refunds and exchanges settle the oldest debts first. An earlier refund is
        assumed to be for other units, so it only caps a debt at the units still kept.
        """
        if not any(_is_undone(free) for _, free in self._free):
            return {}
        owed: dict[str, Counter[str]] = {}
        changes = sorted(self._list_debt_changes(), key=lambda each: each.event)
        for _, units, undone_id in changes:
            if undone_id is not None:
                owed[undone_id] = units
                continue
            rest = units
            for order_id, debt in owed.items():
                # Subtracting counters stops at zero.
                owed[order_id], rest = debt - rest, rest - debt
        return {order_id: debt & self._kept for order_id, debt in owed.items()}

    def _list_debt_changes(self) -> Iterator[_DebtChange]:
        history = events.history(self._tables, self._row)
        refunds = {it.id: _units_by_item(it.lines) for it in self._original.refunds}
        for event, change in zip(history, self._original.changes or (), strict=False):
            if change.refund in refunds:
                yield _DebtChange(event.number, refunds.pop(change.refund))
        for row, free in self._free:
            own = self._tables.select(OrderEventRow, events.BY_ORDER, row.log_index)
            yield _DebtChange(own[0].number, _returned_for(free))
            if _is_undone(free):
                ends = [e for e in own if e.what in ("cancelled", "returned")]
                refunded = [e for e in own if e.what == "refund_done"]
                end = ends[0] if ends else (refunded or own)[-1]
                yield _DebtChange(end.number, _returned_for(free), free.id)
