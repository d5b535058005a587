"""The internal calls by which a job keeps a shard's flags up to date."""

from typing import Final

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import OrderId, Total
from cartnet.shop.orders.holds import sync
from cartnet.shop.orders.holds.flags import Withdrawal


class ListFlagsArgs(Arguments, frozen=True):
    after: Total = 0


class SyncHoldsArgs(Arguments, frozen=True):
    order: OrderId
    withdrawal: Withdrawal | None = None


LIST_FLAGS: Final = Call(
    "list_marks",  # Released processes know the call by this name.
    ListFlagsArgs,
    "replica",
    response=sync.FlagsPage,
    group="shard",
    query=sync.list_flags,
)

SYNC_HOLDS: Final = Call(
    "sync_holds", SyncHoldsArgs, "replica", group="shard", command=sync.SyncHolds
)

CALLS: Final = (LIST_FLAGS, SYNC_HOLDS)
