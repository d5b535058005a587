"""Lists a shard's orders whose payment or shipment a restore may have lost."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from cartnet.shop.orders.responses import stored_currency
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.restores import rules
from cartnet.shop.restores.results import OrdersToReview, OrderToReview, ShardOrders

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables

REVIEW_ORDERS_LISTED_MAX: Final = 500
"""The most unpaid orders, and the most unshipped ones, that the review of a restore
lists. The newest come first.
"""

_UNPAID: Final = "log_index IN (SELECT log_index FROM holds WHERE ends_at > 0)"
_UNSHIPPED: Final = (
    "placed_at IS NOT NULL AND status IS NULL"
    " AND (delivery IS NULL OR delivery = 'packed')"
)


def list_orders(tables: Tables, _: object = None) -> ShardOrders:
    review = rules.latest(tables)
    last = review.last_order if review else 0
    return ShardOrders(_list(tables, _UNPAID, last), _list(tables, _UNSHIPPED, last))


def _list(tables: Tables, condition: str, last_order: int) -> OrdersToReview:
    condition += " AND log_index <= ?"
    newest = f"{condition} ORDER BY log_index DESC LIMIT ?"
    rows = tables.select(OrderRow, newest, last_order, REVIEW_ORDERS_LISTED_MAX)
    count = len(rows)
    if count == REVIEW_ORDERS_LISTED_MAX:
        query = f"SELECT COUNT(*) FROM orders WHERE {condition}"  # noqa: S608 (no user input)
        tables.cursor.execute(query, (last_order,))
        (count,) = tables.cursor.fetchone()
    return OrdersToReview(tuple([_summarise(tables, row) for row in rows]), count)


def _summarise(tables: Tables, row: OrderRow) -> OrderToReview:
    currency = stored_currency(tables, row)
    return OrderToReview(
        row.order_id, row.number, row.placed_at or 0, row.total or 0, *currency
    )
