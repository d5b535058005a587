"""Counts an order's unrefunded units as sold, exchanged or owed.

A *sold* unit is with the customer. An *exchanged* unit has come back for the goods of
a free order. It becomes *owed* if that order is undone, because the customer then has
neither goods nor a refund.

Refunds and new exchanges take owed units first, and then sold ones. Only sold units are
ever restocked, so each unit goes back into stock at most once. Once an order has an
exchange, each later refund and exchange stores how many sold units it took.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.machines import old_rules
from cartnet.shop.orders import events
from cartnet.shop.orders.copies import find_copies
from cartnet.shop.orders.links import is_exchange
from cartnet.shop.orders.responses import to_response
from cartnet.shop.orders.results import ExchangedUnits, Order, StaffEntry, UnitCount
from cartnet.shop.orders.tables import OrderEventRow, OrderRow
from cartnet.shop.refunds import history
from cartnet.shop.refunds.restocks import decode_plan
from cartnet.shop.refunds.results import RefundedLine

_SETTLED_KEY: Final = "exchange_settled"
"""The key of a free order's metadata that holds the reason of an accepted problem."""


def units_by_item(lines: Iterable[RequestedLine | RefundedLine]) -> Counter[str]:
    return Counter({line.item: line.quantity for line in lines})


def to_lines(units: Counter[str]) -> tuple[RequestedLine, ...]:
    return tuple([RequestedLine(*each) for each in units.items()])


def unrefunded_units(order: Order) -> Counter[str]:
    return Counter({line.item: units for line, units in order.unrefunded_units()})


class Exchange(NamedTuple):
    """The free order of an exchange.

    :ivar refunded: The returned units whose refunds name this exchange.
    """

    row: OrderRow
    order: Order
    refunded: Counter[str]

    @property
    def entry(self) -> StaffEntry:
        assert self.order.staff_entry is not None, "only staff make exchanges"
        return self.order.staff_entry

    @property
    def returned(self) -> Counter[str]:
        """The original's units that came back."""
        return units_by_item(self.entry.returned)

    @property
    def units(self) -> Counter[str]:
        """The returned units that no refund has named."""
        return self.returned - self.refunded

    @property
    def is_undone(self) -> bool:
        """True if the customer gets or keeps nothing of the free order."""
        free = self.order
        is_gone = free.stage in ("cancelled", "returned")
        return is_gone or not free.unrefunded_units()

    def has_accepted(self, reason: str) -> bool:
        """Return whether staff have dismissed the problem with this reason."""
        return (self.order.meta or {}).get(_SETTLED_KEY) == f'"{reason}"'


class _DebtChange(NamedTuple):
    """An order event that makes the shop owe units, or that may settle owed units.

    :ivar undone_id: The id of the free order that the event undid, so that the units
        are owed. It is None for a refund or a new exchange.
    :ivar settled_after: The number of the event after which a change settles this debt.
    """

    event: int
    units: Counter[str]
    undone_id: str | None = None
    settled_after: int = 0


def is_counting(tables: Tables) -> bool:
    """Return whether a shard's format version makes its rules use ``UnitCounts``."""
    return old_rules.COUNTED_UNITS.is_available(group.writers_version(tables))


def count_if_exchanged(tables: Tables, row: OrderRow) -> UnitCounts | None:
    """Return an order's counts, if it has exchanges and the rules go by the counts.

    This searches a table, so call it before any write of a log entry.
    """
    if row.stage in ("unpaid", "cancelled") or not is_counting(tables):
        return None
    has_exchanges = any(map(is_exchange, find_copies(tables, row)))
    return UnitCounts(tables, row) if has_exchanges else None


