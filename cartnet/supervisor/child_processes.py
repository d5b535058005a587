"""A supervisor that runs each replica in its own child process.

Killing a replica sends SIGKILL to its process.
"""

import os
from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from signal import SIGKILL, SIGTERM
from typing import Any, Final, cast, override

from twisted.internet.defer import Deferred, DeferredList, succeed
from twisted.internet.error import ProcessExitedAlready
from twisted.internet.interfaces import IProcessTransport, IReactorProcess, IReactorTime
from twisted.internet.protocol import ProcessProtocol
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.limits import STOP_SECONDS_MAX
from cartnet.base.timeouts import observe
from cartnet.replication.cluster.topology import Group, Topology
from cartnet.replication.replica.fault_gate import Fault
from cartnet.replication.replica.status import Status, not_alive
from cartnet.supervisor.interfaces import ReadLog, require_hosted
from cartnet.supervisor.lifeline import STARTED, STARTED_FD, SUPERVISED

CHILD_START_SECONDS_MAX: Final = 30.0
"""A child process is killed if it has not started its replica within this time."""

CHILD_LINE_CHARACTERS_MAX: Final = 500
"""Each line of a child process's output is truncated to this length."""


class ChildProtocol(ProcessProtocol):
    """The process protocol of one child process.

    :ivar started: fires when the child reports that its replica has started. It fails
        with :class:`~cartnet.base.errors.ApiError` if the child exits first.
    :ivar ended: fires when the child has exited, for any reason.
    :ivar exit_expected: whether the supervisor has told the child to exit.
    :ivar timed_out: whether the child is killed because it has not started in time.
    """

    def __init__(self, name: str, logger: Logger) -> None:
        self.name = name
        self.started: Deferred[None] = Deferred()
        self.ended: Deferred[None] = Deferred()
        self.exit_expected = False
        self.timed_out = False
        self._logger = logger
        self._has_started = False
        self._unfinished: dict[int, bytes] = {}
        self._last_lines: deque[str] = deque(maxlen=1)

    @property
    def _process(self) -> IProcessTransport:
        return cast("IProcessTransport", self.transport)

    def terminate(self, number: int = SIGKILL) -> None:
        """Send a signal that ends the child, and mark its exit as expected."""
        self.exit_expected = True
        self.signal(number)

    def signal(self, number: int) -> None:
        """Send a signal, unless the process has already exited."""
        try:
            self._process.signalProcess(number)
        except ProcessExitedAlready:
            self._logger.debug("{name} has already exited", name=self.name)

    @override
    def childDataReceived(self, childFD: int, data: bytes) -> None:
        lines = (self._unfinished.pop(childFD, b"") + data).split(b"\n")
        self._unfinished[childFD] = lines.pop()[-CHILD_LINE_CHARACTERS_MAX:]
        for line in lines:
            if childFD == STARTED_FD:
                self._on_status_line(line + b"\n")
            else:
                self._on_output_line(line)

    def _on_status_line(self, line: bytes) -> None:
        if line == STARTED and not self._has_started:
            self._has_started = True
            self.started.callback(None)

    def _on_output_line(self, line: bytes) -> None:
        text = line.decode("utf-8", "replace")[:CHILD_LINE_CHARACTERS_MAX].strip()
        if text:
            self._last_lines.append(text)
            self._logger.info("{name}: {text}", name=self.name, text=text)

    @override
    def processEnded(self, reason: Failure) -> None:
        for fd, rest in self._unfinished.items():
            if fd != STARTED_FD:
                self._on_output_line(rest)
        cause = reason.getErrorMessage()
        if not self.exit_expected:
            self._logger.error(
                "{name} exited unexpectedly: {how}", name=self.name, how=cause
            )
        # Fire ``ended`` first, so that the slot is free when ``started`` fails.
        self.ended.callback(None)
        if not self._has_started:
            self._has_started = True
            line = self._last_lines[0] if self._last_lines else cause
            if self.timed_out:
                line = f"it was not ready after {CHILD_START_SECONDS_MAX:g} s"
            self.started.errback(
                ApiError("unavailable", f"{self.name} did not start: {line}")
            )


@dataclass
class _ChildSlot:
    """The state of one replica across its successive child processes.

    :ivar child: the running child process, if any.
    :ivar start_cancelled: whether the replica was killed or stopped while starting.
    """

    child: ChildProtocol | None
    ended: Deferred[None]
    starting: bool = False
    start_cancelled: bool = False


