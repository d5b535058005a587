"""Shuts out the releases before the previous one, at the start of every process.

The previous release created its shops without a minimum version, and its leaders do not
raise it by themselves. This release's handlers rely on it, even during an upgrade.
"""

from typing import Final, override

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from cartnet.shop.shards.release_gate import ReleaseGate
from cartnet.supervisor.periodic_check import PeriodicCheck

RETRY_SECONDS: Final = 3.0


class MinimumVersionCheck(PeriodicCheck):
    """Raises every group's minimum version, and retries while a group is down."""

    failure_message = "raising the groups' minimum version failed"

    def __init__(self, gate: ReleaseGate, clock: IReactorTime, logger: Logger) -> None:
        super().__init__(clock, logger)
        self._gate = gate

    @override
    async def _run(self) -> None:
        while True:
            deadline = self._clock.seconds() + SLOW_HOST_SECONDS_MAX
            try:
                await self._gate.require_oldest_served(deadline)
            except ApiError:
                await self._pause(RETRY_SECONDS)
            else:
                return
