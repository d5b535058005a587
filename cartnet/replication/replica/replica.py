"""A running replica, which owns its database, Raft node, port and handler."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, TypeAlias, TypeVar, cast

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import Deferred, DeferredList, succeed
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import (
    DRAIN_SECONDS_MAX,
    PROPOSAL_BYTES_MAX,
    REPORT_TICKS,
    TICK_SECONDS,
)
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.messages import Heartbeat, HeartbeatReply
from cartnet.replication.replica.backup_source import Copies
from cartnet.replication.replica.fault_gate import Gate
from cartnet.replication.replica.listener import Listener, take_port
from cartnet.replication.replica.log_time import LogTime
from cartnet.replication.replica.scrubber import (
    condemns_file,
    explain,
    is_disk_trouble,
    is_unexplained,
)
from cartnet.replication.replica.startup import Parts, recover
from cartnet.replication.replica.status import Heartbeat as Pulse
from cartnet.replication.replica.status import Status
from cartnet.replication.replica.ticker import Ticker
from cartnet.replication.rpc.handshake import NotYet
from cartnet.replication.storage.digest import is_damage
from cartnet.replication.storage.owner import StartError
from cartnet.replication.storage.syncs import SyncFailed
from cartnet.shop.api.arguments import AddReplica, ReadCopy, RemoveReplica
from cartnet.shop.api.definitions import decode_arguments
from cartnet.shop.machines.commands import Command, Stamped

if TYPE_CHECKING:
    from twisted.internet.defer import DeferredLock
    from twisted.internet.interfaces import IListeningPort
    from twisted.logger import Logger

    from cartnet.base.environment import Seams
    from cartnet.replication.client.group import GroupClient
    from cartnet.replication.objects.machine import Answer
    from cartnet.replication.objects.store import Store
    from cartnet.replication.raft.messages import Dispute, PeerMessage
    from cartnet.replication.raft.raft import Raft
    from cartnet.replication.replica.config import Membership
    from cartnet.replication.replica.interfaces import Caller, Calls
    from cartnet.replication.rpc.handshake import Identity
    from cartnet.replication.rpc.requests import Request
    from cartnet.replication.storage.storage import Recovered, Storage
    from cartnet.replication.storage.transaction import Admitted
    from cartnet.shop.api.arguments import Arguments, Supervise, TakeCopy

T = TypeVar("T")

_encode = msgspec.json.Encoder().encode

MakeCalls: TypeAlias = "Callable[[Store, Callable[[Failure], None]], Calls]"
"""Creates a group's request handler from its store and a fatal-error callback."""


