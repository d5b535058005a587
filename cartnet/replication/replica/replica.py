"""A running replica, which owns its database, Raft node, port and handler."""

from collections.abc import Callable
from typing import Any, Final, cast

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import Deferred, DeferredList, DeferredLock, succeed
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.interfaces import IListeningPort
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.escapes import describe_exception
from cartnet.base.limits import DRAIN_SECONDS_MAX, PROPOSAL_BYTES_MAX, TICK_SECONDS
from cartnet.replication.objects.commands import Command, TimestampedCommand
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.store import ClientProcess, Store, Versions
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.messages import (
    Dispute,
    Heartbeat,
    HeartbeatReply,
    PeerMessage,
    Upgrade,
)
from cartnet.replication.raft.raft import Raft
from cartnet.replication.replica.backup_source import BackupSource
from cartnet.replication.replica.bootstrap_guard import FindWitness
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.fault_gate import FaultGate
from cartnet.replication.replica.inbound_connection import InboundConnection
from cartnet.replication.replica.interfaces import Caller, RequestHandler
from cartnet.replication.replica.listener import Listener, listen_on
from cartnet.replication.replica.log_time import LogTime
from cartnet.replication.replica.older_clients import is_backup
from cartnet.replication.replica.scrubber import (
    diagnose,
    is_disk_error,
    is_unexplained,
    requires_quarantine,
)
from cartnet.replication.replica.startup import ReplicaComponents, build_components
from cartnet.replication.replica.status import Heartbeat as HeartbeatResponse
from cartnet.replication.replica.status import Status
from cartnet.replication.replica.ticker import Ticker
from cartnet.replication.rpc.arguments import (
    AddReplica,
    Arguments,
    HoldLog,
    ReadCopy,
    ReadLog,
    RemoveReplica,
    Supervise,
    TakeCopy,
)
from cartnet.replication.rpc.call_table import CallTable
from cartnet.replication.rpc.handshake import Identity, PeerNotReady
from cartnet.replication.rpc.requests import Request
from cartnet.replication.storage.digest import is_damage
from cartnet.replication.storage.open_files import FileLostError
from cartnet.replication.storage.owner import StartError
from cartnet.replication.storage.snapshot import READER_TOO_OLD
from cartnet.replication.storage.storage import RecoveredState, Storage
from cartnet.replication.storage.syncs import SyncFailed
from cartnet.replication.storage.transaction import AppliedAdmission

REPORT_TICKS: Final = 20
"""The interval at which a replica checks that its files are still there, and whether to
log changes in its peers' state.
"""


_encode = msgspec.json.Encoder().encode

type HandlerFactory = Callable[[Store, Callable[[Failure], None]], RequestHandler]
"""Creates a group's request handler from its store and a fatal-error callback."""


