"""Opens and closes an order's Stripe Checkout sessions in a shard's state machine.

While a session is open, the customer may be paying. The order's stock is therefore held
beyond the payment deadline, until the session is closed or ``SESSION_GRACE_SECONDS``
are over.
"""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.payment_sessions import SESSION_GRACE_SECONDS, grace_seconds
from cartnet.shop.orders.tables import HoldRow, OrderRow, PaymentSessionRow
from cartnet.shop.payments.commands import ClosePaymentSession, OpenPaymentSession

NOT_PAYABLE: Final = CommandRejected(
    "conflict", "This order is not waiting for a payment."
)
OUTDATED_ATTEMPT: Final = CommandRejected(
    "conflict", "That attempt to pay has ended: try again."
)


def open_session(
    tables: Tables, now: int, order: OrderRow, command: OpenPaymentSession
) -> PaymentSessionRow | CommandRejected:
    """Record a Stripe session, and return the order's one open session.

    If another is open already, that one is returned, and the new one must not be used.
    """
    hold = tables.get(HoldRow, order.log_index)
    if order.stage != "unpaid" or hold is None or order.breakdown is None:
        return NOT_PAYABLE
    if now >= hold.ends_at - grace_seconds(tables, order):
        return NOT_PAYABLE
    last = tables.get(PaymentSessionRow, order.log_index)
    if last is not None and last.is_open:
        return last
    if command.attempt <= (0 if last is None else last.attempt):
        return OUTDATED_ATTEMPT
    session = PaymentSessionRow(
        order.log_index,
        command.attempt,
        command.session_id,
        command.url,
        command.expires_at,
        is_open=1,
    )
    tables.put(session)
    tables.put(replace(hold, ends_at=hold.ends_at + SESSION_GRACE_SECONDS))
    return session


def close_session(
    tables: Tables, order: OrderRow, command: ClosePaymentSession
) -> None:
    """Close a Stripe session, so that it no longer delays an unpaid order's expiry."""
    session = tables.get(PaymentSessionRow, order.log_index)
    if (
        session is None
        or not session.is_open
        or session.session_id != command.session_id
    ):
        return
    tables.put(replace(session, is_open=0, is_clearing=0, action=None))
    hold = tables.get(HoldRow, order.log_index)
    if order.stage == "unpaid" and hold is not None:
        tables.put(replace(hold, ends_at=hold.ends_at - SESSION_GRACE_SECONDS))
