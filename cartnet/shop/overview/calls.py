"""API calls and their arguments for the owner's overview."""

from datetime import date
from typing import Annotated, Final

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Timestamp
from cartnet.shop.overview import queries, sources, takings
from cartnet.shop.overview.results import (
    OrderListCounts,
    Overview,
    SalesPart,
    Sources,
    Takings,
    TakingsPart,
    UserCount,
    VisitSums,
)

OVERVIEW_DAYS_MAX: Final = 184
"""The most days for which the overview lists sales: enough to compare two quarters."""

Days = Annotated[
    int,
    Meta(
        ge=1,
        le=OVERVIEW_DAYS_MAX,
        description=f"an integer from 1 to {OVERVIEW_DAYS_MAX}",
    ),
]


class PeriodArgs(Arguments, frozen=True):
    days: Days = 30


class GetOverviewArgs(PeriodArgs, frozen=True):
    """Asks for the overview.

    :ivar source_days: The number of days for which to list sources, up to ``days``.
    """

    source_days: Days | None = None

    def __post_init__(self) -> None:
        if self.source_days is not None and self.source_days > self.days:
            raise ValueError("source_days must not be greater than days")


class SumSalesArgs(Arguments, frozen=True):
    """Asks a shard for the next page of its sales figures.

    :ivar midnights: The start of each day, followed by the end of the last day.
    :ivar after: The ``next`` field of the previous page, or None for the first page.
    """

    midnights: Annotated[tuple[Timestamp, ...], Meta(min_length=2)]
    after: tuple[Timestamp, Index] | None = None


class SumSourcesArgs(SumSalesArgs, frozen=True, kw_only=True):
    """Asks a shard for the next page of its sales figures, with their sources.

    :ivar since: Only the orders placed from this time on are added up by source.
    """

    since: Timestamp


class SumVisitsArgs(Arguments, frozen=True):
    """Asks the inventory for the visits between two dates, including both."""

    since: date
    until: date


class SumTakingsArgs(Arguments, frozen=True):
    """Asks a shard for the next part of its takings.

    :ivar today: The start of the present day.
    :ivar after: The time, order and number of the last event that was added up.
    """

    today: Timestamp
    after: tuple[Timestamp, Index, Index]


GET_OVERVIEW: Final = Call(
    "get_overview",
    GetOverviewArgs,
    "staff",
    "Get the revenue of the last `days` days, the number of orders that need"
    " attention, and the items that are low on stock. It fails with `unavailable`"
    " while a shard is down",
    Overview,
    http="GET /overview",
    right="orders",
    group="router",
)

GET_SOURCES: Final = Call(
    "get_sources",
    PeriodArgs,
    "staff",
    "Get the visits, orders and revenue of the last `days` days by source. It fails"
    " with `unavailable` while a shard or the inventory is down",
    Sources,
    http="GET /sources",
    right="orders",
    group="router",
)

GET_TAKINGS: Final = Call(
    "get_takings",
    PeriodArgs,
    "staff",
    "Get the money received and refunded by each payment method, today and in the"
    " last `days` days, and the best sellers of those days. It fails with"
    " `unavailable` while a shard is down",
    Takings,
    http="GET /takings",
    right="orders",
    group="router",
)

GET_ORDER_COUNTS: Final = Call(
    "get_order_counts",
    NoArguments,
    "staff",
    "Count the orders that are to pack, packed, on hold, unpaid, to be paid on"
    " delivery or on invoice, overdue, or due a refund. It fails with `unavailable`"
    " while a shard is down. The right `packing` gets the first three counts, and 0"
    " for the others",
    OrderListCounts,
    http="GET /order-counts",
    right="orders",
    group="router",
)

COUNT_ORDERS: Final = Call(
    "count_orders",
    NoArguments,
    "replica",
    response=OrderListCounts,
    is_read=True,
    group="shard",
)

COUNT_USERS: Final = Call(
    "count_users",
    NoArguments,
    "replica",
    response=UserCount,
    is_read=True,
    group="shard",
    query=lambda tables, _: UserCount(queries.count_users(tables)),
)

SUM_SALES: Final = Call(
    "sum_sales",
    SumSalesArgs,
    "replica",
    response=SalesPart,
    is_read=True,
    group="shard",
    query=lambda tables, args: queries.sum_sales(tables, args.midnights, args.after),
)

SUM_SOURCES: Final = Call(
    "sum_sources",
    SumSourcesArgs,
    "replica",
    response=SalesPart,
    is_read=True,
    group="shard",
    query=lambda tables, args: queries.sum_sales(
        tables, args.midnights, args.after, args.since
    ),
)

SUM_VISITS: Final = Call(
    "sum_visits",
    SumVisitsArgs,
    "replica",
    response=VisitSums,
    is_read=True,
    group="inventory",
    query=lambda tables, args: sources.sum_visits(tables, args.since, args.until),
)

SUM_TAKINGS: Final = Call(
    "sum_takings",
    SumTakingsArgs,
    "replica",
    response=TakingsPart,
    is_read=True,
    group="shard",
    query=lambda tables, args: takings.sum_takings(tables, args.today, args.after),
)

CALLS: Final = (
    *(GET_OVERVIEW, GET_SOURCES, GET_TAKINGS, GET_ORDER_COUNTS),
    *(COUNT_ORDERS, COUNT_USERS, SUM_SALES, SUM_SOURCES, SUM_VISITS, SUM_TAKINGS),
)
