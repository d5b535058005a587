"""A non-blocking database connection, driven by the reactor.

psycopg opens the connection, and libpq implements the protocol. Statements are sent in
pipeline mode, so a batch of them costs one round trip.
"""

from __future__ import annotations

import os
from collections import deque
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Final

from psycopg import DatabaseError, Error, OperationalError, errors, pq
from twisted.internet.defer import Deferred, fail
from twisted.internet.interfaces import IReadWriteDescriptor
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.base.limits import DATABASE_STATEMENTS_PREPARED_MAX

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    import psycopg

Statement = tuple[bytes, tuple[Any, ...]]
"""SQL and its parameters, which are integers, strings, None or lists of these."""

Rows = list[tuple[Any, ...]]

BACKEND_PID: Final = b"SELECT pg_backend_pid()"

_LOADERS: Final[dict[int, Callable[[bytes], Any]]] = {
    20: int,  # bigint
    23: int,  # integer: the type of a numeric literal
    701: float,  # double precision
    1700: int,  # numeric: the type of a sum of bigints
}
"""Converters for column values, by type OID. All other types are read as text."""


class Lost(Exception):
    """The connection was lost, or could not be opened.

    :ivar outcome_unknown: whether it was lost during a commit, so that the transaction
        may or may not have taken effect.
    """

    def __init__(self, why: str = "", *, unknown: bool = False) -> None:
        super().__init__(why)
        self.unknown = unknown


class ReadOnly(Lost):
    """The server responds, but does not accept writes."""


@dataclass(eq=False)
class _Question:
    """Statements that were sent together, and their results so far.

    :ivar expected: one entry for each outstanding result: the SQL of a statement that
        is being prepared, or None for a statement that is being executed.
    """

    answered: Deferred[list[Rows]] = field(default_factory=Deferred)
    expected: deque[bytes | None] = field(default_factory=deque)
    answers: list[Rows] = field(default_factory=list)
    error: Error | None = None


