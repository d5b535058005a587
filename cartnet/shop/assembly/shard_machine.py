"""A shard's state machine: the accounts, sessions, carts and orders of its users.

A user's command is checked first for a valid session, then for a known idempotency key,
and only then against the cart. A retry therefore gets its stored outcome even if the
cart has changed since.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, assert_never

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import (
    CommandRejected,
    InitGroup,
    RecordClockSkew,
    TimestampedCommand,
)
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts import shard_rules
from cartnet.shop.accounts.erasure import erase_user
from cartnet.shop.assembly.registry import ShardCommand
from cartnet.shop.assembly.tables import SHARD_TABLES
from cartnet.shop.carts import read_ahead
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.commands import (
    AddToCart,
    MergeCart,
    RemoveFromCart,
    SetQuantity,
)
from cartnet.shop.carts.results import CartFrozen
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.checkout import unpaid_limit
from cartnet.shop.checkout.commands import (
    Allocated,
    AlreadyFinished,
    BeginCheckout,
    FinishCheckout,
    FinishRestock,
    OutOfStock,
    PriceChanged,
)
from cartnet.shop.checkout.rejections import (
    already_finished,
    cart_changed,
    out_of_stock,
    price_changed,
)
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.results import NoResult
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders import contacts, fulfilment
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import (
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    ExpireOrder,
    ExtendPayment,
    MarkOrder,
)
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.payments import sessions
from cartnet.shop.payments.commands import ClosePaymentSession, OpenPaymentSession
from cartnet.shop.pricing import rules as currency
from cartnet.shop.pricing.commands import RecordCurrency
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.refunds import rules as refunds
from cartnet.shop.refunds import stripe_reports
from cartnet.shop.refunds.commands import RefundOrder, UpdateRefund
from cartnet.shop.sessions.rules import UNAUTHENTICATED, session_user
from cartnet.shop.sessions.users import is_guest

if TYPE_CHECKING:
    from cartnet.base.environment import Cursor
    from cartnet.replication.objects.machine import ReadAhead
    from cartnet.replication.objects.tables import Tables


CartCommand = AddToCart | SetQuantity | RemoveFromCart | MergeCart | BeginCheckout
"""The commands that act on the cart of a logged-in customer."""

OrderCommand = (
    MarkOrder
    | CancelOrder
    | ConfirmPayment
    | ConfirmRefund
    | ExtendPayment
    | RefundOrder
)
"""The commands by which staff or the customer change an existing order."""

BackgroundCommand = (
    ExpireOrder
    | FinishRestock
    | OpenPaymentSession
    | ClosePaymentSession
    | UpdateRefund
)
"""The commands by which the shop's own tasks change an existing order."""

UNKNOWN_ITEM: Final = stored_rejection(
    "not_found", "There is no such item in the catalogue."
)
EMPTY_CART: Final = stored_rejection(
    "empty_cart", "The cart is empty; add an item first."
)
NO_EMAIL: Final = CommandRejected(
    "bad_request",
    "contact.email is missing: guests need an email address for their order "
    "confirmation",
)

_DECODER = msgspec.json.Decoder(TimestampedCommand[ShardCommand])


class ShardMachine:
    """The state machine of a shard group."""

    kinds = SHARD_TABLES

    def plan_read_ahead(self, cursor: Cursor) -> ReadAhead | None:
        return read_ahead.plan(cursor)

    def apply(
        self, tables: Tables, index: int, payload: msgspec.Raw | bytes
    ) -> CommandResult:
        """Apply the command in the log entry at ``index``, and return its result."""
        stamped = _DECODER.decode(payload)
        now = accounts.advance(tables, stamped.time)
        command = stamped.command
        if isinstance(command, CartCommand):
            return _apply_cart_command_once(tables, index, now, command)
        if isinstance(command, FinishCheckout):
            return _finish_checkout(tables, now, command)
        if isinstance(command, shard_rules.AccountCommand):
            return shard_rules.apply_account_command(tables, index, now, command)
        if isinstance(command, OrderCommand):
            return _apply_order_command(tables, index, now, command)
        if isinstance(command, BackgroundCommand):
            return _apply_background_command(tables, index, now, command)
        match command:
            case RecordClockSkew():
                group.record_clock_skew(tables, command.by)
                return NoResult()
            case RecordCurrency():
                currency.record(tables, command)
                return NoResult()
            case InitGroup():
                group.initialise(tables, command.group_id)
                return NoResult()
            case _:
                assert_never(command)


