"""The payments' part of the state machines."""

from typing import Final

from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.order_rule import NOTHING, order_rule
from cartnet.shop.orders.tables import OrderRow, PaymentSessionRow
from cartnet.shop.payments import clearing, sessions, unmatched
from cartnet.shop.payments.commands import (
    ClosePaymentSession,
    DisputeUnmatchedPayment,
    OpenPaymentSession,
    RecordUnmatchedPayment,
    ResolveUnmatchedPayment,
    UpdateClearing,
)
from cartnet.shop.payments.tables import UnmatchedPaymentRow


@order_rule(waits_for=NOTHING, keyed=False, writes_documents=False, if_missing=None)
def _open_session(
    tables: Tables, index: int, now: int, order: OrderRow, command: OpenPaymentSession
) -> CommandResult:
    return sessions.open_session(tables, now, order, command)


@order_rule(waits_for=NOTHING, keyed=False, writes_documents=False, if_missing=None)
def _close_session(
    tables: Tables, index: int, now: int, order: OrderRow, command: ClosePaymentSession
) -> CommandResult:
    sessions.close_session(tables, order, command)
    return orders.to_response(tables, orders.reload(tables, order))


@order_rule(waits_for=NOTHING, keyed=False, writes_documents=False, if_missing=None)
def _update_clearing(
    tables: Tables, index: int, now: int, order: OrderRow, command: UpdateClearing
) -> None:
    clearing.update(tables, now, order, command)


def _record_unmatched(
    tables: Tables, index: int, now: int, command: RecordUnmatchedPayment
) -> CommandResult:
    return unmatched.record(tables, now, command)


def _resolve_unmatched(
    tables: Tables, index: int, now: int, command: ResolveUnmatchedPayment
) -> CommandResult:
    return unmatched.resolve(tables, command)


def _dispute_unmatched(
    tables: Tables, index: int, now: int, command: DisputeUnmatchedPayment
) -> CommandResult:
    return unmatched.dispute(tables, command)


SHARD: Final = Part(
    (PaymentSessionRow,), (_open_session, _close_session, _update_clearing)
)

INVENTORY: Final = Part(
    (UnmatchedPaymentRow,), (_record_unmatched, _resolve_unmatched, _dispute_unmatched)
)
