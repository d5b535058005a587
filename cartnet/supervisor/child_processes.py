"""A supervisor that runs each replica in its own child process.

Killing a replica sends SIGKILL to its process.
"""

from __future__ import annotations

import os
from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from signal import SIGKILL, SIGTERM
from typing import TYPE_CHECKING, Any, cast

from twisted.internet.defer import Deferred, DeferredList, succeed
from twisted.internet.error import ProcessExitedAlready
from twisted.internet.protocol import ProcessProtocol
from twisted.python.failure import Failure
from typing_extensions import override

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    CHILD_LINE_CHARACTERS_MAX,
    CHILD_START_SECONDS_MAX,
    STOP_SECONDS_MAX,
)
from cartnet.replication.replica.status import Status, not_alive
from cartnet.supervisor.interfaces import ReadLog, observe, require_hosted
from cartnet.supervisor.lifeline import STARTED, STARTED_FD, SUPERVISED

if TYPE_CHECKING:
    from twisted.internet.interfaces import (
        IProcessTransport,
        IReactorProcess,
        IReactorTime,
    )
    from twisted.logger import Logger

    from cartnet.replication.cluster.topology import Topology
    from cartnet.replication.replica.fault_gate import Fault


class Child(ProcessProtocol):
    """The process protocol of one child process.

    :ivar started: fires when the child reports that its replica has started. It fails
        with :class:`~cartnet.base.errors.Refused` if the child exits first.
    :ivar ended: fires when the child has exited, for any reason.
    :ivar exit_expected: whether the supervisor has told the child to exit.
    """

    def __init__(self, name: str, logger: Logger) -> None:
        self.name = name
        self.started: Deferred[None] = Deferred()
        self.ended: Deferred[None] = Deferred()
        self.expected = False
        self._logger = logger
        self._has_started = False
        self._unfinished: dict[int, bytes] = {}
        self._last_lines: deque[str] = deque(maxlen=1)

    @property
    def _process(self) -> IProcessTransport:
        return cast("IProcessTransport", self.transport)

    def end(self, number: int = SIGKILL) -> None:
        """Send a signal that ends the child, and mark its exit as expected."""
        self.expected = True
        self.signal(number)

    def signal(self, number: int) -> None:
        """Send a signal, unless the process has already exited."""
        try:
            self._process.signalProcess(number)
        except ProcessExitedAlready:
            self._logger.debug("{name} has ended already", name=self.name)

    @override
    def childDataReceived(self, childFD: int, data: bytes) -> None:
        lines = (self._unfinished.pop(childFD, b"") + data).split(b"\n")
        self._unfinished[childFD] = lines.pop()[-CHILD_LINE_CHARACTERS_MAX:]
        for line in lines:
            if childFD == STARTED_FD:
                self._has_said(line + b"\n")
            else:
                self._has_printed(line)

    def _has_said(self, line: bytes) -> None:
        if line == STARTED and not self._has_started:
            self._has_started = True
            self.started.callback(None)

    def _has_printed(self, line: bytes) -> None:
        text = line.decode("utf-8", "replace")[:CHILD_LINE_CHARACTERS_MAX].strip()
        if text:
            self._last_lines.append(text)
            self._logger.info("{name}: {text}", name=self.name, text=text)

    @override
    def processEnded(self, reason: Failure) -> None:
        for fd, rest in self._unfinished.items():
            if fd != STARTED_FD:
                self._has_printed(rest)
        how = reason.getErrorMessage()
        if not self.expected:
            self._logger.error("{name} ended by itself: {how}", name=self.name, how=how)
        # Fire ``ended`` first, so that the slot is free when ``started`` fails.
        self.ended.callback(None)
        if not self._has_started:
            self._has_started = True
            line = self._last_lines[0] if self._last_lines else how
            self.started.errback(
                Refused("unavailable", f"{self.name} did not start: {line}")
            )


@dataclass
class _Place:
    """The state of one replica across its successive child processes.

    :ivar child: the running child process, if any.
    :ivar start_cancelled: whether the replica was killed or stopped while starting.
    """

    child: Child | None
    ended: Deferred[None]
    starting: bool = False
    unwanted: bool = False


