"""The call that gives an order to an account, and the calls to an account's shards."""

from typing import Final

import msgspec

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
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


class AddOtherShardArgs(Arguments, frozen=True):
    shard: ShardName


class Ticket(msgspec.Struct, frozen=True):
    """An account's permission for one attempt to keep an order on another shard."""

    alias: str
    number: int


class OwnerArgs(Arguments, frozen=True):
    """Selects the orders of a username, or of an alias."""

    owner: SingleLine


class ListOwnedArgs(OwnerArgs, frozen=True):
    """Selects a page of orders, which begins below the position ``before``."""

    limit: OrdersLimit
    before: PageCursor | None = None


class FenceAliasArgs(OwnerArgs, frozen=True):
    """Selects an alias, and the last of its tickets to refuse."""

    ticket: int


KEEP_ORDER: Final = Call(
    "keep_order",
    KeepOrderArgs,
    "shopper",
    "Add a guest's order to the caller's account, with those of its additions,"
    " exchanges and successors that have the same email address. The call is safe to"
    " repeat. A guest gets `forbidden`, and another account's order is a `conflict`"
    " with the reason `has_account`",
    PlacedOrder,
    http="POST /orders/{id=order}/keep",
    errors=("not_found", "forbidden", "conflict"),
    group="order",
    audit="account",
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

CALLS: Final = (KEEP_ORDER, ADD_OTHER_SHARD, LIST_OWNED_ORDERS, FENCE_ALIAS)
