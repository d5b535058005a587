"""Finds out which shards respond, so that a call need not depend on a dead one."""

import math
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Final

from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.base.limits import RETRY_SECONDS_MIN
from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.sender import send_raw
from cartnet.shop.shards.calls import GET_GROUP_ID

PROBE_SECONDS_MAX: Final = 1.0
"""The longest that the first round waits for a shard's leader before it tries another
shard. Every wait is also limited to a third of the request's remaining time.
"""

SILENT_SECONDS: Final = 3.0
"""After a shard fails to respond, the other shards are tried first for this long."""

PROBE_FIRST_SECONDS: Final = 30.0
"""After a call without a probe gets no response, calls probe first for this long.
Otherwise shards that are only slow would have to serve every call twice.
"""


class ShardProbe:
    """Tests shards with a linearizable read, which needs a leader and its majority.

    :param clients: A client for each shard, by name.
    """

    def __init__(self, clients: Mapping[str, Client], clock: IReactorTime) -> None:
        self._clients = clients
        self._clock = clock
        self._silent_until: dict[str, float] = {}
        self._probes_first_until = -math.inf

    async def call_any[T](
        self,
        names: Sequence[str],
        call: Callable[[str, float], Awaitable[T]],
        deadline: float,
    ) -> T:
        """Make a call at the first of these shards that responds.

        The first attempt needs no probe, but waits only as long as a probe would. After
        that, a shard that responds to a probe gets all of the remaining time.

        :param call: Takes a shard's name and a deadline. It must be harmless for the
            call to take effect twice.
        """
        if names and self._clock.seconds() >= self._probes_first_until:
            first = min(names, key=self._is_silent)
            try:
                return await call(first, self._shorten(deadline, PROBE_SECONDS_MAX))
            except ApiError as error:
                if is_response(error):
                    raise
            self._mark_silent(first)
            self._probes_first_until = self._clock.seconds() + PROBE_FIRST_SECONDS
        return await call(await self.choose(names, deadline), deadline)

    async def choose(self, names: Sequence[str], deadline: float) -> str:
        """Return the first of these shards that responds.

        :raises ApiError: ``unavailable`` if none has responded by the deadline.
        """
        seconds = PROBE_SECONDS_MAX
        while self._clock.seconds() < deadline:
            for name in sorted(names, key=self._is_silent):
                if await self.responds(name, deadline, seconds):
                    return name
            seconds = math.inf  # All of them may be slow.
            await pause(self._clock, RETRY_SECONDS_MIN)
        raise ApiError(
            "unavailable",
            f"no shard that could take a new user is responding ({', '.join(names)}): "
            "the request had no effect, try again later",
        )

    async def responds(
        self, name: str, deadline: float, seconds: float = PROBE_SECONDS_MAX
    ) -> bool:
        """Return whether a shard responds. Wait at most a third of the time left."""
        if name not in self._clients:
            return False
        soon = self._shorten(deadline, seconds)
        try:
            await send_raw(
                self._clients[name].call, GET_GROUP_ID(), resend=True, deadline=soon
            )
        except ApiError as error:
            if not is_response(error):
                self._mark_silent(name)
                return False
        self._silent_until.pop(name, None)
        return True

    def _shorten(self, deadline: float, seconds: float) -> float:
        now = self._clock.seconds()
        return now + min(seconds, (deadline - now) / 3)

    def _mark_silent(self, name: str) -> None:
        self._silent_until[name] = self._clock.seconds() + SILENT_SECONDS

    def _is_silent(self, name: str) -> bool:
        return self._silent_until.get(name, 0.0) > self._clock.seconds()


def is_response(error: ApiError) -> bool:
    """Return whether an error, such as ``overloaded``, shows that a replica runs."""
    return error.code not in ("unavailable", "timeout")
