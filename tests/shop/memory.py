"""An in-memory group: a list as the log, and the real state machine on each member.

Switches inject faults: no leader, a leader that does not know it was replaced, delayed
or lost entries, lost results and lagging members. ``tests/shop/test_memory.py`` checks
that it keeps the contract of :class:`~cartnet.replication.objects.store.Store`.
"""

import hashlib
import itertools
from collections.abc import Callable
from dataclasses import dataclass, field
from random import Random
from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred, execute, fail, succeed
from twisted.internet.task import Clock
from twisted.logger import Logger, LogPublisher

from cartnet.base import versions
from cartnet.base.environment import Disk, Environment, Network
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import with_timeout
from cartnet.replication.cluster.topology import Group, Kind, group_of_addresses
from cartnet.replication.objects.commands import Command, TimestampedCommand
from cartnet.replication.objects.group import require_version
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.store import Versions
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import RequestHandler
from cartnet.replication.storage import apply
from cartnet.shop.assembly.machines import machine_for
from tests.databases import machine_cursor

EPOCH = 1_700_000_000
PROPOSAL_SECONDS_MAX = 3.0
NULL = msgspec.Raw(b"null")


def counting_bytes() -> Callable[[int], bytes]:
    """Return a source of bytes that differ between calls, but not between runs.

    Each byte is a decimal digit, so that names made of 26 letters differ too.
    """
    counter = itertools.count(1)
    return lambda count: bytes(map(int, f"{next(counter):0{count}}"))


def memory_seams(clock: Clock, token_bytes: Callable[[int], bytes]) -> Environment:
    """Return an environment without network, disk or threads."""
    return Environment(
        clock=cast(Any, clock),
        real_clock=cast(Any, clock),
        uptime=clock,
        # The wall clock is a year ahead, to show that sessions and keys use only log
        # time.
        wall=lambda: EPOCH + clock.seconds() + 366 * 86_400,
        is_low_on_descriptors=lambda: False,
        random=Random(7),
        token_bytes=token_bytes,
        network=cast("Network", None),
        disk=cast("Disk", None),
        in_thread=execute,
    )


def quiet() -> Logger:
    """Return a logger that discards its events."""
    return Logger(observer=LogPublisher())


class FastHasher:
    """A fast, insecure password hasher for tests."""

    dummy_password = "nobody's password"
    dummy = f"fast$00${hashlib.sha256(b'00' + dummy_password.encode()).hexdigest()}"

    def __init__(self) -> None:
        self.verified: list[str] = []

    def hash(self, password: str, salt: bytes) -> str:
        digest = hashlib.sha256(salt.hex().encode() + password.encode()).hexdigest()
        return f"fast${salt.hex()}${digest}"

    def verify(self, password_hash: str, password: str) -> bool:
        self.verified.append(password_hash)
        _, _, rest = password_hash.partition("$")
        salt, _, digest = rest.partition("$")
        return hashlib.sha256(salt.encode() + password.encode()).hexdigest() == digest


@dataclass
class _Proposal:
    """A proposal that is not committed yet."""

    member: MemoryLog
    payload: bytes
    answer: Deferred[CommandResult]


@dataclass
class MemoryGroup:
    """A group that commits entries at once, or when the test releases them.

    :ivar leader: The name of the leader, or None.
    :ivar holds: While true, proposals wait for :meth:`commit` or :meth:`lose`.
    :ivar answers_lost: The number of upcoming proposals that are applied but never get
        their result.
    :ivar version: Its format version; see :mod:`cartnet.base.versions`.
    """

    name: str
    kind: Kind
    clock: Clock
    size: int = 3
    leader: str | None = None
    holds: bool = False
    answers_lost: int = 0
    version: int = versions.NEWEST
    entries: list[bytes] = field(default_factory=list)
    waiting: list[_Proposal] = field(default_factory=list)

    def __post_init__(self) -> None:
        addresses = tuple(f"127.0.0.1:{5005 + at}" for at in range(self.size))
        self.group: Group = group_of_addresses(self.name, self.kind, addresses)
        self.members = {name: MemoryLog(self, name) for name in self.group.names}

    def elect(self, name: str | None, *, unnoticed: bool = False) -> None:
        """Make a member the leader, or leave the group without one.

        With ``unnoticed``, the previous leader still believes that it leads.
        """
        former = None if self.leader is None else self.members[self.leader]
        self.leader = name
        if former is not None and unnoticed:
            former.is_stale_leader = True
        elif former is not None:
            former.step_down()
        if name is not None:
            leader = self.members[name]
            leader.lagging = False
            self._append(NULL)
            leader.is_stale_leader = False
            leader.begin()

    def upgrade(self, version: int) -> None:
        """Move every member to a newer format version."""
        self.version = version
        for member in self.members.values():
            apply.migrate(member._tables, version)
            member._tables.flush()
        self._append(NULL)

    def commit(self, count: int | None = None) -> None:
        """Commit the waiting proposals, oldest first."""
        ready = self.waiting[:count]
        del self.waiting[: len(ready)]
        for proposal in ready:
            self._decide(proposal)

    def lose(self) -> None:
        """Drop the waiting proposals, as if another leader had overwritten them."""
        lost, self.waiting = self.waiting, []
        for proposal in lost:
            if not proposal.answer.called:
                proposal.answer.errback(ApiError("unavailable", "not done"))

    def propose(self, member: MemoryLog, command: Command) -> Deferred[CommandResult]:
        if self.leader != member.name:
            if member.is_stale_leader:
                # The member wrongly believes that it leads, so the entry never commits.
                return fail(ApiError("unavailable", "not done"))
            return fail(self.not_leader_error())
        payload = msgspec.json.encode(TimestampedCommand(member.now(), command))
        proposal = _Proposal(member, payload, Deferred())
        if self.holds:
            self.waiting.append(proposal)
        else:
            self._decide(proposal)
        late = ApiError("timeout", "the outcome is unknown")
        clock = cast(Any, self.clock)
        return with_timeout(clock, PROPOSAL_SECONDS_MAX, proposal.answer, lambda: late)

    def not_leader_error(self) -> ApiError:
        leader = self.leader and self.group.member(self.leader).address
        return ApiError("not_leader", "ask the leader", {"leader": leader})

    def query[T](self, query: Callable[[Tables], T]) -> T:
        """Run a query against the committed state."""
        names = [name for name, log in self.members.items() if not log.lagging]
        return query(Tables(self.members[names[0]].cursor))

    def _decide(self, proposal: _Proposal) -> None:
        result = self._append(msgspec.Raw(proposal.payload), proposal.member)
        if self.answers_lost > 0:
            self.answers_lost -= 1
        elif not proposal.answer.called:
            proposal.answer.callback(cast("CommandResult", result))

    def _append(
        self, payload: msgspec.Raw, proposer: MemoryLog | None = None
    ) -> CommandResult | None:
        self.entries.append(bytes(payload))
        result = None
        for log in self.members.values():
            if not log.lagging:
                applied = log.catch_up()
                if log is proposer:
                    result = applied
        return result


