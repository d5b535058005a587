"""A supervisor that runs replicas in this process.

Killing a replica simulates a crash.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, Final

from msgspec import UNSET
from msgspec.structs import replace
from twisted.internet.defer import Deferred, DeferredList, maybeDeferred, succeed
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    DRAIN_SECONDS_MAX,
    LOG_LINES_DEFAULT,
    STOP_SECONDS_MAX,
    SUPERVISE_REPLY_SECONDS,
)
from cartnet.base.timeouts import observe
from cartnet.replication.cluster.topology import Group, Topology
from cartnet.replication.replica.fault_gate import FAULTS, Fault, require_chaos
from cartnet.replication.replica.status import Status, not_alive
from cartnet.supervisor.interfaces import (
    HostedReplica,
    ReadLog,
    require_hosted,
)

REOPEN_SECONDS_MIN: Final = 1.0
REOPEN_SECONDS_MAX: Final = 30.0
"""The bounds of the exponential backoff before a replica reopens its database after a
disk failure.
"""


_FAULTS: Final[dict[str, Fault]] = {fault: fault for fault in FAULTS}


@dataclass
class _ReplicaSlot:
    """The state of one replica across its successive incarnations.

    :ivar replica: the current incarnation, if any.
    :ivar ended: fires when the previous incarnation has released its resources.
    :ivar starting: whether a new incarnation is waiting for ``ended``.
    :ivar started: fires when the current incarnation has started, and fails if it is
        killed first.
    :ivar start_timer: the timer of a delayed start, if any.
    :ivar backoff: the length of the last start delay in seconds, and the time it ended.
    """

    replica: HostedReplica | None
    ended: Deferred[None]
    starting: bool = False
    started: Deferred[None] | None = None
    start_timer: IDelayedCall | None = None
    backoff: tuple[float, float] = (0.0, 0.0)

    @property
    def is_start_delayed(self) -> bool:
        """Whether the replica holds its lock, file and port but waits to start."""
        return self.start_timer is not None and self.start_timer.active()

    def cancel_delayed_start(self) -> None:
        if self.start_timer is not None and self.start_timer.active():
            self.start_timer.cancel()


class InProcessSupervisor:
    """Runs replicas in this process's reactor, creating them with ``make``.

    :ivar names: the hosted replicas, whether running or not.
    :ivar chaos: whether replicas may be paused and isolated.
    """

    def __init__(
        self,
        clock: IReactorTime,
        topology: Topology,
        names: Sequence[str],
        make: Callable[[str], HostedReplica],
        read_log: ReadLog,
        logger: Logger,
        on_empty: Callable[[str | None], None] | None = None,
        *,
        chaos: bool = False,
        add_health: Callable[[Status], Status] = lambda status: status,
        upload_now: Callable[[], float] | None = None,
    ) -> None:
        """Host the replicas ``names``, without starting them yet.

        :param on_empty: called whenever the last running replica is killed (with None)
            or fails (with the reason). A process that has no other open port exits
            then.
        :param add_health: adds process-wide health to a replica's status.
        :param upload_now: starts the next off-site upload, and returns the wall time.
        """
        self.names = tuple(names)
        self._clock = clock
        self._topology = topology
        self._make = make
        self._read_log = read_log
        self._logger = logger
        self._on_empty = on_empty
        self._add_health = add_health
        self._upload_now = upload_now
        self._drained: dict[str, Deferred[None]] = {}
        self.chaos = chaos
        self._stopping = False
        self._slots = {name: _ReplicaSlot(None, succeed(None)) for name in names}

    # --- Process start and shutdown --------------------------------------------------

    def claim(self) -> None:
        """Create every replica and claim its lock, file and port.

        :raises cartnet.replication.storage.StartError: if a claim fails. The replicas
            that were already claimed are released.
        """
        try:
            for name in self.names:
                replica = self._slots[name].replica = self._make(name)
                replica.claim()
        except Exception:
            for slot in self._slots.values():
                if slot.replica is not None:
                    self._crash(slot)
            raise

    async def start_claimed(self) -> None:
        """Start all claimed replicas concurrently.

        :raises Exception: the first replica's failure, after all starts have finished.
        """
        claimed = [
            (name, slot.replica)
            for name, slot in self._slots.items()
            if slot.replica is not None
        ]
        started = DeferredList(
            [maybeDeferred(self._run, name, replica) for name, replica in claimed],
            consumeErrors=True,
        )
        results: list[tuple[bool, Any]] = await started
        for _, result in results:
            if isinstance(result, Failure):
                result.raiseException()

    def stop(self) -> Deferred[None]:
        """Shut down all replicas gracefully, and crash any that take too long."""
        self._stopping = True
        return Deferred.fromCoroutine(self._stop())

    async def _stop(self) -> None:
        # Drain all before stopping any: an in-flight request may need the others.
        deadline = self._clock.seconds() + STOP_SECONDS_MAX
        running = [p.replica for p in self._slots.values() if p.replica is not None]
        drained = DeferredList(
            [replica.drain() for replica in running], consumeErrors=True
        )
        drained.addTimeout(DRAIN_SECONDS_MAX, self._clock)
        drained.addErrback(lambda failure: failure.trap(DeferredTimeoutError))
        await drained
        stopped = [
            self._stop_one(name, slot, deadline) for name, slot in self._slots.items()
        ]
        await DeferredList([Deferred.fromCoroutine(each) for each in stopped])

    async def _stop_one(self, name: str, slot: _ReplicaSlot, deadline: float) -> None:
        replica, slot.replica = slot.replica, None
        slot.cancel_delayed_start()
        try:
            if replica is None:
                stopping: Deferred[None] = observe(slot.ended)
            else:
                stopping = maybeDeferred(
                    replica.stop, hand_over=self._has_remote_peers(name)
                )
            seconds = max(0, deadline - self._clock.seconds())
            await stopping.addTimeout(seconds, self._clock)
        except Exception:
            self._logger.failure("{name} did not shut down gracefully", name=name)
            if replica is not None:
                maybeDeferred(replica.crash).addErrback(self._log_failure)

    def _has_remote_peers(self, name: str) -> bool:
        """Return whether another process runs a member of this replica's group."""
        return not {*self._topology.group_of(name).names} <= {*self.names}

    # --- One replica -----------------------------------------------------------------

    def host(self, group: Group, names: Sequence[str]) -> None:
        self._topology = self._topology.with_group(group)
        self.names = (*(n for n in self.names if not group.is_replica_name(n)), *names)
        self._slots = {
            name: self._slots.get(name) or _ReplicaSlot(None, succeed(None))
            for name in self.names
        }

    def status(self, name: str) -> Status | None:
        require_hosted(name, self.names)
        replica = self._slots[name].replica
        if replica is None:
            return not_alive(self._topology, name, "dead")
        refused = replica.list_refused_clients() or UNSET
        return self._add_health(replace(replica.status(), refused=refused))

    def kill(self, name: str) -> Deferred[None]:
        return Deferred.fromCoroutine(self._kill(name))

    async def _kill(self, name: str) -> None:
        slot = self._occupied_slot(name)
        self._logger.info("{name} is killed", name=name)
        self._crash(slot)
        self._notify_if_empty()
        await observe(slot.ended)

    def start(self, name: str) -> Deferred[None]:
        return Deferred.fromCoroutine(self._start(name))

    async def _start(self, name: str, wait_reason: str | None = None) -> None:
        """Start a replica. If there is a ``wait_reason``, back off first."""
        require_hosted(name, self.names)
        slot = self._slots[name]
        if slot.is_start_delayed:
            # An explicit start replaces a pending delayed start.
            self._crash(slot)
        if slot.replica is not None:
            raise ApiError("conflict", f"{name} is already running")
        if slot.starting:
            raise ApiError("conflict", f"{name} is being started already")
        if self._stopping:
            raise ApiError("unavailable", "this process is stopping")
        slot.starting = True
        try:
            # Two incarnations must never have the same file open.
            await observe(slot.ended)
            if self._stopping:
                raise ApiError("unavailable", "this process is stopping")
        finally:
            slot.starting = False
        replica: HostedReplica | None = None
        try:
            replica = slot.replica = self._make(name)
            replica.claim()
            replica.waits = wait_reason
            await self._start_and_wait(slot, replica, name)
        except Exception as error:
            if slot.replica is replica:
                if replica is not None:
                    self._crash(slot)
                self._logger.error("{name} did not start: {why}", name=name, why=error)
                self._notify_if_empty(f"{name} did not start: {error}")
            if isinstance(error, ApiError):
                raise
            raise ApiError("unavailable", f"{name} did not start: {error}") from error
        self._logger.info("{name} is started", name=name)

    def restart(self, name: str) -> Deferred[None]:
        return Deferred.fromCoroutine(self._restart(name))

    async def _restart(self, name: str) -> None:
        require_hosted(name, self.names)
        slot = self._slots[name]
        if slot.replica is not None:
            self._logger.info("{name} is killed, to be restarted", name=name)
            self._crash(slot)
        await self._start(name)

    def inject(self, fault: Fault, name: str) -> bool:
        require_chaos(self.chaos, fault)
        self._running_replica(name).gate.inject(fault)
        return True

    def transfer(self, name: str, target: str) -> bool:
        replica = self._running_replica(name)
        state = replica.status().state
        if state != "alive":
            raise ApiError("conflict", f"{name} is {state}")
        replica.transfer(target)
        return True

    def log_lines(self, name: str, lines: int) -> Deferred[list[str]]:
        require_hosted(name, self.names)
        return self._read_log(name, lines)

    def _running_replica(self, name: str) -> HostedReplica:
        require_hosted(name, self.names)
        slot = self._slots[name]
        if slot.replica is None or slot.is_start_delayed:
            raise ApiError("conflict", f"{name} is dead")
        return slot.replica

    # --- Requests from other processes -----------------------------------------------

    async def call(
        self,
        command: str,
        replica: str | None,
        via: str | None = None,
        target: str | None = None,
        lines: int = LOG_LINES_DEFAULT,
    ) -> object:
        """Handle a ``supervise`` call that another process sent to a replica's port.

        ``via`` is the replica whose port received the call. A command that would close
        that port is delayed briefly, so that the reply is sent first.

        :raises ApiError: ``bad_request`` for an invalid call, or the command's own
            error.
        """
        if replica is None:
            raise ApiError("bad_request", f"supervise {command} needs a replica's name")
        require_hosted(replica, self.names)
        match command:
            case "status":
                return self.status(replica)
            case "log":
                return {"lines": await self.log_lines(replica, lines)}
            case "drain":
                # Do not wait, because this request is itself one of those in flight.
                if replica not in self._drained:
                    self._drained[replica] = self._running_replica(replica).drain()
                return {"drained": self._drained[replica].called}
            case "upload" if self._upload_now is not None:
                return {"time": self._upload_now()}
            case "start" if via == replica:
                self._run_after_reply(lambda: self.start(replica))
            case "start":
                await self.start(replica)
            case "kill" if via == replica:
                self._occupied_slot(replica)
                self._run_after_reply(lambda: self.kill(replica))
            case "kill":
                await self.kill(replica)
            case "restart" if via == replica:
                self._occupied_slot(replica)
                self._run_after_reply(lambda: self.restart(replica))
            case "restart":
                await self.restart(replica)
            case "transfer" if target is not None:
                self.transfer(replica, target)
            case _ if (fault := _FAULTS.get(command)) is not None:
                self.inject(fault, replica)
            case _:
                raise ApiError("bad_request", f"supervise has no command {command}")
        return {"replica": replica}

    def _run_after_reply(self, action: Callable[[], Deferred[None]]) -> None:
        async def run_action() -> None:
            try:
                await action()
            except ApiError as error:
                self._logger.info("{message}", message=error.message)

        def on_timer() -> None:
            Deferred.fromCoroutine(run_action()).addErrback(self._log_failure)

        self._clock.callLater(SUPERVISE_REPLY_SECONDS, on_timer)

    # --- Incarnations ----------------------------------------------------------------

    def _occupied_slot(self, name: str) -> _ReplicaSlot:
        require_hosted(name, self.names)
        slot = self._slots[name]
        if slot.replica is None:
            raise ApiError("conflict", f"{name} is dead already")
        return slot

    def _run(self, name: str, replica: HostedReplica) -> Deferred[None]:
        def on_failed(reason: Any) -> None:
            slot = self._slots[name]
            if slot.replica is replica:
                is_exception = isinstance(reason, Failure)
                message = reason.getErrorMessage() if is_exception else reason
                stopped = f"{name} stopped itself: {message}"
                self._logger.error("{stopped}", stopped=stopped)
                self._crash(slot, stopped)
                if replica.restart_at_once:
                    self.start(name).addErrback(self._log_failure)
                elif replica.restart_later:
                    restarted = Deferred.fromCoroutine(self._start(name, str(message)))
                    restarted.addErrback(lambda failure: failure.trap(ApiError))
                else:
                    self._notify_if_empty(stopped)

        replica.failed.addBoth(on_failed)
        return replica.start()

    async def _start_and_wait(
        self, slot: _ReplicaSlot, replica: HostedReplica, name: str
    ) -> None:
        """Start the replica, and wait until it has started or is killed.

        This waits on ``slot.started`` instead of the Deferred from ``replica.start()``,
        which never fires if the replica is killed.

        :raises ApiError: ``unavailable`` if the replica is killed while starting.
        """
        slot.started = started = Deferred[None]()

        def on_started(result: Any) -> None:
            if not started.called:
                started.callback(result)

        def run() -> None:
            replica.waits = None
            self._run(name, replica).addBoth(on_started)

        if replica.waits is None:
            run()
        else:
            slot.start_timer = self._clock.callLater(self._next_backoff(slot), run)
        await started

    def _next_backoff(self, slot: _ReplicaSlot) -> float:
        """Return the next start delay: double the last one, if that was recent."""
        now = self._clock.seconds()
        seconds, until = slot.backoff
        seconds = 0.0 if now > until + REOPEN_SECONDS_MAX else 2 * seconds
        seconds = min(max(seconds, REOPEN_SECONDS_MIN), REOPEN_SECONDS_MAX)
        slot.backoff = seconds, now + seconds
        return seconds

    def _crash(
        self,
        slot: _ReplicaSlot,
        reason: str = "the replica was killed before it had finished starting",
    ) -> None:
        """Crash the running replica. ``slot.ended`` fires once its resources are freed.

        :param reason: the error message for a caller that is waiting for the replica to
            start.
        """
        slot.cancel_delayed_start()
        replica, slot.replica = slot.replica, None
        assert replica is not None
        slot.ended = maybeDeferred(replica.crash).addErrback(self._log_failure)
        # Do this after setting ``ended``: the caller may start a new incarnation at
        # once.
        if slot.started is not None and not slot.started.called:
            slot.started.errback(Failure(ApiError("unavailable", reason)))

    def _log_failure(self, failure: Failure) -> None:
        self._logger.failure(
            "unexpected error while stopping or restarting a replica", failure
        )

    def _notify_if_empty(self, reason: str | None = None) -> None:
        running = any(slot.replica is not None for slot in self._slots.values())
        if self._on_empty is not None and not running and not self._stopping:
            self._on_empty(reason)
