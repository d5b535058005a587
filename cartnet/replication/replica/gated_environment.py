"""Wraps a replica's clock, disk and network so that injected faults affect them.

The code that uses the wrapped environment is unaware of the fault gate, which pauses or
isolates the replica. Inbound connections are not wrapped here. The listener applies the
gate to them itself, because a supervisor's connection must bypass it.
"""

# ruff: noqa: N802, N803, A002 - the names are those of Twisted's interfaces.

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any, override

from twisted.internet.defer import Deferred
from twisted.internet.error import AlreadyCalled, AlreadyCancelled
from twisted.internet.interfaces import (
    IDelayedCall,
    IProtocolFactory,
    IReactorTime,
    IStreamClientEndpoint,
    IStreamServerEndpoint,
)
from twisted.protocols.policies import ProtocolWrapper, WrappingFactory
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.base.environment import Disk, Environment, Network, Worker
from cartnet.replication.replica.fault_gate import FaultGate
from cartnet.replication.rpc.direct_write import DirectWriter, WriteBatcher


def apply_gate(environment: Environment, gate: FaultGate) -> Environment:
    """Return a copy of the environment whose events all pass through ``gate``."""

    def in_thread(function: Callable[..., Any], *args: Any) -> Deferred[Any]:
        return environment.in_thread(function, *args).addBoth(gate.delay_result)

    return replace(
        environment,
        clock=GatedClock(environment.clock, gate),
        real_clock=GatedClock(environment.real_clock, gate),
        network=GatedNetwork(environment.network, gate),
        disk=GatedDisk(environment.disk, gate),
        in_thread=in_thread,
    )


# --- time ----------------------------------------------------------------------------


@implementer(IDelayedCall)
class _GatedTimer:
    """A delayed call that does not fire while the replica is paused."""

    __slots__ = ("_action", "_clock", "_due", "_inactive_error", "_inner")

    def __init__(
        self, clock: GatedClock, delay: float, action: Callable[[], object]
    ) -> None:
        self._clock = clock
        self._action = action
        self._inactive_error: type[AlreadyCalled] | type[AlreadyCancelled] | None = None
        self._schedule(delay)

    def _schedule(self, delay: float) -> None:
        inner = self._clock.inner
        self._due = inner.seconds() + delay
        self._inner: IDelayedCall | None = inner.callLater(delay, self._fire)

    def _fire(self) -> None:
        self._inner = None  # It refers to this timer, and the cycle would be garbage.
        if self._clock.gate.frozen:
            self._clock.overdue.append(self)
            return
        self._inactive_error = AlreadyCalled
        self._action()

    def rearm(self) -> None:
        """Reschedule the call after a pause. If it is overdue, it fires at once."""
        if self.active():
            self._inner = self._clock.inner.callLater(
                max(0.0, self._due - self._clock.inner.seconds()), self._fire
            )

    def getTime(self) -> float:
        return self._due

    def cancel(self) -> None:
        self._require_active()
        self._inactive_error = AlreadyCancelled
        if self._inner is not None:
            self._inner.cancel()

    def delay(self, secondsLater: float) -> None:
        self.reset(self._due + secondsLater - self._clock.inner.seconds())

    def reset(self, secondsFromNow: float) -> None:
        self._require_active()
        if self._inner is None:
            self._due = self._clock.inner.seconds() + secondsFromNow
        else:
            self._inner.cancel()
            self._schedule(secondsFromNow)

    def active(self) -> bool:
        return self._inactive_error is None

    def _require_active(self) -> None:
        if self._inactive_error is not None:
            raise self._inactive_error


@implementer(IReactorTime)
class GatedClock:
    """A clock whose time keeps passing during a pause, but whose timers wait.

    :ivar overdue: the timers that became due during the pause.
    """

    def __init__(self, inner: IReactorTime, gate: FaultGate) -> None:
        self.inner = inner
        self.gate = gate
        self.overdue: list[_GatedTimer] = []
        self.seconds = inner.seconds
        gate.on_resume(self._rearm)

    def callLater(
        self, delay: float, callable: Callable[..., object], *args: object, **kw: object
    ) -> IDelayedCall:
        if args or kw:
            return _GatedTimer(self, delay, lambda: callable(*args, **kw))
        return _GatedTimer(self, delay, callable)

    def getDelayedCalls(self) -> Sequence[IDelayedCall]:
        raise NotImplementedError(
            "this clock wrapper does not support getDelayedCalls()"
        )

    def _rearm(self) -> None:
        overdue, self.overdue = self.overdue, []
        for timer in sorted(overdue, key=_GatedTimer.getTime):
            timer.rearm()


# --- disk ----------------------------------------------------------------------------


class GatedDisk:
    """A disk whose results are delayed while the replica is paused.

    A job that has started runs to its end, as a system call would after SIGSTOP.
    """

    def __init__(self, disk: Disk, gate: FaultGate) -> None:
        self._disk = disk
        self._gate = gate

    def open(self, path: Path, *, read_only: bool) -> Worker:
        return _GatedWorker(self._disk.open(path, read_only=read_only), self._gate)

    def open_scratch(self, path: Path) -> Worker:
        return _GatedWorker(self._disk.open_scratch(path), self._gate)

    def free_bytes(self, folder: Path) -> int:
        return self._disk.free_bytes(folder)

    def exists(self, path: Path) -> bool:
        return self._disk.exists(path)

    def remove(self, path: Path) -> None:
        self._disk.remove(path)

    def replace(self, source: Path, target: Path) -> None:
        self._disk.replace(source, target)

    def inode(self, path: Path) -> tuple[int, int] | None:
        return self._disk.inode(path)

    def list_folder(self, folder: Path) -> list[str]:
        return self._disk.list_folder(folder)

    def create_marker(self, path: Path) -> None:
        self._disk.create_marker(path)

    def delete_marker(self, path: Path) -> None:
        self._disk.delete_marker(path)

    def write_join_marker(self, path: Path, epoch: int) -> None:
        self._disk.write_join_marker(path, epoch)

    def read_join_marker(self, path: Path) -> int | None:
        return self._disk.read_join_marker(path)

    def yield_to_threads(self) -> None:
        self._disk.yield_to_threads()


