"""Looks usernames up in the username-to-shard directory, and caches the results."""

import zlib
from collections import OrderedDict
from collections.abc import Callable, Coroutine
from typing import Any, Final

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.accounts.calls import ASSIGN, LOCATE
from cartnet.shop.accounts.results import ShardAssigned
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.api.sender import send
from cartnet.shop.shards.clients import ShardClients

LOCATED_USERS_MAX: Final = 100_000
"""The size of a balancer's LRU cache of shard assignments."""


LocalLookup = Callable[[str], Coroutine[Any, Any, ShardAssigned | None]]


class ShardLocator:
    """A balancer's client of the username-to-shard directory.

    A username can move to another shard only while its own shard is declared lost. Its
    assignment is therefore cached until the shard map shows such a loss. The absence of
    an assignment is not cached.

    :param directory: a client of the balancers' Raft group, which stores the directory.
    :param local_lookup: looks a username up in this balancer's own state, which may
        lack recent changes.
    """

    def __init__(
        self,
        directory: Client,
        shards: ShardClients,
        local_lookup: LocalLookup | None = None,
        users_max: int = LOCATED_USERS_MAX,
    ) -> None:
        self._directory = directory
        self._shards = shards
        self._local_lookup = local_lookup
        self._users_max = users_max
        self._cache: OrderedDict[str, ShardAssigned] = OrderedDict()

    async def locate(self, username: str, deadline: float) -> str | None:
        """Return the shard that ``username`` is assigned to, or None."""
        if known := await self._find_locally(username):
            return known.shard
        call = LOCATE(username=username)
        found = await send(self._directory.call, call, resend=True, deadline=deadline)
        if found.shard is not None:
            self._remember(username, ShardAssigned(found.shard, found.epoch))
        return found.shard

    async def shard_of(self, username: str, deadline: float) -> Client:
        """Return the username's shard, or a stand-in for an unknown username."""
        home = await self.find_shard(username, deadline)
        return home or await self.choose_stand_in(username, deadline)

    async def find_shard(self, name: str, deadline: float) -> Client | None:
        """Return the shard that a name is assigned to, or None."""
        try:
            username = canonical_username(name)
        except ValueError:
            return None
        shard = await self.locate(username, deadline)
        return None if shard is None else await self._shards.assigned(shard, deadline)

    async def choose_stand_in(self, name: str, deadline: float) -> Client:
        """Return the shard that handles the logins of an unknown name.

        Such a login must look like one with a wrong password. It is therefore sent to a
        shard too, which verifies a password. Each name always gets the same shard, so
        that its failed attempts are counted in one place.
        """
        names = await self._shards.open_names(deadline)
        return self._shards[names[zlib.crc32(name.encode()) % len(names)]]

    async def assign(
        self, username: str, deadline: float, preferred: str | None = None
    ) -> ShardAssigned:
        """Return a username's shard. Assign one if it has none or its shard is lost.

        This always asks the directory, because a cached assignment may name a shard
        that has just been declared lost.

        :param preferred: the shard for a new username. By default, one is picked at
            random.
        """
        call = ASSIGN(username=username)
        if preferred is not None:
            call = ASSIGN(username=username, preferred_shard=preferred)
        # Resending is safe, because the first assignment wins.
        found = await send(self._directory.call, call, resend=True, deadline=deadline)
        self._remember(username, found)
        return found

    async def _find_locally(self, username: str) -> ShardAssigned | None:
        found = self._cache.get(username)
        if found is not None:
            self._cache.move_to_end(username)
        elif self._local_lookup is not None:
            try:
                found = await self._local_lookup(username)
            except ApiError:
                return None  # The local replica is unavailable, so ask the leader.
            if found is not None:
                self._remember(username, found)
        if found is None or not self._shards.is_current(found.shard, found.epoch):
            return None
        return found

    def _remember(self, username: str, assignment: ShardAssigned) -> None:
        self._cache[username] = assignment
        if len(self._cache) > self._users_max:
            self._cache.popitem(last=False)
