"""The periodic check that mails problems, or pings a monitoring URL if all is well."""

from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from typing import Final

from twisted.internet.defer import CancelledError, Deferred
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import observe, pause, with_timeout
from cartnet.replication.objects.store import Store
from cartnet.replication.replica.status import DeliveryFailure
from cartnet.shop.api.errors import timed_out
from cartnet.shop.notifications.alert_rules import all_alerts
from cartnet.shop.notifications.backlog import oldest_waiting_since
from cartnet.shop.notifications.commands import ReplaceAlerts
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.tables import AlertRow
from cartnet.supervisor.alarm_state import AlarmState
from cartnet.supervisor.alerts.deliveries import failing_deliveries
from cartnet.supervisor.alerts.tracker import AlertTracker, Streaks
from cartnet.supervisor.health import ProcessHealth
from cartnet.supervisor.problems import KINDS, Findings, find_problems

CHECK_SECONDS: Final = 10.0
"""The interval at which the inventory's leader looks for problems."""

CHECKS_PER_MINUTE: Final = 6
"""The number of checks between two pings, and between two attempts to send a mail."""

ALERT_MAIL: Final = "mail about problems"
"""The label for alert mails on the operator's page, shown if they cannot be sent."""

_NOTICES: Final = {name for name, kind in KINDS.items() if kind.is_notice}