class _GatedWorker:
    def __init__(self, worker: Worker, gate: FaultGate) -> None:
        self._worker = worker
        self._gate = gate

    def run(self, job: Callable[[Any], Any]) -> Deferred[Any]:
        return self._worker.run(job).addBoth(self._gate.delay_result)

    def interrupt(self) -> None:
        self._worker.interrupt()

    def close(self) -> Deferred[None]:
        return self._worker.close()


# --- network -------------------------------------------------------------------------


class GatedNetwork:
    """A network whose outbound connections obey the gate.

    A connection that has dropped data has lost its line framing, so it is aborted when
    the isolation ends. Its owner then reconnects.
    """

    def __init__(self, network: Network, gate: FaultGate) -> None:
        self._network = network
        self.gate = gate
        # An ordered set: aborting in a fixed order keeps simulations deterministic.
        self.connections: dict[_GatedConnection, None] = {}
        self.batcher = WriteBatcher()
        gate.on_heal(self._abort_lossy)

    def client(self, address: str) -> IStreamClientEndpoint:
        return _GatedEndpoint(self._network.client(address), self)

    def server(self, address: str) -> IStreamServerEndpoint:
        return self._network.server(address)

    def _abort_lossy(self) -> None:
        for connection in list(self.connections):
            if connection.lossy:
                connection.abortConnection()


@implementer(IStreamClientEndpoint)
class _GatedEndpoint:
    def __init__(self, endpoint: IStreamClientEndpoint, network: GatedNetwork) -> None:
        self._endpoint = endpoint
        self._network = network

    def connect(self, protocolFactory: IProtocolFactory) -> Deferred[Any]:
        gate = self._network.gate
        factory = _GatedFactory(protocolFactory, self._network)
        connecting: Deferred[Any] = self._endpoint.connect(factory)
        connecting.addBoth(gate.delay_result)
        return connecting.addCallback(lambda connection: connection.wrappedProtocol)


class _GatedFactory(WrappingFactory):
    noisy = False

    def __init__(self, factory: IProtocolFactory, network: GatedNetwork) -> None:
        super().__init__(factory)
        self.network = network

    @override
    def buildProtocol(self, addr: Any) -> _GatedConnection:
        protocol = self.wrappedFactory.buildProtocol(addr)
        assert protocol is not None, "a client factory must build a protocol"
        return _GatedConnection(self, protocol)


class _GatedConnection(ProtocolWrapper):
    """An outbound connection that fault injection can pause or cut off."""

    def __init__(self, factory: Any, protocol: Any) -> None:
        super().__init__(factory, protocol)
        self.lossy = False
        self._network = factory.network
        self._gate = factory.network.gate
        self._stream: Any = None

    def abortConnection(self) -> None:
        self._network.batcher.drop(self._writer)
        self._stream.abortConnection()

    @override
    def loseConnection(self) -> None:
        self._network.batcher.flush()
        super().loseConnection()

    @override
    def makeConnection(self, transport: Any) -> None:
        self._stream = transport
        eager = getattr(self.wrappedProtocol, "eager", False)
        writer = self._writer = DirectWriter(transport)
        self._send = (
            writer.write if eager else partial(self._network.batcher.write, writer)
        )
        self._network.connections[self] = None
        self._gate.run_or_queue(super().makeConnection, transport)

    def setTcpNoDelay(self, enabled: bool) -> None:
        # A connection made and lost during a pause has no socket when it is reported.
        if self in self._network.connections:
            self._stream.setTcpNoDelay(enabled)

    def setTcpKeepAlive(self, enabled: bool) -> None:
        if self in self._network.connections:
            self._stream.setTcpKeepAlive(enabled)

    @override
    def dataReceived(self, data: bytes) -> None:
        gate = self._gate
        if not gate.is_closed:
            self.wrappedProtocol.dataReceived(data)
        elif gate.paused:
            # Stop reading while the replica is paused.
            self._stream.pauseProducing()
            gate.run_or_queue(self._resume_reading, data)
        else:
            self.lossy = True

    def _resume_reading(self, data: bytes) -> None:
        if self in self._network.connections:
            self._stream.resumeProducing()
        if self._gate.isolated:
            self.lossy = True
        else:
            self.wrappedProtocol.dataReceived(data)

    @override
    def write(self, data: bytes) -> None:
        if not self._gate.is_closed:
            self._send(data)
        else:
            self._gate.run_or_queue(self._write, data)

    def _write(self, data: bytes) -> None:
        if self._gate.isolated:
            self.lossy = True
        else:
            self._send(data)

    @override
    def connectionLost(self, reason: Failure | None = None) -> None:
        self._network.connections.pop(self, None)
        self._gate.run_or_queue(super().connectionLost, reason)
