"""A non-blocking database connection, driven by the reactor.

psycopg opens the connection, and libpq implements the protocol. Statements are sent in
pipeline mode, so a batch of them costs one round trip.
"""

import os
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Final

import psycopg
from psycopg import DatabaseError, Error, OperationalError, errors, pq
from twisted.internet.defer import Deferred, fail
from twisted.internet.interfaces import IReadWriteDescriptor
from twisted.python.failure import Failure
from zope.interface import implementer

DATABASE_STATEMENTS_PREPARED_MAX: Final = 200
"""The most statements that are prepared on one connection."""


Statement = tuple[bytes, tuple[Any, ...]]
"""SQL and its parameters, which are integers, strings, None or lists of these."""

Rows = list[tuple[Any, ...]]

BACKEND_PID: Final = b"SELECT pg_backend_pid()"

_LOADERS: Final[dict[int, Callable[[bytes], Any]]] = {
    16: lambda value: value == b"t",  # boolean
    20: int,  # bigint
    21: int,  # smallint
    23: int,  # integer: the type of a numeric literal
    26: int,  # oid
    700: float,  # real
    701: float,  # double precision
    1700: int,  # numeric: the type of a sum of bigints
}
"""Converters for column values, by type OID. All other types are read as text."""


class Unprepared(bytes):
    """SQL that is planned anew each time, instead of being prepared."""


class DatabaseLost(Exception):
    """The connection was lost, or could not be opened.

    :ivar outcome_unknown: whether it was lost during a commit, so that the transaction
        may or may not have taken effect.
    """

    def __init__(self, reason: str = "", *, outcome_unknown: bool = False) -> None:
        super().__init__(reason)
        self.outcome_unknown = outcome_unknown


class DatabaseReadOnly(DatabaseLost):
    """The server responds, but does not accept writes."""


@dataclass(eq=False)
class _Batch:
    """Statements that were sent together, and their results so far.

    :ivar expected: one entry for each outstanding result: the SQL of a statement that
        is being prepared, or None for a statement that is being executed.
    """

    done: Deferred[list[Rows]] = field(default_factory=Deferred)
    expected: deque[bytes | None] = field(default_factory=deque)
    results: list[Rows] = field(default_factory=list)
    error: Error | None = None


