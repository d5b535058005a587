"""Polls all replicas and sends cluster reports to subscribers."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

import msgspec
from twisted.internet.defer import Deferred

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    OBSERVE_PATIENCE_SECONDS,
    OBSERVE_SECONDS,
    OBSERVE_UNWATCHED_SECONDS,
)
from cartnet.replication.replica.status import Status, not_alive
from cartnet.supervisor.cluster import with_one_leader
from cartnet.web.monitoring.groups import Groups, reasons_not_ready, replica_reports
from cartnet.web.monitoring.report import ClusterReport, Conservation
from cartnet.web.monitoring.stock_check import ConservationLight
from cartnet.web.monitoring.timeline import Timeline
from cartnet.web.monitoring.upkeep import merge_backups, merge_certificates

if TYPE_CHECKING:
    from twisted.internet.interfaces import IDelayedCall, IReactorTime
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.replication.replica.interfaces import Sink
    from cartnet.supervisor.cluster import Cluster
    from cartnet.supervisor.health import ProcessHealth
    from cartnet.web.monitoring.load import Load
    from cartnet.web.monitoring.report import EventKind

_encode = msgspec.json.Encoder().encode


class Observer:
    """Maintains the current cluster report and the timeline.

    Each poll queries the replicas independently. A slow replica keeps its previous
    status in the report, and is not queried again until it has responded.
    """

    def __init__(
        self,
        cluster: Cluster,
        load: Load,
        seams: Seams,
        logger: Logger,
        timeline: Timeline | None = None,
        looked: Callable[[ClusterReport], None] = lambda _: None,
        health: ProcessHealth | None = None,
    ) -> None:
        """:param health: this process's own health, needed because it may run no
        replica.
        """
        self._health = health
        self._looked = looked
        self._cluster = cluster
        self._load = load
        self._clock: IReactorTime = seams.clock
        self._wall = seams.wall
        self._logger = logger
        self._groups = Groups(
            [group for group in cluster.topology.groups if group.members]
        )
        self._timeline = timeline or Timeline(seams.wall)
        self._light = ConservationLight(cluster.inventory, seams.clock, logger)
        self._known: dict[str, Status] = {}
        # Dicts serve as insertion-ordered sets.
        self._asked: dict[str, None] = {}
        self._watchers: dict[_Watcher, None] = {}
        # Callers waiting for the next poll, and callers waiting for the current one.
        self._waiting: list[Deferred[None]] = []
        self._served: list[Deferred[None]] = []
        self._again = False
        self._report: ClusterReport | None = None
        self._looked_at = float("-inf")
        self._next_look: IDelayedCall | None = None
        self._patience: IDelayedCall | None = None
        self._stopped = False

    def start(self) -> None:
        """Start polling."""
        self._look()

    def stop(self) -> None:
        """Stop polling, drop the subscribers and fail the waiting callers."""
        self._stopped = True
        for timer in (self._next_look, self._patience):
            if timer is not None and timer.active():
                timer.cancel()
        self._patience = None
        self._watchers.clear()
        waiting, self._waiting, self._served = self._waiting + self._served, [], []
        for each in waiting:
            each.errback(Refused("unavailable", "this console is stopping"))

    async def report(self) -> ClusterReport:
        """Return a current report with the most recent timeline events.

        :raises Refused: ``unavailable`` if the console is stopping.
        """
        await self._light.renewed()
        if self._clock.seconds() - self._looked_at >= OBSERVE_SECONDS:
            looked: Deferred[None] = Deferred()
            self._waiting.append(looked)
            self._look_soon()
            await looked
        return self._since(0)

    def noted(
        self, kind: EventKind, group: str, replica: str | None, text: str, by: str
    ) -> None:
        """Record an action of the user ``by`` on the timeline, and poll at once."""
        self._timeline.noted(kind, group, replica, text, by)
        self._looked_at = float("-inf")
        self._look_soon()

    def subscribe(self, sink: Sink) -> _Watcher:
        """Start sending reports to ``sink``."""
        watcher = _Watcher(self, sink)
        if not self._stopped:
            self._watchers[watcher] = None
            self._look_soon()
        return watcher

    def unsubscribe(self, watcher: _Watcher) -> None:
        """Stop sending reports to a subscriber."""
        self._watchers.pop(watcher, None)

    def send(self, watchers: Sequence[_Watcher]) -> None:
        """Send the latest report to the writable subscribers. Slow ones skip it."""
        if self._report is None:
            return
        events: dict[int, bytes] = {}
        for watcher in watchers:
            if not watcher.sink.writable:
                continue
            event = events.get(watcher.position)
            if event is None:
                event = _encode(self._since(watcher.position))
                events[watcher.position] = event
            watcher.position = self._timeline.position
            watcher.sink.send(event)

    # --- Polling ---

    def _look_soon(self) -> None:
        """Poll now, or right after the current poll, whose results may be outdated."""
        if self._patience is not None:
            self._again = True
        elif not self._stopped:
            self._look()

    def _look(self) -> None:
        """Request the status of every replica that has no request outstanding."""
        watched = bool(self._watchers)
        if self._next_look is not None and self._next_look.active():
            self._next_look.cancel()
        seconds = OBSERVE_SECONDS if watched else OBSERVE_UNWATCHED_SECONDS
        self._next_look = self._clock.callLater(seconds, self._look)
        self._served, self._waiting = self._waiting, []
        self._again = False
        if watched:
            self._light.ask()
        for name in self._cluster.topology.names:
            if name not in self._asked:
                self._ask(name)
        if self._asked:
            self._patience = self._clock.callLater(OBSERVE_PATIENCE_SECONDS, self._seen)
        else:
            self._seen()

    def _ask(self, name: str) -> None:
        self._asked[name] = None
        asking = Deferred.fromCoroutine(self._cluster.statuses([name]))
        asking.addCallbacks(self._answered, self._unanswered, errbackArgs=(name,))
        asking.addErrback(lambda failure: self._logger.failure("a look broke", failure))

    def _answered(self, statuses: list[Status]) -> None:
        (status,) = statuses
        self._known[status.name] = status
        self._heard(status.name)

    def _unanswered(self, failure: Failure, name: str) -> None:
        self._logger.failure("{name} could not be looked at", failure, name=name)
        self._heard(name)

    def _heard(self, name: str) -> None:
        del self._asked[name]
        if not self._asked and self._patience is not None:
            self._patience.cancel()
            self._seen()

    def _seen(self) -> None:
        """Publish a report once all replicas have responded or timed out."""
        self._patience = None
        if self._stopped:
            return
        self._looked_at = self._clock.seconds()
        self._report = self._put_together()
        self._looked(self._report)
        served, self._served = self._served, []
        for each in served:
            each.callback(None)
        self.send(list(self._watchers))
        if self._again:
            self._look()

    def _put_together(self) -> ClusterReport:
        topology = self._cluster.topology
        self._groups.renew(topology)
        for removed in self._known.keys() - topology.names:
            del self._known[removed]
        known = with_one_leader(list(self._known.values()))
        groups = self._groups.look(known, self._clock.seconds())
        for group in groups:
            if (seats := self._cluster.seats(group.name)) is not None:
                self._timeline.seated(group.name, seats)
        self._timeline.look(known, groups)
        found = {status.name: status for status in known}
        statuses = [
            found.get(name) or not_alive(topology, name, "unreachable")
            for name in topology.names
        ]
        replicas = replica_reports(statuses, groups, self._cluster.here)
        not_ready = reasons_not_ready(replicas)
        backups = [(each.name, each.backups) for each in statuses]
        certificates = [one for each in statuses for one in each.certificates]
        if self._health is not None:
            if (own := self._health.not_ready()) and own not in not_ready:
                not_ready += (own,)
            backups.append(("console", self._health.backups()))
            certificates += self._health.certificates()
        return ClusterReport(
            at=self._wall(),
            chaos=self._cluster.chaos,
            cluster=topology.cluster,
            groups=groups,
            replicas=replicas,
            conservation=Conservation(),
            load=self._load.report(),
            timeline=(),
            not_ready=not_ready,
            backups=merge_backups(backups, self._wall()),
            certificates=merge_certificates(certificates),
        )

    def _since(self, position: int) -> ClusterReport:
        """Return the latest report with only the timeline events after ``position``."""
        assert self._report is not None, "there was a look"
        inventory = self._cluster.topology.inventory.name
        leaders = {group.name: group.leader for group in self._report.groups}
        return msgspec.structs.replace(
            self._report,
            # Without an inventory leader, the last result may be outdated.
            conservation=self._light.last if leaders.get(inventory) else Conservation(),
            timeline=self._timeline.since(position),
        )


class _Watcher:
    """One subscription to cluster reports.

    :ivar position: the timeline position up to which events have been sent.
    """

    def __init__(self, observer: Observer, sink: Sink) -> None:
        self.sink = sink
        self.position = 0
        self._observer = observer

    def wake(self) -> None:
        """Send the latest report now that the sink is writable again."""
        self._observer.send([self])

    def cancel(self) -> None:
        """End the subscription."""
        self._observer.unsubscribe(self)
