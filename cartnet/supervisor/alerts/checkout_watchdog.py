"""Reports, logs and mails that checkouts keep failing, without using the store."""

from typing import Final, override

from twisted.logger import Logger

from cartnet.replication.rpc.arguments import CheckoutReport
from cartnet.supervisor.alerts.watchdog import SendAlerts, Watchdog
from cartnet.supervisor.checkout_reports import ReportReply
from cartnet.supervisor.health import ProcessHealth
from cartnet.supervisor.problems import Findings

_TURNS_TO_MAIL: Final = 3
"""A process mails once it was chosen at this many checks in a row. A balancer that has
just started does not know yet that another process has sent the mail.
"""


class CheckoutWatchdog(Watchdog):
    """Runs in each process that routes checkouts.

    The inventory's leader does not mail this problem, because whatever stops the
    checkouts may stop that leader's job too. A balancer chooses one of the processes
    that see the problem. If no balancer answers, each of them sends a mail.

    Failing card payments are only reported to a balancer. They do not stop the leader,
    which mails them together with the refusals of Stripe's key.
    """

    def __init__(
        self, health: ProcessHealth, send_mail: SendAlerts | None, logger: Logger
    ) -> None:
        super().__init__(health, send_mail, logger)
        self._sender = health.environment.token_bytes(8).hex()
        self._turns = 0
        self._reported_kinds: set[str] = set()

    @override
    async def _check(self) -> None:
        await self._check_checkouts()
        text = self._health.checkout_failures.cards.describe()
        await self._report(
            CheckoutReport(
                self._sender, text, can_mail=False, has_mailed=False, kind="stripe"
            )
        )

    async def _check_checkouts(self) -> None:
        text = await self._update_problem()
        has_mailed = any(each.mailed for each in self._tracker.alerts)
        reply = await self._report(
            CheckoutReport(self._sender, text, self._can_mail(), has_mailed)
        )
        self._turns = self._turns + 1 if reply.may_mail else 0
        findings = Findings()
        # Mail the end only once no process sees the problem.
        if text or (has_mailed and reply.text):
            findings.add("checkouts", "", text or reply.text)
        self._track(findings)
        if has_mailed or self._turns >= _TURNS_TO_MAIL:
            await self._mail(self._tracker.unmailed())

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
        if report.text or report.has_mailed:
            self._reported_kinds.add(report.kind)
        elif report.kind in self._reported_kinds:
            self._reported_kinds.remove(report.kind)
        else:
            return ReportReply("", may_mail=False)
        assert self._health.cluster is not None
        reply = await self._health.cluster.report_checkouts(report)
        return reply or ReportReply(report.text, may_mail=True)
