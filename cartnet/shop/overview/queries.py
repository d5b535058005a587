"""Counts a shard's orders, and adds up its sales.

A shard runs its reads one after another, so each query of orders reads a limited number
of rows, and finds them through an index.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Sequence
from itertools import starmap
from operator import attrgetter
from typing import Final

import msgspec

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.due_dates import owed_sql
from cartnet.shop.orders.holds.reads import build_held_query
from cartnet.shop.orders.responses import stored_currency
from cartnet.shop.orders.search.conditions import HAS_REFUND_DUE, on_hold_sql
from cartnet.shop.orders.tables import (
    IS_TEST_ORDER,
    IS_TEST_PAYMENT,
    MAY_OWE_ON_DELIVERY,
    PAYMENT_METHOD,
    OrderRow,
)
from cartnet.shop.overview.results import (
    BY_STAFF,
    UNKNOWN,
    CurrencyKey,
    OrderListCounts,
    SalesPart,
    SourceSubtotal,
    Subtotal,
)

type _Currencies = dict[CurrencyKey, CurrencyKey]
"""The real currency for each one in the table, where old orders have no code."""

ORDERS_COUNTED_MAX: Final = 1000
"""The number at which each count of the orders that need attention stops."""

ORDERS_PER_PART: Final = 2000
"""The number of orders that one query adds up."""

SOURCES_PER_PART: Final = 1000
"""The most sources in one query's result, which must fit into one line."""

_TO_PACK: Final = (
    "orders WHERE delivery IS NULL AND status IS NULL AND placed_at IS NOT NULL"
)
_PACKED: Final = "orders WHERE delivery = 'packed' AND status IS NULL"
_UNPAID: Final = "holds WHERE ends_at > 0"
_REFUND_DUE: Final = f"orders WHERE {HAS_REFUND_DUE}"

_OWED_ON_DELIVERY: Final = f"""SELECT COUNT(*) FROM (
  SELECT log_index AS candidate FROM orders WHERE {MAY_OWE_ON_DELIVERY} AND {{delivery}}
  AND NOT EXISTS (SELECT 1 FROM payments WHERE payments.log_index = orders.log_index)
  LIMIT ?) AS candidates
WHERE (SELECT {PAYMENT_METHOD} FROM orders WHERE log_index = candidate) = 'on_delivery'
"""  # noqa: S608 (made of constants)
"""Counts the orders that are to be paid on delivery. It parses only the candidates'
breakdowns, because PostgreSQL parses JSON slowly.
"""

_SALES: Final = (
    "SELECT placed_at, log_index, currency, decimals, total,"  # noqa: S608 (made of constants)
    " (SELECT SUM(amount) FROM refunds WHERE order_index = orders.log_index),"
    " CASE WHEN status IS NULL THEN COALESCE("
    f"(SELECT CASE WHEN {IS_TEST_ORDER} OR {IS_TEST_PAYMENT} THEN 0 ELSE 1 END"
    " FROM payments AS p WHERE p.log_index = orders.log_index),"
    f" CASE WHEN is_trial = 0 AND {PAYMENT_METHOD} IS NULL THEN 1 ELSE 0 END)"
    " ELSE 0 END{source}"
    " FROM orders WHERE placed_at >= ? AND placed_at < ?"
    " AND (placed_at > ? OR log_index > ?) ORDER BY placed_at, log_index LIMIT ?"
)
"""Selects one batch of a period's orders, as :class:`_Sale`.

A placed order that has no payment method counts as paid. Refunds use the same rule.
Test orders and test payments do not count. The payment is looked up first, because that
costs less than parsing the breakdown.
"""


_SOURCE: Final = (
    f"COALESCE(source, CASE WHEN staff_entry IS NULL THEN '{UNKNOWN}'"
    f" ELSE '{BY_STAFF}' END)"
)
"""The SQL expression for an order's source, or for the stand-in of a missing one."""


class _Sale(msgspec.Struct, gc=False):
    placed_at: int
    log_index: int
    currency: str | None
    decimals: int | None
    total: int
    refunded: int | None
    is_paid: int
    source: str = UNKNOWN


def count_orders(tables: Tables, now: int = 0) -> OrderListCounts:
    """Count the orders that need attention, up to ``ORDERS_COUNTED_MAX`` per kind.

    :param now: The wall-clock time, which decides which orders are overdue.
    """

    def count(rows: str, *values: int) -> int:
        tables.cursor.execute(
            f"SELECT COUNT(*) FROM (SELECT 1 FROM {rows} LIMIT ?) AS counted",  # noqa: S608 (made of constants)
            (*values, ORDERS_COUNTED_MAX),
        )
        return int(tables.cursor.fetchone()[0])

    def count_on_invoice(overdue_at: int | None) -> int:
        condition, times = owed_sql(overdue_at)
        return count(f"orders WHERE {condition}", *times)

    held = build_held_query(tables)
    owed, owed_shipped = _count_owed_on_delivery(tables)
    return OrderListCounts(
        to_pack=count(f"{_TO_PACK} AND log_index NOT IN ({held})"),
        unpaid=count(_UNPAID),
        owed_on_delivery=owed,
        owed_after_shipping=owed_shipped,
        refunds_due=count(_REFUND_DUE),
        packed=count(_PACKED),
        on_hold=count(f"orders WHERE placed_at IS NOT NULL AND {on_hold_sql(held)}"),
        owed_on_invoice=count_on_invoice(None),
        overdue=count_on_invoice(now),
    )


