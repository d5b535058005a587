"""The orders' part of the state machines."""

from typing import Final, assert_never

from cartnet.replication.objects.commands import (
    CommandRejected,
)
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.orders import (
    app_holds,
    corrections,
    exchange_refunds,
    feed_offsets,
    fulfilment,
    invoicing,
    packing,
)
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import (
    AnnotateOrder,
    AssignOffsets,
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    CorrectOrder,
    ExpireOrder,
    ExtendPayment,
    HoldOrder,
    IssueInvoice,
    MarkOrder,
    NoteOrder,
    ReleaseOrder,
    ShipOrder,
    StoreLegacyDocuments,
)
from cartnet.shop.orders.holds.flags import OrderFlagsRow
from cartnet.shop.orders.holds.sync import sync
from cartnet.shop.orders.move_to_cart import move_to_cart
from cartnet.shop.orders.order_rule import NOTHING, SWAP_AND_STEP, order_rule
from cartnet.shop.orders.steps import planner
from cartnet.shop.orders.tables import (
    FeedOffsetsRow,
    HoldRow,
    InventoryCountersRow,
    OrderEventRow,
    OrderRow,
    PaymentRow,
    ShardCountersRow,
)
from cartnet.shop.refunds import moves
from cartnet.shop.refunds.commands import MovePayment, RefundOrder
from cartnet.shop.sessions.rules import UNAUTHENTICATED, session_user

_StaffChange = (
    ExtendPayment
    | IssueInvoice
    | CorrectOrder
    | NoteOrder
    | HoldOrder
    | ReleaseOrder
    | AnnotateOrder
)

_ENTERED_BY_STAFF: Final = CommandRejected(
    "conflict",
    "The shop entered this order for you. Contact the shop to change or cancel it.",
    {"reason": "staff_entry"},
)

# Without the key, a retry could refund twice, undo a later change, or succeed after the
# first attempt was rejected.
_staff_rule: Final = order_rule(
    waits_for=SWAP_AND_STEP,
    keyed=True,
    writes_documents=True,
    if_missing=fulfilment.UNKNOWN,
)


def _cancel_or_pay(
    tables: Tables,
    index: int,
    now: int,
    command: CancelOrder | ConfirmPayment | MovePayment,
) -> CommandResult:
    """Apply a command that is safe to repeat, and that may come with a session.

    The session is checked first, so that only its owner learns whether an order exists.
    """
    alias = command.alias if isinstance(command, CancelOrder) else None
    user = command.by or alias or session_user(tables, command.session, now)
    if user is None:
        return UNAUTHENTICATED
    order = orders.by_id(tables, command.order)
    if order is None or (command.by is None and order.username != user):
        return fulfilment.UNKNOWN
    result: CommandResult
    match command:
        case CancelOrder(by=None) if order.staff_entry is not None:
            return _ENTERED_BY_STAFF
        case CancelOrder(to_cart=True, by=None):
            result = move_to_cart(tables, index, now, order, command)
        case CancelOrder():
            result = fulfilment.cancel(tables, index, now, order, command, user)
        case ConfirmPayment():
            result = fulfilment.confirm_payment(tables, now, order, command, user)
        case MovePayment():
            rejection = moves.move(tables, now, order, command)
            result = rejection or orders.to_response(
                tables, orders.reload(tables, order)
            )
    return invoicing.write_due(tables, index, now, order, result)


@_staff_rule
def _change(
    tables: Tables, index: int, now: int, order: OrderRow, command: _StaffChange
) -> CommandRejected | None:
    if order.placed_at is None:
        return fulfilment.PENDING
    match command:
        case HoldOrder():
            return app_holds.hold(tables, now, order, command)
        case ReleaseOrder():
            app_holds.release(tables, now, order, command)
            return None
        case AnnotateOrder():
            return corrections.annotate(tables, now, order, command)
        case ExtendPayment():
            return fulfilment.extend_payment(tables, now, order, command)
        case IssueInvoice():
            return invoicing.issue(tables, index, now, order, command)
        case CorrectOrder():
            return _correct(tables, index, now, order, command)
        case NoteOrder():
            return corrections.add_note(tables, now, order, command)
        case _:
            assert_never(command)