@implementer(IReadWriteDescriptor)
class Connection:
    """A pipelined connection, which returns results in the order of the requests.

    :ivar is_open: whether the connection can still be used.
    :ivar closed: fires when the connection is closed or lost.
    :ivar on_notification: called with the payload of each ``NOTIFY`` from another
        process.
    :ivar pooled: whether a pooler such as PgBouncer is in between, which may give each
        transaction to another server session. Nothing may then be left in a session: no
        prepared statement, setting, lock or ``LISTEN``.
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
        self._names = 0
        self._questions: deque[_Question] = deque()
        self._writes = False
        self.ended: Deferred[None] = Deferred()
        self.heard: Callable[[str], None] | None = None
        self.open = True
        self.pooled = True  # The safe default, until `detect_pooler` has run.
        self.server_version = self._pgconn.server_version
        self._pgconn.nonblocking = 1
        self._pgconn.enter_pipeline_mode()
        reactor.addReader(self)

    async def detect_pooler(self) -> None:
        """Set :attr:`pooled`. A pooler gives itself away by announcing a fake pid."""
        announced = self._pgconn.backend_pid
        (((actual,),),) = await self.ask([(BACKEND_PID, ())])
        self.pooled = actual != announced

    def ask(self, statements: Sequence[Statement]) -> Deferred[list[Rows]]:
        """Send statements in one round trip, and fire with the rows of each.

        If a statement fails, the later ones are skipped and the result fails with
        psycopg's error. If the connection is lost, it fails with :class:`DatabaseLost`.
        """
        question = _Question()
        if not self.open:
            return fail(Lost("it has ended before"))
        self._questions.append(question)
        try:
            for sql, parameters in statements:
                self._send(question, sql, [_dumped(each) for each in parameters])
            self._pgconn.pipeline_sync()
        except OperationalError as error:
            self._end(str(error))
        else:
            self.doWrite()
        return question.answered

    def _send(
        self, question: _Question, sql: bytes, parameters: list[bytes | None]
    ) -> None:
        name = self._prepared.get(sql)
        prepares = not self.pooled and self._names < DATABASE_STATEMENTS_PREPARED_MAX
        if name is None and prepares:
            self._names += 1
            name = self._prepared[sql] = b"s%d" % self._names
            self._pgconn.send_prepare(name, sql)
            question.expected.append(sql)
        if name is None:
            self._pgconn.send_query_params(sql, parameters)
        else:
            self._pgconn.send_query_prepared(name, parameters)
        question.expected.append(None)

    async def finish(self, statement: Statement) -> None:
        """End a transaction whose outcome does not matter, without waiting if possible.

        A pooler takes the session back when a transaction ends, so it must not have
        been sent part of the next transaction by then.
        """
        asked = self.ask([statement])
        asked.addErrback(lambda failure: failure.trap(Error, Lost))
        if self.pooled:
            await asked

    def close(self) -> None:
        """Close the connection. The server rolls back any open transaction."""
        self._end("it was closed")

    def _end(self, why: str) -> None:
        if not self.open:
            return
        self.open = False
        self._reactor.removeReader(self)
        self._reactor.removeWriter(self)
        os.close(self._descriptor)
        self._connection.close()
        questions, self._questions = self._questions, deque()
        for question in questions:
            question.answered.errback(Failure(Lost(why)))
        self.ended.callback(None)

    # --- IReadWriteDescriptor --------------------------------------------------------

    def fileno(self) -> int:
        return self._descriptor

    def logPrefix(self) -> str:  # noqa: N802 # Twisted's name, as those below
        return "database"

    def connectionLost(self, reason: Failure) -> None:  # noqa: N802
        self._end(reason.getErrorMessage())

    def doWrite(self) -> None:  # noqa: N802
        """Flush buffered output, and wait for the socket if some remains."""
        try:
            unsent = bool(self._pgconn.flush())
        except OperationalError as error:
            self._end(str(error))
            return
        if unsent != self._writes:
            self._writes = unsent
            change = self._reactor.addWriter if unsent else self._reactor.removeWriter
            change(self)

    def doRead(self) -> None:  # noqa: N802
        """Read from the socket, and deliver completed batches and notifications."""
        try:
            self._pgconn.consume_input()
            while self._questions and not self._pgconn.is_busy():
                result = self._pgconn.get_result()
                if result is not None:
                    self._take(self._questions[0], result)
                elif self._pgconn.status == pq.ConnStatus.BAD:
                    self._end("the other side has gone")
            while self.heard is not None and (told := self._pgconn.notifies()):
                if told.be_pid != self._pgconn.backend_pid:
                    self.heard(told.extra.decode())
        except OperationalError as error:
            self._end(str(error))

    def _take(self, question: _Question, result: pq.abc.PGresult) -> None:
        status = result.status
        if status == pq.ExecStatus.PIPELINE_SYNC:
            self._questions.popleft()
            if question.error is None:
                question.answered.callback(question.answers)
            else:
                question.answered.errback(Failure(question.error))
            return
        if status == pq.ExecStatus.FATAL_ERROR:
            severity = result.error_field(pq.DiagnosticField.SEVERITY_NONLOCALIZED)
            if severity != b"ERROR":  # FATAL or PANIC: the server is closing.
                raise OperationalError(result.get_error_message())
            question.error = _error(result)
        preparing = question.expected.popleft()
        if status in (pq.ExecStatus.TUPLES_OK, pq.ExecStatus.COMMAND_OK):
            if preparing is None:
                question.answers.append(_rows(result))
            return
        if preparing is not None:
            del self._prepared[preparing]


def _dumped(value: Any) -> bytes | None:
    if value is None:
        return None
    if isinstance(value, list):
        return f"{{{','.join(map(_element, value))}}}".encode()
    text = str(value).encode()
    # PostgreSQL would silently truncate the text at a NUL.
    assert b"\0" not in text, "a text has no NUL"
    return text


def _element(value: str | int | None) -> str:
    """Format one element of a PostgreSQL array literal."""
    if not isinstance(value, str):
        return "NULL" if value is None else str(value)
    assert "\0" not in value, "a text has no NUL"
    escaped = value.replace("\\", r"\\").replace('"', r"\"")
    return f'"{escaped}"'


def _rows(result: pq.abc.PGresult) -> Rows:
    if not result.ntuples:
        return []
    get, columns = result.get_value, []
    for column in range(result.nfields):
        load = _LOADERS.get(result.ftype(column), bytes.decode)
        values = [get(row, column) for row in range(result.ntuples)]
        columns.append([None if each is None else load(each) for each in values])
    return list(zip(*columns, strict=True))


def _error(result: pq.abc.PGresult) -> Error:
    state = result.error_field(pq.DiagnosticField.SQLSTATE)
    kind: type[Error] = DatabaseError
    with suppress(KeyError):
        kind = errors.lookup((state or b"").decode())
    return kind(result.get_error_message())
