"""Asks the replicas why their groups have stopped.

The web server tells that only to staff, who cannot log in to a stopped shop.
"""

from contextlib import suppress
from typing import Any

from cartnet.base.timeouts import gather
from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.replication.client.group import GroupClient
from cartnet.tools.backup.backup import connect
from cartnet.tools.backup.own_shop import fetch_statuses


async def find_stopped(configuration: Configuration, reactor: Any) -> dict[str, str]:
    """Return the reason of each group that has stopped, by the group's name."""
    reasons: dict[str, str] = {}

    async def ask(client: GroupClient) -> None:
        for status in await fetch_statuses(shop, client):
            if reason := status.stopped:
                reasons[client.group.name] = reason

    with suppress(ToolError), connect(configuration, reactor) as shop:
        await gather(map(ask, shop.clients.values()))
    return reasons
