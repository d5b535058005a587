"""Reads an order's refunds, as they are now or as they were at one of its events."""

from collections.abc import Sequence
from typing import Final

import msgspec
from msgspec.structs import asdict, replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.orders.results import Change
from cartnet.shop.orders.tables import OrderRow, PaymentRow
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.refunds.amounts import Refundable
from cartnet.shop.refunds.failures import NOT_OWED, is_dispute
from cartnet.shop.refunds.results import Credit, Refund
from cartnet.shop.refunds.tables import RefundRow

CANCELLATION: Final = "cancellation"
"""The id of the full refund that staff owe after a paid order is cancelled.

Earlier releases handle this refund without a ``RefundRow``. To stay compatible with
them, it gets a row only if Stripe reports on it. That row's ``refund`` field is the
order's own log index.
"""

MOVED: Final = "refund_moved"
"""The change that moves a cancelled order's payment to the order in its note."""

BY_ORDER: Final = "order_index = ? ORDER BY refund"
"""The SQL condition that selects all refunds of one order."""

decode_credit = msgspec.json.Decoder(Credit).decode
_decode_earlier = msgspec.json.Decoder(list[tuple[int, Credit]]).decode
_decode_history = msgspec.json.Decoder(list[tuple[int, str]]).decode


def rows_of(tables: Tables, order: OrderRow) -> list[RefundRow]:
    """Return an order's refunds, oldest first."""
    if order.refunds == 0:
        return []
    rows: list[RefundRow] | None = tables.notes.get((RefundRow, order.log_index))
    return tables.select(RefundRow, BY_ORDER, order.log_index) if rows is None else rows


def cache(tables: Tables, order_index: int, rows: list[RefundRow]) -> None:
    """Cache an order's refunds, which the caller has read with :data:`BY_ORDER`."""
    tables.note((RefundRow, order_index), rows)
    for row in rows:
        tables.cache(row)


def write(tables: Tables, row: RefundRow) -> None:
    """Store a new or changed refund."""
    tables.put(row)
    cached = tables.notes.get((RefundRow, row.order_index))
    if cached is not None:
        rows = {each.refund: each for each in [*cached, row]}
        tables.note((RefundRow, row.order_index), [rows[at] for at in sorted(rows)])


def id_of(row: RefundRow) -> str:
    return CANCELLATION if row.refund == row.order_index else str(row.refund)


def find(rows: Sequence[RefundRow], refund_id: str | None) -> RefundRow | None:
    return next((row for row in rows if id_of(row) == refund_id), None)


def reduce(tables: Tables, order: OrderRow, row: RefundRow, rest: Credit) -> None:
    """Reduce a refund to the amount ``rest``, because it is being split in two."""
    if old_rules.REFUND_SPLITS.is_available(group.version(tables)):
        earlier = [*_earlier_credits(row), (order.changes, credit_of(row))]
        row = replace(row, earlier_credits=msgspec.json.encode(earlier).decode())
    encoded = msgspec.json.encode(rest).decode()
    write(tables, replace(row, amount=rest.amount, credit=encoded))


def _earlier_credits(row: RefundRow) -> list[tuple[int, Credit]]:
    return _decode_earlier(row.earlier_credits) if row.earlier_credits else []


def _credit_after(row: RefundRow, changes: int) -> Credit:
    earlier = (credit for until, credit in _earlier_credits(row) if changes <= until)
    return next(earlier, None) or credit_of(row)


def credit_of(row: RefundRow) -> Credit:
    return decode_credit(row.credit)


def refundable(order: OrderRow, rows: Sequence[RefundRow]) -> Refundable:
    """Return the parts of an order that have not been refunded yet."""
    earlier = [credit_of(row) for row in rows]
    return Refundable(order, decode_breakdown(order.breakdown), earlier)


def with_status(row: RefundRow, status: str, change: int) -> RefundRow:
    """Return a refund with a new status.

    :param change: The position in the order's history at which the status takes effect.
    """
    history = [*_decode_history(row.history), (change, status)]
    encoded = msgspec.json.encode(history).decode()
    return replace(row, status=status, history=encoded, waiting_reason=None)


def statuses_of(row: RefundRow) -> dict[int, str]:
    """Return a refund's statuses, by the position in the history that set each one."""
    return dict(_decode_history(row.history))


def after_changes(
    tables: Tables, order: OrderRow, changes: Sequence[Change]
) -> tuple[list[Refund], list[Change]]:
    """Return an order's refunds as they were after the given part of its history.

    :return: The refunds, and a copy of ``changes`` in which each change that concerns a
        refund has that refund's id.
    """
    refunds, named = [], list(changes)
    for row in rows_of(tables, order):
        history = _decode_history(row.history)
        past = [
            (change, status) for change, status in history if change <= len(changes)
        ]
        for change, _ in past:
            named[change - 1] = replace(named[change - 1], refund=id_of(row))
        # On PostgreSQL, release 0.8.0 ended a refund without clearing the reason.
        may_wait = past == history and row.status == "pending" and not row.failure
        if past:
            refunds.append(
                Refund(
                    **asdict(_credit_after(row, len(changes))),
                    id=id_of(row),
                    status=past[-1][1],
                    at=row.at,
                    restock=None if id_of(row) == CANCELLATION else bool(row.restock),
                    reference=row.reference if past == history else None,
                    failure=row.failure if past == history else None,
                    disputed=past == history and is_dispute(row.failure),
                    not_owed=past == history and row.failure == NOT_OWED,
                    waiting_reason=row.waiting_reason if may_wait else None,
                )
            )
    return refunds, named


def of_cancellation(
    tables: Tables, order: OrderRow, payment: PaymentRow, changes: Sequence[Change]
) -> Refund:
    """Describe the refund :data:`CANCELLATION` of a paid and cancelled order.

    If a successor already has the payment, the refund is done even before the move is
    recorded. A program would otherwise pay it when it reads the payment's event.
    """
    causes = ("cancelled", "paid", "settled")
    is_done = any(change.what in ("refunded", MOVED) for change in changes) or (
        payment.matched_by == "reference"
        and old_rules.MATCHES_NEVER_DUE.is_available(group.version(tables))
    )
    return Refund(
        **asdict(refundable(order, []).everything()),
        id=CANCELLATION,
        status="done" if is_done else "due",
        at=max([change.at for change in changes if change.what in causes]),
    )