@implementer(IReadWriteDescriptor)
class DatabaseConnection:
    """A pipelined connection, which returns results in the order of the requests.

    :ivar is_open: whether the connection can still be used.
    :ivar closed: fires when the connection is closed or lost.
    :ivar on_notification: called with the payload of each ``NOTIFY`` from another
        process.
    :ivar pooled: whether a pooler such as PgBouncer sits between this process and the
        server. A pooler may give each transaction to another server session. Nothing
        may then be left in a session: no prepared statement, setting, lock or
        ``LISTEN``.
    :ivar server_version: the server's version, such as 150004 for 15.4.
    """

    def __init__(self, reactor: Any, connection: psycopg.Connection[Any]) -> None:
        self._reactor = reactor
        self._connection = connection
        self._pgconn = connection.pgconn
        # Keep a duplicate: libpq closes its descriptor when the connection breaks, and
        # another thread may be given the same number a moment later.
        self._descriptor = os.dup(connection.fileno())
        self._prepared: dict[bytes, bytes] = {}
        self._prepared_count = 0
        self._batches: deque[_Batch] = deque()
        self._awaits_writable = False
        self._sent_at: float = reactor.seconds()
        self.closed: Deferred[None] = Deferred()
        self.on_notification: Callable[[str], None] | None = None
        self.is_open = True
        self.pooled = True  # The safe default, until `detect_pooler` has run.
        self.server_version = self._pgconn.server_version
        self._pgconn.nonblocking = 1
        self._pgconn.enter_pipeline_mode()
        reactor.addReader(self)

    async def detect_pooler(self) -> None:
        """Find out whether a connection pooler is in use, and set :attr:`pooled`.

        A pooler announces a process id that differs from the server's own.
        """
        announced = self._pgconn.backend_pid
        (((actual,),),) = await self.execute([(BACKEND_PID, ())])
        self.pooled = actual != announced

    def execute(self, statements: Sequence[Statement]) -> Deferred[list[Rows]]:
        """Send statements in one round trip, and fire with the rows of each.

        If a statement fails, the later ones are skipped and the result fails with
        psycopg's error. If the connection is lost, it fails with :class:`DatabaseLost`.
        """
        batch = _Batch()
        if not self.is_open:
            return fail(DatabaseLost("the connection is already closed"))
        self._batches.append(batch)
        self._sent_at = self._reactor.seconds()
        try:
            for sql, parameters in statements:
                self._send(batch, sql, [_encode_parameter(each) for each in parameters])
            self._pgconn.pipeline_sync()
        except OperationalError as error:
            self._close(str(error))
        else:
            self.doWrite()
        return batch.done

    def seconds_since_send(self) -> float:
        """Return the real time since :meth:`execute` was last called."""
        now: float = self._reactor.seconds()
        return now - self._sent_at

    def _send(self, batch: _Batch, sql: bytes, parameters: list[bytes | None]) -> None:
        name = self._prepared.get(sql)
        can_prepare = (
            not self.pooled and self._prepared_count < DATABASE_STATEMENTS_PREPARED_MAX
        )
        if name is None and can_prepare and not isinstance(sql, Unprepared):
            self._prepared_count += 1
            name = self._prepared[sql] = b"s%d" % self._prepared_count
            self._pgconn.send_prepare(name, sql)
            batch.expected.append(sql)
        if name is None:
            self._pgconn.send_query_params(sql, parameters)
        else:
            self._pgconn.send_query_prepared(name, parameters)
        batch.expected.append(None)

    async def end_transaction(self, statement: Statement) -> None:
        """End a transaction whose outcome does not matter.

        Wait for the result only behind a connection pooler. A pooler reassigns the
        server session when a transaction ends, so the next transaction must not be sent
        before then.
        """
        done = self.execute([statement])
        done.addErrback(lambda failure: failure.trap(Error, DatabaseLost))
        if self.pooled:
            await done

    def close(self) -> None:
        """Close the connection. The server rolls back any open transaction."""
        self._close("the connection was closed by this process")

    def _close(self, reason: str) -> None:
        if not self.is_open:
            return
        self.is_open = False
        self._reactor.removeReader(self)
        self._reactor.removeWriter(self)
        os.close(self._descriptor)
        self._connection.close()
        batches, self._batches = self._batches, deque()
        for batch in batches:
            batch.done.errback(Failure(DatabaseLost(reason)))
        self.closed.callback(None)

    # --- IReadWriteDescriptor --------------------------------------------------------

    def fileno(self) -> int:
        return self._descriptor

    def logPrefix(self) -> str:  # noqa: N802 # Named by Twisted, like those below.
        return "database"

    def connectionLost(self, reason: Failure) -> None:  # noqa: N802
        self._close(reason.getErrorMessage())

    def doWrite(self) -> None:  # noqa: N802
        """Flush buffered output, and wait for the socket if some remains."""
        try:
            unsent = bool(self._pgconn.flush())
        except OperationalError as error:
            self._close(str(error))
            return
        if unsent != self._awaits_writable:
            self._awaits_writable = unsent
            change = self._reactor.addWriter if unsent else self._reactor.removeWriter
            change(self)

    def doRead(self) -> None:  # noqa: N802
        """Read from the socket, and deliver completed batches and notifications."""
        try:
            self._pgconn.consume_input()
            while self._batches and not self._pgconn.is_busy():
                result = self._pgconn.get_result()
                if result is not None:
                    self._on_result(self._batches[0], result)
                elif self._pgconn.status == pq.ConnStatus.BAD:
                    self._close("the server closed the connection")
            while self.on_notification is not None and (
                notification := self._pgconn.notifies()
            ):
                if notification.be_pid != self._pgconn.backend_pid:
                    self.on_notification(notification.extra.decode())
        except OperationalError as error:
            self._close(str(error))

    def _on_result(self, batch: _Batch, result: pq.abc.PGresult) -> None:
        status = result.status
        if status == pq.ExecStatus.PIPELINE_SYNC:
            self._batches.popleft()
            if batch.error is None:
                batch.done.callback(batch.results)
            else:
                batch.done.errback(Failure(batch.error))
            return
        if status == pq.ExecStatus.FATAL_ERROR:
            severity = result.error_field(pq.DiagnosticField.SEVERITY_NONLOCALIZED)
            if severity != b"ERROR":  # FATAL or PANIC: the server is closing.
                raise OperationalError(result.get_error_message())
            batch.error = _decode_error(result)
        preparing = batch.expected.popleft()
        if status in (pq.ExecStatus.TUPLES_OK, pq.ExecStatus.COMMAND_OK):
            if preparing is None:
                batch.results.append(_decode_rows(result))
            return
        if preparing is not None:
            del self._prepared[preparing]


def _encode_parameter(value: Any) -> bytes | None:
    if value is None:
        return None
    if isinstance(value, list):
        return f"{{{','.join(map(_encode_element, value))}}}".encode()
    text = str(value).encode()
    # PostgreSQL would silently truncate the text at a NUL.
    assert b"\0" not in text, "text must not contain NUL"
    return text


def _encode_element(value: str | int | None) -> str:
    """Format one element of a PostgreSQL array literal."""
    if not isinstance(value, str):
        return "NULL" if value is None else str(value)
    assert "\0" not in value, "text must not contain NUL"
    escaped = value.replace("\\", r"\\").replace('"', r"\"")
    return f'"{escaped}"'


def _decode_rows(result: pq.abc.PGresult) -> Rows:
    if not result.ntuples:
        return []
    get, columns = result.get_value, []
    for column in range(result.nfields):
        load = _LOADERS.get(result.ftype(column), bytes.decode)
        values = [get(row, column) for row in range(result.ntuples)]
        columns.append([None if each is None else load(each) for each in values])
    return list(zip(*columns, strict=True))


def _decode_error(result: pq.abc.PGresult) -> Error:
    state = result.error_field(pq.DiagnosticField.SQLSTATE)
    kind: type[Error] = DatabaseError
    with suppress(KeyError):
        kind = errors.lookup((state or b"").decode())
    return kind(result.get_error_message())
