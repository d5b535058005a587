"""Moves a guest's orders to the account that the guest creates.

The account is created on the guest's shard, so one log entry does both.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.deletion import is_guest
from cartnet.shop.orders import events
from cartnet.shop.orders.tables import OrderEventRow, OrderRow

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables

ORDERS_MAX: Final = 256
"""The most orders that are moved. Older ones stay reachable by their private links."""


def adopt(tables: Tables, now: int, guest_session: str, username: str) -> None:
    """Give the orders of a guest's session to an account.

    Nothing happens if the session has ended or is not a guest's. An undecided checkout
    stays with the guest, whose cart it has frozen.
    """
    guest = accounts.session_user(tables, guest_session, now)
    if guest is None or not is_guest(guest):
        return
    newest = "username = ? AND placed_at IS NOT NULL ORDER BY log_index DESC LIMIT ?"
    for order in tables.select(OrderRow, newest, guest, ORDERS_MAX):
        # The idempotency key was the guest's. The account may use the same one again.
        tables.put(replace(order, username=username, key=None))
        if order.changes == 0:
            continue
        for event in tables.select(OrderEventRow, events.BY_ORDER, order.log_index):
            if event.by == guest:
                tables.put(replace(event, by=username))
