"""Asks this server's shop for its status, and which off-site backups are its own."""

from collections.abc import Callable, Coroutine
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from cartnet.base.errors import ApiError
from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.offsite.listing import BucketReader
from cartnet.ops.backups.running_shop import RunningShop
from cartnet.ops.errors import ToolError
from cartnet.replication.client.group import GroupClient
from cartnet.replication.client.survey import survey
from cartnet.replication.replica.status import Status
from cartnet.shop.api.calls import GET_SHOP_ID, SUPERVISE
from cartnet.shop.api.sender import send
from cartnet.tools.backup.backup import connect
from cartnet.tools.backup.live_shop import is_inventory_running
from cartnet.tools.backup.upload import DatabaseSource

type Question = Callable[[Any], Coroutine[Any, Any, OwnShop | None]]


class OwnShop(NamedTuple):
    """A running shop's id, and the number of rounds in the chain that it is writing.

    :ivar rounds: that number by the chain's path; empty if it is not known.
    """

    id: str
    rounds: dict[str, int]

    def require_chain(self, reader: BucketReader) -> None:
        """Raise UnreadableObject if the chain that the shop is writing has vanished.

        An older chain would otherwise pass for the newest.
        """
        # A bucket without this shop may be one that it will use only after a restart.
        if self.rounds and self.id in reader.shops():
            reader.read_contents(max(self.rounds))


def find_own_shop(
    configuration: Configuration, run: Callable[[Question], OwnShop | None]
) -> OwnShop | None:
    """Return the configured shop, or None if it does not answer. This blocks.

    :param run: calls a coroutine function with a reactor, and waits for the result.
    """
    with suppress(ApiError, ToolError, ImportError):
        if (url := configuration.engine) is not None:
            return OwnShop(DatabaseSource(url, configuration).read_shop_id(), {})
        if is_inventory_running(configuration):
            return run(lambda reactor: _ask_replicas(configuration, reactor))
    return None


async def _ask_replicas(configuration: Configuration, reactor: Any) -> OwnShop | None:
    with connect(configuration, reactor) as shop:
        client = shop.inventory
        deadline = shop.environment.clock.seconds() + SLOW_HOST_SECONDS_MAX
        call = GET_SHOP_ID.bind(None)
        shop_id = (await send(client.call, call, resend=True, deadline=deadline)).id
        statuses = await fetch_statuses(shop, client)
    uploads = filter(None, (status.offsite for status in statuses))
    rounds = {each.chain: each.rounds for each in uploads if each.chain is not None}
    return OwnShop(shop_id, rounds) if shop_id else None


async def fetch_statuses(shop: RunningShop, client: GroupClient) -> list[Status]:
    """Return the statuses of a group's members, and wait for those that are slow."""
    call = SUPERVISE(command="status").decoded_as(Status)
    replies = await survey(
        shop.environment.network,
        shop.environment.clock,
        lambda: [(each.name, each.address) for each in client.group.members],
        lambda name: send(partial(client.call_member, name), call),
        SLOW_HOST_SECONDS_MAX,
    )
    return [each for each in replies.values() if isinstance(each, Status)]
