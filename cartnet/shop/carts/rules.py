"""Carts: items and quantities in the order added, frozen while a checkout is undecided.

A cart neither checks nor reserves stock; it knows no names and no prices.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from msgspec.structs import replace

from cartnet.base.limits import CART_LINES_MAX, QUANTITY_MAX
from cartnet.replication.objects.layout import interned
from cartnet.replication.objects.tables import Memory
from cartnet.shop.machines import results, state
from cartnet.shop.machines.results import Frozen, Refusal

if TYPE_CHECKING:
    from collections.abc import Sequence

    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines.commands import CartItem

LINES_TOO_MANY: Final = Refusal(
    "too_large", f"A cart holds at most {CART_LINES_MAX} different items."
)
QUANTITY_TOO_LARGE: Final = Refusal(
    "too_large", f"A cart holds at most {QUANTITY_MAX} of an item."
)

LEFT: Final = -1
"""The version of a guest's cart that is frozen, and whose session has ended."""

_AT_ONCE: Final = 500
"""Sessions in one statement, whose parameters are limited."""


def find(tables: Tables, username: str) -> state.Cart:
    """Return the user's cart; one that was never written to is empty, of version 0."""
    return tables.get(state.Cart, username) or state.Cart(username)


def read(tables: Tables, username: str) -> results.Cart:
    """Return the user's cart as its calls answer with it."""
    return shown(find(tables, username))


def shown(cart: state.Cart, checkout_takes: tuple[str, ...] = ()) -> results.Cart:
    """Return a cart as its calls answer with it.

    The machine answers with the cart itself: on a follower nobody waits for more.
    """
    lines = tuple([results.CartLine(line.item, line.quantity) for line in cart.lines])
    return results.Cart(cart.version, lines, cart.pending, checkout_takes)


def change(
    tables: Tables, index: int, cart: state.Cart, item: str, quantity: int
) -> state.Cart | Frozen | Refusal:
    """Make it ``quantity`` of ``item`` in a cart; 0 removes it, and may find none."""
    changed = with_quantity(cart, index, item, quantity)
    if isinstance(changed, state.Cart) and changed is not cart:
        tables.put(changed)
    return changed


def merge(
    tables: Tables, index: int, cart: state.Cart, items: Sequence[CartItem]
) -> state.Cart | Frozen | Refusal:
    """Put so many more of some items into a cart; all of them, or none."""
    merged = cart
    for each in items:
        assert each.quantity > 0, "form is checked before the log"
        quantity = quantity_of(merged, each.item) + each.quantity
        changed = with_quantity(merged, index, each.item, quantity)
        if not isinstance(changed, state.Cart):
            return changed
        merged = changed
    merged = replace(merged, version=cart.version + 1)
    tables.put(merged)
    return merged


def with_quantity(
    cart: state.Cart, index: int, item: str, quantity: int
) -> state.Cart | Frozen | Refusal:
    """Return the cart with ``quantity`` of ``item``, or why that cannot be."""
    assert quantity >= 0, "form is checked before the log"
    if cart.pending is not None:
        return Frozen(cart.pending)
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
        # Several may come with one entry: no two have the same place.
        last = lines[-1].added_index if lines else 0
        lines = (*lines, state.CartLine(interned(item), max(index, last + 1), quantity))
    return state.Cart(cart.username, cart.version + 1, None, lines)


def quantity_of(cart: state.Cart, item: str) -> int:
    """Return how much of an item is in a cart."""
    for line in cart.lines:
        if line.item == item:
            return line.quantity
    return 0


def freeze(tables: Tables, cart: state.Cart, order: str) -> None:
    """Let nothing but ``order``'s end change the cart."""
    tables.put(replace(cart, pending=order))


def unfreeze(tables: Tables, username: str) -> None:
    """Undo :func:`freeze`; the cart is as it was before."""
    tables.put(replace(find(tables, username), pending=None))


def empty(tables: Tables, username: str) -> None:
    """Take everything out, and unfreeze it: its order is placed."""
    tables.put(state.Cart(username, find(tables, username).version + 1))


class State(NamedTuple):
    """Whose cart a session's is, and what tells whether it is another than before."""

    username: str
    version: int
    pending: str | None


def states(tables: Tables, sessions: Sequence[str], now: int) -> dict[str, State]:
    """Return the state of each session's cart, of the sessions that stand.

    :param sessions: as :func:`cartnet.shop.accounts.rules.session_user` has them.
    :param now: the instant to judge by, in Unix seconds.
    """
    found: dict[str, State] = {}
    if isinstance(tables, Memory):  # A search has the tables written, in each round.
        for session in sessions:
            known = tables.get(state.Session, session)
            if known is not None and known.ends_at > now:
                cart = find(tables, known.username)
                found[session] = State(cart.username, cart.version, cart.pending)
        return found
    for first in range(0, len(sessions), _AT_ONCE):
        some = sessions[first : first + _AT_ONCE]
        marks = ", ".join("?" * len(some))
        tables.cursor.execute(
            "SELECT s.session, s.username, COALESCE(c.version, 0), c.pending"  # noqa: S608 (nothing but marks is put in)
            " FROM sessions s LEFT JOIN carts c ON c.username = s.username"
            f" WHERE s.session IN ({marks}) AND s.ends_at > ?",
            (*some, now),
        )
        found.update({row[0]: State(*row[1:]) for row in tables.cursor.fetchall()})
    return found
