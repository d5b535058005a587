"""Asks the replicas why their groups have stopped.

The web server tells that only to staff, who cannot log in to a stopped shop.
"""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.ops.errors import ToolError
from cartnet.replication.replica.status import Status
from cartnet.shop.api.calls import SUPERVISE
from cartnet.shop.api.sender import send
from cartnet.tools.backup.backup import connect

if TYPE_CHECKING:
    from cartnet.config.configuration import Configuration
    from cartnet.replication.client.group import GroupClient

_ANSWER_SECONDS_MAX: Final = 3.0


async def find_stopped(configuration: Configuration, reactor: Any) -> dict[str, str]:
    """Return the reason of each group that has stopped, by the group's name."""
    reasons: dict[str, str] = {}

    async def ask(client: GroupClient, member: str) -> None:
        with suppress(ApiError):
            transport = partial(client.call_member, member)
            call = SUPERVISE(command="status").decoded_as(Status)
            status = await send(transport, call, timeout=_ANSWER_SECONDS_MAX)
            if reason := status.stopped:
                reasons[client.group.name] = reason

    with suppress(ToolError), connect(configuration, reactor) as shop:
        clients = shop.clients.values()
        await gather(ask(each, name) for each in clients for name in each.group.names)
    return reasons
