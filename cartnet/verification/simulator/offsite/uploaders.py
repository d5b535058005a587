"""Runs each child process of the real ``UploaderProcess`` on a simulated host."""

# ruff: noqa: N802 - the names are those of Twisted's interfaces.

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, Final, cast

import msgspec
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.error import ProcessDone, ProcessExitedAlready, ProcessTerminated
from twisted.internet.protocol import ProcessProtocol
from twisted.python.failure import Failure

from cartnet.base.timeouts import pause
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.offsite.child import UploaderProcess, read_starts
from cartnet.ops.backups.offsite.log_reader import LeaderChanged
from cartnet.ops.backups.offsite.lost_chains import StartIndexes
from cartnet.ops.backups.offsite.progress import UploadProgress
from cartnet.ops.backups.offsite.source import ReplicaSource
from cartnet.ops.backups.offsite.uploader import Uploader
from cartnet.ops.backups.running_shop import RunningShop
from cartnet.replication.client.discovery import Discovery
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.server.clients import group_clients
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.offsite.bucket import SimulatedBucket
from cartnet.verification.simulator.offsite.checks import BucketChecker
from cartnet.verification.simulator.offsite.pictures import SimulatedPictures

START_SECONDS_MAX: Final = 0.5
"""The longest that a child takes to start Python."""

PARENT_POLL_SECONDS: Final = 0.1
"""A child notices within this time that its parent has died."""


class Parent:
    """The process of one inventory replica, which starts uploaders as its children.

    It also stands in for the reactor through which ``UploaderProcess`` spawns them.

    :ivar uploads: the production code that starts and stops the children.
    :ivar child: the latest child, which may have ended.
    :param on_spawn: called with each new child.
    """

    def __init__(
        self,
        name: str,
        configuration: Configuration,
        cluster: SimulatedCluster,
        bucket: SimulatedBucket,
        pictures: SimulatedPictures,
        checker: BucketChecker,
        on_spawn: Callable[[Child], None],
    ) -> None:
        self.host = cluster.world.hosts[name]
        self.process = self.host.process
        self.configuration = configuration
        self.cluster = cluster
        self.bucket = bucket
        self.pictures = pictures
        self.checker = checker
        self.child: Child | None = None
        self._on_spawn = on_spawn
        logger = cluster.logs.replica_logger(name, lambda: 0)
        self.uploads = UploaderProcess(
            configuration, self, self.host.environment, logger
        )

    def spawnProcess(
        self,
        protocol: ProcessProtocol,
        _program: str,
        _args: Sequence[str],
        env: Mapping[str, str],
    ) -> None:
        self.child = Child(self, protocol, read_starts(env))
        protocol.transport = cast("Any", self.child)
        self._on_spawn(self.child)


class Child:
    """A simulated ``cartnet backup --upload``, and the parent's transport to it.

    This child process keeps running while its parent replica is paused, or is cut off
    from the other replicas.

    :ivar host: the simulated host that represents the child process. It has its
        parent's wall clock.
    """

    def __init__(
        self, parent: Parent, protocol: ProcessProtocol, starts: Sequence[StartIndexes]
    ) -> None:
        self._starts = starts
        cluster = self._cluster = parent.cluster
        self.host = cluster.world.host(f"uploader{len(cluster.world.hosts)}")
        self._process = self.host.process
        self._parent = parent
        self._protocol = protocol
        self._term = cluster.replicas[parent.host.name].term
        self._parent_wall = parent.host.environment.wall
        self._acknowledged: dict[float, dict[str, int]] = {}
        self._running = Deferred.fromCoroutine(self._upload())
        self._running.addErrback(self._on_failure)
        self._watch_parent()

    @property
    def is_running(self) -> bool:
        return self._process.alive

    def signalProcess(self, _signal: str) -> None:
        if not self.is_running:
            raise ProcessExitedAlready
        self._exit(ProcessTerminated(signal=9))

    async def _upload(self) -> None:
        parent = self._parent
        # Each child reads the configuration file anew, and may find different members
        # in it than its parent did.
        file = self._cluster.configuration_of(parent.host.name)
        configuration = replace(file, offsite=parent.configuration.offsite)
        environment = replace(
            self.host.environment,
            wall=self._wall,
            in_thread=partial(parent.bucket.in_thread, self._process),
        )
        await pause(environment.clock, environment.random.uniform(0, START_SECONDS_MAX))
        view = MembershipView(configuration.topology)
        clients = group_clients(configuration, environment, "backup", membership=view)
        Discovery(view, clients, environment.clock).start()
        pictures = cast("Any", parent.pictures)
        shop = RunningShop(configuration, environment, view, clients, pictures)
        source = ReplicaSource(shop, self._starts[-1].term)
        await Uploader(
            source,
            parent.bucket,
            configuration,
            environment,
            self._report,
            self._starts,
        ).run()

    def _wall(self) -> float:
        """Return the wall clock time, and record the writes acknowledged by then."""
        now = self._parent_wall()
        self._acknowledged[now] = self._parent.checker.acknowledged()
        return now

    def _report(self, progress: UploadProgress) -> None:
        if self.is_running:
            self._parent.checker.on_report(progress, self._acknowledged, self._term)
            line = msgspec.json.encode(progress) + b"\n"
            self._parent.process.enter(self._protocol.outReceived, line)

    def _watch_parent(self) -> None:
        if self._parent.process.alive:
            clock = self.host.environment.clock
            clock.callLater(PARENT_POLL_SECONDS, self._watch_parent)
        else:
            self._exit(ProcessDone(0))

    def _on_failure(self, failure: Failure) -> None:
        if failure.check(LeaderChanged):
            self._parent.checker.tally.reached["an uploader outlived its term"] += 1
            self._cluster.world.clock.callLater(0, self._exit, ProcessDone(0))
        elif self.is_running or not failure.check(CancelledError):
            self._cluster.logs.failures.append(failure)

    def _exit(self, reason: Exception) -> None:
        if not self.is_running:
            return
        self.host.crash()
        # Otherwise the garbage collector would unwind the coroutines, at any time.
        self._running.cancel()
        ended = partial(self._protocol.processEnded, Failure(reason))
        self._cluster.world.clock.callLater(0, self._parent.process.enter, ended)
