"""Collects, on a balancer, the reports of failing checkouts and card payments."""

from typing import Final

import msgspec
from twisted.internet.interfaces import IReactorTime

from cartnet.replication.rpc.arguments import CheckoutReport

REPORT_LIFETIME_SECONDS: Final = 60.0
"""A report expires after this time, because its process may have died."""


class ReportReply(msgspec.Struct, frozen=True):
    """A balancer's reply to a report.

    :ivar text: the problem that any process reports, or the empty string.
    :ivar may_mail: whether the reporting process is the one that mails the alert.
    """

    text: str
    may_mail: bool


class CheckoutReports:
    """The current reports, in memory, because the shop may be unable to store them.

    The balancer adds the problem to its status. That is how other processes learn of
    failures in a web server that has no replica, and so no status of its own.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._reports: dict[tuple[str, str], tuple[CheckoutReport, float]] = {}

    def describe(self, kind: str) -> str:
        """Return the problem of a kind that any process reports, or else nothing."""
        return next((each.text for each in self._list_current(kind) if each.text), "")

    def add(self, report: CheckoutReport) -> ReportReply:
        """Record a report, and choose the process that mails the alert.

        That is the one that has mailed it already, or else the earliest that can.
        """
        expires_at = self._clock.seconds() + REPORT_LIFETIME_SECONDS
        self._reports[report.kind, report.sender] = report, expires_at
        mailer = max(
            self._list_current(report.kind),
            key=lambda each: (each.has_mailed, each.can_mail and bool(each.text)),
        )
        return ReportReply(self.describe(report.kind), mailer is report)

    def _list_current(self, kind: str) -> list[CheckoutReport]:
        now = self._clock.seconds()
        self._reports = {
            key: (report, expires_at)
            for key, (report, expires_at) in self._reports.items()
            if expires_at > now
        }
        return [report for report, _ in self._reports.values() if report.kind == kind]
