"""Gives a simulated cluster an off-site backup, and injects faults into it."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import replace
from typing import Any, Final

from twisted.internet.defer import Deferred
from twisted.python.failure import Failure
from twisted.python.monkey import MonkeyPatcher

from cartnet.ops.backups.offsite.layout import Round
from cartnet.ops.backups.offsite.log_reader import LogReader
from cartnet.replication.replica.replica import Replica
from cartnet.replication.replica.status import OffsiteStatus
from cartnet.server import background_jobs, replicas
from cartnet.shop.api.leader_tasks import TaskGroup
from cartnet.shop.jobs.context import JobContext
from cartnet.supervisor.health import ProcessHealth
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.offsite.bucket import SimulatedBucket
from cartnet.verification.simulator.offsite.checks import BucketChecker
from cartnet.verification.simulator.offsite.options import OffsiteOptions
from cartnet.verification.simulator.offsite.pictures import SimulatedPictures
from cartnet.verification.simulator.offsite.restores import check_restores
from cartnet.verification.simulator.offsite.uploaders import Child, Parent
from cartnet.verification.simulator.world import Host
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.operator import InventoryOperator

FAULT_PAUSE_SECONDS: Final = 2.0
"""The mean time between two faults of the backup."""

FAULT_SECONDS: Final = (0.1, 0.5, 1.5, 4.0)
"""The possible durations of a fault in the off-site backup."""


class SimulatedBackup:
    """The bucket, the uploaders and their checks.

    :ivar parents: the latest server process of each inventory replica, by name. These
        start the uploaders. Replicas that run an older release have no entry.
    :param logs: each group's committed log.
    :param record: called with a description of each fault.
    """

    def __init__(
        self,
        cluster: SimulatedCluster,
        options: OffsiteOptions,
        logs: Mapping[str, CommittedLog],
        tally: Tally,
        record: Callable[[str], None],
    ) -> None:
        self.bucket = SimulatedBucket(cluster.world, tally)
        self.pictures = SimulatedPictures(cluster)
        self.checker = BucketChecker(
            logs,
            self.bucket.contents,
            self.pictures.stored,
            options.kept_seconds,
            tally,
        )
        self.parents: dict[str, Parent] = {}
        self.bucket.on_change = self._on_change
        self._cluster = cluster
        self._clock = cluster.world.clock
        self._options = options
        self._logs = logs
        self._tally = tally
        self._record = record
        self._random = cluster.random("backup faults")
        self._is_healed = False
        self._spawned: list[Child] = []
        self._photographer: Deferred[None] | None = None

    def add_to(self, patches: MonkeyPatcher) -> None:
        """Add the patches that give the inventory's leaders an uploader."""
        self._options.add_to(patches)
        patches.addPatch(replicas, "make_leader_jobs", self._make_leader_jobs)
        read_round, checker = LogReader.read_round, self.checker

        async def read_checked_round(
            reader: LogReader, upload: Callable[[Round], Awaitable[None]], **kw: Any
        ) -> None:
            acknowledged = checker.acknowledged()

            def check_and_upload(new: Round) -> Awaitable[None]:
                checker.on_round_read(new, acknowledged)
                return upload(new)

            await read_round(reader, check_and_upload, **kw)

        patches.addPatch(LogReader, "read_round", read_checked_round)

    def _make_leader_jobs(
        self, context: JobContext, health: ProcessHealth | None
    ) -> TaskGroup:
        assert isinstance(context.store, Replica)
        name, configuration = context.store.name, context.configuration
        parent = self.parents[name] = Parent(
            name,
            replace(configuration, offsite=self._options.settings),
            self._cluster,
            self.bucket,
            self.pictures,
            self.checker,
            self._spawned.append,
        )
        jobs = background_jobs.make_leader_jobs(context, health)
        return TaskGroup(jobs, parent.uploads.leader_task(context))

    def _on_change(self, name: str, data: bytes | None) -> None:
        try:
            self.checker.on_change(name, data)
        except Exception:
            # Record a failed check here. Raising it in the uploader would lose it if
            # the uploader has been killed.
            self._cluster.logs.failures.append(Failure())

    @property
    def children(self) -> list[Child]:
        """The uploaders that are running."""
        latest = (parent.child for parent in self.parents.values())
        return [child for child in latest if child is not None and child.is_running]

    def status(self) -> OffsiteStatus | None:
        """Return what the inventory's leader reports about the backup."""
        leader = self._cluster.leader("it")
        return self.parents[leader].uploads.status() if leader in self.parents else None

    # --- Faults ----------------------------------------------------------------------

    def start(self, operator: InventoryOperator | None) -> None:
        """Start injecting faults, and uploading pictures as ``operator``, if given."""
        if operator is not None:
            work = self.pictures.keep_photographing(operator)
            self._photographer = Deferred.fromCoroutine(work)
        if self._options.faults:
            self._schedule_fault()

    def _schedule_fault(self) -> None:
        pause = self._random.expovariate(1 / FAULT_PAUSE_SECONDS)
        self._clock.callLater(pause, self._inject)

    def _inject(self) -> None:
        if self._is_healed:
            return
        self._schedule_fault()
        kind = self._random.choice(self._options.faults)
        if (undo := self._apply(kind)) is not None:
            self._tally.faults[kind] += 1
            self._record(f"fault: {kind}")
            seconds = self._random.choice(FAULT_SECONDS)
            self._clock.callLater(seconds, lambda: self._is_healed or undo())

    def _apply(self, kind: str) -> Callable[[], object] | None:
        """Inject a fault if that is possible, and return a function that ends it."""
        bucket, random, cluster = self.bucket, self._random, self._cluster
        child = random.choice(self.children) if self.children else None
        match kind:
            case "bucket outage":
                bucket.is_down = True
            case "slow bucket":
                bucket.latency = random.choice((0.1, 0.5, 2.0))
            case "unreliable bucket":
                bucket.failure_rate = 0.5
            case "killed uploader" if child:
                child.signalProcess("KILL")
                return lambda: None
            case "paused uploader" if child:
                return _pause(child.host)
            case "paused parent" if leader := cluster.leader("it"):
                return _pause(cluster.world.hosts[leader])
            case "uploader cut" if child:
                group = random.choice(cluster.topology.groups)
                cluster.world.network.partition([child.host.name], group.names)
                return cluster.world.network.heal
            case _:
                return None
        return bucket.heal

    def heal(self) -> None:
        """End the faults, but make the bucket unavailable if ``heals_last`` is set."""
        self._is_healed = self.pictures.is_stopping = True
        for child in self.children:
            child.host.resume()
        self.bucket.heal()
        self.bucket.is_down = self._options.heals_last

    # --- After the faults ------------------------------------------------------------

    def still_photographing(self) -> str | None:
        is_busy = self._photographer is not None and not self._photographer.called
        return "the photographer is waiting for a response" if is_busy else None

    def lag(self, since: float) -> str | None:
        """Describe why the backup may lack writes from before ``since``.

        Return None if it has caught up.
        """
        status = self.status()
        if status is None or (status.uploaded_at or 0) < since or status.failure:
            return f"the leader reports {status}"
        return None

    def check(self) -> None:
        """Restore each backup chain. Call this before the logs are checked."""
        stored = self.pictures.stored
        check_restores(self.checker.archive, self._logs, stored, self._tally)

    def stop(self) -> None:
        """End all uploaders, so that no clean-up runs during a later simulation."""
        for child in self._spawned:
            if child.is_running:
                child.signalProcess("KILL")


def _pause(host: Host) -> Callable[[], object] | None:
    """Pause a process, and return a function that resumes it."""
    process = host.process
    if process.paused:
        return None
    host.pause()
    return lambda: host.resume() if process.alive else None