class MemoryLog:
    """A member of a :class:`MemoryGroup`. It implements ``Store``.

    :ivar lagging: While true, it applies no new entries.
    :ivar reads_hang: While true, reads never complete.
    :ivar is_stale_leader: Whether it wrongly believes that it is the leader.
    """

    atomic_checkout = False

    def __init__(self, memory: MemoryGroup, name: str) -> None:
        self.memory = memory
        self.name = name
        self.lagging = False
        self.is_stale_leader = False
        self.reads = 0
        self.read_error: Exception | None = None
        self.reads_hang = False
        self.calls: list[RequestHandler | Any] = []
        self._index = 0
        self._machine = machine_for(memory.kind)
        self.cursor: Any = machine_cursor(self._machine.kinds, memory.version)
        self._tables = Tables(self.cursor)
        if memory.version >= versions.OLDEST_SERVED:
            require_version(self._tables, versions.OLDEST_SERVED)
            self._tables.flush()

    @property
    def version(self) -> int:
        return self.memory.version

    @property
    def group(self) -> Group:
        return self.memory.group

    @property
    def is_leader(self) -> bool:
        return self.is_stale_leader or self.memory.leader == self.name

    @property
    def leader(self) -> str | None:
        return self.name if self.is_stale_leader else self.memory.leader

    def versions(self) -> Versions:
        return Versions(self.version)

    def require_version(self, version: int) -> Deferred[None]:
        """Record the version at once in every member, even in a lagging one."""
        for member in self.memory.members.values():
            require_version(member._tables, version)
            member._tables.flush()
        return succeed(None)

    def confirm_new(self) -> Deferred[None]:
        return succeed(None)

    def now(self) -> int:
        return EPOCH + int(self.memory.clock.seconds())

    def report_clock_skew(self, seconds: int) -> None:
        """Do nothing, because this fake reports no status."""

    def propose(self, command: Command) -> Deferred[CommandResult]:
        return self.memory.propose(self, command)

    def read[T](
        self, query: Callable[[Tables], T], *, stale: bool = False
    ) -> Deferred[T]:
        self.reads += 1
        if self.read_error is not None:
            return fail(self.read_error)
        if self.reads_hang:
            return Deferred()
        if not stale:
            if self.is_stale_leader:
                return fail(ApiError("unavailable", "no majority"))
            if not self.is_leader:
                return fail(self.memory.not_leader_error())
        tables = Tables(self.cursor)
        tables.notes = dict(self._tables.notes)  # A read from the cache sees them too.
        return execute(query, tables)

    def read_at_any_format[T](self, query: Callable[[Tables], T]) -> Deferred[T]:
        return self.read(query, stale=True)

    def catch_up(self) -> CommandResult | None:
        """Apply all committed entries, and return the last one's result."""
        self.lagging = False
        result = None
        while self._index < len(self.memory.entries):
            payload = self.memory.entries[self._index]
            self._index += 1
            if payload != bytes(NULL):
                self.cursor.execute("SAVEPOINT entry")
                result = self._machine.apply(self._tables, self._index, payload)
                self._tables.flush()
                self.cursor.execute("RELEASE entry")
            for calls in self.calls:
                calls.on_applied(self._index)
        return result

    def begin(self) -> None:
        for calls in self.calls:
            calls.on_elected()

    def step_down(self) -> None:
        """Learn that another member is the leader, and step down."""
        self.is_stale_leader = False
        for calls in self.calls:
            calls.on_step_down()