class Replica:
    """One incarnation of a replica: claimed, started, then stopped or crashed.

    An instance cannot be restarted. The supervisor creates a new one.

    :ivar restart_at_once: after a failure, the supervisor should restart it at once.
    :ivar restart_later: after a failure, it should be restarted after a delay.
    :ivar must_quarantine: its database is quarantined when it ends.
    :ivar waits: a description of what its start is waiting for, if anything.
    :ivar failed: fires with the reason when the replica has to stop by itself.
    :ivar gate: the fault gate, which can pause or isolate it.
    :ivar settles: see :class:`~cartnet.replication.objects.store.Store`.
    """

    settles = False

    def __init__(
        self,
        membership: Membership,
        seams: Seams,
        storage: Storage,
        make_calls: MakeCalls,
        supervise: Callable[[Supervise], Deferred[object]],
        recounts: DeferredLock,
        logger: Logger,
        clients: tuple[GroupClient, ...] = (),
        started: Callable[[], None] | None = None,
        gate: Gate | None = None,
    ) -> None:
        """:param make_handler: creates the request handler for this kind of group.
        :param supervise: forwards a ``supervise`` request to this process's supervisor.
        :param scrub_lock: ensures that only one replica per process scrubs at a time.
        :param clients: its clients of other groups, which are stopped with it.
        :param started: called once the replica is running.
        :param gate: the fault gate that the environment and ``clients`` use, if any.
        """
        self.membership = membership
        self.name = membership.name
        self.group = membership.group
        self.failed: Deferred[Any] = Deferred()
        self.begins_anew = self.tries_again = self.file_is_lost = False
        self.waits: str | None = None
        self.gate = gate if gate is not None else Gate(self.name, seams.clock, logger)
        self._seams = seams
        self._storage = storage
        self._copies = Copies(storage, seams.clock)
        self._supervise = supervise
        self._recounts = recounts
        self._logger = logger
        self._clients = clients
        self._started = started
        self._identity = membership.identity(seams.token_bytes(8).hex())
        members = len(membership.group.members)
        self._log_time = LogTime(members, seams.uptime, seams.wall, logger)
        self._port: IListeningPort | None = None
        self._parts: Parts | None = None
        self._ended = False
        self._ticks_unreported = 0
        self._ticker = Ticker(seams.clock, TICK_SECONDS, self._tick, self.failed_by)
        self._calls = make_calls(self, self.failed_by)
        self._listener = Listener(
            self, seams, logger, membership.request_timeout, self.gate
        )

    # --- life cycle -----------------------------------------------------------------

    @property
    def term(self) -> int:
        """The current term, for log lines; 0 until the database is open."""
        return self._parts.driver.raft.term if self._parts is not None else 0

    @property
    def raft(self) -> Raft | None:
        """The Raft node, for inspection; None until the database is open."""
        return self._parts.driver.raft if self._parts is not None else None

    def claim(self) -> None:
        """Lock the database and bind the port, synchronously.

        :raises StartError: either is unavailable.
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
        self._port = take_port(
            self._seams.network,
            self.name,
            self.membership.address,
            self._listener.factory,
        )

    def start(self) -> Deferred[None]:
        """Open the database and join the group. Fails if the file is unusable."""
        opened: Deferred[None] = self._storage.open().addCallback(self._recovered)
        return opened.addErrback(self._unfit)

    def _unfit(self, reason: Failure) -> Any:
        """Fail the replica if a restart may help, and otherwise fail the start."""
        if self._ended:
            return None
        known = is_damage(reason.value) or is_disk_trouble(reason)
        if reason.check(StartError) or not (known or self._storage.unchecked):
            return reason
        self.failed_by(reason)
        return None

    def _recovered(self, recovered: Recovered) -> None:
        if self._ended:
            return
        parts = self._parts = recover(
            recovered,
            self.membership,
            self._seams,
            self._storage,
            self,
            self._identity,
            lambda: self._listener.connections,
            self._recounts,
            self._logger,
        )
        self._logger.info(
            "recovered: log {first}..{last}, applied {applied}",
            first=recovered.base_index + 1,
            last=recovered.last_index,
            applied=recovered.applied_index,
        )
        parts.driver.resume()
        parts.meeting.start()
        self.regrouped()
        self._ticker.start()
        parts.scrubber.start()
        if self._started is not None:
            self._started()

    def crash(self) -> Deferred[None]:
        """Stop as if by SIGKILL: nothing is sent or written after this returns."""
        self._fall_silent()
        ended = DeferredList([self._close_port(), self._storage.crash()])
        # Release the queued events, which now find the replica stopped.
        self.gate.open()
        return ended.addCallback(self._crashed)

    def _fall_silent(self) -> None:
        # Abort the connections first, so that stopping the rest sends no replies.
        self._listener.abort()
        if self._parts is not None:
            self._parts.meeting.abort()
        self._end()

    def _crashed(self, _: object) -> None:
        if not self.file_is_lost:
            return
        try:
            aside = self._storage.set_aside()
        except OSError as error:
            self._logger.error(
                "the database could not be moved away ({why}): do so before this"
                " replica is started",
                why=error.strerror,
            )
        else:
            self._logger.warn("the database was moved to {path}", path=str(aside))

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
            drained.addTimeout(DRAIN_SECONDS_MAX, self._seams.clock)
            drained.addErrback(lambda failure: failure.trap(DeferredTimeoutError))
            await drained
        if self._parts is not None and hand_over:
            await self._parts.office.leave()
        self._end()
        await self._close_port()
        await self._listener.close()
        if self._parts is not None:
            self._parts.meeting.close()
        await self._storage.close()
        self._logger.info("stopped")

    def _end(self) -> None:
        self._ended = True
        if self._parts is not None:
            self._parts.driver.stop()
            self._parts.scrubber.stop()
        self._copies.stop()
        self._ticker.stop()
        self._calls.stop()
        for client in self._clients:
            client.stop()

    def _close_port(self) -> Deferred[None]:
        port, self._port = self._port, None
        if port is None:
            return succeed(None)
        stopped = port.stopListening()
        return stopped if stopped is not None else succeed(None)

    def _tick(self, count: int) -> None:
        parts = self._whole
        parts.driver.tick(count)
        parts.changing.tick()
        parts.meeting.tick()
        self._ticks_unreported += count
        if self._ticks_unreported >= REPORT_TICKS:
            ticks, self._ticks_unreported = self._ticks_unreported, 0
            parts.report.note_lags()
            parts.report.note_lost_files(ticks)

    @property
    def _whole(self) -> Parts:
        assert self._parts is not None, "nothing asks before its file has been read"
        return self._parts

    # --- the Store interface, used by the request handler ---------------------------

    @property
    def leads(self) -> bool:
        return self._parts is not None and self._parts.driver.raft.may_serve

    @property
    def leader(self) -> str | None:
        return self._parts.driver.raft.leader if self._parts is not None else None

    @property
    def version(self) -> int:
        parts = self._parts
        return versions.FIRST if parts is None else parts.upgrading.version

    def now(self) -> int:
        return self._log_time.now()

    def ahead(self, seconds: int) -> None:
        self._whole.report.ahead_seconds = seconds

    def propose(self, command: Command) -> Deferred[Answer]:
        """See :meth:`cartnet.replication.objects.store.Store.propose`."""
        payload = _encode(Stamped(self._log_time.now(), command))
        if len(payload) > PROPOSAL_BYTES_MAX:
            raise Refused(
                "too_large",
                f"a command of {len(payload)} bytes; at most {PROPOSAL_BYTES_MAX}",
            )
        return self._running().driver.propose(msgspec.Raw(payload))

    def read(self, query: Callable[[Tables], T], *, stale: bool = False) -> Deferred[T]:
        """See :meth:`cartnet.replication.objects.store.Store.read`."""
        driver = self._running().driver
        return driver.read_applied(query) if stale else driver.read(query)

    def _running(self) -> Parts:
        if self._parts is None or self._ended:
            raise Refused("unavailable", f"{self.name} is starting or stopping")
        return self._parts

    # --- the DriverCallbacks interface ----------------------------------------------

    def send(self, voter: str, message: PeerMessage) -> None:
        meeting = self._whole.meeting
        # Release 0.1.0 rejects unknown fields, so its members get no clock.
        if type(message) is Heartbeat and meeting.speaks(voter) > versions.FIRST:
            message = replace(message, clock_ms=self._log_time.now_ms)
        elif type(message) is HeartbeatReply and meeting.speaks(voter) > versions.FIRST:
            message = replace(message, clock_ms=self._log_time.wall_ms)
        meeting.peers.send(voter, message)

    def applied(self, index: int) -> None:
        self._calls.applied(index)

    def installed(self, last_index: int, founders: dict[str, str]) -> None:
        self._whole.meeting.installed(last_index, founders)

    def speaks(self, version: int) -> None:
        self._whole.meeting.upgraded(version)

    def file_admitted(self, admitted: Admitted) -> None:
        self._whole.meeting.file_admitted(admitted)
        self._whole.changing.tell()

    def regrouped(self) -> None:
        parts = self._whole
        self._log_time.regroup(parts.driver.raft.voters)
        parts.meeting.regrouped()
        parts.changing.tell()

    def standing(self) -> None:
        self._whole.report.standing()

    def may_serve(self, may: bool) -> None:
        parts = self._whole
        parts.report.may_serve(may)
        if may:
            self._calls.led()
        else:
            self._calls.deposed()
            parts.office.lost()

    def disputed(self, dispute: Dispute | None) -> None:
        self._whole.report.disputed(dispute)

    def not_leader(self) -> Refused:
        return self._whole.office.not_leader()

    def failed_by(self, reason: Failure) -> None:
        """Stop this incarnation, because of a violated invariant or a disk error."""
        if self._ended:
            return
        if self._storage.unchecked and is_unexplained(reason):
            # Damaged rows may be the cause, and would cause it again at every start.
            self._logger.error(
                "the tables are checked, after {why!r}", why=reason.value
            )
            self._fall_silent()
            explain(reason, self._storage.examine(), self._fail)
        else:
            self._fail(reason)

    def _fail(self, reason: Failure) -> None:
        if condemns_file(reason):
            self.begins_anew = self.file_is_lost = True
            self._logger.error("this replica begins anew: {why}", why=reason.value)
        elif reason.check(SyncFailed):
            self.file_is_lost = True
            self._logger.error(
                "this replica stops: {why}; nobody knows what is on its disk, so that"
                " its file is lost; start it once the disk is mended",
                why=reason.value,
            )
        elif is_disk_trouble(reason):
            self.tries_again = True
            self._logger.error(
                "this replica stops: its disk says {why}; it opens its file again by"
                " itself",
                why=reason.value,
            )
        else:
            self._logger.failure("this replica stops: {why}", reason, why=reason.value)
        self._end()
        self.failed.callback(reason)

    # --- the Responder interface, used by the listener -------------------------------

    @property
    def secrets(self) -> tuple[bytes, ...]:
        return self.membership.secrets

    def identity(self) -> Identity:
        parts = self._parts
        return self._identity if parts is None else parts.meeting.identity()

    def unwelcome(self, identity: Identity) -> str | None:
        """Return the reason to reject a connection that claims ``identity``, or None.

        :raises NotYet: the database is not open yet.
        """
        if identity.purpose != "peer":
            return None
        if self._parts is None:
            raise NotYet(f"{self.name} is still reading its file")
        return self._parts.meeting.unwelcome(identity)

    def peer_connected(self, identity: Identity) -> None:
        self._whole.meeting.peer_connected(identity)

    def peer_message(self, sender: str, message: PeerMessage) -> None:
        parts = self._whole
        if type(message) is Heartbeat and message.clock_ms:
            self._log_time.told(message.clock_ms)
        elif (
            type(message) is HeartbeatReply
            and message.clock_ms
            and sender in parts.driver.raft.voters
        ):
            self._log_time.heard(sender, message.clock_ms)
        parts.meeting.peer_message(sender, message)

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        match request.call:
            case "status" | "heartbeat":
                decode_arguments(request.call, request.args, trusted=caller.trusted)
                known = self.status if request.call == "status" else self._heartbeat
                return succeed(known())
            case "supervise":
                if not caller.trusted:
                    raise Refused("forbidden", "only for members of the cluster")
                asked = decode_arguments("supervise", request.args, trusted=True)
                return self._supervise(cast("Supervise", asked))
            case "take_copy" | "read_copy":
                if not caller.trusted:
                    raise Refused("forbidden", "only for members of the cluster")
                decoded = decode_arguments(request.call, request.args, trusted=True)
                return self._copy(cast("TakeCopy", decoded))
            case "members" | "add_replica" | "remove_replica":
                return self._members(
                    decode_arguments(request.call, request.args, trusted=caller.trusted)
                )
            case _:
                self._running()
                return self._calls.call(request, caller)

    def _members(self, asked: Arguments) -> Deferred[Any]:
        changing = self._running().changing
        if isinstance(asked, AddReplica):
            return changing.add(asked.name, asked.address)
        if isinstance(asked, RemoveReplica):
            return changing.remove(asked.name)
        return succeed(changing.seats())

    def _copy(self, asked: TakeCopy) -> Deferred[object]:
        driver = self._running().driver
        if isinstance(asked, ReadCopy):
            return succeed(self._copies.read(asked.copy, asked.part))
        # A linearizable read first, so that the copy has every acknowledged write.
        turn: Deferred[Any] = driver.read(lambda _: None)
        return turn.addCallback(lambda _: self._copies.take(asked.copy))

    def _heartbeat(self) -> Pulse:
        if self._parts is None or self.gate.state != "alive":
            return Pulse(self.name)
        return self._parts.report.heartbeat()

    # --- the HostedReplica interface, used by the supervisor -------------------------

    def transfer(self, target: str) -> None:
        """Start a graceful transfer of leadership to ``target`` (thesis 3.10).

        :raises Refused: ``not_leader``, or ``unavailable`` if the target is
            disconnected or does not vote.
        """
        self._running().office.transfer(target)

    def status(self) -> Status:
        """Return this replica's current status."""
        state = self.gate.state
        if self._parts is None or state != "alive":
            address, waits = self.membership.address, self.waits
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
        return self._parts.report.status()
