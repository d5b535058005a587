"""Applies checkout commands in the state machines of the shards and the inventory."""

from typing import Final, assert_never

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import (
    CommandRejected,
)
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.erasure import erase_user
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.results import CartFrozen
from cartnet.shop.checkout import allocation, clients, restocks, unpaid_limit
from cartnet.shop.checkout.commands import (
    AllocateBatch,
    Allocated,
    AllocateStock,
    AlreadyFinished,
    BeginCheckout,
    FinishCheckout,
    FinishRestock,
    OutOfStock,
    PriceChanged,
    Restock,
)
from cartnet.shop.checkout.rejections import (
    already_finished,
    cart_changed,
    out_of_stock,
    price_changed,
)
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.checkout.tables import (
    AllocationRow,
    ExchangeRestockRow,
    OrderClientRow,
    PartialRestockRow,
    RejectedAllocationRow,
    RestockRow,
    ShardProgressRow,
    StockSwapRow,
)
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.results import NoResult
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders import contacts, fulfilment, invoicing
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.order_rule import NOTHING, order_rule
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.sessions.rules import UNAUTHENTICATED, session_user
from cartnet.shop.sessions.users import is_guest

EMPTY_CART: Final = stored_rejection(
    "empty_cart", "The cart is empty; add an item first."
)
NO_EMAIL: Final = CommandRejected(
    "bad_request",
    "contact.email is missing: guests need an email address for their order "
    "confirmation",
)


def known_result(
    tables: Tables, command: BeginCheckout, now: int
) -> CommandResult | None:
    """Return a checkout's result if it is known without applying the command.

    See :func:`cartnet.shop.carts.machine.known_result`.
    """
    username = session_user(tables, command.session, now)
    if username is None:
        return UNAUTHENTICATED
    keyed = idempotency.keyed_call(username, command)
    return None if keyed is None else stored_result(tables, keyed, now)


def stored_result(
    tables: Tables, keyed: idempotency.KeyedCall, now: int
) -> CommandResult | None:
    """Return the stored result for an idempotency key, or None if the key is new."""
    stored = idempotency.find_outcome(tables, keyed, now)
    if stored is None or isinstance(stored, CommandRejected):
        return stored
    if stored.refusal is not None:
        return stored.refusal
    order = tables.get(OrderRow, stored.order_index)
    assert order is not None, "the key of a failed checkout stores its rejection"
    return (
        orders.to_checkout_begun(order)
        if order.placed_at is None
        else orders.to_response(tables, order)
    )


def _begin_once(
    tables: Tables, index: int, now: int, command: BeginCheckout
) -> CommandResult:
    """Begin a checkout, unless its idempotency key has a stored outcome."""
    username = session_user(tables, command.session, now)
    if username is None:
        return UNAUTHENTICATED
    keyed = idempotency.keyed_call(username, command)
    if keyed is None:
        return _begin(tables, index, now, username, command)
    stored = stored_result(tables, keyed, now)
    if stored is not None:
        return stored
    result = _begin(tables, index, now, username, command)
    match result:
        case (
            CartFrozen()
            | CommandRejected(code="unavailable" | "bad_request" | "too_large")
        ):
            # These outcomes are not final, so the client may retry with the same key.
            # A payment lifts the limit on unpaid units, for example.
            pass
        case CommandRejected():
            idempotency.store_outcome(tables, index, now, keyed, result)
        case CheckoutBegun():
            idempotency.store_outcome(tables, index, now, keyed, result.index)
        case _:
            assert_never(result)
    return result


def _begin(
    tables: Tables, index: int, now: int, username: str, command: BeginCheckout
) -> CheckoutBegun | CartFrozen | CommandRejected:
    cart = carts.find(tables, username)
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
    if command.client is not None:
        clients.remember(tables, index, now, command.client)
    carts.freeze(tables, cart, order.order_id)
    return orders.to_checkout_begun(order)


def _finish(
    tables: Tables, index: int, now: int, command: FinishCheckout
) -> CommandResult:
    """Apply the inventory's decision to an order, if the order is still pending."""
    order = orders.by_id(tables, command.order)
    if order is None:
        return NoResult()
    if order.placed_at is not None:
        return orders.to_response(tables, order)
    if order.staff_entry is not None:  # Its guest has no cart.
        decided = _apply_decision(tables, now, order, command)
        if isinstance(decided, CommandRejected):
            return decided
        return invoicing.write_due(tables, index, now, order, decided)
    is_abandoned = carts.find(tables, order.username).version == carts.ABANDONED_VERSION
    result = _apply_decision(tables, now, order, command)
    update_cart = carts.unfreeze if isinstance(result, CommandRejected) else carts.empty
    update_cart(tables, order.username)
    if is_abandoned:
        erase_user(tables, order.username)
    return result


def _apply_decision(
    tables: Tables, now: int, order: OrderRow, command: FinishCheckout
) -> Order | CommandRejected:
    decision = command.decision
    match decision:
        case Allocated():
            return orders.place(tables, now, order, decision, command.payment_seconds)
        case OutOfStock():
            rejection = out_of_stock(decision)
        case PriceChanged():
            rejection = price_changed(decision)
        case Declined():
            rejection = decision.to_rejection()
        case AlreadyFinished():
            # The inventory never deletes an allocation, and would have returned one if
            # it existed. So this order has no stock allocated, and can no longer get
            # any.
            rejection = already_finished()
        case _:
            assert_never(decision)
    tables.remove(order)
    clients.forget(tables, order.log_index)
    if order.key is not None:
        idempotency.store_checkout_rejection(
            tables, order.username, order.key, order.log_index, rejection
        )
    return rejection


@order_rule(waits_for=NOTHING, keyed=False, writes_documents=False, if_missing=None)
def _finish_restock(
    tables: Tables, index: int, now: int, order: OrderRow, command: FinishRestock
) -> CommandResult:
    return fulfilment.finish_restock(tables, order, command.refund)


def _change_stock(
    tables: Tables,
    index: int,
    now: int,
    command: AllocateStock | AllocateBatch | Restock,
) -> CommandResult:
    match command:
        case AllocateStock():
            return allocation.decide(tables, index, now, command)
        case AllocateBatch():
            return allocation.decide_batch(tables, index, now, command)
        case Restock():
            return restocks.restock(tables, index, now, command)
        case _:
            assert_never(command)


SHARD: Final = Part((OrderClientRow,), (_begin_once, _finish, _finish_restock))

INVENTORY: Final = Part(
    (
        AllocationRow,
        RejectedAllocationRow,
        ShardProgressRow,
        RestockRow,
        PartialRestockRow,
        StockSwapRow,
        ExchangeRestockRow,
    ),
    (_change_stock,),
)