@_staff_rule
def _confirm_refund(
    tables: Tables, index: int, now: int, order: OrderRow, command: ConfirmRefund
) -> CommandRejected | None:
    return fulfilment.confirm_refund(tables, now, order, command)


@order_rule(
    waits_for=SWAP_AND_STEP,
    keyed=True,
    writes_documents=True,
    if_missing=fulfilment.UNKNOWN,
    respond=orders.response_or_saga,  # Even a retry returns an unfinished restock.
)
def _refund(
    tables: Tables, index: int, now: int, order: OrderRow, command: RefundOrder
) -> CommandRejected | None:
    if order.placed_at is None:
        return fulfilment.PENDING
    return exchange_refunds.refund(tables, index, now, order, command)


def _deliver_if_visible(
    tables: Tables, index: int, now: int, command: MarkOrder | ShipOrder
) -> CommandResult | None:
    """Hide other orders from a packer. Even a stored outcome would return the order."""
    order = orders.by_id(tables, command.order) if command.as_packer else None
    if order is not None and not packing.is_changeable(tables, now, order):
        # Like every refusal of staff, it writes any due documents. Old logs rely on it.
        return invoicing.write_due(tables, index, now, order, fulfilment.UNKNOWN)
    return _deliver(tables, index, now, command)


@_staff_rule
def _deliver(
    tables: Tables,
    index: int,
    now: int,
    order: OrderRow,
    command: MarkOrder | ShipOrder,
) -> CommandRejected | None:
    if order.placed_at is None:
        return fulfilment.PENDING
    if command.as_packer and (rejection := packing.check_step(tables, order, command)):
        return rejection
    if isinstance(command, ShipOrder):
        return fulfilment.ship(tables, now, order, command)
    return _mark(tables, index, now, order, command)


def _mark(
    tables: Tables, index: int, now: int, order: OrderRow, command: MarkOrder
) -> CommandRejected | None:
    """Mark an order. If that only changes a tracking number, its relatives follow."""
    if not planner.replaces_tracking(order, command):
        return fulfilment.mark(tables, now, order, command)
    if rejection := planner.check_settled(tables, order):
        return rejection
    if rejection := fulfilment.mark(tables, now, order, command):
        return rejection
    planner.pass_on_tracking(tables, index, order, command)
    return None


def _correct(
    tables: Tables, index: int, now: int, order: OrderRow, command: CorrectOrder
) -> CommandRejected | None:
    """Correct an order, and make its relatives follow."""
    if rejection := planner.check_settled(tables, order):
        return rejection
    if rejection := corrections.correct(tables, now, order, command):
        return rejection
    corrected = orders.reload(tables, order)
    planner.pass_on_correction(tables, index, order, corrected, command.by)
    return None


@order_rule(waits_for=NOTHING, keyed=False, writes_documents=True, if_missing=None)
def _expire(
    tables: Tables, index: int, now: int, order: OrderRow, command: ExpireOrder
) -> CommandResult:
    return fulfilment.expire(tables, now, order)


@order_rule(waits_for=NOTHING, keyed=False, writes_documents=False, if_missing=None)
def _store_legacy_documents(
    tables: Tables, index: int, now: int, order: OrderRow, command: StoreLegacyDocuments
) -> None:
    invoicing.store_legacy(tables, order, command)


def _assign_offsets(
    tables: Tables, index: int, now: int, command: AssignOffsets
) -> CommandResult:
    return feed_offsets.assign(tables, command)


SHARD: Final = Part(
    (OrderRow, ShardCountersRow, OrderEventRow, HoldRow, PaymentRow, OrderFlagsRow),
    (
        _cancel_or_pay,
        _change,
        _confirm_refund,
        _refund,
        _deliver_if_visible,
        _expire,
        _store_legacy_documents,
        sync,
    ),
)

INVENTORY: Final = Part((InventoryCountersRow, FeedOffsetsRow), (_assign_offsets,))
