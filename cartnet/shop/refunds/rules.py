"""Creates and completes refunds in a shard's state machine.

An order's refunds never add up to more than its total. Every function here records at
most one order event, because on PostgreSQL a transaction can assign only one event
number.
"""

from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.callers import CallerId
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders.commands import ConfirmRefund
from cartnet.shop.orders.events import changes, record
from cartnet.shop.orders.tables import (
    PREORDER_HOLDER,
    OrderRow,
    PaymentRow,
    PaymentSessionRow,
)
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.refunds import disputes, history
from cartnet.shop.refunds.amounts import Refundable
from cartnet.shop.refunds.commands import RefundOrder
from cartnet.shop.refunds.failures import (
    KEY_SECONDS,
    NOT_OWED,
    is_dispute,
    is_indeterminate,
)
from cartnet.shop.refunds.restocks import ReturnPlan
from cartnet.shop.refunds.results import Credit
from cartnet.shop.refunds.tables import RefundRow

REFUNDS_MAX: Final = 20
"""The most refunds that staff can make for one order, apart from cancelling it."""

STRIPE: Final = "stripe"
"""Stripe's name as a payment provider, and as the author of changes to an order."""

NOT_CHARGED: Final = stored_rejection(
    "conflict", "This order has not been paid, so there is nothing to refund."
)
CANCELLED: Final = stored_rejection(
    "conflict", "This order is cancelled, so there is nothing more to refund."
)
NOTHING_LEFT: Final = stored_rejection(
    "conflict", "That part of the order has been refunded already, or cost nothing."
)
BEING_REFUNDED: Final = stored_rejection(
    "conflict",
    "Stripe is already refunding this order in full. Wait until that refund has ended.",
    {"reason": "refunding"},
)
REFUNDED_MEANWHILE: Final = stored_rejection(
    "conflict",
    "This order has a new refund, so this one was not made. Check the order's refunds"
    " before you try again.",
    {"field": "expected_refunds"},
)
TOO_MANY: Final = stored_rejection(
    "too_large", f"An order can have at most {REFUNDS_MAX} refunds."
)
UNKNOWN: Final = stored_rejection("not_found", "This order has no such refund.")
PAID_BY_STRIPE: Final = stored_rejection(
    "conflict", "Stripe is paying this refund, so it needs no confirmation."
)

NAME_THE_REFUND: Final = stored_rejection(
    "conflict", "Not all of this payment is due: give the id of the refund to confirm."
)
STILL_OWED: Final = stored_rejection(
    "conflict",
    "Only a refund that is due after a lost dispute can be marked as not owed.",
)


def refund(
    tables: Tables,
    index: int,
    now: int,
    order: OrderRow,
    command: RefundOrder,
    plan: ReturnPlan | None = None,
) -> CommandRejected | None:
    """Refund a part of a placed order, or return the reason for rejecting that."""
    if order.stage == "cancelled":
        return CANCELLED
    if not _is_charged(tables, order):
        return NOT_CHARGED
    if _is_being_refunded(tables, order):
        return BEING_REFUNDED
    if command.expected_refunds not in (None, order.refunds):
        return REFUNDED_MEANWHILE
    if order.refunds >= REFUNDS_MAX:
        return TOO_MANY
    left = history.refundable(order, history.rows_of(tables, order))
    credit = _credit(left, command)
    if isinstance(credit, CommandRejected):
        return credit
    status = _first_status(tables, order, credit)
    order = add(
        tables, index, now, order, credit, status, restock=command.restock, plan=plan
    )
    # The hold does not return if Stripe fails to pay, because the refund stays owed.
    whole = [ln.item for ln in credit.lines if ln.quantity == left.units[ln.item]]
    order = order.without_holders([CallerId(PREORDER_HOLDER + item) for item in whole])
    notes = command.note, command.internal_note
    record(tables, now, order, f"refund_{status}", command.by, *notes)
    return None


def _is_being_refunded(tables: Tables, order: OrderRow) -> bool:
    if not old_rules.SINGLE_REFUNDS.is_available(group.version(tables)):
        return False
    payment = tables.get(PaymentRow, order.log_index)
    return bool(payment and payment.is_refunding)


