"""Lists a shard's orders whose payment, shipment or refund a restore may have lost."""

from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.responses import stored_currency
from cartnet.shop.orders.search.conditions import HAS_REFUND_DUE, IS_OWED_ON_DELIVERY
from cartnet.shop.orders.tables import IS_OWED_ON_INVOICE, OrderRow
from cartnet.shop.refunds import history
from cartnet.shop.restores import rules
from cartnet.shop.restores.results import OrdersToReview, OrderToReview, ShardOrders

REVIEW_ORDERS_LISTED_MAX: Final = 500
"""The most orders in each list of the review of a restore. The newest come first."""

_HAS_DEADLINE: Final = "log_index IN (SELECT log_index FROM holds WHERE ends_at > 0)"
_UNSHIPPED: Final = (
    "placed_at IS NOT NULL AND status IS NULL"
    " AND (delivery IS NULL OR delivery = 'packed')"
)


def list_orders(tables: Tables, _: object = None) -> ShardOrders:
    review = rules.latest(tables)
    last = review.last_order if review else 0
    is_owed = (
        f"placed_at IS NOT NULL AND ({IS_OWED_ON_INVOICE} OR {IS_OWED_ON_DELIVERY})"
    )
    return ShardOrders(
        _list(tables, f"({_HAS_DEADLINE} OR {is_owed})", last),
        _list(tables, _UNSHIPPED, last),
        _list(tables, HAS_REFUND_DUE, last, shows_refunds=True),
    )


def _list(
    tables: Tables, condition: str, last_order: int, *, shows_refunds: bool = False
) -> OrdersToReview:
    condition += " AND log_index <= ?"
    newest = f"{condition} ORDER BY log_index DESC LIMIT ?"
    rows = tables.select(OrderRow, newest, last_order, REVIEW_ORDERS_LISTED_MAX)
    count = len(rows)
    if count == REVIEW_ORDERS_LISTED_MAX:
        query = f"SELECT COUNT(*) FROM orders WHERE {condition}"  # noqa: S608 (no user input)
        tables.cursor.execute(query, (last_order,))
        (count,) = tables.cursor.fetchone()
    orders = [_summarise(tables, row, shows_refunds=shows_refunds) for row in rows]
    return OrdersToReview(tuple(orders), count)


def _summarise(tables: Tables, row: OrderRow, *, shows_refunds: bool) -> OrderToReview:
    currency = stored_currency(tables, row)
    due = _amount_due(tables, row) if shows_refunds else None
    return OrderToReview(
        row.order_id, row.number, row.placed_at or 0, row.total or 0, *currency, due
    )


def _amount_due(tables: Tables, order: OrderRow) -> int | None:
    """Return the sum of the due refunds of an order that has some."""
    if refunds := history.rows_of(tables, order):
        return sum([each.amount for each in refunds if each.status == "due"])
    return order.total  # The refund of a cancelled order's whole payment has no row.