class ChildProcesses:
    """Runs each replica in its own child process.

    :ivar names: the supervised replicas, whether running or not.
    """

    def __init__(
        self,
        clock: IReactorTime,
        processes: IReactorProcess,
        topology: Topology,
        names: Sequence[str],
        command: Callable[[str], Sequence[str]],
        read_log: ReadLog,
        logger: Logger,
    ) -> None:
        """Supervise the replicas ``names``, without starting them yet.

        :param command: returns a replica's command line (see
            :func:`cartnet.supervisor.child.command`).
        """
        self.names = tuple(names)
        self._clock = clock
        self._processes = processes
        self._topology = topology
        self._command = command
        self._read_log = read_log
        self._logger = logger
        self._stopping = False
        self._places = {name: _Place(None, succeed(None)) for name in names}

    async def start_all(self) -> None:
        """Start all replicas concurrently.

        :raises cartnet.base.errors.Refused: for the first replica that fails to start.
            A replica that is deliberately killed or stopped meanwhile is not a failure.
        """
        started = DeferredList([self.start(n) for n in self.names], consumeErrors=True)
        results: list[tuple[bool, Any]] = await started
        for name, (_, result) in zip(self.names, results, strict=True):
            if isinstance(result, Failure) and not self._places[name].unwanted:
                result.raiseException()

    def stop(self) -> Deferred[None]:
        self._stopping = True
        stopped = [self._stop_one(p) for p in self._places.values()]
        waited = DeferredList([Deferred.fromCoroutine(each) for each in stopped])
        return waited.addCallback(lambda _: None)

    async def _stop_one(self, place: _Place) -> None:
        place.unwanted = place.starting
        child = place.child
        if child is None:
            return
        child.end(SIGTERM)
        # The child has the same deadline itself, so it is killed only if it hangs.
        cut_off = self._clock.callLater(STOP_SECONDS_MAX, child.end)
        await observe(place.ended)
        if cut_off.active():
            cut_off.cancel()

    def signal(self, number: int) -> None:
        """Send a signal to each child that has started and so has its signal handlers."""
        for place in self._places.values():
            if place.child is not None and not place.starting:
                place.child.signal(number)

    def status(self, name: str) -> Status | None:
        require_hosted(name, self.names)
        if self._places[name].child is None:
            return not_alive(self._topology, name, "dead")
        return None

    def pid(self, name: str) -> int | None:
        """Return the id of the replica's process, or None if it is not running."""
        child = self._places[name].child
        return None if child is None else child._process.pid

    def kill(self, name: str) -> Deferred[None]:
        return Deferred.fromCoroutine(self._kill(name))

    async def _kill(self, name: str) -> None:
        require_hosted(name, self.names)
        place = self._places[name]
        if place.child is None:
            raise Refused("conflict", f"{name} is dead already")
        place.unwanted = place.starting
        await self._end(place)

    def start(self, name: str) -> Deferred[None]:
        return Deferred.fromCoroutine(self._start(name))

    async def _start(self, name: str) -> None:
        require_hosted(name, self.names)
        place = self._places[name]
        if place.starting:
            raise Refused("conflict", f"{name} is being started already")
        if place.child is not None:
            raise Refused("conflict", f"{name} is alive")
        place.starting, place.unwanted = True, False
        try:
            await observe(place.ended)
            child = self._spawn(name, place)
            late = self._clock.callLater(
                CHILD_START_SECONDS_MAX, self._start_is_late, child
            )
            try:
                await child.started
            finally:
                if late.active():
                    late.cancel()
        finally:
            place.starting = False
        self._logger.info("{name} is started", name=name)

    def restart(self, name: str) -> Deferred[None]:
        return Deferred.fromCoroutine(self._restart(name))

    async def _restart(self, name: str) -> None:
        require_hosted(name, self.names)
        place = self._places[name]
        if place.child is not None:
            await self._end(place)
        await self._start(name)

    def inject(self, fault: Fault, name: str) -> bool:
        self._require_alive(name)
        return False

    def transfer(self, name: str, target: str) -> bool:
        self._require_alive(name)
        return False

    def log_lines(self, name: str, lines: int) -> Deferred[list[str]]:
        require_hosted(name, self.names)
        return self._read_log(name, lines)

    def _require_alive(self, name: str) -> None:
        require_hosted(name, self.names)
        if self._places[name].child is None:
            raise Refused("conflict", f"{name} is dead")

    # --- Processes -------------------------------------------------------------------

    def _spawn(self, name: str, place: _Place) -> Child:
        if self._stopping:
            raise Refused("unavailable", "this process is stopping")
        child = Child(name, self._logger)
        arguments = list(self._command(name))
        self._processes.spawnProcess(
            child,
            arguments[0],
            arguments,
            env={**os.environ, SUPERVISED: "1"},
            childFDs={0: "w", 1: "r", 2: "r", STARTED_FD: "r"},
        )
        place.child, place.ended = child, child.ended

        def has_ended(_: None) -> None:
            assert place.child is child
            place.child = None

        # This must be the first callback, so that later ones find the slot free.
        child.ended.addCallback(has_ended)
        return child

    def _start_is_late(self, child: Child) -> None:
        self._logger.error("{name} does not start: it is killed", name=child.name)
        child.end()

    async def _end(self, place: _Place) -> None:
        assert place.child is not None
        self._logger.info("{name} is killed", name=place.child.name)
        place.child.end()
        await observe(place.ended)
