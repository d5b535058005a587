"""Finds the changes of money and goods that a restore leaves out.

Every change to an order is an event in its history. So this module compares the
histories, and also lists the kinds of event for which it has no name.
"""

from collections.abc import Iterable, Iterator
from operator import attrgetter
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from cartnet.base.currencies import Currency, iso_decimals
from cartnet.ops.backups.archive import BackupReader, open_backup
from cartnet.replication.cluster.topology import INVENTORY
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.checkout.tables import RestockRow
from cartnet.shop.orders.erased_references import fingerprint, is_erased
from cartnet.shop.orders.events import FIRST_EVENT_KINDS
from cartnet.shop.orders.links import link_of
from cartnet.shop.orders.results import HELD, NOTED, RELEASED, SWAPPED, decode_entry
from cartnet.shop.orders.swap_history.reads import decode_swaps
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from cartnet.shop.orders.tables import OrderEventRow, OrderRow
from cartnet.shop.payments.tables import UnmatchedPaymentRow
from cartnet.shop.refunds import history, restocks
from cartnet.shop.refunds.reconciliation import describe_lines
from cartnet.shop.refunds.results import RefundedLine
from cartnet.shop.refunds.tables import RefundRow
from cartnet.shop.withdrawals.tables import WithdrawalRow
from cartnet.tools.backup.dropped_edits import find_lost_edits, has_later_catalogue
from cartnet.tools.backup.dropped_report import STOCK_DIFFERENCE, Loss
from cartnet.tools.backup.order_access import find_carried_corrections

_KINDS: Final = {
    "paid": "payment",
    "settled": "payment",
    "shipped": "shipment",
    "tracked": "parcel",
    "returned": "return",
    "cancelled": "cancellation",
    "refund_due": "due refund",
    "refund_pending": "pending refund",
    "refund_done": "paid refund",
    "refunded": "paid refund",
    "refund_not_owed": "closed refund",
    history.MOVED: "moved payment",
    "dispute_open": "dispute",
    "dispute_won": "won dispute",
    "dispute_lost": "lost dispute",
    "corrected": "contact or consent change",
    "text_corrected": "text correction",
    SWAPPED: "swap",
    "held": "hold",
    "delayed": "delay notice",
}
"""The kind of loss that an order event stands for. Any other is an ``other change``."""


def find_losses(kept: Path, latest: Path, *, is_copy: bool = False) -> set[Loss]:
    """Return the changes that only ``latest`` holds.

    :param kept: the backup that is restored.
    :param latest: a later backup of the same shop, or of a restored copy of it.
    :param is_copy: whether ``latest`` is of a copy, which may lack some of ``kept``.
    """
    with open_backup(kept) as old, open_backup(latest) as new:
        return set(_Comparison(old, new, is_copy).find_losses())


class _Identity(NamedTuple):
    """The fields that tell two orders with the same id apart.

    A clone or a snapshot of a shop gives its own orders the ids of the original's.
    """

    access_key: str | None
    placed_at: int | None
    username: str

    @classmethod
    def of(cls, order: OrderRow) -> _Identity:
        return cls(order.access_key, order.placed_at, order.username)

    def matches(self, order: OrderRow) -> bool:
        """Return whether a row is the same order.

        It may have been corrected, transferred to another owner, or erased since.
        """
        if self.access_key is None or order.access_key is None:
            return self.placed_at == order.placed_at
        # A transfer drops the order's idempotency key.
        may_be_same_user = self.username == order.username or order.key is None
        is_same_checkout = may_be_same_user and self.placed_at == order.placed_at
        return is_same_checkout or self.access_key == order.access_key