class UnitCounts:
    """The units of an order, and the exchanges that were given for them.

    :ivar exchanges: The exchanges, oldest first. Pending ones count as placed.
    :ivar kept: The units that are neither refunded nor exchanged. A count is negative
        if some units are both.
    :ivar debts: The owed units, by the id of the free order that was undone.
    """

    def __init__(self, tables: Tables, row: OrderRow) -> None:
        self._tables, self.row = tables, row
        self.order = to_response(tables, row)
        self._plans = {
            history.id_of(refund): decode_plan(refund.return_plan)
            for refund in history.rows_of(tables, row)
            if refund.return_plan is not None
        }
        self.exchanges = list(self._find_exchanges())
        unrefunded = unrefunded_units(self.order)
        self.kept = unrefunded.copy()
        for exchange in self.exchanges:
            if not exchange.is_undone:
                self.kept.subtract(exchange.units)
        # Adding, subtracting and intersecting counters all stop at zero.
        debts, from_debts = self._replay_debts()
        from_sold = Counter[str]()
        for units, sold in self._list_taken_units():
            from_sold += sold
            _settle(debts, units - sold)
        ordered = Counter({line.item: line.quantity for line in row.lines})
        self.sold = (ordered + from_debts - from_sold) & unrefunded
        self.debts = {order_id: debt & self.kept for order_id, debt in debts.items()}
        self.owed = sum(debts.values(), Counter[str]()) & self.kept

    @property
    def has_pending_exchange(self) -> bool:
        return any(each.row.placed_at is None for each in self.exchanges)

    @property
    def has_restocked_all(self) -> bool:
        """True if each exchange has restocked the sold units that it took."""
        return all(each.entry.restock_returned for each in self.exchanges)

    def sold_share(self, lines: Iterable[RequestedLine]) -> tuple[RequestedLine, ...]:
        """Return the sold units among those that a new refund or exchange takes."""
        return to_lines((units_by_item(lines) - self.owed) & self.sold)

    def to_response(self) -> tuple[UnitCount, ...]:
        """Return the counts of each item that is not wholly refunded."""
        standing = [each for each in self.exchanges if not each.is_undone]
        ambiguous = self._count_ambiguous(standing)
        counts = []
        for item, left in unrefunded_units(self.order).items():
            exchanged = [
                ExchangedUnits(
                    each.order.id,
                    each.order.number,
                    min(left, each.units[item]),
                    each.order.lines,
                    each.order.delivery,
                    each.order.total,
                )
                for each in standing
                if each.units[item]
            ]
            sold, owed = self.sold[item], self.owed[item]
            uncertain = min(ambiguous[item], max(0, left - sold - owed))
            counts.append(UnitCount(item, sold, owed, tuple(exchanged), uncertain))
        return tuple(counts)

    def _count_ambiguous(self, exchanges: Iterable[Exchange]) -> Counter[str]:
        """Return the exchanged units that a refund without a plan may have been for."""
        refunds = {
            int(refund.id): units_by_item(refund.lines)
            for refund in self.order.refunds
            if refund.id not in self._plans and refund.id != history.CANCELLATION
        }
        ambiguous = Counter[str]()
        for each in exchanges:
            later = {i: it for i, it in refunds.items() if i > each.row.log_index}
            ambiguous += _settle(later, each.units)
            refunds |= later
        return ambiguous

    def _find_exchanges(self) -> Iterator[Exchange]:
        lines = {refund.id: refund.lines for refund in self.order.refunds}
        for copy in filter(is_exchange, find_copies(self._tables, self.row)):
            if copy.placed_at is None and not is_counting(self._tables):
                continue
            refunded = Counter[str]()
            for refund_id, plan in self._plans.items():
                if plan.exchange == copy.order_id:
                    refunded += units_by_item(lines[refund_id])
            yield Exchange(copy, to_response(self._tables, copy), refunded)

    def _list_taken_units(self) -> Iterator[tuple[Counter[str], Counter[str]]]:
        """Yield the units that each refund or exchange took, and the sold ones of them.

        Without a stored decision, all of them count as sold here.
        """
        for refund in self.order.refunds:
            plan = self._plans.get(refund.id)
            if plan is None or plan.exchange is None:
                sold = refund.lines if plan is None else plan.sold
                yield units_by_item(refund.lines), units_by_item(sold)
        for each in self.exchanges:
            yield each.returned, units_by_item(each.entry.sold_units)

    def _replay_debts(self) -> tuple[dict[str, Counter[str]], Counter[str]]:
        """Return the debts, oldest first, and the units of them that were settled.

        Only the refunds and exchanges that stored no decision settle debts here. They
        settle the debts that came before them. They also settle a later debt that staff
        have dismissed, if its units had already come back.
        """
        debts: dict[str, Counter[str]] = {}
        unmatched: dict[int, Counter[str]] = {}
        settled = Counter[str]()
        if any(each.is_undone for each in self.exchanges):
            changes = sorted(self._list_debt_changes(), key=lambda each: each.event)
            for event, units, undone_id, settled_after in changes:
                if undone_id is None:
                    matched = _settle(debts, units)
                    unmatched[event] = units - matched
                else:
                    recent = {e: it for e, it in unmatched.items() if e > settled_after}
                    matched = _settle(recent, units)
                    unmatched |= recent
                    debts[undone_id] = units - matched
                settled += matched
        return debts, settled

    def _list_debt_changes(self) -> Iterator[_DebtChange]:
        refunds = {
            refund.id: units_by_item(refund.lines)
            for refund in self.order.refunds
            if refund.id not in self._plans
        }
        past = events.history(self._tables, self.row)
        for event, change in zip(past, self.order.changes or (), strict=False):
            if change.refund in refunds:
                yield _DebtChange(event.number, refunds.pop(change.refund))
        for each in self.exchanges:
            index = each.row.log_index
            own = self._tables.select(OrderEventRow, events.BY_ORDER, index)
            if own and each.entry.returned_sold is None:
                yield _DebtChange(own[0].number, each.returned)
            if each.is_undone:
                ends = [e for e in own if e.what in ("cancelled", "returned")]
                refunded = [e for e in own if e.what == "refund_done"]
                end = ends[0] if ends else (refunded or own)[-1]
                is_dismissed = each.has_accepted("refund_missing")
                start = own[0] if is_dismissed and is_counting(self._tables) else end
                yield _DebtChange(end.number, each.units, each.order.id, start.number)


def _settle[K](balances: dict[K, Counter[str]], units: Counter[str]) -> Counter[str]:
    """Reduce the oldest balances by some units, and return the units that this used."""
    rest = units
    for key, balance in balances.items():
        balances[key], rest = balance - rest, rest - balance
    return units - rest
