"""API calls for the list of buyers, with their arguments and responses."""

from __future__ import annotations

from typing import Annotated, Final

import msgspec

from cartnet.base import versions
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import PageCursor
from cartnet.shop.buyers import queries

BUYERS_PER_PAGE_MAX: Final = 100
"""The most buyers in one page of results."""

_Text = Annotated[
    str,
    msgspec.Meta(
        pattern=r"\A[^\x00-\x1f\x7f-\x9f]{1,254}\Z",
        description="one line of 1 to 254 characters",
    ),
]


class FindBuyersArgs(Arguments, frozen=True):
    """``text`` is an email address, or part of the contact on a buyer's last order."""

    text: _Text | None = None
    before: PageCursor | None = None
    limit: Annotated[
        int,
        msgspec.Meta(
            ge=1,
            le=BUYERS_PER_PAGE_MAX,
            description=f"an integer from 1 to {BUYERS_PER_PAGE_MAX}",
        ),
    ] = 50


class BuyerOrdersArgs(Arguments, frozen=True):
    """The first buyer's orders start after the time and log index in ``after``."""

    emails: tuple[str, ...]
    after: tuple[int, int] = (0, 0)


class Spent(msgspec.Struct, frozen=True):
    """The paid orders' totals less refunds, in a currency that the orders recorded."""

    currency: str | None
    decimals: int | None
    amount: int


class BuyerSummary(msgspec.Struct, frozen=True):
    """An email address that has ordered. Unpaid and cancelled orders count too."""

    email: str
    name: str | None
    orders: int
    spent: tuple[Spent, ...]
    last_order_at: int


class Buyers(msgspec.Struct, frozen=True, omit_defaults=True):
    """A page of buyers, latest first. It can be short although ``next`` is set.

    :ivar incomplete: Whether older orders are left out until they have been indexed.
    """

    buyers: tuple[BuyerSummary, ...]
    next: str | None
    incomplete: bool = False


FIND_BUYERS: Final = Call(
    "find_buyers",
    FindBuyersArgs,
    "staff",
    "List the email addresses that have ordered, latest first. Also needs `orders`",
    Buyers,
    http="GET /buyers",
    errors=("not_found",),
    right="customers",
    group="router",
)

LIST_BUYERS: Final = Call(
    "list_buyers",
    FindBuyersArgs,
    "replica",
    response=queries.LastOrders,
    group="shard",
    query=queries.list_last_orders,
    since=versions.V10,
)

LIST_BUYER_ORDERS: Final = Call(
    "list_buyer_orders",
    BuyerOrdersArgs,
    "replica",
    response=queries.BuyerOrders,
    is_large=True,
    group="shard",
    query=queries.list_orders,
    since=versions.V10,
)

CALLS: Final = (FIND_BUYERS, LIST_BUYERS, LIST_BUYER_ORDERS)
