"""The calls that belong to no feature: those of a connection, replica or group."""

from typing import Final

from cartnet.replication.cluster.membership_view import MembershipReport
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.store import Versions
from cartnet.replication.replica.status import Heartbeat, Status
from cartnet.replication.rpc.arguments import (
    AddReplica,
    Cancel,
    HoldLog,
    ReadCopy,
    ReadLog,
    RemoveReplica,
    RequireVersion,
    Supervise,
    TakeCopy,
)
from cartnet.replication.rpc.responses import CopyPart, CopyStatus, LogPart
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.responses import InventoryVersions, KnownGroups, ShopId

CANCEL: Final = Call(
    "cancel",
    Cancel,
    "anyone",
    "End the subscription with this `id`. No further events are sent for it",
    errors=("not_found",),
    group="any",
)

PING: Final = Call(
    "ping",
    NoArguments,
    "anyone",
    "Check that the connection works. The call does nothing else",
    group="any",
)

STATUS: Final = Call(
    "status",
    NoArguments,
    "anyone",
    "Get the replica's status. Only replica ports serve it",
    Status,
    group="any",
)

HEARTBEAT: Final = Call(
    "heartbeat",
    NoArguments,
    "anyone",
    "Get the replica's name, term, role and leader. Only replica ports serve it",
    Heartbeat,
    group="any",
)

GET_SHOP_ID: Final = Call(
    "get_shop_id",
    NoArguments,
    "anyone",
    "Get the random id that identifies this shop. Restoring a backup changes the id",
    ShopId,
    http="GET /shop/id",
    group="inventory",
    query=lambda tables, _: ShopId(group_id(tables)),
)


GET_ORIGIN: Final = Call(
    "get_origin",
    NoArguments,
    "replica",
    response=InventoryVersions,
    is_read=True,
    group="inventory",
)

LIST_KNOWN_GROUPS: Final = Call(
    "list_known_groups",
    NoArguments,
    "replica",
    response=KnownGroups,
    is_read=True,
    group="any",
)

GET_VERSIONS: Final = Call(
    "get_versions", NoArguments, "replica", response=Versions, is_read=True, group="any"
)

REQUIRE_VERSION: Final = Call("require_version", RequireVersion, "replica", group="any")

SUPERVISE: Final = Call("supervise", Supervise, "replica", group="any")

MEMBERS: Final = Call(
    "members",
    NoArguments,
    "replica",
    response=MembershipReport,
    is_read=True,
    group="any",
)

ADD_REPLICA: Final = Call(
    "add_replica", AddReplica, "replica", response=MembershipReport, group="any"
)

REMOVE_REPLICA: Final = Call(
    "remove_replica", RemoveReplica, "replica", response=MembershipReport, group="any"
)

TAKE_COPY: Final = Call(
    "take_copy", TakeCopy, "replica", response=CopyStatus, group="any"
)

READ_COPY: Final = Call(
    "read_copy", ReadCopy, "replica", response=CopyPart, group="any"
)

READ_LOG: Final = Call(
    "read_log", ReadLog, "replica", response=LogPart, is_read=True, group="any"
)

HOLD_LOG: Final = Call("hold_log", HoldLog, "replica", group="any")


CALLS: Final = (
    CANCEL,
    PING,
    STATUS,
    HEARTBEAT,
    GET_SHOP_ID,
    GET_ORIGIN,
    LIST_KNOWN_GROUPS,
    GET_VERSIONS,
    REQUIRE_VERSION,
    SUPERVISE,
    MEMBERS,
    ADD_REPLICA,
    REMOVE_REPLICA,
    TAKE_COPY,
    READ_COPY,
    READ_LOG,
    HOLD_LOG,
)
