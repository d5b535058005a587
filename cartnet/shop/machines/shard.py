"""A shard: its users' accounts, sessions, carts and orders.

Of a user's call the session is looked at first, then the key, then the cart: a
remembered key is answered whatever has become of the rest.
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
"""What a logged-in user does, perhaps under a key."""

OrderCommand = MarkOrder | CancelOrder | ConfirmPayment | ConfirmRefund
"""What the staff does to an order, or its user."""

UNKNOWN_ITEM: Final = Refusal("not_found", "There is no such item in the catalogue.")
EMPTY_CART: Final = Refusal("empty_cart", "The cart is empty; add an item first.")
NO_EMAIL: Final = Refusal(
    "bad_request",
    "contact.email is missing: whoever has no account hears of an order by mail",
)

_DECODER = msgspec.json.Decoder(Stamped[ShardCommand])


class Shard:
    """The machine of a shard's group."""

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
        """Apply one command, as :class:`~cartnet.replication.objects.machine.Machine`
        says."""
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
    """Return the answer that the log would give without doing anything new.

    That is ``unauthenticated``, or what the command's key came to before; ``None``
    where the command has no key, or a new one. A read: ``now`` is in Unix seconds.
    """
    username = accounts.session_user(tables, command.session, now)
    if username is None:
        return accounts.UNAUTHENTICATED
    keyed = idempotency.keyed_call(username, command)
    return None if keyed is None else _recall(tables, keyed, now)


def _recall(tables: Tables, keyed: idempotency.KeyedCall, now: int) -> Answer | None:
    """Return what the key's call came to, as things are now; ``None`` for a new key."""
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
    """Do a user's command, unless its key tells what it came to before."""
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
            # Nothing was decided: the same key may try again once that has passed.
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
            # What has left the catalogue may still be taken out of a cart.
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
    """Do something to an order; cancelling and paying are done once by their nature."""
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
    """Do it once: a repeated call must not undo what has come since, nor come to
    something after all where it was refused."""
    if command.by is None:
        return fulfilment.UNKNOWN  # Shoppers do none of this.
    # A name that no user can have.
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
    """End a pending order as the inventory decided; others stay what they are."""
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
            # Takings are kept for ever, so this order was not taken and cannot be.
            refusal = results.lapsed()
        case _:
            assert_never(decision)
    tables.remove(order)
    carts.unfreeze(tables, order.username)
    if order.key is not None:
        idempotency.refuse(tables, order.username, order.key, order.log_index, refusal)
    return refusal
