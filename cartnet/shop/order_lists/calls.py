"""API calls for numbered pages of orders, with their arguments and responses."""

from typing import Annotated, Final, Literal

import msgspec

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, OrdersLimit, SingleLine, Timestamp, Total
from cartnet.shop.order_lists import queries
from cartnet.shop.orders.calls import ORDERS_PER_PAGE_DEFAULT, OrderNumbers
from cartnet.shop.orders.statuses import Status
from cartnet.shop.settings.field_types import at_most

Sort = Literal["number", "placed_at", "modified_at"]


class PageOrdersArgs(Arguments, frozen=True):
    """Selects a page of orders. Periods include their start, but not their end.

    :ivar exclude: The orders to leave out.
    :ivar text: A text to search for, as in ``find_orders``.
    :ivar since: The start of the period in which the orders were placed.
    :ivar until: The end of the period in which the orders were placed.
    :ivar offset: The number of matching orders to skip.
    """

    statuses: Annotated[tuple[Status, ...], at_most(6, "statuses")] = ()
    numbers: OrderNumbers = ()
    exclude: OrderNumbers = ()
    text: SingleLine | None = None
    since: Timestamp | None = None
    until: Timestamp | None = None
    modified_since: Timestamp | None = None
    modified_until: Timestamp | None = None
    sort: Annotated[
        Sort, msgspec.Meta(description="number, placed_at or modified_at")
    ] = "number"
    descending: Flag = False
    offset: Total = 0
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT


class OrderKeysArgs(PageOrdersArgs, frozen=True):
    """Selects ``count`` sort keys that follow ``after``, or every ``stride``-th one."""

    count: Total = 0
    stride: Total = 1
    after: tuple[Total, Total] | None = None


class NumberedPage(msgspec.Struct, frozen=True):
    """The count of all matching orders, and the order numbers on one page."""

    total: int
    numbers: tuple[int, ...]


PAGE_ORDERS: Final = Call(
    "page_orders",
    PageOrdersArgs,
    "staff",
    "Count the matching orders, and list a page of their numbers. `statuses` are"
    " WooCommerce's, such as `processing`. A period includes its start, but not its"
    " end. The call fails unless every shard responds",
    NumberedPage,
    http="POST /order-pages",
    right="orders",
    group="router",
)

LIST_ORDER_KEYS: Final = Call(
    "list_order_keys",
    OrderKeysArgs,
    "replica",
    response=queries.OrderKeys,
    is_large=True,
    group="shard",
)

CALLS: Final = (PAGE_ORDERS, LIST_ORDER_KEYS)
