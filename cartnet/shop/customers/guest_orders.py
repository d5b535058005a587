"""Moves a guest's orders to the account that the guest creates.

The account is created on the guest's shard, so one log entry both creates the account
and moves the orders.
"""

from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.owners import transfer
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.rules import session_user
from cartnet.shop.sessions.users import is_guest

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
