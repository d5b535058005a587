"""The base class of the checks that mail an alert without the inventory's leader."""

from abc import abstractmethod
from collections.abc import Awaitable, Callable, Sequence
from typing import override

from twisted.internet.defer import CancelledError
from twisted.logger import Logger

from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.tables import AlertRow
from cartnet.supervisor.alerts.job import CHECK_SECONDS, CHECKS_PER_MINUTE
from cartnet.supervisor.alerts.tracker import AlertTracker, Streaks
from cartnet.supervisor.health import ProcessHealth
from cartnet.supervisor.periodic_check import PeriodicCheck
from cartnet.supervisor.problems import Findings

type SendAlerts = Callable[[Sequence[AlertRow], int], Awaitable[None]]


class Watchdog(PeriodicCheck):
    """Checks for one kind of problem, and keeps its alerts in memory.

    :param send_mail: sends an alert mail; None if no recipient is configured.
    """

    failure_message = "the check for problems has stopped"

    def __init__(
        self, health: ProcessHealth, send_mail: SendAlerts | None, logger: Logger
    ) -> None:
        super().__init__(health.environment.clock, logger)
        self._health = health
        self._environment = health.environment
        self._send_mail = send_mail
        self._tracker = AlertTracker((), Streaks())
        self._checks = self._mail_due = 0

    @abstractmethod
    async def _check(self) -> None:
        """Look for the problem once, and mail it if that is this process's task."""

    @override
    async def _run(self) -> None:
        while True:
            await self._pause(CHECK_SECONDS)
            self._checks += 1
            try:
                await self._check()
            except CancelledError:
                raise
            except (MailRejected, Undelivered) as error:
                self._logger.warn("cannot mail the problems: {why}", why=str(error))
                self._mail_due = self._checks + CHECKS_PER_MINUTE
            except Exception:
                self._logger.failure("the check for problems has failed")

    def _track(self, findings: Findings) -> None:
        tracker = self._tracker
        tracker.update(findings, int(self._environment.wall()))
        # The end of a problem is mailed only if its beginning was mailed from here.
        tracker.record_mailed(
            [a for a in tracker.alerts if a.ended_at is not None and not a.mailed]
        )

    def _can_mail(self) -> bool:
        return (
            self._send_mail is not None
            and self._checks >= self._mail_due
            and self._environment.outside.is_open
        )

    async def _mail(self, alerts: Sequence[AlertRow]) -> None:
        if alerts and self._send_mail is not None and self._can_mail():
            await self._send_mail(alerts, int(self._environment.wall()))
            self._tracker.record_mailed(alerts)
