"""Reads the disputes (inquiries and chargebacks) of an order's payment.

A dispute can make the customer's bank return the payment. The shop must not refund that
money again, or tell staff to refund it (guarantee P7).
"""

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.results import Change, Order
from cartnet.shop.refunds.failures import is_dispute, is_indeterminate
from cartnet.shop.refunds.results import Dispute, Refund
from cartnet.shop.refunds.tables import DisputeRow, RefundRow

type AnyDisputes = Sequence[Dispute] | Sequence[DisputeRow]
type AnyRefunds = Sequence[Refund] | Sequence[RefundRow]

EVENT_KINDS: Final = {
    "dispute_open": "open",
    "dispute_won": "won",
    "dispute_lost": "lost",
}
"""Maps each kind of order event about a dispute to the dispute's new status.

The ``note`` of such an event holds the dispute's id.
"""

BY_ORDER: Final = "order_index = ? ORDER BY at, dispute"
"""The SQL condition that selects all disputes of one order."""

DISPUTED_ORDERS: Final = "SELECT order_index FROM disputes WHERE status <> 'won'"
"""The SQL query for the orders that have an open or lost dispute."""


def rows_of(tables: Tables, order_index: int) -> list[DisputeRow]:
    """Return an order's disputes, oldest first."""
    rows: list[DisputeRow] | None = tables.notes.get((DisputeRow, order_index))
    return tables.select(DisputeRow, BY_ORDER, order_index) if rows is None else rows


def cache(tables: Tables, order_index: int, rows: list[DisputeRow]) -> None:
    """Cache an order's disputes, which the caller has read with :data:`BY_ORDER`."""
    tables.note((DisputeRow, order_index), rows)
    for row in rows:
        tables.cache(row)


def write(tables: Tables, row: DisputeRow) -> None:
    """Store a new or changed dispute."""
    tables.put(row)
    cached = tables.notes.get((DisputeRow, row.order_index))
    if cached is not None:
        rows = {each.dispute: each for each in [*cached, row]}.values()
        ordered = sorted(rows, key=lambda each: (each.at, each.dispute))
        tables.note((DisputeRow, row.order_index), ordered)


def has_open(disputes: AnyDisputes) -> bool:
    return any(each.status == "open" for each in disputes)


def lost_amount(disputes: AnyDisputes) -> int:
    return sum([each.amount for each in disputes if each.status == "lost"])


def unsettled_amount(disputes: AnyDisputes, refunds: AnyRefunds) -> int:
    """Return the amount of lost disputes that has not been counted towards a refund."""
    settled = [
        r.amount for r in refunds if r.status == "done" and is_dispute(r.failure)
    ]
    return max(0, lost_amount(disputes) - sum(settled))


def holds_refunds(disputes: AnyDisputes, refunds: AnyRefunds) -> bool:
    """Return whether the customer's bank may pay, or has paid, an order's refunds."""
    return has_open(disputes) or unsettled_amount(disputes, refunds) > 0


def holds_stripe_refunds(
    disputes: AnyDisputes, refunds: AnyRefunds, total: int
) -> bool:
    """Return whether disputes keep an order's refunds from being sent to Stripe.

    Refunding the order's whole ``total`` through Stripe ends an inquiry. After any
    other refund, the inquiry could still become a chargeback of the whole payment.
    """
    only_inquiries = all(each.inquiry for each in disputes if each.status != "won")
    is_full = sum([r.amount for r in refunds if _goes_through_stripe(r)]) >= total
    return holds_refunds(disputes, refunds) and not (only_inquiries and is_full)


def _goes_through_stripe(refund: Refund | RefundRow) -> bool:
    if refund.status == "pending":
        return not is_dispute(refund.failure)
    return refund.reference is not None and refund.failure is None


def is_unpaid(refund: Refund | RefundRow) -> bool:
    """Return whether a refund is owed, and Stripe is certainly not paying it."""
    if refund.status == "pending" and not is_dispute(refund.failure):
        return refund.reference is None and not is_indeterminate(refund.failure)
    return refund.status != "done"


def add_to(tables: Tables, order_index: int, order: Order) -> Order:
    """Add the disputes to an order's API response, and mark the disputed refunds."""
    statuses = _statuses_after(order.changes or ())
    if not statuses:
        return order
    disputes = [
        Dispute(
            row.dispute,
            row.amount,
            status,
            row.at,
            row.reason,
            row.due_by,
            bool(row.inquiry),
        )
        for row in rows_of(tables, order_index)
        if (status := statuses.get(row.dispute))
    ]
    refunds = order.refunds
    if holds_stripe_refunds(disputes, refunds, order.total or 0):
        refunds = tuple([_held(each) for each in refunds])
    return replace(order, disputes=tuple(disputes), refunds=refunds)


def is_disputed_after(changes: Sequence[Change]) -> bool:
    """Return whether an order had an open or lost dispute after the given changes."""
    return any(status != "won" for status in _statuses_after(changes).values())


def _statuses_after(changes: Sequence[Change]) -> dict[str | None, str]:
    return {c.note: EVENT_KINDS[c.what] for c in changes if c.what in EVENT_KINDS}


def _held(refund: Refund) -> Refund:
    return replace(refund, disputed=True) if is_unpaid(refund) else refund


def remove_disputes(order: Order) -> Order:
    """Return the customer's view of an order.

    It omits disputes, the refunds that are not owed, and the events of both.
    """
    if not order.disputes:
        return order
    hidden = {each.id for each in order.refunds if each.not_owed}
    changes = [
        replace(each, refund=None) if each.refund in hidden else each
        for each in order.changes or ()
        if each.what not in EVENT_KINDS
        and not (each.refund in hidden and each.what.startswith("refund_"))
    ]
    owed = tuple([each for each in order.refunds if not each.not_owed])
    return replace(order, changes=tuple(changes), refunds=owed, disputes=())
