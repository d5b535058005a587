"""Finds an order's shard from the shard's random id, which starts every order id."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.base.errors import ApiError

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.api.missing_shards import ShardCheck


class ShardIds:
    """Maps random group ids to shards by querying each shard, and caches the result.

    :param shards: The clients of the shards, by name.
    :param check: None if this process does not look for missing shards.
    """

    def __init__(
        self, shards: Mapping[str, Client], check: ShardCheck | None = None
    ) -> None:
        self._check = check
        self._shards = shards
        self._known: dict[str, Client] = {}

    async def find(self, group_id: str, deadline: float) -> Client | None:
        """Return the shard that has a group id, or None if no shard has it.

        :raises ApiError: A shard did not respond, and none of the others has the id.
        """
        known = self._known.get(group_id)
        if known is not None:
            return known
        shard_error: ApiError | None = None
        # A group id never changes, so try a stale read from any replica first.
        for stale in (True, False):
            shard_error = None
            for shard in self._shards.values():
                try:
                    await shard.call(
                        "list_events",
                        {"group_id": group_id, "after": 0, "through": 0},
                        stale=stale,
                        resend=True,
                        deadline=deadline,
                    )
                except ApiError as error:
                    if error.code != "not_found":
                        shard_error = error
                else:
                    self._known[group_id] = shard
                    return shard
        if shard_error is not None:
            raise shard_error
        return None

    async def confirm_lost(self, deadline: float) -> None:
        """Confirm that an unknown group id is the old id of a shard that lost its data.

        :raises ApiError: The id may instead belong to a shard that is missing from the
            configuration.
        """
        if self._check is not None:
            await self._check.require_complete(deadline)

    def forget(self, group_id: str) -> None:
        """Remove a group id from the cache, because its shard now has another id."""
        self._known.pop(group_id, None)
