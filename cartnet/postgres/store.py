"""The store of a group in PostgreSQL, where each command is one transaction."""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Final, TypeVar

from psycopg import Error, errors
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.task import deferLater
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import DATABASE_RETRY_SECONDS, DATABASE_TRIES_MAX
from cartnet.postgres.command_runner import Applying
from cartnet.postgres.connection import Connection, Lost
from cartnet.postgres.heartbeat import beat
from cartnet.postgres.restores import UncheckedServer
from cartnet.postgres.transaction import READ, TIDY, WRITE, Transaction
from cartnet.replication.objects.group import time_at
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.commands import (
    BeginCheckout,
    CancelOrder,
    CloseSession,
    ConfirmPayment,
    ConfirmRefund,
    ExpireOrder,
    KeyedCommand,
    NoteAhead,
)
from cartnet.shop.machines.inventory_commands import (
    CreateToken,
    ImportItems,
    PutStaff,
    RemoveToken,
    SetStock,
    StageItems,
)
from cartnet.shop.machines.shard import OrderCommand
from cartnet.shop.orders import rules as orders

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.logger import Logger

    from cartnet.base.environment import Seams
    from cartnet.config.shop import Terms
    from cartnet.postgres.connections import Connections, Job
    from cartnet.replication.cluster import topology as groups
    from cartnet.replication.objects.machine import Answer
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines.commands import Command

T = TypeVar("T")

_IN_THE_WAY: Final = (
    errors.SerializationFailure,
    errors.DeadlockDetected,
    errors.UniqueViolation,
)
"""Errors from losing a race with another transaction. A retry sees its changes."""


