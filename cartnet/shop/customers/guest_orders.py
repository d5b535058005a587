"""Moves a guest's orders to the account that the guest creates, or logs in to.

The guest's session proves only that somebody uses the same browser. The account must
therefore also have the order's email address.
"""

from typing import Final

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.orders import owners
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.rules import session_user
from cartnet.shop.sessions.users import is_guest

ORDERS_MAX: Final = 256
"""The most guest orders that join an account at once.

Older orders do not move, but stay reachable by their private links.
"""


def find_newest(tables: Tables, now: int, guest_session: str) -> list[OrderRow]:
    """Return a guest's orders, or none if the session has ended or is an account's.

    An order whose checkout is still pending is left out. It has frozen the guest's
    cart, and so cannot move.
    """
    guest = session_user(tables, guest_session, now)
    if guest is None or not is_guest(guest):
        return []
    newest = "username = ? AND placed_at IS NOT NULL ORDER BY log_index DESC LIMIT ?"
    return tables.select(OrderRow, newest, guest, ORDERS_MAX)


def join(
    tables: Tables, now: int, guest_session: str, owner: str, email: str | None
) -> None:
    """Move those of a guest's orders that have an account's email address to it.

    :param owner: The account's username, or its alias on another shard.
    """
    takes_all = not old_rules.PROVEN_OWNERS.is_available(group.version(tables))
    # An original comes before the orders that follow it.
    for order in reversed(find_newest(tables, now, guest_session)):
        if takes_all or owners.is_addressed_to(tables, order, owner, email):
            owners.transfer(tables, order, owner)
            owners.record_new_access(tables, now, order)
