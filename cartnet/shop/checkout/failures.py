"""Notices when the checkouts that one process routes keep failing."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.defer import CancelledError

from cartnet.base.errors import ApiError

if TYPE_CHECKING:
    from collections.abc import Container

    from twisted.internet.interfaces import IReactorTime

    from cartnet.shop.api.request_context import Handler, RequestContext

SAMPLE_SECONDS: Final = 15.0
"""Only one failure counts in this time, so that a burst of retries counts once."""

SAMPLES_TO_BEGIN: Final = 3
"""A problem needs this many counted failures."""

SECONDS_TO_BEGIN: Final = 60.0
"""A problem needs failures over this time, which is longer than a failover."""

IDLE_SECONDS: Final = 600.0
"""A problem ends after this time without a failure. The time doubles whenever the
problem returns without a sale, so that each rare customer does not cause two mails.
"""

FORGET_SECONDS: Final = 4 * 3600.0
"""A shard's failures are forgotten after this time without another one."""

FLOOD_CHECKOUTS: Final = 100
"""A client address with more checkouts than this in flight is flooding the shop, and
has caused its own timeouts. Its checkouts that overlap with the flood do not count.
"""

_FAULTS: Final = frozenset({"unavailable", "overloaded", "timeout", "internal"})


@dataclass
class _Streak:
    """The failed checkouts of one shard since its last successful one.

    :ivar sampled_at: The time of the latest failure that was counted in ``samples``.
    :ivar failed_at: The time of the latest failure, whose error is ``message``.
    :ivar idle_seconds: The time without a failure after which the problem ends.
    """

    began_at: float
    sampled_at: float
    failed_at: float
    idle_seconds: float
    samples: int = 1
    is_problem: bool = False
    message: str = ""


@dataclass
class _Client:
    """The checkouts that one client address has in flight.

    :ivar excess: The number of checkouts that have arrived during a flood.
    """

    in_flight: int = 0
    excess: int = 0


class CheckoutFailures:
    """Counts failures for each shard, because the other shards may go on selling.

    Only a successful checkout ends a streak. A rejection does not, because a shard that
    cannot store an order may still notice an empty cart.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._streaks: dict[str, _Streak] = {}
        self._clients: dict[str, _Client] = {}

    def wrap(self, route: Handler, shards: Container[str]) -> Handler:
        """Return the route of ``checkout``, with its outcomes recorded."""

        async def check_out(context: RequestContext[Any]) -> object:
            shard = (context.request.session or "").partition(".")[0]
            address = context.caller.address
            client = self._clients.setdefault(address, _Client())
            client.in_flight += 1
            earlier_excess = client.excess
            if client.in_flight > FLOOD_CHECKOUTS:
                client.excess += 1
            try:
                order = await route(context)
            except Exception as error:
                overlaps_flood = client.excess != earlier_excess
                # Anyone can make up a session token that names another shard.
                if shard in shards and not overlaps_flood:
                    self._record_error(shard, error)
                raise
            finally:
                client.in_flight -= 1
                if not client.in_flight:
                    del self._clients[address]
            self._streaks.pop(shard, None)
            return order

        return check_out

    def describe(self) -> str:
        """Return sentences about the shards whose checkouts keep failing, if any."""
        now = self._clock.seconds()
        return " ".join(
            f"Checkouts keep failing on shard {shard}, most recently with the error"
            f' "{streak.message}".'
            for shard, streak in sorted(self._streaks.items())
            if streak.is_problem and now - streak.failed_at < streak.idle_seconds
        )

    def _record_error(self, shard: str, error: Exception) -> None:
        if isinstance(error, CancelledError):
            return
        if not isinstance(error, ApiError):
            self._record_failure(shard, "internal error")
        # During an upgrade, anyone can send an argument that is not yet accepted.
        elif error.code in _FAULTS and not error.needs_upgrade:
            self._record_failure(shard, error.message)

    def _record_failure(self, shard: str, message: str) -> None:
        now, streak = self._clock.seconds(), self._streaks.get(shard)
        if streak is None or now - streak.failed_at >= FORGET_SECONDS:
            streak = self._streaks[shard] = _Streak(now, now, now, IDLE_SECONDS)
        elif streak.is_problem and now - streak.failed_at >= streak.idle_seconds:
            idle_seconds = min(2 * streak.idle_seconds, FORGET_SECONDS)
            streak = self._streaks[shard] = _Streak(now, now, now, idle_seconds)
        streak.failed_at, streak.message = now, message
        if now - streak.sampled_at >= SAMPLE_SECONDS:
            streak.sampled_at = now
            streak.samples += 1
        is_long = now - streak.began_at >= SECONDS_TO_BEGIN
        streak.is_problem = is_long and streak.samples >= SAMPLES_TO_BEGIN
