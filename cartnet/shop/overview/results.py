"""The owner's overview, and each shard's part of it. Amounts are in minor units."""

from typing import Final, NamedTuple

import msgspec

CurrencyKey = tuple[str | None, int | None]
"""The code and the number of decimals of a currency, as far as they are known."""

BY_STAFF: Final = "staff"
"""Stands in for the source of an order that staff entered."""

UNKNOWN: Final = ""
"""Stands in for the source of any other order that has none."""


class DaySales(msgspec.Struct, frozen=True, omit_defaults=True):
    """The paid orders that were placed on one day. Cancelled orders, test orders and
    test payments do not count.

    :ivar date: The day in the shop's time zone, such as ``2026-12-31``.
    :ivar since: The start of the day in Unix seconds. Together with ``until``, it
        selects the day's orders in ``find_orders``.
    :ivar orders: The number of orders, including the free orders of exchanges.
    :ivar amount: The orders' totals, with tax and shipping, less ``refunded``.
    :ivar refunded: The refunds of these orders, whenever they were made.
    """

    date: str
    since: int
    until: int
    orders: int
    amount: int
    refunded: int


class Sales(msgspec.Struct, frozen=True, omit_defaults=True):
    """The sales in one currency.

    :ivar days: Every day of the period, oldest first.
    :ivar currency: The ISO 4217 code that the orders recorded, or null.
    :ivar decimals: The number of decimals that the orders recorded, or null.
    """

    days: tuple[DaySales, ...]
    currency: str | None = None
    decimals: int | None = None


class LowItem(msgspec.Struct, frozen=True):
    """An item that is for sale and low on stock."""

    id: str
    name: str
    stock: int


class LowStock(msgspec.Struct, frozen=True):
    """The items that are for sale, and whose stock is ``threshold`` or less.

    :ivar items: The 20 such items that have the least stock.
    """

    threshold: int
    count: int
    items: tuple[LowItem, ...]


class OrderCounts(msgspec.Struct, frozen=True):
    """The number of orders that need attention. Counting stops at 1,000.

    :ivar refunds_due: The number of orders for which staff owe at least one refund.
    """

    to_pack: int
    unpaid: int
    refunds_due: int


class OrderListCounts(OrderCounts, frozen=True):
    """The number of orders in each list that means work. Counting stops at 1,000.

    :ivar packed: The orders that are packed but not shipped.
    :ivar on_hold: The unshipped orders on hold, including waiting pre-orders.
    :ivar owed_on_delivery: The orders that are still to be paid on delivery.
    :ivar owed_after_shipping: The shipped or collected orders that are still to be paid
        on delivery.
    :ivar owed_on_invoice: The orders that are still to be paid on invoice.
    :ivar overdue: The orders that are still to be paid on invoice a day or more after
        their ``due_at``.
    """

    packed: int
    on_hold: int
    owed_on_delivery: int
    owed_after_shipping: int
    owed_on_invoice: int = 0
    overdue: int = 0


class DayVisits(msgspec.Struct, frozen=True):
    """The number of visits on one day.

    :ivar date: The day in the shop's time zone, such as ``2026-12-31``.
    """

    date: str
    visits: int


class Revenue(msgspec.Struct, frozen=True, omit_defaults=True):
    """The revenue of some paid orders in one currency.

    :ivar amount: The orders' totals less their refunds.
    :ivar currency: The ISO 4217 code that the orders recorded, or null.
    :ivar decimals: The number of decimals that the orders recorded, or null.
    """

    amount: int
    currency: str | None = None
    decimals: int | None = None


class SourceFigures(msgspec.Struct, frozen=True):
    """The visits and paid orders that no listed source accounts for.

    :ivar revenue: One entry for each currency of the orders.
    """

    visits: int
    orders: int
    revenue: tuple[Revenue, ...]


