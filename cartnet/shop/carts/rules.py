"""Carts in the state machine: items and quantities, in the order they were added.

A cart is frozen (cannot be changed) while its checkout is pending. Carts do not check
or reserve stock, and hold no item names or prices.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple

from msgspec.structs import replace

from cartnet.base.limits import CART_LINES_MAX, QUANTITY_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.layout import interned
from cartnet.replication.objects.tables import CacheView, Tables, padded
from cartnet.shop.carts.commands import CartItem, SetCartTexts
from cartnet.shop.carts.results import Cart, CartFrozen, CartLine
from cartnet.shop.carts.tables import CartLineRow, CartRow
from cartnet.shop.carts.texts import (
    TOO_MUCH_TEXT,
    Texts,
    count_units,
    decode_texts,
    encode_texts,
    exceeds_limit,
)
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.sessions.tables import SessionRow

LINES_TOO_MANY: Final = stored_rejection(
    "too_large", f"A cart holds at most {CART_LINES_MAX} different items."
)
QUANTITY_TOO_LARGE: Final = stored_rejection(
    "too_large", f"A cart holds at most {QUANTITY_MAX} of an item."
)
NOT_IN_CART: Final = stored_rejection(
    "not_found", "This item is not in the cart. It may have been ordered already."
)
CART_CHANGED: Final = stored_rejection(
    "conflict",
    "The cart has changed. Look at it again before you change its texts.",
    {"reason": "cart_changed"},
)
TOO_FEW_UNITS: Final = stored_rejection(
    "conflict",
    "There are more texts than units of this item. Raise its quantity first.",
    {"field": "texts"},
)

ABANDONED_VERSION: Final = -1
"""A special cart version, which marks the cart of a guest whose session ended while a
checkout was pending.
"""

_SESSIONS_PER_QUERY: Final = 500
"""The most sessions in one SQL statement, since the number of parameters is limited."""


def find(tables: Tables, username: str) -> CartRow:
    """Return the user's cart row, or an empty cart of version 0 if there is none."""
    return tables.get(CartRow, username) or CartRow(username)


def read(tables: Tables, username: str) -> Cart:
    """Return the user's cart as a response."""
    return to_response(find(tables, username))


def to_response(cart: CartRow, checkout_takes: tuple[str, ...] = ()) -> Cart:
    """Convert a cart row to a response.

    Applying a command returns the unconverted row, so that followers, which send no
    response, skip this work.
    """
    lines = tuple(
        [
            CartLine(
                line.item, line.quantity, decode_texts(line.texts) if line.texts else ()
            )
            for line in cart.lines
        ]
    )
    return Cart(cart.version, lines, cart.pending, checkout_takes)


def set_quantity(
    tables: Tables,
    index: int,
    cart: CartRow,
    item: str,
    quantity: int,
    added: Texts = (),
) -> CartRow | CartFrozen | CommandRejected:
    """Set the quantity of ``item`` and store the cart. A quantity of 0 removes it."""
    changed = with_quantity(cart, index, item, quantity, added)
    if isinstance(changed, CartRow) and changed is not cart:
        tables.put(changed)
    return changed


def merge(
    tables: Tables, index: int, cart: CartRow, items: Sequence[CartItem]
) -> CartRow | CartFrozen | CommandRejected:
    """Add several items to a cart. If any is rejected, the cart stays unchanged."""
    merged = cart
    for each in items:
        assert each.quantity > 0, "the leader validates quantities"
        quantity = quantity_of(merged, each.item) + each.quantity
        changed = with_quantity(merged, index, each.item, quantity, each.texts)
        if not isinstance(changed, CartRow):
            return changed
        merged = changed
    merged = replace(merged, version=cart.version + 1)
    tables.put(merged)
    return merged


def with_quantity(
    cart: CartRow, index: int, item: str, quantity: int, added: Texts = ()
) -> CartRow | CartFrozen | CommandRejected:
    """Return a copy of the cart with ``quantity`` of ``item``, or the rejection.

    :param added: The personal texts of the units that this adds.
    """
    assert quantity >= 0, "the leader validates quantities"
    if cart.pending is not None:
        return CartFrozen(cart.pending)
    if quantity > QUANTITY_MAX:
        return QUANTITY_TOO_LARGE
    present = quantity_of(cart, item)
    if quantity == present:
        return cart
    lines = cart.lines
    if quantity == 0:
        lines = tuple([line for line in lines if line.item != item])
    elif present:
        lines = tuple(
            [
                replace(line, quantity=quantity) if line.item == item else line
                for line in lines
            ]
        )
    elif len(lines) == CART_LINES_MAX:
        return LINES_TOO_MANY
    else:
        # One log entry can add several items, and each needs its own sort key.
        last = lines[-1].added_index if lines else 0
        lines = (
            *lines,
            CartLineRow(interned(item), max(index, last + 1), quantity),
        )
    changed = CartRow(cart.username, cart.version + 1, None, lines)
    if added or (quantity < present and texts_of(changed, item)):
        return _with_texts(changed, item, texts_of(cart, item) + added)
    return changed