class ChildProcessSupervisor:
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
        self._slots = {name: _ChildSlot(None, succeed(None)) for name in names}

    async def start_all(self) -> None:
        """Start all replicas concurrently.

        :raises cartnet.base.errors.ApiError: for the first replica that fails to start.
            A replica that is deliberately killed or stopped meanwhile is not a failure.
        """
        names = self.names  # More may be hosted during the wait.
        started = DeferredList([self.start(n) for n in names], consumeErrors=True)
        results: list[tuple[bool, Any]] = await started
        for name, (_, result) in zip(names, results, strict=True):
            if isinstance(result, Failure) and not self._slots[name].start_cancelled:
                result.raiseException()

    def stop(self) -> Deferred[None]:
        self._stopping = True
        stopped = [self._stop_one(p) for p in self._slots.values()]
        all_stopped = DeferredList([Deferred.fromCoroutine(each) for each in stopped])
        return all_stopped.addCallback(lambda _: None)

    async def _stop_one(self, slot: _ChildSlot) -> None:
        slot.start_cancelled = slot.starting
        child = slot.child
        if child is None:
            return
        child.terminate(SIGTERM)
        # The child limits its own shutdown to the same time, so this timer only kills a
        # child that hangs.
        kill_timer = self._clock.callLater(STOP_SECONDS_MAX, child.terminate)
        await observe(slot.ended)
        if kill_timer.active():
            kill_timer.cancel()

    def signal(self, number: int) -> None:
        """Send a signal to every child that has finished starting.

        A child that is still starting may not have installed its signal handlers yet.
        """
        for slot in self._slots.values():
            if slot.child is not None and not slot.starting:
                slot.child.signal(number)

    def host(self, group: Group, names: Sequence[str]) -> None:
        self._topology = self._topology.with_group(group)
        self.names = (*(n for n in self.names if not group.is_replica_name(n)), *names)
        self._slots = {
            name: self._slots.get(name) or _ChildSlot(None, succeed(None))
            for name in self.names
        }

    def status(self, name: str) -> Status | None:
        require_hosted(name, self.names)
        if self._slots[name].child is None:
            return not_alive(self._topology, name, "dead")
        return None

    def pid(self, name: str) -> int | None:
        """Return the id of the replica's process, or None if it is not running."""
        child = self._slots[name].child
        return None if child is None else child._process.pid

    def kill(self, name: str) -> Deferred[None]:
        return Deferred.fromCoroutine(self._kill(name))

    async def _kill(self, name: str) -> None:
        require_hosted(name, self.names)
        slot = self._slots[name]
        if slot.child is None:
            raise ApiError("conflict", f"{name} is dead already")
        slot.start_cancelled = slot.starting
        await self._kill_child(slot)

    def start(self, name: str) -> Deferred[None]:
        return Deferred.fromCoroutine(self._start(name))

    async def _start(self, name: str) -> None:
        require_hosted(name, self.names)
        slot = self._slots[name]
        if slot.starting:
            raise ApiError("conflict", f"{name} is being started already")
        if slot.child is not None:
            raise ApiError("conflict", f"{name} is already running")
        slot.starting, slot.start_cancelled = True, False
        try:
            await observe(slot.ended)
            child = self._spawn(name, slot)
            start_timer = self._clock.callLater(
                CHILD_START_SECONDS_MAX, self._on_start_timeout, child
            )
            try:
                await child.started
            finally:
                if start_timer.active():
                    start_timer.cancel()
        finally:
            slot.starting = False
        self._logger.info("{name} is started", name=name)

    def restart(self, name: str) -> Deferred[None]:
        return Deferred.fromCoroutine(self._restart(name))

    async def _restart(self, name: str) -> None:
        require_hosted(name, self.names)
        slot = self._slots[name]
        if slot.child is not None:
            await self._kill_child(slot)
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
        if self._slots[name].child is None:
            raise ApiError("conflict", f"{name} is dead")

    # --- Processes -------------------------------------------------------------------

    def _spawn(self, name: str, slot: _ChildSlot) -> ChildProtocol:
        if self._stopping:
            raise ApiError("unavailable", "this process is stopping")
        child = ChildProtocol(name, self._logger)
        arguments = list(self._command(name))
        self._processes.spawnProcess(
            child,
            arguments[0],
            arguments,
            env={**os.environ, SUPERVISED: "1"},
            childFDs={0: "w", 1: "r", 2: "r", STARTED_FD: "r"},
        )
        slot.child, slot.ended = child, child.ended

        def on_ended(_: None) -> None:
            assert slot.child is child
            slot.child = None

        # This must be the first callback, so that later ones find the slot free.
        child.ended.addCallback(on_ended)
        return child

    def _on_start_timeout(self, child: ChildProtocol) -> None:
        self._logger.error(
            "{name} did not start in time, and is being killed", name=child.name
        )
        child.timed_out = True
        child.terminate()

    async def _kill_child(self, slot: _ChildSlot) -> None:
        assert slot.child is not None
        self._logger.info("{name} is killed", name=slot.child.name)
        slot.child.terminate()
        await observe(slot.ended)
