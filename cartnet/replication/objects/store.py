"""The interface between request handlers and a storage engine.

Handlers submit commands and queries, without knowing whether Raft or PostgreSQL
executes them.
"""

from collections.abc import Callable
from typing import Protocol

import msgspec
lazy from twisted.internet.defer import Deferred

from cartnet.replication.cluster.topology import Group
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables


class ClientProcess(msgspec.Struct, frozen=True):
    """A process of the cluster that is connected to one of a group's members.

    :ivar name: The name that it gave in its handshake, such as ``console``.
    :ivar speaks: The newest format version that its release supports.
    """

    name: str
    host: str
    speaks: int


class Versions(msgspec.Struct, frozen=True):
    """The format versions of a group and of its clients, as one member knows them.

    :ivar minimum: The format version that every client must support; 0 if no such
        requirement is known.
    :ivar older_clients: The connected processes that run an older release.
    :ivar seconds_without_older: For how long the member has run without any of them.
    """

    version: int
    minimum: int = 0
    older_clients: tuple[ClientProcess, ...] = ()
    seconds_without_older: int = 0


class Store(Protocol):
    """This process's access to one group's state.

    Commands are atomic, totally ordered, and durable once acknowledged. Several
    processes may serve a group, and its leader accepts the commands.
    """

    @property
    def name(self) -> str:
        """This member's name, such as ``s1r0``."""

    @property
    def group(self) -> Group: ...

    @property
    def is_leader(self) -> bool:
        """Whether this member accepts commands."""

    @property
    def leader(self) -> str | None:
        """The name of the leader, if it is known."""

    @property
    def version(self) -> int:
        """The format version that all members are known to support.

        No call or leader's task runs while it is below ``versions.OLDEST_SERVED``.
        """

    @property
    def atomic_checkout(self) -> bool:
        """Whether a whole checkout runs as one atomic command, instead of as a saga."""

    def versions(self) -> Versions:
        """Return the format versions of the group and of this member's clients."""

    def require_version(self, version: int) -> Deferred[None]:
        """Permanently reject all processes that do not support a format version.

        The group must already have reached that version. Repeating the call has no
        effect. Fails like :meth:`propose`.
        """

    def confirm_new(self) -> Deferred[None]:
        """Fire once it is known that this group is new, and has not just lost its data.

        The Deferred may not fire until the operator intervenes. Only the leader may
        call this.
        """

    def now(self) -> int:
        """Return the timestamp that a command proposed now would get, in Unix seconds.

        Use this instead of the wall clock, which can jump, in any time check that must
        agree with the state machine.
        """

    def report_clock_skew(self, seconds: int) -> None:
        """Publish how far the replicated clock is ahead of real time, as a metric."""

    def propose(self, command: Command) -> Deferred[CommandResult]:
        """Timestamp a command with :meth:`now`, then commit and apply it.

        Fires with the state machine's result once the command is committed. Fails with
        :class:`~cartnet.base.errors.ApiError`. After ``timeout`` the outcome is
        unknown. After ``not_leader`` (whose detail ``leader`` is an address or null),
        ``overloaded``, ``too_large`` or ``unavailable``, the command was not applied.
        """

    def read[T](
        self, query: Callable[[Tables], T], *, stale: bool = False
    ) -> Deferred[T]:
        """Run a query that sees every command acknowledged before this call.

        A ``stale`` query instead runs at once on this member's current state. Fails
        with :class:`~cartnet.base.errors.ApiError`: ``not_leader``, ``unavailable`` or
        ``overloaded``.
        """

    def read_at_any_format[T](self, query: Callable[[Tables], T]) -> Deferred[T]:
        """Run a stale query, even if the tables' format is too old to be served.

        The query must work on the tables of every format version.
        """