class ListedSource(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A source of visits and orders. Visitors choose its texts, so escape them.

    :ivar name: A link's ``utm_source``, the referring site, or ``direct``.
    :ivar medium: A link's ``utm_medium``, or ``cpc`` for an advert.
    :ivar campaign: A link's ``utm_campaign``.
    :ivar orders: The number of paid orders.
    :ivar revenue: One entry for each currency of the orders.
    """

    name: str
    medium: str | None = None
    campaign: str | None = None
    visits: int
    orders: int
    revenue: tuple[Revenue, ...]


class Sources(msgspec.Struct, frozen=True):
    """A period's visits and paid orders by source, which add up to its sales.

    :ivar days: Every day of the period, oldest first.
    :ivar sources: The 100 sources with the most orders, and then the most visits.
    :ivar other: All further sources, including those beyond a day's limit.
    :ivar unknown: Customers' orders that have no source.
    :ivar staff: The orders that staff entered, unless they inherited a source.
    """

    days: tuple[DayVisits, ...]
    sources: tuple[ListedSource, ...]
    other: SourceFigures
    unknown: SourceFigures
    staff: SourceFigures


class Overview(OrderCounts, frozen=True):
    """The state of the business. The counts of orders stop at 1,000.

    :ivar sales: One entry for each currency in which the period has sales.
    :ivar owed_after_shipping: The shipped or collected orders that are still to be paid
        on delivery.
    :ivar sources: The sources of the last ``source_days`` days. It is null without that
        argument, while the setting ``statistics`` is ``off``, and if the visits cannot
        be read.
    """

    timezone: str
    sales: tuple[Sales, ...]
    low_stock: LowStock
    owed_after_shipping: int
    sources: Sources | None = None


class Subtotal(NamedTuple):
    """The sum of some paid orders that share a currency and a day.

    :ivar day: The day's position in the period, from 0.
    :ivar total: The orders' totals before refunds.
    """

    currency: str | None
    decimals: int | None
    day: int
    orders: int
    total: int
    refunded: int


class SourceSubtotal(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The sum of some paid orders that share a source and a currency.

    :ivar source: The orders' source as JSON, or else ``BY_STAFF`` or ``UNKNOWN``.
    :ivar amount: The orders' totals less their refunds.
    """

    source: str
    currency: str | None
    decimals: int | None
    orders: int
    amount: int


class SalesPart(msgspec.Struct, frozen=True, omit_defaults=True):
    """A part of one shard's sales.

    :ivar next: The time and log index of the last order read, or null at the end.
    :ivar sources: The same orders by source, as far as ``sum_sources`` asks for them.
    """

    subtotals: tuple[Subtotal, ...]
    next: tuple[int, int] | None
    sources: tuple[SourceSubtotal, ...] = ()


class VisitSums(msgspec.Struct, frozen=True):
    """A period's visits, by day and by source.

    :ivar days: The visits of each date that has any.
    :ivar sources: The name, medium, campaign and visits of the largest sources. A
        missing medium or campaign is empty.
    """

    days: dict[str, int]
    sources: tuple[tuple[str, str, str, int], ...]


class MethodTakings(msgspec.Struct):
    """The money received and paid back by one payment method, in one currency.

    :ivar method: ``cash``, ``card`` (a terminal), ``bank_transfer``, ``stripe``,
        ``on_delivery``, ``outside`` or ``other``.
    :ivar received: The payments recorded in the period, which includes today.
    :ivar refunded: The refunds completed in the period.
    """

    currency: str | None
    decimals: int | None
    method: str
    received: int
    refunded: int
    received_today: int
    refunded_today: int


class BestSeller(msgspec.Struct, frozen=True):
    """An item, with its units in a period's paid orders, less the refunded ones.

    Units that came back in an exchange still count, and free replacements do not.
    """

    id: str
    name: str
    units: int


class Takings(msgspec.Struct, frozen=True):
    """A period's money by payment method, and the items that sold the most units."""

    methods: tuple[MethodTakings, ...]
    best_sellers: tuple[BestSeller, ...]


class MethodSubtotal(NamedTuple):
    """A part of one method's takings, either today's or those of earlier days."""

    currency: str | None
    decimals: int | None
    method: str
    is_today: bool
    received: int
    refunded: int


class TakingsPart(msgspec.Struct, frozen=True):
    """A part of one shard's takings. ``next`` is null in the last part."""

    subtotals: tuple[MethodSubtotal, ...]
    items: tuple[BestSeller, ...]
    next: tuple[int, int, int] | None


class UserCount(msgspec.Struct, frozen=True):
    """The number of a shard's users."""

    users: int
