"""Reports, logs and mails that checkouts keep failing, without using the store."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from twisted.internet.defer import CancelledError
from typing_extensions import override

from cartnet.replication.rpc.arguments import CheckoutReport
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.supervisor.alerts.job import CHECK_SECONDS, CHECKS_PER_MINUTE
from cartnet.supervisor.alerts.tracker import AlertTracker, Streaks
from cartnet.supervisor.checkout_reports import ReportReply
from cartnet.supervisor.periodic_check import PeriodicCheck
from cartnet.supervisor.problems import Findings

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Sequence

    from twisted.logger import Logger

    from cartnet.shop.notifications.tables import AlertRow
    from cartnet.supervisor.health import ProcessHealth

_TURNS_TO_MAIL: Final = 3
"""A process mails once it was chosen at this many checks in a row. A balancer that has
just started does not know yet that another process has sent the mail.
"""


class CheckoutWatchdog(PeriodicCheck):
    """Runs in each process that routes checkouts, and keeps its alert in memory.

    The inventory's leader does not mail this problem, because whatever stops the
    checkouts may stop that leader's job too. A balancer chooses one of the processes
    that see the problem. If no balancer answers, each of them sends a mail.

    :param send_mail: sends an alert mail; None if no recipient is configured.
    """

    failure_message = "the check of failing checkouts has stopped"

    def __init__(
        self,
        health: ProcessHealth,
        send_mail: Callable[[Sequence[AlertRow], int], Awaitable[None]] | None,
        logger: Logger,
    ) -> None:
        super().__init__(health.environment.clock, logger)
        self._health = health
        self._environment = health.environment
        self._send_mail = send_mail
        self._sender = health.environment.token_bytes(8).hex()
        self._tracker = AlertTracker((), Streaks())
        self._checks = self._mail_due = self._turns = 0
        self._has_report = False

    @override
    async def _run(self) -> None:
        while True:
            await self._pause(CHECK_SECONDS)
            try:
                await self._check()
            except CancelledError:
                raise
            except (MailRejected, Undelivered) as error:
                self._logger.warn("cannot mail the problems: {why}", why=str(error))
                self._mail_due = self._checks + CHECKS_PER_MINUTE
            except Exception:
                self._logger.failure("the check for problems has failed")

    async def _check(self) -> None:
        self._checks += 1
        tracker, findings = self._tracker, Findings()
        text = await self._update_problem()
        has_mailed = any(each.mailed for each in tracker.alerts)
        can_mail = self._checks >= self._mail_due and self._environment.outside.is_open
        send_mail = self._send_mail if can_mail else None
        reply = await self._report(
            CheckoutReport(self._sender, text, send_mail is not None, has_mailed)
        )
        self._turns = self._turns + 1 if reply.may_mail else 0
        # Mail the end only once no process sees the problem.
        if text or (has_mailed and reply.text):
            findings.add("checkouts", "", text or reply.text)
        now = int(self._environment.wall())
        tracker.update(findings, now)
        # The end of a problem is mailed only if its beginning was mailed from here.
        tracker.record_mailed(
            [a for a in tracker.alerts if a.ended_at is not None and not a.mailed]
        )
        is_chosen = has_mailed or self._turns >= _TURNS_TO_MAIL
        if send_mail is not None and is_chosen and (alerts := tracker.unmailed()):
            await send_mail(alerts, now)
            tracker.record_mailed(alerts)

    async def _update_problem(self) -> str:
        """Describe this process's problem for its status, and log a start or an end."""
        health = self._health
        text = health.checkout_failures.describe()
        if text and health.database is not None:
            text = " ".join([text, *await health.database.describe_blockers()])
        if text and not health.checkout_problem:
            self._logger.warn("a problem has begun: {text}", text=text)
        elif health.checkout_problem and not text:
            self._logger.info(
                "a problem has ended: {text}", text=health.checkout_problem
            )
        health.checkout_problem = text
        return text

    async def _report(self, report: CheckoutReport) -> ReportReply:
        """Send a report, unless the previous one has already said that all is well."""
        had_report = self._has_report
        self._has_report = bool(report.text or report.has_mailed)
        if not (had_report or self._has_report):
            return ReportReply("", may_mail=False)
        assert self._health.cluster is not None
        reply = await self._health.cluster.report_checkouts(report)
        return reply or ReportReply(report.text, may_mail=True)