def _count_owed_on_delivery(tables: Tables) -> tuple[int, int]:
    """Count all orders that are to be paid on delivery, and then the shipped ones."""

    def count(delivery: str) -> int:
        sql = _OWED_ON_DELIVERY.format(delivery=delivery)
        tables.cursor.execute(sql, (ORDERS_COUNTED_MAX,))
        return int(tables.cursor.fetchone()[0])

    shipped = count("delivery = 'shipped'")
    unshipped = count("COALESCE(delivery, 'packed') = 'packed'")
    return min(shipped + unshipped, ORDERS_COUNTED_MAX), shipped


def count_users(tables: Tables) -> int:
    """Count the accounts, including guests'. This scans the whole table."""
    tables.cursor.execute("SELECT COUNT(*) FROM accounts")
    return int(tables.cursor.fetchone()[0])


def sum_sales(
    tables: Tables,
    midnights: Sequence[int],
    after: tuple[int, int] | None,
    sources_since: int | None = None,
) -> SalesPart:
    """Add up one batch of the orders in a period, by currency and day.

    :param midnights: The start of each day, followed by the end of the last day.
    :param after: The field ``next`` of the previous result, or None for the first
        batch.
    :param sources_since: The orders from this time on are also added up by source.
    """
    since, last_index = after or (midnights[0], -1)
    sql = _SALES.format(source="" if sources_since is None else f", {_SOURCE}")
    tables.cursor.execute(
        sql, (since, midnights[-1], since, last_index, ORDERS_PER_PART)
    )
    rows = [*starmap(_Sale, tables.cursor.fetchall())]
    has_more = len(rows) == ORDERS_PER_PART
    paid = [row for row in rows if row.is_paid]
    currencies = _read_currencies(tables, paid)
    sources = _add_up_by_source(paid, currencies, sources_since)
    if len(sources) > SOURCES_PER_PART:
        # End this batch early. It cannot have more sources than orders.
        rows = paid = paid[:SOURCES_PER_PART]
        has_more = True
        sources = _add_up_by_source(paid, currencies, sources_since)
    return SalesPart(
        _add_up_by_day(paid, currencies, midnights),
        (rows[-1].placed_at, rows[-1].log_index) if has_more else None,
        sources,
    )


def _read_currencies(tables: Tables, sales: Sequence[_Sale]) -> _Currencies:
    """Read one order for each recorded currency, and return their real currencies."""
    samples = {(sale.currency, sale.decimals): sale.log_index for sale in sales}
    currencies = {}
    for recorded, log_index in samples.items():
        sample = tables.get(OrderRow, log_index)
        assert sample is not None, "placed orders are never deleted"
        currencies[recorded] = stored_currency(tables, sample)
    return currencies


def _add_up_by_day(
    sales: Sequence[_Sale], currencies: _Currencies, midnights: Sequence[int]
) -> tuple[Subtotal, ...]:
    groups = defaultdict(list)
    for sale in sales:
        day = bisect_right(midnights, sale.placed_at) - 1
        groups[sale.currency, sale.decimals, day].append(sale)
    subtotals = []
    for (code, decimals, day), orders in groups.items():
        total = sum([order.total for order in orders])
        refunded = sum([int(order.refunded) for order in orders if order.refunded])
        currency = currencies[code, decimals]
        subtotals.append(Subtotal(*currency, day, len(orders), total, refunded))
    return tuple(subtotals)


def _add_up_by_source(
    sales: Sequence[_Sale], currencies: _Currencies, since: int | None
) -> tuple[SourceSubtotal, ...]:
    """Add up the sales from ``since`` on. They must be sorted by time."""
    if since is None:
        return ()
    recent = sales[bisect_left(sales, since, key=attrgetter("placed_at")) :]
    subtotals = []
    for recorded, currency in currencies.items():
        # Nearly every batch has one currency, and a key without it is much faster.
        alike = recent
        if len(currencies) > 1:
            alike = [s for s in recent if (s.currency, s.decimals) == recorded]
        amounts = defaultdict(list)
        for sale in alike:
            amount = sale.total - int(sale.refunded) if sale.refunded else sale.total
            amounts[sale.source].append(amount)
        code, decimals = currency
        subtotals += [
            SourceSubtotal(source, code, decimals, len(each), sum(each))
            for source, each in amounts.items()
        ]
    return tuple(subtotals)
