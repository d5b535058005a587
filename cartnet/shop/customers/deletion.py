"""Deletes an account, and the personal data in its orders.

Orders are kept for the shop's accounting, but a deleted account's orders are
anonymised. They keep only the country and state that decided their tax.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.accounts.erasure import erase_user
from cartnet.shop.accounts.results import AccountDeleted
from cartnet.shop.orders import contacts
from cartnet.shop.orders.tables import OrderEventRow, OrderRow
from cartnet.shop.sessions.users import GUEST_PREFIX

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables

ORDERS_ANONYMISED_AT_ONCE_MAX: Final = 256
"""The most orders that one log entry anonymises after an account is deleted."""

OPEN_ORDER_SECONDS_MAX: Final = 90 * 24 * 3600
"""An unshipped order blocks the deletion of its account for at most this long."""


_OPEN_ORDERS_LISTED_MAX: Final = 10

_OPEN_ORDERS: Final = (
    "username = ? AND (placed_at IS NULL OR status = 'unpaid'"
    " OR (status IS NULL AND (delivery IS NULL OR delivery = 'packed')"
    " AND placed_at > ?)"
    " OR log_index IN (SELECT log_index FROM payments WHERE due = 1)"
    " OR log_index IN (SELECT order_index FROM refunds WHERE status <> 'done'))"
    " ORDER BY log_index LIMIT ?"
)
"""The SQL that selects a user's open orders, which still need the user's details."""

_OLDEST: Final = "username = ? ORDER BY log_index LIMIT ?"


def delete(tables: Tables, now: int, username: str) -> AccountDeleted | CommandRejected:
    """Anonymise one batch of a user's orders; after the last batch, delete the account.

    The command is rejected while the user has open orders. The caller repeats the
    command until the result has ``done`` set.
    """
    if username == GUEST_PREFIX:
        return AccountDeleted(done=True)
    open_orders = tables.select(
        OrderRow,
        _OPEN_ORDERS,
        username,
        now - OPEN_ORDER_SECONDS_MAX,
        _OPEN_ORDERS_LISTED_MAX,
    )
    if open_orders:
        return CommandRejected(
            "conflict",
            "This account has open orders. It can be deleted once they have "
            "been shipped or cancelled and any refunds have been paid.",
            {"orders": [order.order_id for order in open_orders]},
        )
    batch = username, ORDERS_ANONYMISED_AT_ONCE_MAX
    own_events = (
        f"order_index IN (SELECT log_index FROM orders WHERE {_OLDEST}) AND by = ?"  # noqa: S608 (made of constants)
    )
    for event in tables.select(OrderEventRow, own_events, *batch, username):
        tables.put(replace(event, by=GUEST_PREFIX, note=None))
    orders = tables.select(OrderRow, _OLDEST, *batch)
    keeps_place = versions.ANONYMISED_COUNTRY.is_available(group.version(tables))
    for order in orders:
        country, region = contacts.decode_place(order.contact if keeps_place else None)
        anonymised = replace(
            order, username=GUEST_PREFIX, key=None, contact=None, found_by=None
        )
        tables.put(replace(anonymised, access_key=None, country=country, region=region))
    if len(orders) == ORDERS_ANONYMISED_AT_ONCE_MAX:
        return AccountDeleted(done=False)
    erase_user(tables, username)
    return AccountDeleted(done=True)