def _is_charged(tables: Tables, order: OrderRow) -> bool:
    """Return whether an order is paid, or belongs to a shop that tracks no payments."""
    if order.stage == "unpaid":
        return False
    breakdown = decode_breakdown(order.breakdown)
    if breakdown is None or breakdown.payment_method is None:
        return True
    return tables.get(PaymentRow, order.log_index) is not None


def _credit(left: Refundable, command: RefundOrder) -> Credit | CommandRejected:
    units = {line.item: line.quantity for line in command.lines}
    for item, count in units.items():
        if count > left.units.get(item, 0):
            return _too_much("lines", f"item {item}", left.units.get(item, 0))
    shipping = left.shipping if command.shipping is True else int(command.shipping)
    if shipping > left.shipping:
        return _too_much("shipping", "the shipping cost", left.shipping)
    price, fee = left.credit(units, shipping, 0).amount, command.fee or 0
    if fee and fee >= price:
        return stored_rejection(
            "conflict",
            "The return fee must be less than the refund for the items and shipping.",
            {"field": "fee", "most": max(0, price - 1)},
        )
    room = left.amount - price
    if command.amount > room:
        return _too_much("amount", "the order's total", room)
    credit = left.credit(units, shipping, command.amount, fee)
    return credit if credit.amount or credit.lines else NOTHING_LEFT


def _too_much(field: str, noun: str, most: int) -> CommandRejected:
    return stored_rejection(
        "conflict",
        f"That is more of {noun} than is left to refund.",
        {"field": field, "most": most},
    )


def _first_status(tables: Tables, order: OrderRow, credit: Credit) -> str:
    if credit.amount == 0:
        return "done"
    return "pending" if is_paid_through_stripe(tables, order) else "due"


def is_paid_through_stripe(tables: Tables, order: OrderRow) -> bool:
    payment = tables.get(PaymentRow, order.log_index)
    return payment is not None and payment.provider == STRIPE


def is_test_payment(tables: Tables, payment: PaymentRow) -> bool:
    """Return whether Stripe took a payment in test mode, so that no money has moved."""
    if payment.provider != STRIPE or payment.livemode is not None:
        return payment.livemode == 0
    # Before format version 8, only the session's id recorded the mode.
    session = tables.get(PaymentSessionRow, payment.log_index)
    return session is not None and session.session_id.startswith("cs_test_")


def add(
    tables: Tables,
    index: int,
    now: int,
    order: OrderRow,
    credit: Credit,
    status: str,
    *,
    restock: bool = False,
    plan: ReturnPlan | None = None,
    reference: str | None = None,
    failure: str | None = None,
) -> OrderRow:
    """Store a new refund and return the updated order.

    The caller must add the event to the order's history.
    """
    if plan is None:
        needs_inventory = restock and bool(credit.lines)
    else:
        needs_inventory = plan.needs_inventory(restock=restock)
    row = RefundRow(
        order.log_index,
        index,
        group.to_wall_time(tables, now),
        credit.amount,
        msgspec.json.encode(credit).decode(),
        status,
        history="[]",
        restock="pending" if needs_inventory else None,
        reference=reference,
        failure=failure,
        return_plan=None if plan is None else plan.encode(),
    )
    history.write(tables, history.with_status(row, status, order.changes + 1))
    return replace(order, refunds=order.refunds + 1)


# --- Cancellations -------------------------------------------------------------------


def cancels_by_refund(tables: Tables, order: OrderRow) -> bool:
    """Return whether cancelling an order must store a refund of its remainder.

    That is so if the order already has refunds, or was paid through Stripe. See
    :func:`refund_remainder`.
    """
    return order.refunds > 0 or is_paid_through_stripe(tables, order)


def refund_remainder(
    tables: Tables,
    index: int,
    now: int,
    order: OrderRow,
    *,
    restock: bool,
    plan: ReturnPlan | None,
) -> OrderRow:
    """Refund all that is left of an order, except the return fees that the shop has.

    Return the updated order. The caller records the event.
    """
    credit = remainder_of(tables, order)
    if not (credit.amount or credit.lines):
        return order
    status = _first_status(tables, order, credit)
    return add(tables, index, now, order, credit, status, restock=restock, plan=plan)


