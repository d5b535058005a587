"""Finds an order's shard from the shard's random id, which starts every order id."""

from collections.abc import Mapping

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.field_types import GroupId, is_valid
from cartnet.shop.api.sender import send_raw
from cartnet.shop.orders.calls import LIST_EVENTS
from cartnet.shop.orders.fulfilment import UNKNOWN
from cartnet.shop.shards.clients import missing_shard
from cartnet.shop.shards.follower import ShardMap


class ShardIds:
    """Maps random group ids to shards by querying each shard, and caches the result.

    :param shards: The clients of the shards, by name.
    :param shard_map: Tracks the shop's current shards. It is None if the configured
        shards are fixed, as on PostgreSQL.
    """

    def __init__(
        self, shards: Mapping[str, Client], shard_map: ShardMap | None = None
    ) -> None:
        self._map = shard_map
        self._shards = shards
        self._known: dict[str, str] = {}

    async def of_order(self, order: str, deadline: float) -> Client:
        """Return the shard that an order's id names.

        :raises ApiError: ``not_found`` if there is none, or as :meth:`find` does.
        """
        group_id = order.rpartition("-")[0]
        is_possible = is_valid(group_id, GroupId)
        shard = await self.find(group_id, deadline) if is_possible else None
        return UNKNOWN.raise_() if shard is None else shard

    async def find(self, group_id: str, deadline: float) -> Client | None:
        """Return the shard with this group id, or None if it is lost or unknown.

        :raises ApiError: A shard did not respond, and none of the others has the id.
        """
        known = self._shards.get(self._known.get(group_id, ""))
        if known is not None:
            return known
        rows = self._map.rows.values() if self._map else ()
        listed = next((row for row in rows if row.group_id == group_id), None)
        if listed is not None and listed.state == "lost":
            return None
        # A shard gets a new id when it is wiped, so the id in the map may be outdated.
        # Use the map only to decide which shard to ask first.
        first = None if listed is None else listed.name
        names = sorted(self._shards, key=lambda name: name != first)
        shard = await self._ask(names, group_id, deadline)
        if shard is None and self._map is not None:
            await self._map.discover_shards(deadline)
            added = [name for name in self._shards if name not in names]
            shard = await self._ask(added, group_id, deadline)
        return shard

    async def _ask(
        self, names: list[str], group_id: str, deadline: float
    ) -> Client | None:
        shards = {name: self._shards[name] for name in names}
        # The first error is the cause. Later calls may only have run out of time.
        errors: dict[str, ApiError] = {}
        probe = LIST_EVENTS(group_id=group_id, after=0, through=0)
        # A group id never changes, so try a stale read from any replica first.
        for stale in (True, False):
            for name, shard in shards.items():
                try:
                    await send_raw(
                        shard.call, probe, stale=stale, resend=True, deadline=deadline
                    )
                except ApiError as error:
                    if error.code != "not_found":
                        errors.setdefault(name, error)
                    elif not stale:
                        errors.pop(name, None)
                else:
                    self._known[group_id] = name
                    return shard
        if errors:
            raise next(iter(errors.values()))
        return None

    async def verify(self, deadline: float) -> None:
        """Make sure that this process knows every shard, and its current state.

        :raises ApiError: A shard is missing, or the check could not be completed.
        """
        if self._map is not None:
            await self._map.verify(deadline)
            if self._map.missing:
                raise missing_shard(min(self._map.missing))

    async def confirm_lost(self, group_id: str, deadline: float) -> None:
        """Confirm that the shard that had ``group_id`` was wiped or declared lost.

        :raises ApiError: The id may belong to a shard that still has its data.
        """
        await self.verify(deadline)
        if self._map is not None and await self.find(group_id, deadline) is not None:
            raise ApiError("unavailable", "the shard map has just changed: try again")

    def forget(self, group_id: str) -> None:
        """Remove a group id from the cache, because its shard now has another id."""
        self._known.pop(group_id, None)
