"""Finishes an upgrade, and knows whether that is still to do.

An upgrade is finished once the shop refuses the processes of every older release. From
then on, no feature has to wait for them, or leave anything out for their sake.
"""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Final

from twisted.internet.defer import CancelledError, Deferred

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from cartnet.base.timeouts import pause, with_timeout
from cartnet.shop.api.errors import timed_out
from cartnet.shop.settings.shop_currency import fetch_versions

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.shards.release_gate import ReleaseGate

UPGRADE_CHECK_SECONDS: Final = 3.0
"""The pause between two checks, for as long as an upgrade may be unfinished."""

UPGRADE_QUIET_SECONDS: Final = 300
"""A process that runs every replica finishes the upgrade by itself, once no process of
an older release has been connected for this long.
"""

_LOOKUP_SECONDS_MAX: Final = 0.5


def advise_on_upgrade(*, on_postgresql: bool) -> str:
    """Return the words that tell the operator how to finish an upgrade."""
    step = f"once every process runs {__version__}, run `cartnet ctl finish-upgrade`"
    if on_postgresql:
        return f"{step}, which ends the way back"
    return f"{step}; a shop under one twistd does that by itself after five minutes"


class UpgradeAdmin:
    """Runs ``finish-upgrade``, at the operator's command or by itself.

    :ivar minimum_version: the format version that every process must support, as far as
        this process knows.
    :param runs_every_replica: returns whether this process supervises all replicas. On
        PostgreSQL it never does, because unknown processes may use the database.
    """

    def __init__(
        self,
        gate: ReleaseGate,
        inventory: Client,
        runs_every_replica: Callable[[], bool],
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        self.minimum_version = 0
        self._gate = gate
        self._inventory = inventory
        self._runs_every_replica = runs_every_replica
        self._clock = clock
        self._logger = logger
        self._first_version: int | None = None
        self._loop: Deferred[None] | None = None

    @property
    def is_unfinished(self) -> bool:
        """True if an upgraded shop still accepts older releases, False if unknown."""
        if self._first_version is None:
            return False
        return max(self._first_version, self.minimum_version) < versions.NEWEST

    @property
    def _may_be_unfinished(self) -> bool:
        return self._first_version is None or self.is_unfinished

    async def fetch_is_unfinished(self) -> bool:
        """Return :attr:`is_unfinished`, after bringing it up to date."""
        if self._may_be_unfinished:
            await self._look_up(_LOOKUP_SECONDS_MAX)
        return self.is_unfinished

    async def finish(self) -> None:
        """Shut out every older release. This is safe to repeat.

        :raises ApiError: ``unavailable`` if a group is down or not upgraded, or an
            older process is connected to a replica.
        """
        await self._gate.require_newest(self._deadline())
        self.minimum_version = max(self.minimum_version, versions.NEWEST)
        self._logger.info("the upgrade to {release} is finished", release=__version__)

    def start(self) -> None:
        self._loop = Deferred.fromCoroutine(self._run()).addErrback(self._on_failure)

    def stop(self) -> None:
        if self._loop is not None:
            self._loop.cancel()

    def _on_failure(self, failure: Failure) -> None:
        if not failure.check(CancelledError):
            self._logger.failure("the check for an unfinished upgrade failed", failure)

    async def _run(self) -> None:
        while self._may_be_unfinished:
            await self._look_up(UPGRADE_CHECK_SECONDS)
            if self.is_unfinished and self._runs_every_replica():
                with suppress(ApiError):  # The next round tries again.
                    await self._finish_if_quiet()
            await pause(self._clock, UPGRADE_CHECK_SECONDS)

    async def _look_up(self, seconds: float) -> None:
        with suppress(ApiError):
            deadline = self._clock.seconds() + seconds
            # PostgreSQL's client ignores the deadline.
            fetching = Deferred.fromCoroutine(fetch_versions(self._inventory, deadline))
            found = await with_timeout(self._clock, seconds, fetching, timed_out)
            self._first_version = found.version
            # The answer may come from a follower that lags behind.
            self.minimum_version = max(self.minimum_version, found.minimum)

    async def _finish_if_quiet(self) -> None:
        quiet_seconds = await self._gate.seconds_without_older(self._deadline())
        if quiet_seconds >= UPGRADE_QUIET_SECONDS:
            await self.finish()

    def _deadline(self) -> float:
        return self._clock.seconds() + SLOW_HOST_SECONDS_MAX