class DatabaseStore:
    """One group's store. Every process can write to it, so each acts as a leader.

    :ivar name: the name of this process, for the logs.
    """

    settles = True
    leads = True
    version = versions.NEWEST

    def __init__(
        self,
        name: str,
        group: groups.Group,
        topology: groups.Topology,
        connections: Connections,
        seams: Seams,
        request_timeout: float,
        changed: Callable[[groups.Group], None],
        logger: Logger,
        terms: Terms,
    ) -> None:
        """:param request_timeout: seconds for which to keep reconnecting before a
            request fails.
        :param on_change: called with each group that a command has changed.
        :param terms: the terms of sale that are recorded in each order.
        """
        self.name = name
        self.group = group
        self._topology = topology
        self._applying = Applying(group, topology.inventory, terms)
        self._connections = connections
        self._clock = seams.clock
        self._request_timeout = request_timeout
        self._changed = changed
        self._logger = logger

    @property
    def leader(self) -> str | None:
        return self.name if self._connections.reachable else None

    @property
    def trouble(self) -> str | None:
        """The reason why the database does not accept writes, or None if it does."""
        return self._connections.trouble

    def now(self) -> int:
        return self._connections.now()

    def ahead(self, seconds: int) -> None:
        """Do nothing: all processes use the database's clock, so there is no skew."""

    def propose(self, command: Command) -> Deferred[Answer]:
        """See :meth:`cartnet.replication.objects.store.Store.propose`."""
        again = _repeatable(command)
        asked = self._asked(partial(self._transact, command), again=again, writes=True)
        return asked.addCallback(self._proposed, command)

    def _proposed(self, answer: Answer, command: Command) -> Answer:
        self._changed(self.group)
        if isinstance(command, BeginCheckout | OrderCommand | ExpireOrder):
            self._changed(self._topology.inventory)  # The stock or the feed changed.
        return answer

    def read(self, query: Callable[[Tables], T], *, stale: bool = False) -> Deferred[T]:
        """Run a query on a consistent snapshot. Reads are never stale here."""
        return self._asked(partial(self._query, query), again=True, writes=False)

    def _asked(
        self,
        job: Job[T],
        *,
        again: bool,
        writes: bool,
    ) -> Deferred[T]:
        """Run a job with retries, and time out even if the job itself hangs."""

        def translate(outcome: T | Failure, _: float) -> T | Failure:
            if isinstance(outcome, Failure) and outcome.check(CancelledError):
                raise (_unknown() if writes else _unavailable()) from None
            return outcome

        asked = Deferred.fromCoroutine(self._ask(job, again=again, writes=writes))
        return asked.addTimeout(
            self._request_timeout + 1, self._clock, onTimeoutCancel=translate
        )

    async def _ask(self, job: Job[T], *, again: bool, writes: bool) -> T:
        """Run a job, and retry on a new connection if its connection is lost.

        :param idempotent: whether the job is safe to repeat after a commit whose
            outcome is unknown.
        """
        deadline = self._clock.seconds() + self._request_timeout
        unknown = False
        while True:
            try:
                result = await self._connections.use(job, writes=writes)
            except Lost as lost:
                self._connections.reachable = False
                unknown = unknown or lost.unknown
                late = self._clock.seconds() >= deadline
                if unknown and (late or not again):
                    raise _unknown() from None
                if late:
                    raise _unavailable() from None
                await deferLater(self._clock, DATABASE_RETRY_SECONDS)
            except Refused:
                if unknown:
                    # The first attempt may have committed and caused this rejection.
                    raise _unknown() from None
                raise
            except Error as error:
                # For example, the disk is full or an administrator cancelled the query.
                self._logger.warn("the database says: {error}", error=error)
                if unknown:
                    raise _unknown() from None
                raise Refused(
                    "unavailable", "the database refuses it; the log here says why"
                ) from None
            else:
                self._connections.reachable = True
                if unknown and result == accounts.UNAUTHENTICATED:
                    raise _unknown()  # The session may have ended after the commit.
                return result

    async def tidy(self) -> None:
        """Expire a batch of sessions, idempotency keys and unpaid orders.

        Several processes may do this at the same time.
        """
        await self._asked(self._forget, again=True, writes=True)
        if self.group.kind == "shard":
            now = self.now()
            unpaid = await self.read(lambda t: orders.returning(t, time_at(t, now)))
            for each in unpaid:
                with suppress(Refused):  # The next clean-up tries again.
                    await self.propose(ExpireOrder(each.order))

    # --- jobs that run on a connection -----------------------------------------------

    async def _query(self, query: Callable[[Tables], T], connection: Connection) -> T:
        def act(transaction: Transaction) -> T:
            return query(self._applying.objects(transaction, self.now()))

        return await self._run(READ, act, connection)

    async def _transact(self, command: Command, connection: Connection) -> Answer:
        def act(transaction: Transaction) -> Answer:
            return self._applying.apply(command, self.now(), transaction)

        while True:
            with suppress(UncheckedServer):
                return await self._run(WRITE, act, connection)
            try:
                await beat(self._topology, self._logger, connection)
            except Lost as lost:
                raise Lost(str(lost)) from None  # The command has not run yet.

    async def _run(
        self, begin: bytes, act: Callable[[Transaction], T], connection: Connection
    ) -> T:
        last: Error | None = None
        for _ in range(DATABASE_TRIES_MAX):
            try:
                return await Transaction(begin).run(connection, act)
            except _IN_THE_WAY as error:
                last = error
            except errors.LockNotAvailable:
                raise Refused(
                    "unavailable", "another transaction is in the way: try again"
                ) from None
        self._logger.warn("others are always quicker: {error}", error=last)
        raise Refused("overloaded", "others are always quicker here: try again")

    async def _forget(self, connection: Connection) -> None:
        def act(transaction: Transaction) -> None:
            now = self.now()
            objects = self._applying.objects(transaction, now)
            accounts.forget_ended(objects, now)
            idempotency.forget_lapsed(objects, now)
            objects.flush()

        await self._connections.look_at_clock(connection)
        # A key that is reused meanwhile causes a conflict, so it is not deleted.
        with suppress(*_IN_THE_WAY, errors.LockNotAvailable):
            await Transaction(TIDY).run(connection, act)


def _repeatable(command: Command) -> bool:
    """Return whether a command is safe to propose a second time."""
    if isinstance(command, CloseSession | RemoveToken | NoteAhead | SetStock):
        return False
    # A repeat is recognised by its idempotency key, its order, or the random id of its
    # session, token or import.
    once = (
        CancelOrder
        | ConfirmPayment
        | ConfirmRefund
        | CreateToken
        | StageItems
        | ImportItems
        | PutStaff
    )
    return not isinstance(command, KeyedCommand) or (
        command.key is not None or isinstance(command, once)
    )


def _unknown() -> Refused:
    return Refused(
        "timeout",
        "the database has not said whether it was done; the same key finds out",
    )


def _unavailable() -> Refused:
    return Refused("unavailable", "the database cannot be reached: try again")


if TYPE_CHECKING:
    _store: type[Store] = DatabaseStore
