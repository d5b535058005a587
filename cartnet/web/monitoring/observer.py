"""Polls all replicas and sends cluster reports to subscribers."""

from collections.abc import Callable, Sequence
from typing import Final

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import OBSERVE_TIMEOUT_SECONDS
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.replica.interfaces import Sink
from cartnet.replication.replica.status import Status, not_alive
from cartnet.supervisor.cluster import Cluster, demote_stale_leaders
from cartnet.supervisor.health import ProcessHealth
from cartnet.supervisor.maintenance import (
    merge_backups,
    merge_certificates,
    merge_offsite,
)
from cartnet.supervisor.problems import find_problems, mail_backlog_seconds
from cartnet.web.monitoring.groups import (
    GroupSummariser,
    reasons_not_ready,
    replica_reports,
)
from cartnet.web.monitoring.load import LoadMeter
from cartnet.web.monitoring.stock_check import ConservationPoller
from cartnet.web.monitoring.timeline import Timeline
from cartnet.web.report import ClusterReport, Conservation, EventKind

OBSERVE_SECONDS: Final = 0.25
"""The interval between polls of all replicas while an operator is watching."""

OBSERVE_UNWATCHED_SECONDS: Final = 1.0
"""The interval between polls of all replicas while no operator is watching."""


_encode = msgspec.json.Encoder().encode