def remainder_of(tables: Tables, order: OrderRow) -> Credit:
    """Calculate the refund for a cancellation.

    It includes return fees only as far as lost disputes have taken them from the shop.
    """
    rows = history.rows_of(tables, order)
    left = history.refundable(order, rows)
    credit = left.everything()
    if credit.amount == left.amount:
        return credit
    taken = disputes.unsettled_amount(disputes.rows_of(tables, order.log_index), rows)
    owed = credit.amount + sum([row.amount for row in rows if disputes.is_unpaid(row)])
    return left.everything(fees=max(0, taken - owed))


def add_whole_refund(
    tables: Tables, now: int, order: OrderRow, status: str
) -> OrderRow:
    """Store a full refund for a payment that arrived after the order was cancelled."""
    whole = history.refundable(order, []).everything()
    return add(tables, order.log_index, now, order, whole, status)


def store_cancellation_refund(tables: Tables, now: int, order: OrderRow) -> OrderRow:
    """Store the refund of a cancelled order's whole payment, unless already stored."""
    payment = tables.get(PaymentRow, order.log_index)
    if order.stage != "cancelled" or order.refunds or payment is None:
        return order
    return add_whole_refund(tables, now, order, "due" if payment.due else "done")


def update_due_flag(tables: Tables, order: OrderRow) -> None:
    """Update a payment's ``due`` flag.

    It is set if, and only if, the order is cancelled and staff owe the whole payment.
    """
    payment = tables.get(PaymentRow, order.log_index)
    if payment is not None and order.refunds:
        owed = [
            row.amount for row in history.rows_of(tables, order) if row.status == "due"
        ]
        is_due = order.stage == "cancelled" and sum(owed) == payment.amount > 0
        tables.put(replace(payment, due=int(is_due)))


# --- Completion ----------------------------------------------------------------------


def confirm(
    tables: Tables, now: int, order: OrderRow, command: ConfirmRefund
) -> CommandRejected | None:
    """Record that staff have paid or settled the refund that the command names.

    If Stripe answered the refund with a server error, staff may settle it only once the
    shop has stopped retrying.
    """
    row = history.find(history.rows_of(tables, order), command.refund)
    if row is None:
        return UNKNOWN
    age = group.to_wall_time(tables, now) - row.at
    is_abandoned = is_indeterminate(row.failure) and age >= KEY_SECONDS
    if row.status == "pending" and not (awaits_staff(row) or is_abandoned):
        return PAID_BY_STRIPE
    if row.status != "done":
        notes = command.note, command.internal_note
        history.write(tables, history.with_status(row, "done", order.changes + 1))
        update_due_flag(tables, order)
        record(tables, now, order, "refund_done", command.by, *notes)
    return None


def mark_not_owed(
    tables: Tables, now: int, order: OrderRow, command: ConfirmRefund
) -> CommandRejected | None:
    """Close a refund that is due after a lost dispute, without paying it.

    Staff may have entered the refund only to book the loss. It becomes due if the bank
    reverses its decision, or took back less because the exchange rate had changed.
    """
    if all(each.what != "dispute_lost" for each in changes(tables, order, None)):
        return STILL_OWED
    row = history.find(history.rows_of(tables, order), command.refund)
    if row is None:
        return UNKNOWN
    if row.status != "due":
        return None if row.failure == NOT_OWED else STILL_OWED
    row = history.with_status(row, "done", order.changes + 1)
    history.write(tables, replace(row, failure=NOT_OWED))
    update_due_flag(tables, order)
    notes = command.note, command.internal_note
    record(tables, now, order, "refund_not_owed", command.by, *notes)
    return None


def awaits_staff(row: RefundRow) -> bool:
    """Return whether a refund is due, or is on hold because of a dispute."""
    return row.status == "due" or (row.status == "pending" and is_dispute(row.failure))


def has_open(tables: Tables, order: OrderRow) -> bool:
    """Return whether any of an order's stored refunds is not done yet."""
    return any(row.status != "done" for row in history.rows_of(tables, order))


def confirm_all(tables: Tables, order: OrderRow) -> None:
    """Mark an order's due refunds as done. The caller records the order event."""
    for row in history.rows_of(tables, order):
        if row.status == "due":
            history.write(tables, history.with_status(row, "done", order.changes + 1))
