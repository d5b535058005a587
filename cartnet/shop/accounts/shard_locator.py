"""Looks usernames up in the username-to-shard directory, and caches the results."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Callable, Coroutine
from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.base.errors import ApiError

if TYPE_CHECKING:
    from cartnet.replication.client.interfaces import Client

LOCATED_USERS_MAX: Final = 100_000
"""The size of a balancer's LRU cache of shard assignments."""


LocalLookup = Callable[[str], Coroutine[Any, Any, str | None]]


class _LocateResponse(msgspec.Struct):
    shard: str | None


_RESPONSE_DECODER = msgspec.json.Decoder(_LocateResponse)


class ShardLocator:
    """A balancer's client of the username-to-shard directory.

    An assignment never changes, so it is cached without expiry. The absence of an
    assignment is not cached.

    :param directory: a client of the balancers' Raft group, which stores the directory.
    :param local_lookup: looks a username up in this balancer's own state, which may
        lack recent assignments but is never wrong.
    """

    def __init__(
        self,
        directory: Client,
        local_lookup: LocalLookup | None = None,
        users_max: int = LOCATED_USERS_MAX,
    ) -> None:
        self._directory = directory
        self._local_lookup = local_lookup
        self._users_max = users_max
        self._cache: OrderedDict[str, str] = OrderedDict()

    async def locate(self, username: str, deadline: float) -> str | None:
        """Return the shard that ``username`` is assigned to, or None."""
        return await self._find_locally(username) or await self._call_directory(
            "locate", {"username": username}, deadline
        )

    async def assign(
        self, username: str, deadline: float, preferred: str | None = None
    ) -> str:
        """Return the shard of ``username``, assigning one first if it has none.

        :param preferred: the shard for a new username. By default, one is picked at
            random.
        """
        args = {"username": username}
        if preferred is not None:
            args["preferred_shard"] = preferred
        shard = await self._find_locally(username) or await self._call_directory(
            "assign", args, deadline
        )
        assert shard is not None, "a successful assignment always names a shard"
        return shard

    async def _find_locally(self, username: str) -> str | None:
        shard = self._cache.get(username)
        if shard is not None:
            self._cache.move_to_end(username)
        elif self._local_lookup is not None:
            try:
                shard = await self._local_lookup(username)
            except ApiError:
                return None  # The local replica is unavailable, so ask the leader.
            if shard is not None:
                self._remember(username, shard)
        return shard

    def _remember(self, username: str, shard: str) -> None:
        self._cache[username] = shard
        if len(self._cache) > self._users_max:
            self._cache.popitem(last=False)

    async def _call_directory(
        self, call: str, args: dict[str, str], deadline: float
    ) -> str | None:
        # Resending is safe, because the first assignment wins.
        response = await self._directory.call(
            call, args, resend=True, deadline=deadline
        )
        shard = _RESPONSE_DECODER.decode(response).shard
        if shard is not None:
            self._remember(args["username"], shard)
        return shard