class _Comparison:
    """Compares an old backup with a new one."""

    def __init__(self, old: BackupReader, new: BackupReader, is_copy: bool) -> None:
        self._old, self._new = old, new
        self._is_copy = is_copy
        self._numbers: dict[str, int | None] = {}
        self._decimals: dict[str | None, int] = {}
        for order in new.read(OrderRow):
            self._numbers[order.order_id] = order.number
            if order.decimals is not None:
                self._decimals[order.currency] = order.decimals
        self._restocked = {
            f"{row.group_id}-{row.order_index}"
            for row in new.read(RestockRow, INVENTORY)
        }

    def find_losses(self) -> Iterator[Loss]:
        for group in self._new.contents.groups:
            if group.kind == "shard":
                yield from self._find_order_losses(group.name)
        yield from self._find_unmatched_payment_losses()
        if self._is_copy or has_later_catalogue(self._old, self._new):
            yield from self._find_stock_losses()
        if not self._is_copy:  # The versions of a copy's rows cannot be compared.
            yield from find_lost_edits(self._old, self._new)
        for row in self._added(WithdrawalRow, "withdrawal"):
            source = self._name(row.order_id) if row.order_id else f'"{row.contract}"'
            yield Loss("withdrawal", f"from {source}", row.received_at, row.number)

    def _added[S: msgspec.Struct](
        self, kind: type[S], *key: str, group: str | None = None
    ) -> Iterator[S]:
        """Yield the new rows whose columns ``key`` match those of no old row."""
        identify = attrgetter(*key)
        known = set(map(identify, self._old.read(kind, group)))
        return (r for r in self._new.read(kind, group) if identify(r) not in known)

    def _name(self, order_id: str) -> str:
        return f"order {self._numbers.get(order_id) or '-'} ({order_id})"

    def _find_order_losses(self, shard: str) -> Iterator[Loss]:
        # A pending checkout counts as dropped: the restore may refuse or renumber it.
        placed = {
            row.order_id: _Identity.of(row)
            for row in self._old.read(OrderRow, shard)
            if row.placed_at
        }
        # A recovered shard may use an event's number again.
        key = "number", "order_index", "at", "what"
        added = self._added(OrderEventRow, *key, group=shard)
        events = _by_order(row for row in added if row.what not in FIRST_EVENT_KINDS)
        carried: set[int] = set()
        if not self._is_copy:
            carried = find_carried_corrections(self._old, self._new, shard, events)
        refunds = _by_order(self._new.read(RefundRow, shard))
        swaps = _by_order(self._new.read(OrderSwapRow, shard))
        begun = {row.swap for row in self._old.read(OrderSwapRow, shard)}
        for order in self._new.read(OrderRow, shard):
            index = order.log_index
            kept = placed.get(order.order_id)
            if order.placed_at and not (kept and kept.matches(order)):
                for kind, text in self._describe_new_order(order):
                    yield Loss(kind, text, order.placed_at, order.number)
            dropped = sorted(events.get(index, ()), key=attrgetter("number"))
            # The dropped events are the last ones in the order's history.
            for change, event in enumerate(dropped, order.changes - len(dropped) + 1):
                # The shop derives its own holds again after a restore.
                is_derived = event.what in (HELD, RELEASED) and event.by is None
                is_carried = event.what == "corrected" and index in carried
                if event.what != NOTED and not (is_derived or is_carried):
                    kind = _KINDS.get(event.what, "other change")
                    details = [
                        f"of {self._name(order.order_id)}",
                        *self._describe_event(order, event),
                        *_describe_refunds(order, refunds.get(index, ()), change),
                        *_describe_swaps(swaps.get(index, ()), change, begun),
                    ]
                    text = ", ".join(details)
                    yield Loss(kind, text, event.at, order.number, event.number)

    def _describe_new_order(self, order: OrderRow) -> Iterator[tuple[str, str]]:
        """Yield the kind and the text of each loss that came with an order."""
        name, total = self._name(order.order_id), _money(order, order.total)
        term = (
            f", on invoice with {order.invoice_days} days to pay"
            if order.invoice_days
            else ""
        )
        yield "order", f"{name.removeprefix('order ')}, {total}{term}"
        if order.staff_entry is None:
            return
        entry = decode_entry(order.staff_entry)
        link = link_of(entry)
        if entry.paid_by:
            text = f"of {name}, {total}, {entry.paid_by}"
            if link and link.kind == "replacement":
                # The original may hold this same payment again.
                text += f"; enter it by copying order {link.original}"
                text += f" (number {self._numbers.get(link.original) or '-'})"
            yield "payment", text
        if entry.handed_over:
            yield "shipment", f"of {name}, handed over"
        if link and link.kind == "exchange":
            units = describe_lines(link.returned)
            text = f"of {units} from {self._name(link.original)}, by {name}"
            restocked = _describe_restock(entry.restocked_units, link.returned)
            yield "exchange", f"{text}, {restocked}" if restocked else text

    def _describe_event(self, order: OrderRow, event: OrderEventRow) -> Iterator[str]:
        kind = _KINDS.get(event.what)
        if kind is None:
            yield event.what.replace("_", " ")
        # The refund of a whole payment has no row, and so no amount of its own.
        is_whole = kind in ("paid refund", "moved payment") and not order.refunds
        if kind == "payment" or is_whole:
            yield _money(order, order.total)
        if kind in ("shipment", "parcel") and event.tracking:
            yield f"tracking number {event.tracking}"
        if kind == "cancellation" and order.order_id in self._restocked:
            yield "restocked"
        elif kind == "cancellation" and (sold := restocks.of_cancellation(order).lines):
            yield _describe_restock(sold, ())
        if kind == "payment":
            yield f"reference {event.note or '-'}"
        elif kind == "moved payment":
            yield f"to order {event.note}"
        elif event.note:
            yield f'note "{event.note}"'

    def _find_unmatched_payment_losses(self) -> Iterator[Loss]:
        old_rows = self._old.read(UnmatchedPaymentRow, INVENTORY)
        known = {_identify_payment(row): row for row in old_rows}
        for row in self._new.read(UnmatchedPaymentRow, INVENTORY):
            old = known.get(_identify_payment(row))
            if old is not None and old.status == row.status:
                continue
            # Resolving a payment erases its reference, but the old row may have it.
            reference = (old if old and is_erased(row.reference) else row).reference
            decimals = self._decimals.get(row.currency, iso_decimals(row.currency))
            amount = Currency(row.currency, decimals).format(row.amount)
            text = f"that matched no order, reference {reference}, {amount}"
            text += f", for {self._name(row.order_id)}"
            number = self._numbers.get(row.order_id)
            if old is None:
                yield Loss("payment", text, row.received_at, number)
            # A copy may only have missed that the payment was resolved.
            if row.status != "due" or not (old is None or self._is_copy):
                yield Loss(f"{row.status} payment", text, None, number)

    def _find_stock_losses(self) -> Iterator[Loss]:
        kind, place = "stock change", ""
        if self._is_copy:
            kind, place = STOCK_DIFFERENCE, " in a restored copy"
        before = _count_supplied_units(self._old)
        for item, units in _count_supplied_units(self._new).items():
            earlier = before.get(item, units)
            if units is None or units == earlier:
                continue
            change = "now tracked" if earlier is None else f"{units - earlier:+}"
            yield Loss(kind, f"of item {item}, {change}{place}")


