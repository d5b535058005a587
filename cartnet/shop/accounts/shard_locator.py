"""Finds the shard of a username in the directory, and caches it."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Callable, Coroutine
from typing import TYPE_CHECKING, Any

import msgspec

from cartnet.base.errors import Refused
from cartnet.base.limits import LOCATED_USERS_MAX

if TYPE_CHECKING:
    from cartnet.replication.client.interfaces import Client


Located = Callable[[str], Coroutine[Any, Any, str | None]]


class _Home(msgspec.Struct):
    shard: str | None


_HOME = msgspec.json.Decoder(_Home)


class Homes:
    """A balancer's client of the directory.

    An assignment never changes, so it is cached without expiry. The absence of an
    assignment is not cached.

    :param directory: a client of the balancers' group.
    :param local_lookup: looks a username up in this balancer's own state, which may
        lack recent assignments but is never wrong.
    """

    def __init__(
        self,
        directory: Client,
        located: Located | None = None,
        users_max: int = LOCATED_USERS_MAX,
    ) -> None:
        self._directory = directory
        self._located = located
        self._users_max = users_max
        self._known: OrderedDict[str, str] = OrderedDict()

    async def locate(self, username: str, deadline: float) -> str | None:
        """Return the shard that ``username`` is assigned to, or None."""
        return await self._known_here(username) or await self._ask(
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
        shard = await self._known_here(username) or await self._ask(
            "assign", args, deadline
        )
        assert shard is not None, "the directory assigns or refuses"
        return shard

    async def _known_here(self, username: str) -> str | None:
        shard = self._known.get(username)
        if shard is not None:
            self._known.move_to_end(username)
        elif self._located is not None:
            try:
                shard = await self._located(username)
            except Refused:
                return None  # The local replica is unavailable, so ask the leader.
            if shard is not None:
                self._remember(username, shard)
        return shard

    def _remember(self, username: str, shard: str) -> None:
        self._known[username] = shard
        if len(self._known) > self._users_max:
            self._known.popitem(last=False)

    async def _ask(
        self, call: str, args: dict[str, str], deadline: float
    ) -> str | None:
        # Resending is safe, because the first assignment wins.
        answer = await self._directory.call(call, args, resend=True, deadline=deadline)
        shard = _HOME.decode(answer).shard
        if shard is not None:
            self._remember(args["username"], shard)
        return shard
