"""Simulates customers who withdraw from purchases while the mail server is unreliable.

It checks guarantee W1: every accepted withdrawal is acknowledged by mail, or its mail
is listed as undelivered.
"""

from collections.abc import Iterator
from contextlib import suppress
from typing import Any, Final

import msgspec
from twisted.internet.defer import Deferred
from twisted.python.monkey import MonkeyPatcher

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.mails.mail_layout import MailMessage
from cartnet.shop.notifications.subscriber_list import SubscriberList
from cartnet.shop.withdrawals import holds_job, job
from cartnet.shop.withdrawals.job import WithdrawalsJob
from cartnet.shop.withdrawals.results import WithdrawalReceipt
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.workload.findings import Tally

HOST: Final = "withdrawer"
OWNER: Final = "owner@shop.example"
THINK_SECONDS: Final = 0.7

HOLDS_PASS_SECONDS: Final = 0.5
"""The shortened pause of ``HoldsJob``, so that it works often amid a run's faults."""

BOUNCING: Final = "nobody@example.org"
"""The address that the mail server rejects for good."""


class SimulatedWithdrawals:
    """Submits withdrawals once the withdrawal form is on, and acts as the mail server.

    :ivar accepted: the email address of each withdrawal that the shop has accepted, by
        id.
    :ivar delivered: the recipient and text of each mail that the server has accepted.
    """

    def __init__(self, cluster: SimulatedCluster, tally: Tally) -> None:
        self.accepted: dict[str, str] = {}
        self.delivered: list[tuple[str, str]] = []
        self._cluster = cluster
        self._tally = tally
        self._random = cluster.random("withdrawals")
        self._mail_random = cluster.random("mail server")
        self._is_healed = False
        self._customer: Deferred[None] | None = None

    def add_to(self, patches: MonkeyPatcher) -> None:
        """Add patches so that ``WithdrawalsJob``, and no other job, sends mail here."""
        patches.addPatch(holds_job, "PASS_SECONDS", HOLDS_PASS_SECONDS)
        patches.addPatch(SubscriberList, "has_mail", True)
        patches.addPatch(job, "WithdrawalsJob", self._make_job)
        patches.addPatch(job, "RETRY_SECONDS_MAX", job.RETRY_SECONDS_MIN)

    def _make_job(self, context: JobContext, *_: None) -> WithdrawalsJob:
        async def send(message: MailMessage, _message_id: str) -> None:
            # The process may crash before the mail is accepted, or just afterwards.
            await pause(context.clock, self._mail_random.expovariate(10))
            self._receive(message)
            await pause(context.clock, self._mail_random.expovariate(10))

        return WithdrawalsJob(context, send, OWNER)

    def _receive(self, message: MailMessage) -> None:
        if message.to == BOUNCING:
            self._tally.reached["an acknowledgement bounced"] += 1
            raise MailRejected("the address is unknown", permanent=True)
        if not self._is_healed and self._mail_random.random() < 0.3:
            self._tally.faults["mail server outage"] += 1
            raise Undelivered("the server is down")
        self.delivered.append((message.to, message.text))

    def start(self) -> None:
        self._customer = Deferred.fromCoroutine(self._keep_withdrawing())

    def heal(self) -> None:
        """End the mail server's outages, and submit no further withdrawals."""
        self._is_healed = True

    async def _keep_withdrawing(self) -> None:
        balancers = self._cluster.client("lb", HOST)
        clock, random = self._cluster.environment(HOST).clock, self._random
        count = 0
        while not self._is_healed:
            count += 1
            email = BOUNCING if random.random() < 0.2 else f"{count}@example.org"
            args = {"name": "Ann", "email": email, "contract": str(count)}
            with suppress(ApiError):  # The form is still off, or the shop is down.
                raw = await balancers.call(
                    "withdraw", args, key=f"{HOST}-{count}", resend=True
                )
                receipt = msgspec.json.decode(raw, type=WithdrawalReceipt)
                self.accepted[receipt.id] = email
            await pause(clock, random.expovariate(1 / THINK_SECONDS))

    def _select(self, sql: str) -> Iterator[Any]:
        for shard in self._cluster.topology.shards:
            yield from self._cluster.plain_cursor(shard.names[0]).execute(sql)

    def unfinished(self) -> str | None:
        """Describe unfinished work, except erasures and mails over the daily limit."""
        if self._customer is not None and not self._customer.called:
            return "the customer is still waiting for a response"
        tasks = self._select(
            "SELECT withdrawal, task FROM withdrawal_tasks JOIN withdrawals"
            " USING (withdrawal) WHERE task <> 'erase' AND (task <> 'acknowledge'"
            " OR COALESCE(mail_problem, '') NOT LIKE '%too many acknowledgements%')"
        )
        return ", ".join(f"{task} {withdrawal}" for withdrawal, task in tasks) or None

    def check(self) -> None:
        """Compare the accepted withdrawals with the tables and the delivered mails."""
        rows = "SELECT withdrawal, acknowledged_at, mail_problem FROM withdrawals"
        stored = list(self._select(rows))
        for withdrawal, email in self.accepted.items():
            recipients = {to for to, text in self.delivered if withdrawal in text}
            copies = [row for row in stored if row[0] == withdrawal]
            is_listed = any(at is None and problem for _, at, problem in copies)
            self._tally.require(
                "W1 an accepted withdrawal is acknowledged, or listed as undelivered",
                bool(copies) and (email in recipients or is_listed),
                withdrawal,
                " is stored as ",
                copies,
            )
            self._tally.require(
                "W1 the owner hears of a withdrawal",
                # The bouncing address is used so often that it reaches its daily limit
                # of mails.
                OWNER in recipients or email == BOUNCING,
                withdrawal,
            )
            self._tally.reached["two shards stored a withdrawal"] += len(copies) > 1