def _describe_refunds(
    order: OrderRow, refunds: Iterable[RefundRow], change: int
) -> Iterator[str]:
    """Describe the refunds that one change of an order created or gave a new status."""
    for row in refunds:
        statuses = history.statuses_of(row)
        if change in statuses:
            yield f"{_money(order, row.amount)} {statuses[change]}"
        if change == min(statuses) and (lines := history.credit_of(row).lines):
            sold = restocks.plan_of(row).sold if row.restock else ()
            note = f" ({_describe_restock(sold, lines)})" if sold else ""
            yield f"for {describe_lines(lines)}{note}"


def _describe_restock(
    restocked: Iterable[RequestedLine], lines: Iterable[RequestedLine | RefundedLine]
) -> str:
    """Say which of some lines were restocked. The text is empty if none were."""
    units = describe_lines(restocked)
    if not units:
        return ""
    return "restocked" if units == describe_lines(lines) else f"{units} restocked"


def _describe_swaps(
    swaps: Iterable[OrderSwapRow], change: int, begun_in_backup: set[int]
) -> Iterator[str]:
    """Describe the swap that is one of an order's dropped changes, if there is one.

    :param swaps: all of the order's swaps in the later data.
    :param change: the position of the dropped change in the order's history.
    :param begun_in_backup: the ids of the swaps that the restored backup holds. If such
        a swap is among the dropped changes, it was still pending in the backup.
    """
    for row in swaps:
        if row.change != change:
            continue
        for units in decode_swaps(row.swaps):
            yield f"{units.quantity} x {units.item} for {units.to}"
        if row.swap in begun_in_backup:
            yield "in progress: the restore may finish it"


def _identify_payment(row: UnmatchedPaymentRow) -> tuple[str, str]:
    """Return a key that stays the same when a payment's reference is erased."""
    if is_erased(row.reference):
        return row.order_id, row.reference
    return row.order_id, fingerprint(row.order_id, row.reference)


def _count_supplied_units(backup: BackupReader) -> dict[str, int | None]:
    """Return the net units that staff have added to each item; None if untracked."""
    return {
        row.item: row.initial_stock + row.operator_changes if row.track_stock else None
        for row in backup.read(ItemRow, INVENTORY)
        if not row.removed
    }


def _by_order[R: (OrderEventRow, RefundRow, OrderSwapRow)](
    rows: Iterable[R],
) -> dict[int, list[R]]:
    found: dict[int, list[R]] = {}
    for row in rows:
        found.setdefault(row.order_index, []).append(row)
    return found


def _money(order: OrderRow, amount: int | None) -> str:
    decimals = 2 if order.decimals is None else order.decimals
    return Currency(order.currency, decimals).format(amount or 0)
