"""Which shard an order is on: its id begins with the shard's own random one."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.base.errors import Refused

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.api.missing_shards import ShardCheck


class ShardIds:
    """Asks all shards for a group's id, once.

    :param shards: by name.
    :param check: None if this process does not look for missing shards.
    """

    def __init__(
        self, shards: Mapping[str, Client], check: ShardCheck | None = None
    ) -> None:
        self._check = check
        self._shards = shards
        self._known: dict[str, Client] = {}

    async def find(self, group_id: str, deadline: float) -> Client | None:
        """Return the shard of an id; ``None`` where it is none's, any more.

        :raises Refused: one does not answer, and it is none of the others'.
        """
        known = self._known.get(group_id)
        if known is not None:
            return known
        away: Refused | None = None
        # An id never changes, so that any replica will do which knows it.
        for stale in (True, False):
            away = None
            for shard in self._shards.values():
                try:
                    await shard.call(
                        "list_events",
                        {"group_id": group_id, "after": 0, "through": 0},
                        stale=stale,
                        resend=True,
                        deadline=deadline,
                    )
                except Refused as refused:
                    if refused.code != "not_found":
                        away = refused
                else:
                    self._known[group_id] = shard
                    return shard
        if away is not None:
            raise away
        return None

    async def confirm_lost(self, deadline: float) -> None:
        """Confirm that an id which no shard has belongs to a shard that lost its data.

        :raises Refused: it may belong to a shard that the configuration lacks.
        """
        if self._check is not None:
            await self._check.require_complete(deadline)

    def forget(self, group_id: str) -> None:
        """The shard that had this id has another one by now."""
        self._known.pop(group_id, None)
