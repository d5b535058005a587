"""Erases the personal data of deleted accounts, and of guests who have left.

Orders are kept for the shop's accounting, but a deleted account's orders are
anonymised.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.base.limits import (
    ORDER_UNDER_WAY_SECONDS_MAX,
    ORDERS_FORGOTTEN_AT_ONCE_MAX,
)
from cartnet.shop.carts import rules as carts
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.results import AccountDeleted, Refusal
from cartnet.shop.machines.state import (
    Account,
    Cart,
    LookAlike,
    Order,
    OrderEvent,
    Reset,
    Session,
)

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables

GUEST: Final = "~"
"""The prefix of every guest's username, which no account may use.

On its own, it is the username that the orders of deleted accounts are given.
"""

_SHOWN_MAX: Final = 10

_UNDER_WAY: Final = (
    "username = ? AND (placed_at IS NULL OR status = 'unpaid'"
    " OR (status IS NULL AND (delivery IS NULL OR delivery = 'packed')"
    " AND placed_at > ?)"
    " OR log_index IN (SELECT log_index FROM payments WHERE due = 1))"
    " ORDER BY log_index LIMIT ?"
)
"""Selects a user's open orders, for which the shop still needs their details."""

_OLDEST: Final = "username = ? ORDER BY log_index LIMIT ?"


def is_guest(username: str) -> bool:
    """Return whether a username belongs to a customer without an account."""
    return username.startswith(GUEST)


def left(tables: Tables, username: str) -> None:
    """Erase a guest whose session has ended. Do nothing for a registered user."""
    if not is_guest(username):
        return
    cart = carts.find(tables, username)
    if cart.pending is None:
        forget(tables, username)
    else:
        tables.put(replace(cart, version=carts.LEFT))


def delete(tables: Tables, now: int, username: str) -> AccountDeleted | Refusal:
    """Anonymise a batch of a user's orders, and after the last one delete the account.

    The command is rejected while the user has open orders. The caller repeats it until
    the result says that it is done.
    """
    if username == GUEST:
        return AccountDeleted(done=True)
    needed = tables.select(
        Order, _UNDER_WAY, username, now - ORDER_UNDER_WAY_SECONDS_MAX, _SHOWN_MAX
    )
    if needed:
        return Refusal(
            "conflict",
            "There are orders that are under way: the account can be deleted once they"
            " are sent or cancelled, and what is owed is paid back.",
            {"orders": [order.order_id for order in needed]},
        )
    some = username, ORDERS_FORGOTTEN_AT_ONCE_MAX
    own = f"order_index IN (SELECT log_index FROM orders WHERE {_OLDEST}) AND by = ?"  # noqa: S608 (made of constants)
    for event in tables.select(OrderEvent, own, *some, username):
        tables.put(replace(event, by=GUEST, note=None))
    orders = tables.select(Order, _OLDEST, *some)
    for order in orders:
        nobodys = replace(order, username=GUEST, key=None, contact=None, found_by=None)
        tables.put(replace(nobodys, access_key=None))
    if len(orders) == ORDERS_FORGOTTEN_AT_ONCE_MAX:
        return AccountDeleted(done=False)
    forget(tables, username)
    return AccountDeleted(done=True)


def forget(tables: Tables, username: str) -> None:
    """Remove all of a user's data except their orders."""
    idempotency.forget_user(tables, username)
    found = [
        tables.get(Account, username),
        tables.get(Cart, username),
        *tables.select(Session, "username = ?", username),
        *tables.select(Reset, "username = ?", username),
        *tables.select(LookAlike, "username = ?", username),
    ]
    for each in found:
        if each is not None:
            tables.remove(each)
