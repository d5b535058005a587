"""API calls for the list of buyers, with their arguments and responses."""

from typing import Annotated, Final

import msgspec

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import PageCursor
from cartnet.shop.buyers import queries
from cartnet.shop.buyers.details import BuyerDetails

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
    """Selects a page of buyers.

    :ivar text: An email address, a phone number, or part of an order's contact details.
        A search sorts buyers by their last matching order. It also finds accounts, and
        customers without an email address.
    """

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
    text: _Text | None = None


class MatchAccountsArgs(Arguments, frozen=True):
    """Searches the next few accounts that follow the username in ``after``."""

    text: _Text
    after: str = ""


class Spent(msgspec.Struct, frozen=True):
    """The paid orders' totals less refunds, in a currency that the orders recorded."""

    currency: str | None
    decimals: int | None
    amount: int


class BuyerSummary(BuyerDetails, frozen=True):
    """An email address that has ordered.

    :ivar orders: The number of its orders, including unpaid and cancelled ones.
    :ivar spent: The totals of its paid orders less their refunds, without test
        payments.
    """

    email: str
    orders: int
    spent: tuple[Spent, ...]
    last_order_at: int


class Buyers(msgspec.Struct, frozen=True, omit_defaults=True):
    """A page of buyers, latest first. It can be short although ``next`` is set.

    :ivar incomplete: True after an upgrade, until the older orders have been indexed.
    :ivar without_email: Up to ten customers whose orders match ``text`` and have no
        email address. One customer can appear on several pages.
    :ivar accounts: On the first page, up to ten accounts that match ``text``. Those
        whose whole username or email address matches come first.
    """

    buyers: tuple[BuyerSummary, ...]
    next: str | None
    incomplete: bool = False
    without_email: tuple[BuyerDetails, ...] = ()
    accounts: tuple[queries.FoundAccount, ...] = ()


FIND_BUYERS: Final = Call(
    "find_buyers",
    FindBuyersArgs,
    "staff",
    "List or search the email addresses that have ordered, latest first. It also"
    " needs the right `orders`. A slow search returns a short page, so continue until"
    " `next` is null. The call fails unless every shard responds, and is recorded in"
    " the audit log",
    Buyers,
    http="GET /buyers",
    errors=("not_found",),
    right="customers",
    group="router",
    is_large=True,
    audit="staff",
)

LIST_BUYERS: Final = Call(
    "list_buyers",
    FindBuyersArgs,
    "replica",
    response=queries.LastOrders,
    is_large=True,
    group="shard",
    query=queries.list_last_orders,
)

LIST_BUYER_ORDERS: Final = Call(
    "list_buyer_orders",
    BuyerOrdersArgs,
    "replica",
    response=queries.BuyerOrders,
    is_large=True,
    group="shard",
    query=queries.list_orders,
)

MATCH_ACCOUNTS: Final = Call(
    "match_accounts",
    MatchAccountsArgs,
    "replica",
    response=queries.FoundAccounts,
    group="shard",
    query=queries.match_accounts,
)

CALLS: Final = (FIND_BUYERS, LIST_BUYERS, LIST_BUYER_ORDERS, MATCH_ACCOUNTS)
