"""Mails the alert about a disk that is too full for the inventory to keep a leader."""

from typing import Final, override

from twisted.internet.defer import Deferred
from twisted.logger import Logger

from cartnet.base.timeouts import observe
from cartnet.supervisor.alerts.tracker import CHECKS_TO_END
from cartnet.supervisor.alerts.watchdog import SendAlerts, Watchdog
from cartnet.supervisor.health import ProcessHealth
from cartnet.supervisor.problems import Findings, check_disks

_LAPSES_MIN: Final = 3
"""The watchdog takes over once this many checks have found no leader, or a new one."""


class DiskWatchdog(Watchdog):
    """Tracks this host's disks in memory, whether or not its replicas run.

    It stays silent while one leader lasts, because that leader mails the alert.

    :param group: the group that must have a leader for alerts to be mailed.
    :param address: the address of a replica on this host.
    """

    def __init__(
        self,
        health: ProcessHealth,
        group: str,
        address: str,
        send_mail: SendAlerts,
        logger: Logger,
    ) -> None:
        super().__init__(health, send_mail, logger)
        self._group = group
        self._address = address
        self._term: int | None = None
        self._lapses = self._steady_checks = 0

    @override
    async def _check(self) -> None:
        findings = Findings()
        check_disks(findings, self._health.disks.statuses(), self._address)
        self._track(findings)
        if findings.present:
            await self._watch_leader()
        else:
            self._lapses = 0
        is_needed = self._lapses >= _LAPSES_MIN
        await self._mail([a for a in self._tracker.unmailed() if is_needed or a.mailed])

    async def _watch_leader(self) -> None:
        """Count lapses. On a nearly full disk, leaders come and go between checks."""
        cluster = self._health.cluster
        assert cluster is not None
        querying = Deferred.fromCoroutine(cluster.group_statuses(self._group))
        statuses = await observe(querying)
        terms = [each.term for each in statuses if each.role == "leader" or each.leader]
        previous, self._term = self._term, max(terms, default=None)
        if self._term is None or previous not in (None, self._term):
            self._lapses += 1
            self._steady_checks = 0
        else:
            self._steady_checks += 1
            if self._steady_checks >= CHECKS_TO_END:
                self._lapses = 0
