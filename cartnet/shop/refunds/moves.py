"""Closes a cancelled order's refund, because its payment now pays for another order.

Staff can do that by hand. If the order is replaced, its payment is promised to the
successor when that begins, and is moved once the successor is placed. A later payment
is promised at once if the successor already has it. The move needs a command of its
own, because a PostgreSQL transaction records only one order event.
"""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders.events import changes, record
from cartnet.shop.orders.results import decode_entry
from cartnet.shop.orders.tables import OrderRow, PaymentRow
from cartnet.shop.refunds.commands import MovePayment
from cartnet.shop.refunds.history import MOVED
from cartnet.shop.refunds.rules import STRIPE

ALREADY_MOVED: Final = stored_rejection(
    "conflict",
    "This payment now pays for a copy of its order. Look at that copy first.",
    {"reason": "payment_moved"},
)


def recipient_of(tables: Tables, payment: PaymentRow) -> OrderRow | None:
    """Return the successor to which a payment is promised or has been moved."""
    return None if payment.moves_to is None else tables.get(OrderRow, payment.moves_to)


def find_unfinished(tables: Tables) -> list[MovePayment]:
    """Return a command for each promised payment whose successor has been placed."""
    commands = []
    promised = "due = 1 AND moves_to IS NOT NULL ORDER BY log_index"
    for payment in tables.select(PaymentRow, promised):
        successor = recipient_of(tables, payment)
        if successor and successor.number and successor.staff_entry:
            order = tables.get(OrderRow, payment.log_index)
            assert order is not None, "a cancelled order is never deleted"
            by = decode_entry(successor.staff_entry).by
            if payment.matched_by == "reference":
                history = changes(tables, order, payment.event)
                by = history[-1].by or by  # The program that reported the payment.
            commands.append(
                MovePayment(None, None, order.order_id, successor.number, by)
            )
    return commands


def move(
    tables: Tables, now: int, order: OrderRow, command: MovePayment
) -> CommandRejected | None:
    """Record the move once. The number is checked only if the payment is promised."""
    number, payment = str(command.to), tables.get(PaymentRow, order.log_index)
    if any((c.what, c.note) == (MOVED, number) for c in changes(tables, order, None)):
        return None
    successor = None if payment is None else recipient_of(tables, payment)
    if successor is not None and successor.number != command.to:
        return ALREADY_MOVED
    if payment is not None and payment.provider == STRIPE:
        problem = "A payment through Stripe cannot be moved. Refund it instead."
    elif payment is None or not payment.due or order.refunds:
        problem = (
            "Only a cancelled order's payment can be moved, while all of it is due."
        )
    elif command.to == order.number:
        problem = "That is this order's own number. Give the number of its copy."
    else:
        tables.put(replace(payment, due=0))
        record(tables, now, order, MOVED, command.by, number)
        return None
    return CommandRejected("conflict", problem)