class AlertJob:
    """Looks for problems while this process leads the inventory group.

    An alert is recorded as mailed only after its mail has been sent. If the leader dies
    between the two steps, the next leader sends the mail again. If the alerts cannot be
    stored, they are still mailed and kept in memory.

    :param send_mail: sends an alert mail. If it is None, because no recipient is
        configured, alerts are only logged.
    :param check_url: requests the shop's URL, and returns its problem or None.
    """

    def __init__(
        self,
        health: ProcessHealth,
        store: Store,
        send_mail: Callable[[Sequence[AlertRow], int], Awaitable[None]] | None,
        ping: Callable[[], Awaitable[None]] | None,
        environment: Environment,
        request_timeout: float,
        logger: Logger,
        check_url: Callable[[], Awaitable[str | None]] | None = None,
    ) -> None:
        self._health = health
        self._store = store
        self._send_mail = send_mail
        self._ping = ping
        self._check_url = check_url
        self._environment = environment
        self._request_timeout = request_timeout
        self._logger = logger
        self._loop: Deferred[None] | None = None
        self._reset()

    def _reset(self) -> None:
        self._tracker: AlertTracker | None = None
        self._streaks = AlarmState(self._store, "problems", Streaks)
        self._stored: tuple[AlertRow, ...] | None = None
        self._mail_failure: DeliveryFailure | None = None
        self._checks = self._mail_due = self._url_due = 0
        # Delay the first ping, so that a server that crashes soon after each start does
        # not appear healthy.
        self._ping_due = CHECKS_PER_MINUTE

    def on_elected(self) -> None:
        """Start checking."""
        self._reset()
        self._loop = Deferred.fromCoroutine(self._run())
        self._loop.addErrback(lambda failure: failure.trap(CancelledError))

    def on_step_down(self) -> None:
        """Stop checking. The next leader continues from the stored alerts."""
        loop, self._loop = self._loop, None
        if loop is not None:
            loop.cancel()
            self._health.deliveries = ()
            self._health.url_failure = self._health.mail_waiting_since = None

    async def _run(self) -> None:
        with suppress(ApiError):  # Or each election would hide a backlog for a while.
            await self._read_mail_backlog()
        while True:
            await pause(self._environment.clock, CHECK_SECONDS)
            try:
                await self._check()
            except CancelledError:
                raise
            except ApiError:
                # The store cannot be read. Skip this check, so that no alert ends and
                # no ping is sent.
                continue
            except Exception:
                self._logger.failure("the check for problems has failed")

    async def _check(self) -> None:
        self._checks += 1
        if self._tracker is None:
            stored = await self._with_timeout(self._store.read(all_alerts))
            loading = Deferred.fromCoroutine(self._streaks.load())
            self._tracker = AlertTracker(stored, await self._with_timeout(loading))
            self._stored = self._tracker.alerts
        tracker = self._tracker
        is_url_current = await self._check_url_if_due()
        findings = await self._find_problems()
        # Failing checkouts stop the pings, but CheckoutWatchdog mails them.
        is_selling = findings.present.pop(("checkouts", ""), None) is None
        for alert in tracker.update(findings, int(self._environment.wall())):
            if alert.ended_at is None:
                self._logger.warn("a problem has begun: {text}", text=alert.text)
            else:
                self._logger.info("a problem has ended: {text}", text=alert.text)
        await self._save(tracker.alerts)
        self._streaks.save(tracker.streaks)
        await self._mail(tracker)
        await self._save(tracker.alerts)
        kinds = {kind for kind, _ in findings.present} | {
            a.kind for a in tracker.alerts
        }
        is_well = is_url_current and self._mail_failure is None and kinds <= _NOTICES
        is_due = self._checks >= self._ping_due
        if self._ping is not None and is_selling and is_well and is_due:
            self._ping_due = self._checks + CHECKS_PER_MINUTE
            await self._ping()

    async def _check_url_if_due(self) -> bool:
        """Request the shop's URL each minute. Return False between the requests."""
        if self._check_url is None:
            return True
        if self._checks < self._url_due:
            return False
        self._health.url_failure = await self._check_url()
        self._url_due = (self._checks // CHECKS_PER_MINUTE + 1) * CHECKS_PER_MINUTE
        return True

    async def _find_problems(self) -> Findings:
        health, cluster, now = self._health, self._health.cluster, self._store.now()
        assert cluster is not None
        reading = self._store.read(lambda tables: failing_deliveries(tables, now))
        failures = await self._with_timeout(reading)
        health.deliveries = (*failures, *filter(None, [self._mail_failure]))
        await self._read_mail_backlog()
        # Shield the query from cancellation with observe(). The query would otherwise
        # report a cancelled request as a replica that does not respond.
        querying = Deferred.fromCoroutine(cluster.statuses(cluster.topology.names))
        statuses = [*await observe(querying), health.own_status()]
        shards = cluster.shards.known()
        findings = find_problems(statuses, shards, self._environment.wall())
        # A failure to send alert mails cannot itself be reported by mail. It stops the
        # pings instead.
        findings.present.pop(("mail", ALERT_MAIL), None)
        # A backlog is not mailed: a refusal by the busy server would stop the pings.
        findings.present.pop(("mail_backlog", ""), None)
        return findings

    async def _read_mail_backlog(self) -> None:
        reading = self._store.read(oldest_waiting_since)
        self._health.mail_waiting_since = await self._with_timeout(reading)

    async def _mail(self, tracker: AlertTracker) -> None:
        alerts = tracker.unmailed()
        if self._send_mail is None:
            tracker.record_mailed(each for each in alerts if each.ended_at is not None)
            return
        if not alerts or self._checks < self._mail_due:
            return
        try:
            await self._send_mail(alerts, int(self._environment.wall()))
        except (MailRejected, Undelivered) as error:
            failure = DeliveryFailure(ALERT_MAIL, str(error))
            if failure != self._mail_failure:
                self._logger.warn("cannot mail the problems: {why}", why=failure.reason)
            self._mail_failure = failure
            self._mail_due = self._checks + CHECKS_PER_MINUTE
        else:
            self._mail_failure = None
            tracker.record_mailed(alerts)

    async def _save(self, alerts: tuple[AlertRow, ...]) -> None:
        """Store the alerts if they have changed. The next check retries a failure."""
        if alerts != self._stored:
            self._stored = None  # A proposal that times out may still be applied.
            with suppress(ApiError):
                await self._with_timeout(self._store.propose(ReplaceAlerts(alerts)))
                self._stored = alerts

    def _with_timeout[T](self, request: Deferred[T]) -> Deferred[T]:
        clock = self._environment.clock
        return with_timeout(clock, self._request_timeout, request, timed_out)
