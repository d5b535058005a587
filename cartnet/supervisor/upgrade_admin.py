"""Detects an unfinished upgrade, and finishes it.

An upgrade is finished once the shop refuses the processes of every older release. From
then on, no feature has to wait for them, or leave anything out for their sake.
"""

from collections.abc import Callable
from contextlib import suppress
from typing import Final, override

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from cartnet.base.timeouts import with_timeout
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.errors import timed_out
from cartnet.shop.settings.shop_currency import fetch_versions
from cartnet.shop.shards.release_gate import ReleaseGate
from cartnet.supervisor.periodic_check import PeriodicCheck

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
    return f"{step}; if one twistd starts all replicas, it does so after five minutes"


class UpgradeAdmin(PeriodicCheck):
    """Runs ``finish-upgrade``, at the operator's command or by itself.

    :ivar minimum_version: the format version that every process must support, as far as
        this process knows.
    :param runs_every_replica: returns whether this process supervises all replicas. On
        PostgreSQL it never does, because unknown processes may use the database.
    """

    failure_message = "the check for an unfinished upgrade failed"

    def __init__(
        self,
        gate: ReleaseGate,
        inventory: Client,
        runs_every_replica: Callable[[], bool],
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        super().__init__(clock, logger)
        self.minimum_version = 0
        self._gate = gate
        self._inventory = inventory
        self._runs_every_replica = runs_every_replica
        self._version_at_creation: int | None = None

    @property
    def is_unfinished(self) -> bool:
        """True if an upgraded shop still accepts older releases, False if unknown."""
        if self._version_at_creation is None:
            return False
        return max(self._version_at_creation, self.minimum_version) < versions.NEWEST

    @property
    def _may_be_unfinished(self) -> bool:
        return self._version_at_creation is None or self.is_unfinished

    async def fetch_is_unfinished(self) -> bool:
        """Return :attr:`is_unfinished`, after bringing it up to date."""
        if self._may_be_unfinished:
            await self._refresh_versions(_LOOKUP_SECONDS_MAX)
        return self.is_unfinished

    async def finish(self) -> None:
        """Shut out every older release. This is safe to repeat.

        :raises ApiError: ``unavailable`` if a group is down or not upgraded, or an
            older process is connected to a replica.
        """
        await self._gate.require_newest(self._deadline())
        self.minimum_version = max(self.minimum_version, versions.NEWEST)
        self._logger.info("the upgrade to {release} is finished", release=__version__)

    @override
    async def _run(self) -> None:
        while self._may_be_unfinished:
            await self._refresh_versions(UPGRADE_CHECK_SECONDS)
            if self.is_unfinished and self._runs_every_replica():
                with suppress(ApiError):  # The next round tries again.
                    await self._finish_if_quiet()
            await self._pause(UPGRADE_CHECK_SECONDS)

    async def _refresh_versions(self, seconds: float) -> None:
        with suppress(ApiError):
            deadline = self._clock.seconds() + seconds
            # PostgreSQL's client ignores the deadline.
            fetching = Deferred.fromCoroutine(fetch_versions(self._inventory, deadline))
            found = await with_timeout(self._clock, seconds, fetching, timed_out)
            self._version_at_creation = found.version
            # The answer may come from a follower that lags behind.
            self.minimum_version = max(self.minimum_version, found.minimum)

    async def _finish_if_quiet(self) -> None:
        quiet_seconds = await self._gate.seconds_without_older(self._deadline())
        if quiet_seconds >= UPGRADE_QUIET_SECONDS:
            await self.finish()

    def _deadline(self) -> float:
        return self._clock.seconds() + SLOW_HOST_SECONDS_MAX