def set_texts(
    tables: Tables, cart: CartRow, command: SetCartTexts
) -> CartRow | CartFrozen | CommandRejected:
    """Replace the personal texts of a line, and store the cart."""
    if cart.pending is not None:
        return CartFrozen(cart.pending)
    if not (quantity := quantity_of(cart, command.item)):
        return NOT_IN_CART
    if command.cart_version not in (None, cart.version):
        return CART_CHANGED
    if count_units(command.texts) > quantity:
        return TOO_FEW_UNITS
    cart = replace(cart, version=cart.version + 1)
    changed = _with_texts(cart, command.item, command.texts)
    if isinstance(changed, CartRow):
        tables.put(changed)
    return changed


def _with_texts(cart: CartRow, item: str, texts: Texts) -> CartRow | CommandRejected:
    stored = encode_texts(texts, quantity_of(cart, item))
    lines = [replace(ln, texts=stored) if ln.item == item else ln for ln in cart.lines]
    if exceeds_limit([line.texts for line in lines]):
        return TOO_MUCH_TEXT
    return replace(cart, lines=tuple(lines))


def erase_texts(tables: Tables, username: str) -> None:
    """Remove all personal texts from a cart, even a frozen one, and keep its lines."""
    cart = find(tables, username)
    if any(line.texts for line in cart.lines):
        is_abandoned = cart.version == ABANDONED_VERSION
        version = ABANDONED_VERSION if is_abandoned else cart.version + 1
        lines = tuple([replace(line, texts=None) for line in cart.lines])
        tables.put(replace(cart, version=version, lines=lines))


def texts_of(cart: CartRow, item: str) -> Texts:
    return decode_texts(next((ln.texts for ln in cart.lines if ln.item == item), None))


def quantity_of(cart: CartRow, item: str) -> int:
    """Return the quantity of an item in a cart, or 0."""
    for line in cart.lines:
        if line.item == item:
            return line.quantity
    return 0


def freeze(tables: Tables, cart: CartRow, order: str) -> None:
    """Block changes to the cart until the checkout of ``order`` is finished."""
    tables.put(replace(cart, pending=order))


def unfreeze(tables: Tables, username: str) -> None:
    """Unfreeze the cart after a failed checkout, and keep its lines."""
    tables.put(replace(find(tables, username), pending=None))


def empty(tables: Tables, username: str) -> None:
    """Empty and unfreeze the cart after its order was placed."""
    tables.put(CartRow(username, find(tables, username).version + 1))


class CartState(NamedTuple):
    """A cart's owner, and the fields that reveal whether the cart has changed."""

    username: str
    version: int
    pending: str | None


def states(tables: Tables, sessions: Sequence[str], now: int) -> dict[str, CartState]:
    """Return the cart state for each of the sessions that is still valid.

    :param sessions: Hashes of session tokens.
    :param now: The time at which to check expiry, in Unix seconds on the replicated
        clock.
    """
    found: dict[str, CartState] = {}
    # Avoid SQL here, which would force a flush on every poll.
    if isinstance(tables, CacheView):
        for session in sessions:
            known = tables.get(SessionRow, session)
            if known is not None and known.ends_at > now:
                cart = find(tables, known.username)
                found[session] = CartState(cart.username, cart.version, cart.pending)
        return found
    for first in range(0, len(sessions), _SESSIONS_PER_QUERY):
        batch = padded(sessions[first : first + _SESSIONS_PER_QUERY])
        placeholders = ", ".join("?" * len(batch))
        tables.cursor.execute(
            "SELECT s.session, s.username, COALESCE(c.version, 0), c.pending"  # noqa: S608 (only placeholders are interpolated)
            " FROM sessions s LEFT JOIN carts c ON c.username = s.username"
            f" WHERE s.session IN ({placeholders}) AND s.ends_at > ?",
            (*batch, now),
        )
        found.update({row[0]: CartState(*row[1:]) for row in tables.cursor.fetchall()})
    return found