def known_result(
    tables: Tables, command: KeyedCommand, now: int
) -> CommandResult | None:
    """Return the result of a command if it is known without applying the command.

    Such a result is ``unauthenticated``, or the outcome stored for the command's
    idempotency key. Return None if the command has no key or a new one. Nothing is
    written. ``now`` is in Unix seconds.
    """
    username = session_user(tables, command.session, now)
    if username is None:
        return UNAUTHENTICATED
    keyed = idempotency.keyed_call(username, command)
    return None if keyed is None else _stored_result(tables, keyed, now)


def _stored_result(
    tables: Tables, keyed: idempotency.KeyedCall, now: int
) -> CommandResult | None:
    """Return the stored result for an idempotency key, or None if the key is new."""
    stored = idempotency.find_outcome(tables, keyed, now)
    if stored is None or isinstance(stored, CommandRejected):
        return stored
    if stored.refusal is not None:
        return stored.refusal
    if stored.order_index is None:
        return carts.find(tables, keyed.username)
    order = tables.get(OrderRow, stored.order_index)
    assert order is not None, "the key of a failed checkout stores its rejection"
    return (
        orders.to_checkout_begun(order)
        if order.placed_at is None
        else orders.to_response(tables, order)
    )


def _apply_cart_command_once(
    tables: Tables, index: int, now: int, command: CartCommand
) -> CommandResult:
    """Apply a cart command, unless its idempotency key has a stored outcome."""
    username = session_user(tables, command.session, now)
    if username is None:
        return UNAUTHENTICATED
    keyed = idempotency.keyed_call(username, command)
    if keyed is None:
        return _apply_cart_command(tables, index, username, command)
    stored = _stored_result(tables, keyed, now)
    if stored is not None:
        return stored
    result = _apply_cart_command(tables, index, username, command)
    match result:
        case CartRow():
            idempotency.store_outcome(tables, index, now, keyed, None)
        case CartFrozen() | CommandRejected(code="unavailable" | "bad_request"):
            # These outcomes are not final, so the client may retry with the same key.
            pass
        case CommandRejected(code="too_large") if isinstance(command, BeginCheckout):
            pass  # Neither is the limit on unpaid units, which a payment lifts.
        case CommandRejected():
            idempotency.store_outcome(tables, index, now, keyed, result)
        case CheckoutBegun():
            idempotency.store_outcome(tables, index, now, keyed, result.index)
        case _:
            assert_never(result)
    return result


def _apply_cart_command(
    tables: Tables, index: int, username: str, command: CartCommand
) -> CartRow | CheckoutBegun | CartFrozen | CommandRejected:
    cart = carts.find(tables, username)
    match command:
        case AddToCart():
            if command.unknown_item:
                return UNKNOWN_ITEM
            assert command.quantity > 0, "the leader validates quantities"
            quantity = carts.quantity_of(cart, command.item) + command.quantity
            return carts.set_quantity(tables, index, cart, command.item, quantity)
        case SetQuantity():
            # An item that has left the catalogue can still be removed from a cart.
            if command.unknown_item and command.quantity > 0:
                return UNKNOWN_ITEM
            return carts.set_quantity(
                tables, index, cart, command.item, command.quantity
            )
        case RemoveFromCart():
            return carts.set_quantity(tables, index, cart, command.item, 0)
        case MergeCart():
            if command.unknown_items:
                return replace(
                    UNKNOWN_ITEM, details={"items": list(command.unknown_items)}
                )
            return carts.merge(tables, index, cart, command.items)
        case BeginCheckout():
            return _begin_checkout(tables, index, cart, command)
        case _:
            assert_never(command)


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
    match command:
        case CancelOrder():
            return fulfilment.cancel(tables, index, now, order, command, user)
        case ConfirmPayment():
            return fulfilment.confirm_payment(tables, now, order, command, user)
        case MarkOrder() | ConfirmRefund() | ExtendPayment() | RefundOrder():
            return _apply_staff_command_once(tables, index, now, order, command)
        case _:
            assert_never(command)


