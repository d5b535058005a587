"""Opens and closes an order's Stripe Checkout sessions in a shard's state machine.

While a session is open, the customer may be paying. The order's stock is therefore held
beyond the payment deadline, until the session is closed or ``SESSION_GRACE_SECONDS``
are over.
"""

from collections.abc import Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.base.stripe_api import PaymentAction
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.results import Change
from cartnet.shop.orders.tables import HoldRow, OrderRow
from cartnet.shop.payments.commands import ClosePaymentSession, OpenPaymentSession
from cartnet.shop.payments.tables import PaymentSessionRow

SESSION_GRACE_SECONDS: Final = 3600
"""The time for which an unpaid order keeps its stock after its deadline, if Stripe
cannot be asked whether the customer has paid.
"""

_PAYMENT_EVENTS: Final = ("clearing", "payment_failed", "paid")

NOT_PAYABLE: Final = CommandRejected(
    "conflict", "This order is not waiting for a payment."
)
OUTDATED_ATTEMPT: Final = CommandRejected(
    "conflict", "That attempt to pay has ended: try again."
)
CLEARING: Final = CommandRejected(
    "conflict",
    "This order's payment is being processed: only the shop can cancel it now.",
    {"reason": "clearing"},
)


def is_clearing(tables: Tables, order: OrderRow) -> bool:
    """Return whether the customer has started a payment that cannot be stopped."""
    session = tables.get(PaymentSessionRow, order.log_index)
    return session is not None and session.is_clearing == 1


def is_clearing_after(changes: Sequence[Change]) -> bool:
    """Return whether an order's payment was clearing after the given changes.

    A payment is clearing while it is being processed and can no longer be stopped.
    """
    kinds = [each.what for each in changes if each.what in _PAYMENT_EVENTS]
    return kinds[-1:] == ["clearing"] and "paid" not in kinds


def action_of(session: PaymentSessionRow | None) -> PaymentAction | None:
    """Return the step that the customer must take for a session's payment, if any."""
    if session is None or session.action is None:
        return None
    return msgspec.json.decode(session.action, type=PaymentAction)


def grace_seconds(tables: Tables, order: OrderRow) -> int:
    """Return how long an unpaid order's stock is held after its payment deadline."""
    if order.breakdown is None:  # Such an order has no payment method.
        return 0
    session = tables.get(PaymentSessionRow, order.log_index)
    return SESSION_GRACE_SECONDS if session is not None and session.is_open else 0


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
