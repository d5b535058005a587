"""Mails the alert about a disk that is too full for the inventory to keep a leader."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from twisted.internet.defer import CancelledError, Deferred

from cartnet.base.timeouts import observe, pause
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.supervisor.alerts.job import CHECK_SECONDS, CHECKS_PER_MINUTE
from cartnet.supervisor.alerts.tracker import CHECKS_TO_END, AlertTracker, Streaks
from cartnet.supervisor.problems import Findings, check_disks

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Sequence

    from twisted.logger import Logger

    from cartnet.shop.notifications.tables import AlertRow
    from cartnet.supervisor.health import ProcessHealth

_LAPSES_MIN: Final = 3
"""The watchdog takes over once this many checks have found no leader, or a new one."""


class DiskWatchdog:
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
        send_mail: Callable[[Sequence[AlertRow], int], Awaitable[None]],
        logger: Logger,
    ) -> None:
        self._health = health
        self._environment = health.environment
        self._group = group
        self._address = address
        self._send_mail = send_mail
        self._logger = logger
        self._tracker = AlertTracker((), Streaks())
        self._term: int | None = None
        self._lapses = self._steady_checks = 0
        self._loop: Deferred[None] | None = None

    def start(self) -> None:
        self._loop = Deferred.fromCoroutine(self._run())
        self._loop.addErrback(lambda failure: failure.trap(CancelledError))

    def stop(self) -> None:
        if self._loop is not None:
            self._loop.cancel()

    async def _run(self) -> None:
        clock = self._environment.clock
        while True:
            await pause(clock, CHECK_SECONDS)
            try:
                await self._check()
            except CancelledError:
                raise
            except (MailRejected, Undelivered) as error:
                self._logger.warn("cannot mail the problems: {why}", why=str(error))
                await pause(clock, CHECK_SECONDS * CHECKS_PER_MINUTE)
            except Exception:
                self._logger.failure("the check for problems has failed")

    async def _check(self) -> None:
        tracker, findings = self._tracker, Findings()
        now = int(self._environment.wall())
        check_disks(findings, self._health.disks.statuses(), self._address)
        tracker.update(findings, now)
        if findings.present:
            await self._watch_leader()
        else:
            self._lapses = 0
        # The end of a problem is mailed only if its beginning was mailed from here.
        tracker.record_mailed(
            [a for a in tracker.alerts if a.ended_at is not None and not a.mailed]
        )
        is_needed = self._lapses >= _LAPSES_MIN
        alerts = [each for each in tracker.unmailed() if is_needed or each.mailed]
        if alerts and self._environment.outside.is_open:
            await self._send_mail(alerts, now)
            tracker.record_mailed(alerts)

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
