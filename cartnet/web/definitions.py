"""Definitions of the calls that the console has and the line protocol lacks."""

from __future__ import annotations

from typing import Final

from cartnet.shop.api import arguments, responses
from cartnet.shop.api.call import Call, by_name
from cartnet.web.monitoring.report import ClusterReport, HistoryReport

CONSOLE_CALLS: Final = by_name(
    Call(
        "watch_cart",
        arguments.NoArguments,
        "shopper",
        "The cart of the session's user as an event, each time it changes",
    ),
    Call(
        "get_cluster",
        arguments.NoArguments,
        "staff",
        "Every group and replica, the load and the timeline",
        ClusterReport,
        http="GET /cluster",
        right="cluster",
    ),
    Call(
        "watch_cluster",
        arguments.NoArguments,
        "staff",
        "What `get_cluster` tells as events, several a second; of the timeline only"
        " what is new",
        right="cluster",
    ),
    Call(
        "get_history",
        arguments.GetHistory,
        "staff",
        "What this console has kept of charts and timeline",
        HistoryReport,
        right="cluster",
    ),
    Call(
        "control_replica",
        arguments.ControlReplica,
        "staff",
        "Do to a replica what the admin line's command does",
        responses.Done,
        http="POST /cluster/replicas/{name=replica}/{command}",
        errors=("not_found", "conflict"),
        right="cluster",
    ),
    Call(
        "transfer",
        arguments.Transfer,
        "staff",
        "Have the replica `to` lead its group",
        responses.Done,
        http="POST /cluster/groups/{group}/transfer",
        errors=("not_found", "conflict"),
        right="cluster",
    ),
    Call(
        "get_log",
        arguments.GetLog,
        "staff",
        "The last lines of a replica's log",
        responses.LogTail,
        right="cluster",
    ),
)
