"""The orders' part of the state machines."""

from typing import Final, assert_never

from cartnet.replication.objects.commands import (
    CommandRejected,
)
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import idempotency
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

_KeyedStaffCommand = (
    MarkOrder
    | ConfirmRefund
    | ExtendPayment
    | RefundOrder
    | IssueInvoice
    | CorrectOrder
    | NoteOrder
    | ShipOrder
    | HoldOrder
    | ReleaseOrder
    | AnnotateOrder
)

OrderCommand = CancelOrder | ConfirmPayment | MovePayment | _KeyedStaffCommand
"""The commands by which staff or the customer change an existing order."""

_ENTERED_BY_STAFF: Final = CommandRejected(
    "conflict",
    "The shop entered this order for you. Contact the shop to change or cancel it.",
    {"reason": "staff_entry"},
)


def _apply_order_command(
    tables: Tables, index: int, now: int, command: OrderCommand
) -> CommandResult:
    """Apply a command to an order. Cancelling and paying need no idempotency key."""
    user = command.by or session_user(tables, command.session, now)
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
        case _:
            result = _apply_staff_command_once(tables, index, now, order, command)
    return invoicing.write_due(tables, index, now, order, result)


def _apply_staff_command_once(
    tables: Tables,
    index: int,
    now: int,
    order: OrderRow,
    command: _KeyedStaffCommand,
) -> CommandResult:
    """Change an order for staff, unless the idempotency key has a stored outcome.

    Without the key, a retry could refund twice, undo a later change, or succeed after
    the first attempt was rejected.
    """
    if command.by is None:
        return fulfilment.UNKNOWN
    # This comes before the key, because a stored outcome returns the order too.
    is_packer = isinstance(command, MarkOrder | ShipOrder) and command.as_packer
    if is_packer and not packing.is_changeable(tables, now, order):
        return fulfilment.UNKNOWN

    def change() -> CommandRejected | None:
        if rejection := fulfilment.check_not_busy(tables, order):
            return rejection
        if isinstance(command, ConfirmRefund):
            return fulfilment.confirm_refund(tables, now, order, command)
        if order.placed_at is None:
            return fulfilment.PENDING
        match command:
            case MarkOrder() | ShipOrder() if is_packer and (
                rejection := packing.check_step(tables, order, command)
            ):
                return rejection
            case MarkOrder():
                return _mark(tables, index, now, order, command)
            case ShipOrder():
                return fulfilment.ship(tables, now, order, command)
            case HoldOrder():
                return app_holds.hold(tables, now, order, command)
            case ReleaseOrder():
                app_holds.release(tables, now, order, command)
                return None
            case AnnotateOrder():
                return corrections.annotate(tables, now, order, command)
            case ExtendPayment():
                return fulfilment.extend_payment(tables, now, order, command)
            case RefundOrder():
                return exchange_refunds.refund(tables, index, now, order, command)
            case IssueInvoice():
                return invoicing.issue(tables, index, now, order, command)
            case CorrectOrder():
                return _correct(tables, index, now, order, command)
            case NoteOrder():
                return corrections.add_note(tables, now, order, command)
            case _:
                assert_never(command)

    rejection = idempotency.apply_staff_command(
        tables, index, now, command, command.by, change
    )
    if rejection is not None:
        return rejection
    changed = orders.reload(tables, order)
    if isinstance(command, RefundOrder):
        return orders.response_or_saga(tables, changed)
    return orders.to_response(tables, changed)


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


def _expire(
    tables: Tables, index: int, now: int, command: ExpireOrder
) -> CommandResult | None:
    order = orders.by_id(tables, command.order)
    if order is None:
        return None
    result = fulfilment.expire(tables, now, order)
    return invoicing.write_due(tables, index, now, order, result)


def _store_legacy_documents(
    tables: Tables, index: int, now: int, command: StoreLegacyDocuments
) -> None:
    if (order := orders.by_id(tables, command.order)) is not None:
        invoicing.store_legacy(tables, order, command)


def _assign_offsets(
    tables: Tables, index: int, now: int, command: AssignOffsets
) -> CommandResult:
    return feed_offsets.assign(tables, command)


SHARD: Final = Part(
    (OrderRow, ShardCountersRow, OrderEventRow, HoldRow, PaymentRow, OrderFlagsRow),
    (_apply_order_command, _expire, _store_legacy_documents, sync),
)

INVENTORY: Final = Part((InventoryCountersRow, FeedOffsetsRow), (_assign_offsets,))