class Replica:
    """One run (incarnation) of a replica, from its start until it stops or crashes.

    An instance cannot be restarted. The supervisor creates a new one.

    :ivar restart_at_once: whether the supervisor should restart the failed replica at
        once.
    :ivar restart_later: whether the supervisor should restart it after a delay.
    :ivar must_quarantine: whether to quarantine (move aside) the database file when the
        replica stops.
    :ivar has_lost_files: whether the replica's files disappeared while in use, in this
        run or an earlier one.
    :ivar waits: a description of what its start is waiting for, if anything.
    :ivar failed: fires with the reason when the replica has to stop by itself.
    :ivar gate: the fault-injection switch that can pause or isolate the replica.
    :ivar atomic_checkout: see :class:`~cartnet.replication.objects.store.Store`.
    """

    atomic_checkout = False

    def __init__(
        self,
        config: ReplicaConfig,
        environment: Environment,
        storage: Storage,
        calls: CallTable,
        make_handler: HandlerFactory,
        supervise: Callable[[Supervise], Deferred[object]],
        scrub_lock: DeferredLock,
        logger: Logger,
        ended: Callable[[], None] = lambda: None,
        started: Callable[[], None] | None = None,
        gate: FaultGate | None = None,
        find_witness: FindWitness = lambda: succeed(None),
        has_lost_files: bool = False,
    ) -> None:
        """
        :param calls: describes the application's calls.
        :param make_handler: creates the request handler for this kind of group.
        :param supervise: forwards a ``supervise`` request to this process's supervisor.
        :param scrub_lock: ensures that only one replica per process scrubs (checks its
            tables for damage) at a time.
        :param ended: called when the replica ends, to stop its clients of other groups.
        :param started: called once the replica is running.
        :param gate: the fault-injection switch that the replica's environment and its
            clients of other groups use, if any.
        :param find_witness: asks the other groups whether this group once had data. It
            is called before this group is bootstrapped.
        """
        self.config = config
        self.name = config.name
        self.group = config.group
        self.failed: Deferred[Any] = Deferred()
        self.restart_at_once = self.restart_later = self.must_quarantine = False
        self.has_lost_files = has_lost_files
        self.waits: str | None = None
        self.gate = (
            gate
            if gate is not None
            else FaultGate(self.name, environment.clock, logger)
        )
        self._environment = environment
        self._storage = storage
        self._decode_arguments = calls.decode_arguments
        self._calls_at_any_format = calls.at_any_format
        self._backup_source = BackupSource(storage, environment.clock, self.on_failure)
        self._supervise = supervise
        self._find_witness = find_witness
        self._scrub_lock = scrub_lock
        self._logger = logger
        self._on_ended = ended
        self._on_started = started
        self._identity = config.identity(environment.token_bytes(8).hex())
        members = len(config.group.members)
        self._log_time = LogTime(members, environment.uptime, environment.wall, logger)
        self._port: IListeningPort | None = None
        self._components: ReplicaComponents | None = None
        self._ended = False
        self._is_elected = False
        self._is_serving = False
        self._ticks_unreported = 0
        self._ticker = Ticker(
            environment.real_clock, TICK_SECONDS, self._tick, self.on_failure
        )
        self._handler = make_handler(self, self.on_failure)
        self._listener = Listener(
            self,
            calls,
            environment,
            logger,
            config.request_timeout,
            self.gate,
            lambda: storage.minimum_version,
        )

    # --- life cycle -----------------------------------------------------------------

    @property
    def term(self) -> int:
        """The current term, for log lines; 0 until the database is open."""
        return self._components.driver.raft.term if self._components is not None else 0

    @property
    def raft(self) -> Raft | None:
        """The Raft node, for inspection; None until the database is open."""
        return self._components.driver.raft if self._components is not None else None

    def claim(self) -> None:
        """Lock the database and bind the port, synchronously.

        :raises StartError: the database cannot be locked, or the port cannot be bound.
        """
        self._storage.claim()
        try:
            self.listen()
        except StartError:
            self._storage.crash()
            raise

    def listen(self) -> None:
        """Bind the port.

        :raises StartError: the address cannot be bound.
        """
        self._port = listen_on(
            self._environment.network,
            self.name,
            self.config.address,
            self._listener.factory,
        )

    def start(self) -> Deferred[None]:
        """Open the database and join the group. Fails if the file is unusable."""
        opened: Deferred[None] = self._storage.open().addCallback(self._on_opened)
        return opened.addErrback(self._on_open_failed)

    def _on_open_failed(self, reason: Failure) -> Any:
        """Handle a database that could not be opened.

        If a restart may help, the replica is reported as failed. Otherwise the error is
        passed to the caller of :meth:`start`.
        """
        if self._ended:
            return None
        is_storage_error = is_damage(reason.value) or is_disk_error(reason)
        if reason.check(StartError) or not (
            is_storage_error or self._storage.scans.is_unverified
        ):
            return reason
        self.on_failure(reason)
        return None

    def _on_opened(self, recovered: RecoveredState) -> None:
        if self._ended:
            return
        components = self._components = build_components(
            recovered,
            self.config,
            self._environment,
            self._storage,
            self,
            self._identity,
            lambda: self._listener.connection_count,
            self._scrub_lock,
            self._logger,
            self._find_witness,
            has_lost_files=self.has_lost_files,
        )
        self._logger.info(
            "recovered: log {first}..{last}, applied {applied}",
            first=recovered.base_index + 1,
            last=recovered.last_index,
            applied=recovered.applied_index,
        )
        self._listener.older_clients.disconnect_shut_out()
        components.driver.resume()
        components.guard.start()
        components.sessions.start()
        self.on_membership_changed()
        self._ticker.start()
        components.scrubber.start()
        if self._on_started is not None:
            self._on_started()

    def crash(self) -> Deferred[None]:
        """Stop as if by SIGKILL: nothing is sent or written after this returns."""
        self._cut_off()
        ended = DeferredList([self._close_port(), self._storage.crash()])
        # Release the queued events, which now find the replica stopped.
        self.gate.open()
        return ended.addCallback(self._quarantine_if_needed)

    def _cut_off(self) -> None:
        # Abort the connections first, so that stopping the rest sends no replies.
        self._listener.abort()
        if self._components is not None:
            self._components.sessions.abort()
        self._end()

    def _quarantine_if_needed(self, _: object) -> None:
        if not self.must_quarantine:
            return
        try:
            quarantined = self._storage.files.quarantine()
        except OSError as error:
            self._logger.error(
                "could not quarantine the database ({why}): move it away "
                "before starting this replica",
                why=error.strerror,
            )
        else:
            if quarantined is not None:
                self._logger.warn(
                    "the database was moved to {path}", path=str(quarantined)
                )

    def drain(self) -> Deferred[None]:
        """Reject new requests, and fire when those in flight have finished."""
        self.gate.open()
        return self._listener.drain()

    def stop(self, *, hand_over: bool = True) -> Deferred[None]:
        """Stop gracefully: finish requests, transfer leadership, then close."""
        return Deferred.fromCoroutine(self._stop(hand_over))

    async def _stop(self, hand_over: bool) -> None:
        # A caller that started the drain earlier has already waited for it.
        if not self._listener.draining:
            drained = self.drain()
            drained.addTimeout(DRAIN_SECONDS_MAX, self._environment.clock)
            drained.addErrback(lambda failure: failure.trap(DeferredTimeoutError))
            await drained
        if self._components is not None and hand_over:
            await self._components.leadership.resign()
        self._end()
        await self._close_port()
        await self._listener.close()
        if self._components is not None:
            self._components.sessions.close()
        await self._storage.close()
        self._logger.info("stopped")

    def _end(self) -> None:
        self._ended = True
        if self._components is not None:
            self._components.driver.stop()
            self._components.guard.stop()
            self._components.scrubber.stop()
        self._backup_source.stop()
        self._ticker.stop()
        self._handler.stop()
        self._on_ended()

    def _close_port(self) -> Deferred[None]:
        port, self._port = self._port, None
        if port is None:
            return succeed(None)
        stopped = port.stopListening()
        return stopped if stopped is not None else succeed(None)

    def _tick(self, count: int) -> None:
        components = self._open_components
        components.driver.tick(count)
        components.reconfiguration.tick()
        components.sessions.tick()
        self._ticks_unreported += count
        if self._ticks_unreported >= REPORT_TICKS:
            ticks, self._ticks_unreported = self._ticks_unreported, 0
            components.reporter.log_lags()
            components.reporter.log_lost_files(ticks)
            components.guard.tick()
            try:
                self._storage.files.check()
            except FileLostError:
                self.has_lost_files = True
                self.on_failure(Failure())

    @property
    def _open_components(self) -> ReplicaComponents:
        assert self._components is not None, "the database is not open yet"
        return self._components

    # --- the Store interface, used by the request handler ---------------------------

    @property
    def is_leader(self) -> bool:
        components = self._components
        return (
            components is not None
            and components.driver.raft.may_serve
            and components.upgrader.has_served_minimum
        )

    @property
    def leader(self) -> str | None:
        return (
            self._components.driver.raft.leader
            if self._components is not None
            else None
        )

    @property
    def version(self) -> int:
        components = self._components
        return versions.FIRST if components is None else components.upgrader.version

    def versions(self) -> Versions:
        minimum, older = self._storage.minimum_version, self._listener.older_clients
        return Versions(
            self.version, minimum, older.list_active(), older.seconds_without_any()
        )

    def require_version(self, version: int) -> Deferred[None]:
        """See :meth:`cartnet.replication.objects.store.Store.require_version`."""
        assert version <= self.version, "the group is upgraded before its clients"
        entry = msgspec.Raw(_encode(Upgrade(version, required=True)))
        return self._require_served_format().driver.propose(entry)

    def confirm_new(self) -> Deferred[None]:
        """See :meth:`cartnet.replication.objects.store.Store.confirm_new`."""
        return Deferred.fromCoroutine(self._require_running().guard.confirm_new())

    def now(self) -> int:
        return self._log_time.now()

    def report_clock_skew(self, seconds: int) -> None:
        self._open_components.reporter.ahead_seconds = seconds

    def propose(self, command: Command) -> Deferred[CommandResult]:
        """See :meth:`cartnet.replication.objects.store.Store.propose`."""
        payload = _encode(TimestampedCommand(self._log_time.now(), command))
        if len(payload) > PROPOSAL_BYTES_MAX:
            raise ApiError(
                "too_large",
                f"the command has {len(payload)} bytes, but the limit is "
                f"{PROPOSAL_BYTES_MAX}",
            )
        return self._require_upgraded().driver.propose(msgspec.Raw(payload))

    def read[T](
        self, query: Callable[[Tables], T], *, stale: bool = False
    ) -> Deferred[T]:
        """See :meth:`cartnet.replication.objects.store.Store.read`."""
        if stale:
            return self._require_served_format().driver.read_applied(query)
        return self._require_upgraded().driver.read(query)

    def read_at_any_format[T](self, query: Callable[[Tables], T]) -> Deferred[T]:
        """See :meth:`cartnet.replication.objects.store.Store.read_at_any_format`."""
        return self._require_running().driver.read_applied(query)

    def _require_running(self) -> ReplicaComponents:
        if self._components is None or self._ended:
            raise ApiError("unavailable", f"{self.name} is starting or stopping")
        return self._components

    def _require_served_format(self) -> ReplicaComponents:
        components = self._require_running()
        if not components.upgrader.has_served_format:
            raise self._not_upgraded_error()
        return components

    def _require_upgraded(self) -> ReplicaComponents:
        """Return the components, unless this replica must finish an upgrade first.

        Its format must be recent enough to be served. A leader must also have shut out
        the releases before the previous one.
        """
        components = self._require_served_format()
        upgrader = components.upgrader
        if not upgrader.has_served_minimum and components.driver.raft.is_leader:
            raise self._not_upgraded_error()
        return components

    def _not_upgraded_error(self) -> ApiError:
        return ApiError(
            "unavailable",
            f"{self.name} is not serving yet: it waits for a leader of its group to "
            "bring its tables up to date",
        )

    # --- the DriverCallbacks interface ----------------------------------------------

    def send(self, voter: str, message: PeerMessage) -> None:
        if type(message) is Heartbeat:
            message = replace(message, clock_ms=self._log_time.now_ms)
        elif type(message) is HeartbeatReply:
            message = replace(message, clock_ms=self._log_time.wall_ms)
        self._open_components.sessions.peers.send(voter, message)

    def on_applied(self, index: int) -> None:
        if self._open_components.upgrader.has_served_format:
            self._handler.on_applied(index)

    def on_snapshot_installed(self, last_index: int, founders: dict[str, str]) -> None:
        self._open_components.sessions.on_snapshot_installed(last_index, founders)

    def on_version(self, version: int) -> None:
        self._open_components.sessions.on_version(version)
        self._listener.older_clients.disconnect_shut_out()
        self._update_serving()

    def on_file_admitted(self, admitted: AppliedAdmission) -> None:
        self._open_components.sessions.on_file_admitted(admitted)
        self._open_components.reconfiguration.publish()

    def on_membership_changed(self) -> None:
        components = self._open_components
        self._log_time.set_voters(components.driver.raft.voters)
        components.sessions.on_membership_changed()
        components.reconfiguration.publish()

    def on_role_changed(self) -> None:
        self._open_components.reporter.log_role()
        if self.leader is not None:
            # From now on the group can store data.
            self._storage.files.write_data_marker().addErrback(self.on_failure)

    def on_serving_changed(self, may_serve: bool) -> None:
        components = self._open_components
        components.reporter.log_serving(may_serve)
        self._is_elected = may_serve
        self._update_serving()
        if may_serve:
            components.upgrader.tick()
        else:
            components.leadership.on_step_down()

    def _update_serving(self) -> None:
        """Tell the handler when this replica starts or ceases to accept commands."""
        upgrader = self._open_components.upgrader
        is_serving = self._is_elected and upgrader.has_served_minimum
        if is_serving == self._is_serving:
            return
        self._is_serving = is_serving
        if is_serving:
            self._handler.on_elected()
        else:
            self._handler.on_step_down()

    def on_dispute_changed(self, dispute: Dispute | None) -> None:
        self._open_components.reporter.log_dispute(dispute)

    def not_leader_error(self) -> ApiError:
        return self._open_components.leadership.not_leader_error()

    def on_failure(self, reason: Failure) -> None:
        """Stop this replica, because of a violated invariant or a disk error."""
        if self._ended:
            return
        if self._storage.scans.is_unverified and is_unexplained(reason):
            # Damaged rows may have caused the error, which would then recur at every
            # start.
            self._logger.error(
                "checking the tables for damage after the error {why}",
                why=describe_exception(reason.value),
            )
            self._cut_off()
            diagnose(reason, self._storage.scans.scrub_after_failure(), self._fail)
        else:
            self._fail(reason)

    def _fail(self, reason: Failure) -> None:
        if requires_quarantine(reason):
            self.restart_at_once = self.must_quarantine = True
            self._logger.error(
                "this replica discards its database and rebuilds: {why}",
                why=reason.value,
            )
        elif reason.check(SyncFailed):
            self.must_quarantine = True
            self._logger.error(
                "this replica stops: {why}; its database can no longer be "
                "trusted and is quarantined; start it once the disk is "
                "repaired",
                why=reason.value,
            )
        elif is_disk_error(reason):
            self.restart_later = True
            self._logger.error(
                "this replica stops: disk error: {why}; it will reopen its "
                "database automatically",
                why=reason.value,
            )
        else:
            self._logger.failure("this replica stops: {why}", reason, why=reason.value)
        self._end()
        self.failed.callback(reason)

    # --- the Responder interface, used by the listener -------------------------------

    @property
    def secrets(self) -> tuple[bytes, ...]:
        return self.config.secrets

    def identity(self) -> Identity:
        components = self._components
        return self._identity if components is None else components.sessions.identity()

    def rejection_reason(self, identity: Identity) -> str | None:
        """Return the reason to reject a connection that claims ``identity``, or None.

        :raises PeerNotReady: the database is not open yet.
        """
        if identity.purpose != "peer":
            return None
        if self._components is None:
            raise PeerNotReady(f"{self.name} is still reading its database file")
        return self._components.sessions.rejection_reason(identity)

    def on_inbound_peer(self, identity: Identity) -> None:
        self._open_components.sessions.on_inbound_peer(identity)

    def on_peer_message(self, sender: str, message: PeerMessage) -> None:
        components = self._open_components
        if type(message) is Heartbeat and message.clock_ms:
            self._log_time.on_leader_clock(message.clock_ms)
        elif (
            type(message) is HeartbeatReply
            and message.clock_ms
            and sender in components.driver.raft.voters
        ):
            self._log_time.on_follower_clock(sender, message.clock_ms)
        components.sessions.on_peer_message(sender, message)

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        client = caller.client if isinstance(caller, InboundConnection) else None
        speaks = versions.NEWEST if client is None else client.speaks
        is_too_old = self._listener.older_clients.is_shut_out(speaks)
        # Other clients are disconnected instead, since a resent write may have applied.
        if is_too_old and client and is_backup(client) and request.call != "heartbeat":
            raise ApiError("conflict", READER_TOO_OLD)
        match request.call:
            case "status" | "heartbeat":
                self._decode_arguments(
                    request.call, request.args, trusted=caller.trusted
                )
                build_response = (
                    self.status if request.call == "status" else self._heartbeat
                )
                return succeed(build_response())
            case "supervise":
                if not caller.trusted:
                    raise ApiError(
                        "forbidden",
                        "only the cluster's own processes may make this call",
                    )
                arguments = self._decode_arguments(
                    "supervise", request.args, trusted=True
                )
                return self._supervise(cast("Supervise", arguments))
            case "take_copy" | "read_copy" | "read_log" | "hold_log":
                if not caller.trusted:
                    raise ApiError(
                        "forbidden",
                        "only the cluster's own processes may make this call",
                    )
                decoded = self._decode_arguments(
                    request.call, request.args, trusted=True
                )
                return self._handle_backup_call(decoded, speaks)
            case "members" | "add_replica" | "remove_replica":
                return self._handle_membership_call(
                    self._decode_arguments(
                        request.call, request.args, trusted=caller.trusted
                    )
                )
            case name if name in self._calls_at_any_format:
                self._require_running()
                return self._handler.call(request, caller)
            case _:
                self._require_served_format()
                return self._handler.call(request, caller)

    def _handle_membership_call(self, arguments: Arguments) -> Deferred[Any]:
        if not isinstance(arguments, AddReplica | RemoveReplica):
            return succeed(self._require_running().reconfiguration.members())
        reconfiguration = self._require_served_format().reconfiguration
        if isinstance(arguments, AddReplica):
            return reconfiguration.add(arguments.name, arguments.address)
        return reconfiguration.remove(arguments.name)

    def _handle_backup_call(self, arguments: Arguments, speaks: int) -> Deferred[Any]:
        components = self._require_served_format()
        driver = components.driver
        if isinstance(arguments, HoldLog):
            driver.holds.hold(arguments.reader, arguments.after)
            return succeed({})
        if isinstance(arguments, ReadLog):
            epoch = components.reconfiguration.epoch
            return Deferred.fromCoroutine(driver.read_log(arguments.after, epoch))
        assert isinstance(arguments, TakeCopy)
        if isinstance(arguments, ReadCopy):
            return succeed(self._backup_source.read(arguments.copy, arguments.part))
        # Do a linearizable read first, so that the copy has every acknowledged write.
        barrier: Deferred[Any] = driver.read(lambda _: None)
        return barrier.addCallback(
            lambda _: self._backup_source.take(arguments.copy, speaks)
        )

    def _heartbeat(self) -> HeartbeatResponse:
        if self._components is None or self.gate.state != "alive":
            return HeartbeatResponse(self.name)
        return self._components.reporter.heartbeat()

    # --- the HostedReplica interface, used by the supervisor -------------------------

    def transfer(self, target: str) -> None:
        """Start a graceful transfer of leadership to ``target``.

        See the Raft dissertation, 3.10.

        :raises ApiError: ``not_leader``, or ``unavailable`` if the target is
            disconnected or does not vote.
        """
        self._require_running().leadership.transfer(target)

    def list_refused_clients(self) -> tuple[ClientProcess, ...]:
        return self._listener.older_clients.list_refused()

    def status(self) -> Status:
        state = self.gate.state
        if self._components is None or state != "alive":
            address, waits = self.config.address, self.waits
            if waits is not None:
                state = "dead"
            return Status(
                self.name,
                address,
                self.group.name,
                state,
                speaks=versions.NEWEST,
                waits=waits,
            )
        return self._components.reporter.status()
