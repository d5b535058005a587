"""A shard's state machine: the accounts, sessions, carts and orders of its users.

A user's command is checked in this order: session, idempotency key, cart. A retry
therefore gets its stored outcome even if the cart has changed since.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, assert_never

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.shop.accounts import deletion, shard_rules
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.carts import rules as carts
from cartnet.shop.machines import idempotency, results, state
from cartnet.shop.machines.commands import (
    AddToCart,
    BeginCheckout,
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    ExpireOrder,
    FinishCheckout,
    FinishReturn,
    Found,
    KeyedCommand,
    Lapsed,
    MarkOrder,
    MergeCart,
    NoteAhead,
    OutOfStock,
    PriceChanged,
    RecordCurrency,
    RemoveFromCart,
    SetQuantity,
    ShardCommand,
    Stamped,
    Taken,
)
from cartnet.shop.machines.results import (
    Answer,
    CheckoutBegun,
    Frozen,
    Nothing,
    Order,
    Refusal,
)
from cartnet.shop.machines.state import (
    Account,
    Cart,
    Group,
    Hold,
    Key,
    LastOrder,
    LookAlike,
    OrderEvent,
    Payment,
    RecordedCurrency,
    Reset,
    Session,
)
from cartnet.shop.orders import contacts, fulfilment
from cartnet.shop.orders import rules as orders
from cartnet.shop.pricing import rules as currency

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables

UserCommand = AddToCart | SetQuantity | RemoveFromCart | MergeCart | BeginCheckout
"""The commands that act on the cart of a logged-in customer."""

OrderCommand = MarkOrder | CancelOrder | ConfirmPayment | ConfirmRefund
"""The commands by which staff or the customer change an existing order."""

UNKNOWN_ITEM: Final = Refusal("not_found", "There is no such item in the catalogue.")
EMPTY_CART: Final = Refusal("empty_cart", "The cart is empty; add an item first.")
NO_EMAIL: Final = Refusal(
    "bad_request",
    "contact.email is missing: whoever has no account hears of an order by mail",
)

_DECODER = msgspec.json.Decoder(Stamped[ShardCommand])


class Shard:
    """The state machine of a shard group."""

    kinds = (
        Group,
        Account,
        Session,
        Key,
        Cart,
        state.Order,
        LastOrder,
        OrderEvent,
        Hold,
        Payment,
        LookAlike,
        Reset,
        RecordedCurrency,
    )

    def apply(self, tables: Tables, index: int, payload: msgspec.Raw | bytes) -> Answer:
        """Apply the command in the log entry at ``index``, and return its result."""
        stamped = _DECODER.decode(payload)
        now = accounts.advance(tables, stamped.time)
        command = stamped.command
        if isinstance(command, UserCommand):
            return _do_once(tables, index, now, command)
        if isinstance(command, FinishCheckout):
            return _finish(tables, now, command)
        if isinstance(command, shard_rules.AccountCommand):
            return shard_rules.do(tables, index, now, command)
        match command:
            case MarkOrder() | CancelOrder() | ConfirmPayment() | ConfirmRefund():
                return _handle(tables, index, now, command)
            case ExpireOrder() | FinishReturn():
                order = orders.by_id(tables, command.order)
                if order is None:
                    return Nothing()
                if isinstance(command, ExpireOrder):
                    return fulfilment.expire(tables, now, order)
                return fulfilment.finish_return(tables, order)
            case NoteAhead():
                group.note_ahead(tables, command.by)
                return Nothing()
            case RecordCurrency():
                currency.record(tables, command)
                return Nothing()
            case Found():
                group.found(tables, command.group_id)
                return Nothing()
            case _:
                assert_never(command)


def remembered(tables: Tables, command: KeyedCommand, now: int) -> Answer | None:
    """Return the result of a command if it is known without applying the command.

    That is ``unauthenticated``, or the outcome stored for the command's key. Return
    None if the command has no key or a new one. This only reads; ``now`` is in Unix
    seconds.
    """
    username = accounts.session_user(tables, command.session, now)
    if username is None:
        return accounts.UNAUTHENTICATED
    keyed = idempotency.keyed_call(username, command)
    return None if keyed is None else _recall(tables, keyed, now)


def _recall(tables: Tables, keyed: idempotency.KeyedCall, now: int) -> Answer | None:
    """Return the result for a retried key, or None if the key is new."""
    recalled = idempotency.recall(tables, keyed, now)
    if recalled is None or isinstance(recalled, Refusal):
        return recalled
    if recalled.refusal is not None:
        return recalled.refusal
    if recalled.order_index is None:
        return carts.find(tables, keyed.username)
    order = tables.get(state.Order, recalled.order_index)
    assert order is not None, "a refused checkout's key answers with its refusal"
    return (
        orders.begun(order) if order.placed_at is None else orders.shown(tables, order)
    )


def _do_once(tables: Tables, index: int, now: int, command: UserCommand) -> Answer:
    """Apply a cart command, unless its key already has a stored outcome."""
    username = accounts.session_user(tables, command.session, now)
    if username is None:
        return accounts.UNAUTHENTICATED
    keyed = idempotency.keyed_call(username, command)
    if keyed is None:
        return _do(tables, index, username, command)
    recalled = _recall(tables, keyed, now)
    if recalled is not None:
        return recalled
    answer = _do(tables, index, username, command)
    match answer:
        case Cart():
            idempotency.remember(tables, index, now, keyed, None)
        case Frozen() | Refusal(code="unavailable" | "bad_request"):
            # These outcomes are not final, so the client may retry with the same key.
            pass
        case Refusal():
            idempotency.remember(tables, index, now, keyed, answer)
        case CheckoutBegun():
            idempotency.remember(tables, index, now, keyed, answer.index)
        case _:
            assert_never(answer)
    return answer


def _do(
    tables: Tables, index: int, username: str, command: UserCommand
) -> Cart | CheckoutBegun | Frozen | Refusal:
    cart = carts.find(tables, username)
    match command:
        case AddToCart():
            if command.unknown_item:
                return UNKNOWN_ITEM
            assert command.quantity > 0, "form is checked before the log"
            quantity = carts.quantity_of(cart, command.item) + command.quantity
            return carts.change(tables, index, cart, command.item, quantity)
        case SetQuantity():
            # An item that has left the catalogue can still be removed from a cart.
            if command.unknown_item and command.quantity > 0:
                return UNKNOWN_ITEM
            return carts.change(tables, index, cart, command.item, command.quantity)
        case RemoveFromCart():
            return carts.change(tables, index, cart, command.item, 0)
        case MergeCart():
            if command.unknown_items:
                return replace(
                    UNKNOWN_ITEM, details={"items": list(command.unknown_items)}
                )
            return carts.merge(tables, index, cart, command.items)
        case BeginCheckout():
            return _begin(tables, index, cart, command)
        case _:
            assert_never(command)


def _handle(tables: Tables, index: int, now: int, command: OrderCommand) -> Answer:
    """Apply a command to an order. Cancelling and paying are idempotent anyway."""
    user = command.by or accounts.session_user(tables, command.session, now)
    if user is None:
        return accounts.UNAUTHENTICATED
    order = orders.by_id(tables, command.order)
    if order is None or (command.by is None and order.username != user):
        return fulfilment.UNKNOWN
    match command:
        case CancelOrder():
            return fulfilment.cancel(tables, now, order, command, user)
        case ConfirmPayment():
            return fulfilment.confirm_payment(tables, now, order, command, user)
        case MarkOrder() | ConfirmRefund():
            return _handle_once(tables, index, now, order, command)
        case _:
            assert_never(command)


def _handle_once(
    tables: Tables,
    index: int,
    now: int,
    order: state.Order,
    command: MarkOrder | ConfirmRefund,
) -> Answer:
    """Apply an order command, unless its key already has a stored outcome.

    Without the key, a retry could undo a later change, or succeed after the first
    attempt was rejected.
    """
    if command.by is None:
        return fulfilment.UNKNOWN  # These commands are for staff only.
    # No username can contain a colon.
    keyed = idempotency.keyed_call(f"staff:{command.by}", command)
    if keyed is not None:
        recalled = idempotency.recall(tables, keyed, now)
        if isinstance(recalled, Refusal):
            return recalled
        if recalled is not None:
            return recalled.refusal or orders.shown(tables, order)
    if isinstance(command, MarkOrder):
        answer = fulfilment.mark(tables, now, order, command)
    else:
        answer = fulfilment.confirm_refund(tables, now, order, command, command.by)
    if keyed is not None and answer is not fulfilment.PENDING:
        refusal = answer if isinstance(answer, Refusal) else None
        idempotency.remember(tables, index, now, keyed, refusal)
    return answer


def _begin(
    tables: Tables, index: int, cart: Cart, command: BeginCheckout
) -> CheckoutBegun | Frozen | Refusal:
    if cart.pending is not None:
        return Frozen(cart.pending)
    if command.cart_version not in (None, cart.version):
        return results.cart_changed(carts.shown(cart))
    if not cart.lines:
        return EMPTY_CART
    if deletion.is_guest(cart.username):
        contact = contacts.read(command.contact)
        if contact is None or contact.email is None:
            return NO_EMAIL
    group_id = group.group_id(tables)
    if group_id is None:
        return group.FORMING
    order = orders.begin(tables, index, group_id, cart, command)
    carts.freeze(tables, cart, order.order_id)
    return orders.begun(order)


def _finish(
    tables: Tables, now: int, command: FinishCheckout
) -> Order | Refusal | Nothing:
    """Apply the inventory's decision to an order, if the order is still pending."""
    order = orders.by_id(tables, command.order)
    if order is None:
        return Nothing()
    if order.placed_at is not None:
        return orders.shown(tables, order)
    has_left = carts.find(tables, order.username).version == carts.LEFT
    answer = _decide(tables, now, order, command)
    if has_left:
        deletion.forget(tables, order.username)
    return answer


def _decide(
    tables: Tables, now: int, order: state.Order, command: FinishCheckout
) -> Order | Refusal:
    decision = command.decision
    match decision:
        case Taken():
            carts.empty(tables, order.username)
            return orders.place(tables, now, order, decision, command.payment_seconds)
        case OutOfStock():
            refusal = results.out_of_stock(decision)
        case PriceChanged():
            refusal = results.price_changed(decision)
        case Lapsed():
            # Allocations are never deleted, so this order had none, and cannot get one
            # now.
            refusal = results.lapsed()
        case _:
            assert_never(decision)
    tables.remove(order)
    carts.unfreeze(tables, order.username)
    if order.key is not None:
        idempotency.refuse(tables, order.username, order.key, order.log_index, refusal)
    return refusal
