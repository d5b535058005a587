"""Defines the API calls that only the web server offers, not the replicas' ports."""

from typing import Annotated, Final, Literal

from msgspec import Meta

from cartnet.base.limits import LOG_LINES_DEFAULT
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import LogLines, ReplicaName
from cartnet.shop.api import responses
from cartnet.shop.api.annotations import Logged
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import AnyCall, Call
from cartnet.shop.api.field_types import (
    ControlCommand,
    GroupName,
)
from cartnet.shop.shards.calls import AddShardArgs
from cartnet.supervisor.shard_admin import ChangedShard, ShardSummary
from cartnet.web.report import ClusterReport, HistoryReport, ShardsReport

HISTORY_SECONDS_MAX: Final = 7 * 24 * 3600
"""The longest period that ``get_history`` covers."""


class ControlReplica(Arguments, frozen=True):
    replica: Logged[ReplicaName]
    command: Logged[ControlCommand]


class Transfer(Arguments, frozen=True):
    """Transfers the leadership of ``group`` to the replica ``to``."""

    group: Logged[GroupName]
    to: Logged[ReplicaName]


class GetHistory(Arguments, frozen=True):
    seconds: Annotated[
        int,
        Meta(
            ge=1,
            le=HISTORY_SECONDS_MAX,
            description=f"an integer from 1 to {HISTORY_SECONDS_MAX}",
        ),
    ]


class GetLog(Arguments, frozen=True):
    replica: Logged[ReplicaName]
    lines: LogLines = LOG_LINES_DEFAULT


class ControlShard(Arguments, frozen=True):
    name: Logged[GroupName]
    command: Logged[Literal["close", "open", "lose"]]


WATCH_CART: Final = Call(
    "watch_cart",
    NoArguments,
    "shopper",
    "Send the user's cart as an event each time it changes",
    group="router",
)

GET_CLUSTER: Final = Call(
    "get_cluster",
    NoArguments,
    "staff",
    "Return the state of every group and replica, the load and the timeline",
    ClusterReport,
    http="GET /cluster",
    right="cluster",
    group="router",
)

WATCH_CLUSTER: Final = Call(
    "watch_cluster",
    NoArguments,
    "staff",
    "Send the result of `get_cluster` as events, several times a second, "
    "with only the new timeline entries",
    right="cluster",
    group="router",
)

GET_HISTORY: Final = Call(
    "get_history",
    GetHistory,
    "staff",
    "Return this console's stored chart samples and timeline",
    HistoryReport,
    right="cluster",
    group="router",
)

CONTROL_REPLICA: Final = Call(
    "control_replica",
    ControlReplica,
    "staff",
    "Run an admin command, such as `kill` or `start`, on a replica",
    responses.Done,
    http="POST /cluster/replicas/{name=replica}/{command}",
    errors=("not_found", "conflict"),
    right="cluster",
    group="router",
    audit="staff",
)

TRANSFER: Final = Call(
    "transfer",
    Transfer,
    "staff",
    "Transfer a group's leadership to the replica `to`",
    responses.Done,
    http="POST /cluster/groups/{group}/transfer",
    errors=("not_found", "conflict"),
    right="cluster",
    group="router",
    audit="staff",
)

GET_SHARDS: Final = Call(
    "get_shards",
    NoArguments,
    "staff",
    "Return the shards. `next` suggests a name and addresses for a new one",
    ShardsReport,
    http="GET /cluster/shards",
    errors=("conflict",),
    right="cluster",
    group="router",
)

CREATE_SHARD: Final = Call(
    "create_shard",
    AddShardArgs,
    "staff",
    "Add a shard, which stores a part of the accounts, carts and orders. It opens"
    " once its replicas run",
    ShardSummary,
    http="POST /cluster/shards",
    errors=("conflict",),
    right="cluster",
    group="router",
    audit="staff",
)

CONTROL_SHARD: Final = Call(
    "control_shard",
    ControlShard,
    "staff",
    "Change a shard's state: `command` is `close`, `open` or `lose`. After `open`,"
    " `taken_usernames` lists the shard's usernames that were registered again while"
    " the shard was lost",
    ChangedShard,
    http="POST /cluster/shards/{shard=name}/{action=command}",
    errors=("not_found", "conflict"),
    right="cluster",
    group="router",
    audit="staff",
)

GET_LOG: Final = Call(
    "get_log",
    GetLog,
    "staff",
    "Return the last lines of a replica's log",
    responses.LogTail,
    right="cluster",
    group="router",
)

CONSOLE_CALLS: Final[dict[str, AnyCall]] = {
    call.name: call
    for call in (
        WATCH_CART,
        GET_CLUSTER,
        WATCH_CLUSTER,
        GET_HISTORY,
        CONTROL_REPLICA,
        TRANSFER,
        GET_SHARDS,
        CREATE_SHARD,
        CONTROL_SHARD,
        GET_LOG,
    )
}
