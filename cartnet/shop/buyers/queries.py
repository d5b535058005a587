"""Finds a shard's buyers, and reads their orders.

A shard runs its reads one after another, so each query examines a limited number of
orders. Only indexed orders have a ``buyer_email``. If an older release has erased one,
the address remains until the order is indexed again, so the queries test ``contact``.
"""

# ruff: noqa: S608 (the SQL is made of constants)

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

from cartnet.replication.objects import group
from cartnet.shop.orders import contacts
from cartnet.shop.orders.responses import stored_currency
from cartnet.shop.orders.rules import INDEX_MAX
from cartnet.shop.orders.search import OrderPosition, containing
from cartnet.shop.orders.statuses import IS_TEST_PAYMENT
from cartnet.shop.orders.tables import OrderRow

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.buyers.calls import BuyerOrdersArgs, FindBuyersArgs

_ORDERS_PER_READ: Final = 500

_LAST_ORDERS: Final = """SELECT placed_at, log_index, CASE
  WHEN contact IS NOT NULL AND found_by LIKE ? ESCAPE '~' AND NOT EXISTS (
    SELECT 1 FROM orders AS later WHERE later.buyer_email = orders.buyer_email
    AND (later.placed_at, later.log_index) > (orders.placed_at, orders.log_index)
    AND later.contact IS NOT NULL)
  THEN buyer_email END
FROM orders WHERE (placed_at, log_index) < (?, ?)
ORDER BY placed_at DESC, log_index DESC LIMIT ?"""
"""Selects the orders before a position. A matching buyer's last one has her address."""

_OF_BUYER: Final = f"""SELECT placed_at, log_index, contact, currency, decimals, CASE
  WHEN status IS NULL AND COALESCE(
    (SELECT CASE WHEN {IS_TEST_PAYMENT} THEN FALSE ELSE TRUE END
      FROM payments AS p WHERE p.log_index = orders.log_index),
    COALESCE(breakdown, '') NOT LIKE '%"payment_method":{{%')
  THEN total - (SELECT COALESCE(SUM(amount), 0) FROM refunds
    WHERE order_index = orders.log_index) END
FROM orders WHERE buyer_email = ? AND (placed_at, log_index) > (?, ?)
AND contact IS NOT NULL ORDER BY placed_at, log_index LIMIT ?"""
"""Selects a buyer's orders. Those that ``buyers.csv`` counts have an amount spent."""


class LastOrders(msgspec.Struct, frozen=True):
    """The last order of some buyers on one shard, newest first.

    :ivar next: The last order that was examined, or null if there are no older ones.
    """

    orders: list[tuple[OrderPosition, str]]
    next: OrderPosition | None


class BuyerOrder(NamedTuple):
    """One order's share of a buyer's totals. ``spent`` is null unless it is paid."""

    position: OrderPosition
    email: str
    name: str | None
    currency: tuple[str | None, int | None]
    spent: int | None


class BuyerOrders(msgspec.Struct, frozen=True):
    orders: list[BuyerOrder]
    has_more: bool


def list_last_orders(tables: Tables, args: FindBuyersArgs) -> LastOrders:
    """Return the buyers whose last order is among the next few before a position."""
    own_id = group.group_id(tables) or ""
    before = INDEX_MAX, 0
    if args.before is not None:
        before = OrderPosition.parse(args.before).bound_in(own_id)
    pattern = containing(contacts.normalise((args.text or "").strip()))
    tables.cursor.execute(_LAST_ORDERS, (pattern, *before, _ORDERS_PER_READ))
    rows = tables.cursor.fetchall()
    examined = [(OrderPosition(at, own_id, index), email) for at, index, email in rows]
    return LastOrders(
        [(position, email) for position, email in examined if email],
        examined[-1][0] if len(rows) == _ORDERS_PER_READ else None,
    )


def list_orders(tables: Tables, args: BuyerOrdersArgs) -> BuyerOrders:
    """Return the next few orders of some buyers, by buyer and then oldest first."""
    own_id, after = group.group_id(tables) or "", args.after
    orders: list[BuyerOrder] = []
    for email in args.emails:
        tables.cursor.execute(
            _OF_BUYER, (email, *after, _ORDERS_PER_READ - len(orders))
        )
        for at, index, contact, code, decimals, spent in tables.cursor.fetchall():
            row = OrderRow(index, "", "", currency=code, decimals=decimals)
            position = OrderPosition(at, own_id, index)
            name = contacts.decode_stored(contact).name
            amount = None if spent is None else int(spent)
            orders.append(
                BuyerOrder(position, email, name, stored_currency(tables, row), amount)
            )
        if len(orders) == _ORDERS_PER_READ:
            return BuyerOrders(orders, has_more=True)
        after = 0, 0
    return BuyerOrders(orders, has_more=False)
