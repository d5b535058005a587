"""Payments that take days, such as direct debits, in a shard's state machine.

The order stays unpaid, and its Stripe session stays open, until the money arrives or
the payment fails. Nobody can stop the payment meanwhile.
"""

from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders import deadlines, events
from cartnet.shop.orders.payment_sessions import SESSION_GRACE_SECONDS
from cartnet.shop.orders.tables import HoldRow, OrderRow, PaymentSessionRow
from cartnet.shop.payments.commands import UpdateClearing
from cartnet.shop.refunds.rules import STRIPE

CLEARING_DAYS: Final = 21
"""An order keeps its stock for this many days while its payment is clearing."""

PAY_AGAIN_DAYS: Final = 3
"""The number of days in which a customer can pay again after a payment has failed."""

PAYMENT_FAILURES_MAX: Final = 3
"""An order is cancelled when this many of its payments have failed while clearing."""

_DAY_SECONDS: Final = 24 * 3600


def update(tables: Tables, now: int, order: OrderRow, command: UpdateClearing) -> None:
    """Record that a slow payment, such as a direct debit, is under way or has failed.

    The payment belongs to the order's open Stripe session.
    """
    session = tables.get(PaymentSessionRow, order.log_index)
    if session is None or session.session_id != command.session_id:
        return
    if not session.is_open:
        return
    action = command.action and msgspec.json.encode(command.action).decode()
    changed = replace(session, action=action)
    if command.has_failed:
        _fail(tables, now, order, session)
    elif not session.is_clearing:
        _begin(tables, now, order, changed)
    elif action or command.has_action_ended:
        tables.put(changed)
        if action and not session.action:
            # The earlier event's mail did not ask the customer to act.
            events.record(tables, now, order, "clearing", STRIPE)


def _begin(
    tables: Tables, now: int, order: OrderRow, session: PaymentSessionRow
) -> None:
    # Treat the session as expired now, so that the background job starts to check on
    # its payment.
    ended_at = group.to_wall_time(tables, now)
    tables.put(replace(session, expires_at=ended_at, is_clearing=1))
    if hold := _hold_of_unpaid(tables, order):
        grace = SESSION_GRACE_SECONDS
        deadline = max(deadlines.own(hold, grace), now + CLEARING_DAYS * _DAY_SECONDS)
        tables.put(deadlines.move(hold, deadline, grace))
    events.record(tables, now, order, "clearing", STRIPE)


def _fail(
    tables: Tables, now: int, order: OrderRow, session: PaymentSessionRow
) -> None:
    tables.put(replace(session, is_open=0, is_clearing=0, action=None))
    if hold := _hold_of_unpaid(tables, order):
        # Limit the number of attempts, because each failed payment costs the owner a
        # fee and has held the stock for days.
        earlier = [each.what for each in events.changes(tables, order, None)]
        is_last = earlier.count("payment_failed") + 1 >= PAYMENT_FAILURES_MAX
        seconds = 0 if is_last else PAY_AGAIN_DAYS * _DAY_SECONDS
        tables.put(deadlines.move(hold, now + seconds, 0))
    events.record(tables, now, order, "payment_failed", STRIPE)


def _hold_of_unpaid(tables: Tables, order: OrderRow) -> HoldRow | None:
    return tables.get(HoldRow, order.log_index) if order.stage == "unpaid" else None
