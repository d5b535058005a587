"""Finds out which shards respond, so that a call need not wait for a dead one."""

from collections.abc import Sequence
from typing import NamedTuple

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.shop.routing.forwarder import Forwarder


class Reached(NamedTuple):
    """The shards that respond, and the names of those that do not."""

    shards: list[Client]
    missing: list[str]

    def require_all(self) -> None:
        """Raise ``unavailable`` if any shard is missing."""
        if self.missing:
            raise ApiError(
                "unavailable",
                "Some of this account's orders cannot be reached. Try again later.",
                {"missing_shards": self.missing},
            )


async def reach(forwarder: Forwarder, names: Sequence[str], deadline: float) -> Reached:
    """Find out which of some shards respond. Those that are lost are left out."""
    shards: dict[str, Client] = {}
    lost: set[str] = set()

    async def try_shard(name: str) -> None:
        try:
            shard = await forwarder.shards.assigned(name, deadline)
        except ApiError as error:
            if error.details.get("reason") == "account_lost":
                lost.add(name)
            return
        if forwarder.probe is None or await forwarder.probe.responds(name, deadline):
            shards[name] = shard

    await gather(map(try_shard, names))
    return Reached(
        [shards[name] for name in names if name in shards],
        [name for name in names if name not in shards and name not in lost],
    )


async def reach_all(forwarder: Forwarder, deadline: float) -> Reached:
    """Find out which of all shards respond."""
    names = [shard.group.name for shard in await forwarder.shards.all(deadline)]
    return await reach(forwarder, names, deadline)