class ClusterObserver:
    """Maintains the current cluster report and the timeline of cluster events.

    Each poll queries the replicas independently. A slow replica keeps its previous
    status in the report, and is not queried again until it has responded.
    """

    def __init__(
        self,
        cluster: Cluster,
        load: LoadMeter,
        environment: Environment,
        logger: Logger,
        timeline: Timeline | None = None,
        on_report: Callable[[ClusterReport], None] = lambda _: None,
        health: ProcessHealth | None = None,
    ) -> None:
        """:param health: this process's own health, needed because it may run no
        replica.
        """
        self._health = health
        self._on_report = on_report
        self._cluster = cluster
        self._load = load
        self._clock: IReactorTime = environment.clock
        self._wall = environment.wall
        self._logger = logger
        self._groups = GroupSummariser(cluster.topology.groups)
        self._timeline = timeline or Timeline(environment.wall)
        self._stock_check = ConservationPoller(
            cluster.inventory, environment.clock, logger
        )
        self._statuses: dict[str, Status] = {}
        # Dicts serve as insertion-ordered sets.
        self._outstanding: dict[str, None] = {}
        self._subscriptions: dict[_ReportSubscription, None] = {}
        # Callers waiting for the next poll, and callers waiting for the current one.
        self._next_poll_waiters: list[Deferred[None]] = []
        self._current_poll_waiters: list[Deferred[None]] = []
        self._poll_again = False
        self._report: ClusterReport | None = None
        self._polled_at = float("-inf")
        self._poll_timer: IDelayedCall | None = None
        self._poll_timeout: IDelayedCall | None = None
        self._stopped = False

    def start(self) -> None:
        self._poll()

    def stop(self) -> None:
        """Stop polling, drop the subscribers and fail the waiting callers."""
        self._stopped = True
        for timer in (self._poll_timer, self._poll_timeout):
            if timer is not None and timer.active():
                timer.cancel()
        self._poll_timeout = None
        self._subscriptions.clear()
        waiting, self._next_poll_waiters, self._current_poll_waiters = (
            self._next_poll_waiters + self._current_poll_waiters,
            [],
            [],
        )
        for each in waiting:
            each.errback(ApiError("unavailable", "this console is stopping"))

    async def report(self) -> ClusterReport:
        """Return a current report with the most recent timeline events.

        :raises ApiError: ``unavailable`` if the console is stopping.
        """
        await self._stock_check.refresh_and_wait()
        if self._clock.seconds() - self._polled_at >= OBSERVE_SECONDS:
            polled: Deferred[None] = Deferred()
            self._next_poll_waiters.append(polled)
            self._poll_soon()
            await polled
        return self._report_since(0)

    def has_problem(self, kind: str) -> bool:
        """Return whether the latest report lists a problem of this kind."""
        problems = () if self._report is None else self._report.problems
        return any(each.kind == kind for each in problems)

    def record_action(
        self, kind: EventKind, group: str, replica: str | None, text: str, by: str
    ) -> None:
        """Add an admin action to the timeline, and poll the replicas at once.

        :param by: the name of the user who took the action.
        """
        self._timeline.record_action(kind, group, replica, text, by)
        self._polled_at = float("-inf")
        self._poll_soon()

    def subscribe(self, sink: Sink) -> _ReportSubscription:
        """Start sending reports to ``sink``."""
        subscription = _ReportSubscription(self, sink)
        if not self._stopped:
            self._subscriptions[subscription] = None
            self._poll_soon()
        return subscription

    def unsubscribe(self, subscription: _ReportSubscription) -> None:
        """Stop sending reports to a subscriber."""
        self._subscriptions.pop(subscription, None)

    def send(self, subscriptions: Sequence[_ReportSubscription]) -> None:
        """Send the latest report to subscribers, skipping any that are not reading."""
        if self._report is None:
            return
        events: dict[int, bytes] = {}
        for subscription in subscriptions:
            if not subscription.sink.writable:
                continue
            event = events.get(subscription.position)
            if event is None:
                event = _encode(self._report_since(subscription.position))
                events[subscription.position] = event
            subscription.position = self._timeline.position
            subscription.sink.send(event)

    # --- Polling ---

    def _poll_soon(self) -> None:
        """Poll now, or as soon as the current poll has finished."""
        if self._poll_timeout is not None:
            self._poll_again = True
        elif not self._stopped:
            self._poll()

    def _poll(self) -> None:
        """Request the status of every replica that has no request outstanding."""
        has_subscribers = bool(self._subscriptions)
        if self._poll_timer is not None and self._poll_timer.active():
            self._poll_timer.cancel()
        seconds = OBSERVE_SECONDS if has_subscribers else OBSERVE_UNWATCHED_SECONDS
        self._poll_timer = self._clock.callLater(seconds, self._poll_soon)
        self._current_poll_waiters, self._next_poll_waiters = (
            self._next_poll_waiters,
            [],
        )
        self._poll_again = False
        if has_subscribers:
            self._stock_check.refresh()
        self._cluster.shards.count_users().addErrback(
            lambda failure: self._logger.failure("could not count users", failure)
        )
        for name in self._observed_topology().names:
            if name not in self._outstanding:
                self._request_status(name)
        if self._outstanding:
            self._poll_timeout = self._clock.callLater(
                OBSERVE_TIMEOUT_SECONDS, self._finish_poll
            )
        else:
            self._finish_poll()

    def _observed_topology(self) -> Topology:
        """Return the topology without lost shards, which must raise no more alerts."""
        topology = self._cluster.topology
        lost = {s.name for s in self._cluster.shards.known() if s.state == "lost"}
        groups = tuple(group for group in topology.groups if group.name not in lost)
        return Topology(topology.cluster, groups)

    def _request_status(self, name: str) -> None:
        self._outstanding[name] = None
        pending = Deferred.fromCoroutine(self._cluster.statuses([name]))
        pending.addCallbacks(
            self._on_status, self._on_status_failure, errbackArgs=(name,)
        )
        pending.addErrback(
            lambda failure: self._logger.failure("polling the cluster failed", failure)
        )

    def _on_status(self, statuses: list[Status]) -> None:
        (status,) = statuses
        self._statuses[status.name] = status
        self._on_request_done(status.name)

    def _on_status_failure(self, failure: Failure, name: str) -> None:
        self._logger.failure("could not get the status of {name}", failure, name=name)
        self._on_request_done(name)

    def _on_request_done(self, name: str) -> None:
        del self._outstanding[name]
        if not self._outstanding and self._poll_timeout is not None:
            self._poll_timeout.cancel()
            self._finish_poll()

    def _finish_poll(self) -> None:
        """Publish a report once all replicas have responded or timed out."""
        self._poll_timeout = None
        if self._stopped:
            return
        self._polled_at = self._clock.seconds()
        self._report = self._build_report()
        self._on_report(self._report)
        waiters, self._current_poll_waiters = self._current_poll_waiters, []
        for each in waiters:
            each.callback(None)
        self.send(list(self._subscriptions))
        if self._poll_again:
            self._poll()

    def _build_report(self) -> ClusterReport:
        topology, shards = self._observed_topology(), self._cluster.shards.known()
        self._groups.set_groups(topology.groups)
        for removed in self._statuses.keys() - topology.names:
            del self._statuses[removed]
        known = demote_stale_leaders(list(self._statuses.values()))
        groups = self._groups.summarise(known, self._clock.seconds())
        for group in groups:
            if (members := self._cluster.latest_report(group.name)) is not None:
                self._timeline.observe_members(group.name, members)
        self._timeline.observe_shards(shards)
        self._timeline.observe(known, groups)
        found = {status.name: status for status in known}
        statuses = [
            found.get(name) or not_alive(topology, name, "unreachable")
            for name in topology.names
        ]
        replicas = replica_reports(statuses, groups, self._cluster.local_names)
        not_ready = reasons_not_ready(replicas)
        if self._health is not None:
            own = self._health.own_status()
            if own.not_ready and own.not_ready not in not_ready:
                not_ready += (own.not_ready,)
            statuses.append(own)
        now = self._wall()
        return ClusterReport(
            at=now,
            chaos=self._cluster.chaos,
            cluster=topology.cluster,
            groups=groups,
            replicas=replicas,
            conservation=Conservation(),
            load=self._load.report(),
            timeline=(),
            not_ready=not_ready,
            backups=merge_backups([(s.name, s.backups) for s in statuses], now),
            offsite=merge_offsite([s.offsite for s in statuses], now),
            certificates=merge_certificates(
                each for status in statuses for each in status.certificates
            ),
            shards=shards,
            problems=find_problems(statuses, shards, now).problems,
            mail_backlog_seconds=mail_backlog_seconds(statuses, now),
            shop_differences=self._health.shop_differences() if self._health else None,
            upgrade_unfinished=self._cluster.upgrade.is_unfinished or msgspec.UNSET,
        )

    def _report_since(self, position: int) -> ClusterReport:
        """Return the latest report with only the timeline events after ``position``."""
        assert self._report is not None, "a poll has finished"
        inventory = self._cluster.topology.inventory.name
        leaders = {group.name: group.leader for group in self._report.groups}
        return msgspec.structs.replace(
            self._report,
            # While the inventory has no leader, the last stock check may be outdated,
            # so report its result as unknown.
            conservation=self._stock_check.last
            if leaders.get(inventory)
            else Conservation(),
            timeline=self._timeline.since(position),
        )


class _ReportSubscription:
    """One subscription to cluster reports.

    :ivar position: the timeline position up to which events have been sent.
    """

    def __init__(self, observer: ClusterObserver, sink: Sink) -> None:
        self.sink = sink
        self.position = 0
        self._observer = observer

    def wake(self) -> None:
        """Send the latest report now that the sink is writable again."""
        self._observer.send([self])

    def cancel(self) -> None:
        self._observer.unsubscribe(self)
