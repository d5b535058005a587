"""Moves an unpaid order back to its customer's cart, so that they can change it.

One log entry cancels the order and fills the cart. A repeated command finds the order
cancelled and leaves the cart alone, so it needs no idempotency key.
"""

from collections import Counter
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.results import CartFrozen
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.carts.texts import LineText, Texts, count_units, decode_texts
from cartnet.shop.orders import fulfilment
from cartnet.shop.orders.commands import CancelOrder
from cartnet.shop.orders.payment_sessions import CLEARING
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.tables import OrderRow, PaymentSessionRow

MOVED_TO_CART_NOTE: Final = "moved back to the cart"
"""The note on the cancellation of an order that was moved back to the cart.

The text is part of the replicated state, so it must never change.
"""

PAYMENT_OPEN: Final = CommandRejected(
    "conflict",
    "Stripe has not confirmed that this order is unpaid. Try again in a moment.",
    {"reason": "payment_open"},
)
CART_FROZEN: Final = CommandRejected(
    "unavailable", "The cart is locked by a pending checkout. Try again in a moment."
)


def move_to_cart(
    tables: Tables, index: int, now: int, order: OrderRow, command: CancelOrder
) -> fulfilment.CancelResult:
    """Cancel an order for its customer and fill their cart, or do neither."""
    command = replace(command, reason=MOVED_TO_CART_NOTE)
    if order.stage != "unpaid":
        return fulfilment.cancel(tables, index, now, order, command, order.username)
    session = tables.get(PaymentSessionRow, order.log_index)
    if session is not None and session.is_open:
        # The customer is about to order again, and could end up paying twice.
        return CLEARING if session.is_clearing else PAYMENT_OPEN
    cart = _refilled_cart(tables, index, order)
    if isinstance(cart, CommandRejected):
        return cart
    result = fulfilment.cancel(tables, index, now, order, command, order.username)
    if not isinstance(result, CommandRejected):
        tables.put(cart)
    return result


def _refilled_cart(
    tables: Tables, index: int, order: OrderRow
) -> CartRow | CommandRejected:
    """Return the customer's cart with at least the ordered quantity of each item.

    An item that is already in the cart gets the larger of the two quantities, not their
    sum: someone who finds the cart empty, and puts the same item in again, does not
    want it twice. Units with different personal texts count as different items.
    """
    cart = carts.find(tables, order.username)
    for line in order.lines:
        present = carts.quantity_of(cart, line.item)
        missing = _units_by_text(line.quantity, decode_texts(line.texts))
        missing -= _units_by_text(present, carts.texts_of(cart, line.item))
        added = tuple([LineText(text, n) for text, n in missing.items() if text])
        quantity = present + missing.total()
        changed = carts.with_quantity(cart, index, line.item, quantity, added)
        if isinstance(changed, CartFrozen):
            return CART_FROZEN
        if isinstance(changed, CommandRejected):
            return changed
        cart = changed
    return cart


def _units_by_text(quantity: int, texts: Texts) -> Counter[str]:
    units = Counter({each.text: each.quantity for each in texts})
    units[""] = quantity - count_units(texts)
    return units


def is_moved_to_cart(order: Order) -> bool:
    """Return whether an order's customer has moved it back to the cart."""
    return any(
        (change.what, change.by, change.note)
        == ("cancelled", order.user, MOVED_TO_CART_NOTE)
        for change in order.changes or ()
    )
