"""The calls about kept orders, and the internal calls to an account's shards."""

from typing import Final

import msgspec

from cartnet.base import versions
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    LinkSecret,
    OrderId,
    OrdersLimit,
    PageCursor,
    SingleLine,
)
from cartnet.shop.customers.results import OpenOrders
from cartnet.shop.orders.results import Orders, PlacedOrder
from cartnet.shop.shards.calls import ShardName


class KeepOrderArgs(Arguments, frozen=True):
    """The arguments of ``keep_order``.

    Only balancers may set ``alias`` and ``ticket``, which replace the session on
    another shard.

    :ivar access_key: The secret in the order's private link.
    """

    order: Logged[OrderId]
    access_key: LinkSecret
    alias: Trusted[SingleLine] | None = None
    ticket: Trusted[int] | None = None


class DropKeptOrderArgs(Arguments, frozen=True):
    """The arguments of ``drop_kept_order``.

    Only balancers may set ``owner``, which is the account's username or alias.
    """

    order: Logged[OrderId]
    owner: Trusted[SingleLine] | None = None


class ListKeptOrdersArgs(Arguments, frozen=True):
    """Selects an account.

    :ivar user: The account's username, for staff. By default, it is the caller's own.
    """

    user: Logged[SingleLine] | None = None


class KeptOrder(msgspec.Struct, frozen=True):
    """An order that an account lists by its private link."""

    id: str
    number: int | None


class KeptOrders(msgspec.Struct, frozen=True, omit_defaults=True):
    """The orders that an account lists by their private links, up to 100 per shard.

    :ivar missing_shards: The shards that do not respond, and may have more.
    """

    orders: tuple[KeptOrder, ...]
    missing_shards: tuple[str, ...] = ()


class GuestEmails(msgspec.Struct, frozen=True):
    """The email addresses in a guest's orders, with ASCII letters in lower case."""

    emails: tuple[str, ...]


class AddOtherShardArgs(Arguments, frozen=True):
    shard: ShardName


class Ticket(msgspec.Struct, frozen=True):
    """An account's permission for one attempt to add orders on another shard."""

    alias: str
    number: int


class OwnerArgs(Arguments, frozen=True):
    """Selects the orders of a username, or of an alias."""

    owner: SingleLine


class ListOwnedArgs(OwnerArgs, frozen=True):
    """Selects a page of orders, which begins below the position ``before``."""

    limit: OrdersLimit
    before: PageCursor | None = None


class JoinOrdersArgs(OwnerArgs, frozen=True):
    """Names an account and its email address. An alias also needs a ticket."""

    email: str
    ticket: int = 0


class ChangeAliasEmailArgs(OwnerArgs, frozen=True):
    """Selects an alias, whose account's email address changes from ``old`` to ``new``.

    :ivar by: The staff member who changes it, unless the customer does.
    """

    old: str | None
    new: str
    by: SingleLine | None


class FenceAliasArgs(OwnerArgs, frozen=True):
    """Selects an alias, and the last of its tickets to refuse."""

    ticket: int


KEEP_ORDER: Final = Call(
    "keep_order",
    KeepOrderArgs,
    "shopper",
    "List a guest's order in the caller's account, until the order gets a new private"
    " link. The account gets only the rights of that link, and the order stays the"
    " guest's. The call is safe to repeat. A guest gets `forbidden`, and another"
    " account's order is a `conflict` with the reason `has_account`",
    PlacedOrder,
    http="POST /orders/{id=order}/keep",
    errors=("not_found", "forbidden", "conflict"),
    group="order",
    audit="account",
)

DROP_KEPT_ORDER: Final = Call(
    "drop_kept_order",
    DropKeptOrderArgs,
    "shopper",
    "Undo `keep_order`. The order and its private link stay as they are. The call is"
    " safe to repeat, and has no effect on an order that the account owns",
    http="DELETE /orders/{id=order}/keep",
    errors=("not_found",),
    group="order",
    audit="account",
    since=versions.V16,
)

LIST_KEPT_ORDERS: Final = Call(
    "list_kept_orders",
    ListKeptOrdersArgs,
    "user",
    "List the orders that an account has only from `keep_order`. They are the ones that"
    " `delete_account` does not erase",
    KeptOrders,
    http="GET /account/kept-orders",
    errors=("not_found",),
    right="customers",
    is_read=True,
    group="router",
    since=versions.V16,
)

FIND_KEPT_ORDERS: Final = Call(
    "find_kept_orders",
    OwnerArgs,
    "replica",
    response=KeptOrders,
    is_read=True,
    group="shard",
)

LIST_GUEST_EMAILS: Final = Call(
    "list_guest_emails",
    NoArguments,
    "replica",
    response=GuestEmails,
    is_read=True,
    group="shard",
)

JOIN_ORDERS: Final = Call(
    "join_orders", JoinOrdersArgs, "replica", group="shard", since=versions.V16
)

CHANGE_ALIAS_EMAIL: Final = Call(
    "change_alias_email",
    ChangeAliasEmailArgs,
    "replica",
    group="shard",
    since=versions.V16,
)

ADD_OTHER_SHARD: Final = Call(
    "add_other_shard",
    AddOtherShardArgs,
    "replica",
    response=Ticket,
    group="shard",
)

LIST_OWNED_ORDERS: Final = Call(
    "list_owned_orders",
    ListOwnedArgs,
    "replica",
    response=Orders,
    is_read=True,
    is_large=True,
    group="shard",
)

FENCE_ALIAS: Final = Call(
    "fence_alias",
    FenceAliasArgs,
    "replica",
    response=OpenOrders,
    group="shard",
)

CALLS: Final = (
    KEEP_ORDER,
    DROP_KEPT_ORDER,
    LIST_KEPT_ORDERS,
    FIND_KEPT_ORDERS,
    LIST_GUEST_EMAILS,
    JOIN_ORDERS,
    CHANGE_ALIAS_EMAIL,
    ADD_OTHER_SHARD,
    LIST_OWNED_ORDERS,
    FENCE_ALIAS,
)