def _apply_staff_command_once(
    tables: Tables,
    index: int,
    now: int,
    order: OrderRow,
    command: MarkOrder | ConfirmRefund | ExtendPayment | RefundOrder,
) -> CommandResult:
    """Change an order for staff, unless the idempotency key has a stored outcome.

    Without the key, a retry could refund twice, undo a later change, or succeed after
    the first attempt was rejected.
    """
    if command.by is None:
        return fulfilment.UNKNOWN

    def change() -> CommandRejected | None:
        if isinstance(command, ConfirmRefund):
            return fulfilment.confirm_refund(tables, now, order, command)
        if order.placed_at is None:
            return fulfilment.PENDING
        match command:
            case MarkOrder():
                return fulfilment.mark(tables, now, order, command)
            case ExtendPayment():
                return fulfilment.extend_payment(tables, now, order, command)
            case RefundOrder():
                return refunds.refund(tables, index, now, order, command)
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


def _apply_background_command(
    tables: Tables, index: int, now: int, command: BackgroundCommand
) -> CommandResult:
    order = orders.by_id(tables, command.order)
    if order is None:
        return NoResult()
    match command:
        case ExpireOrder():
            return fulfilment.expire(tables, now, order)
        case FinishRestock():
            return fulfilment.finish_restock(tables, order, command.refund)
        case OpenPaymentSession():
            return sessions.open_session(tables, now, order, command)
        case ClosePaymentSession():
            sessions.close_session(tables, order, command)
        case UpdateRefund():
            stripe_reports.apply(tables, index, now, order, command)
        case _:
            assert_never(command)
    return orders.to_response(tables, orders.reload(tables, order))


def _begin_checkout(
    tables: Tables, index: int, cart: CartRow, command: BeginCheckout
) -> CheckoutBegun | CartFrozen | CommandRejected:
    if cart.pending is not None:
        return CartFrozen(cart.pending)
    if command.cart_version not in (None, cart.version):
        return cart_changed(carts.to_response(cart))
    if not cart.lines:
        return EMPTY_CART
    if is_guest(cart.username):
        contact = contacts.decode(command.contact)
        if contact is None or contact.email is None:
            return NO_EMAIL
    if command.unpaid_max is not None:
        rejection = unpaid_limit.check(tables, cart, command.unpaid_max)
        if rejection is not None:
            return rejection
    group_id = group.group_id(tables)
    if group_id is None:
        return group.NOT_BOOTSTRAPPED
    order = orders.begin(tables, index, group_id, cart, command)
    carts.freeze(tables, cart, order.order_id)
    return orders.to_checkout_begun(order)


def _finish_checkout(
    tables: Tables, now: int, command: FinishCheckout
) -> Order | CommandRejected | NoResult:
    """Apply the inventory's decision to an order, if the order is still pending."""
    order = orders.by_id(tables, command.order)
    if order is None:
        return NoResult()
    if order.placed_at is not None:
        return orders.to_response(tables, order)
    is_abandoned = carts.find(tables, order.username).version == carts.ABANDONED_VERSION
    result = _apply_decision(tables, now, order, command)
    if is_abandoned:
        erase_user(tables, order.username)
    return result


def _apply_decision(
    tables: Tables, now: int, order: OrderRow, command: FinishCheckout
) -> Order | CommandRejected:
    decision = command.decision
    match decision:
        case Allocated():
            carts.empty(tables, order.username)
            return orders.place(tables, now, order, decision, command.payment_seconds)
        case OutOfStock():
            rejection = out_of_stock(decision)
        case PriceChanged():
            rejection = price_changed(decision)
        case Declined():
            rejection = decision.to_rejection()
        case AlreadyFinished():
            # Allocations are never deleted, so this order had none, and cannot get one
            # now.
            rejection = already_finished()
        case _:
            assert_never(decision)
    tables.remove(order)
    carts.unfreeze(tables, order.username)
    if order.key is not None:
        idempotency.store_checkout_rejection(
            tables, order.username, order.key, order.log_index, rejection
        )
    return rejection
