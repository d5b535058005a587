"""Moves a guest's orders to the account that the guest creates.

The account is created on the guest's shard, so one log entry both creates the account
and moves the orders.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.shop.orders import events
from cartnet.shop.orders.tables import OrderEventRow, OrderRow
from cartnet.shop.sessions.rules import session_user
from cartnet.shop.sessions.users import is_guest

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables

ORDERS_MAX: Final = 256
"""The most guest orders that move to a new account.

Older orders do not move, but stay reachable by their private links.
"""


def adopt(tables: Tables, now: int, guest_session: str, username: str) -> None:
    """Move a guest's orders to the account ``username``.

    Nothing happens if ``guest_session`` has ended or is not a guest's. An order whose
    checkout is still pending stays with the guest, because it has frozen the guest's
    cart.
    """
    guest = session_user(tables, guest_session, now)
    if guest is None or not is_guest(guest):
        return
    newest = "username = ? AND placed_at IS NOT NULL ORDER BY log_index DESC LIMIT ?"
    for order in tables.select(OrderRow, newest, guest, ORDERS_MAX):
        transfer(tables, order, username)


def transfer(tables: Tables, order: OrderRow, username: str) -> None:
    """Transfer an order to another user.

    The order's events that name the former user as their author now name the new one.
    """
    # Drop the order's idempotency key. Keys are per user, so the new owner may use the
    # same key for another call.
    tables.put(replace(order, username=username, key=None))
    if order.changes == 0:
        return
    for event in tables.select(OrderEventRow, events.BY_ORDER, order.log_index):
        if event.by == order.username:
            tables.put(replace(event, by=username))
