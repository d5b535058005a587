"""Runs a synchronous function as a pipelined database transaction.

The function runs in a greenlet. When it fetches rows that have not arrived, it is
suspended, and all its queued statements are sent together. Its writes are sent with the
commit, so most transactions take two round trips.
"""

from collections.abc import Callable
from typing import Any, Final, cast

from greenlet import getcurrent, greenlet
from psycopg import errors

from cartnet.base import versions
from cartnet.postgres.connection import (
    DatabaseConnection,
    DatabaseLost,
    DatabaseReadOnly,
    Rows,
    Statement,
)
from cartnet.postgres.older_releases import VERSION_SETTING

DATABASE_LOCK_SECONDS_MAX: Final = 2
"""The longest that a PostgreSQL transaction waits for a lock."""

DATABASE_IDLE_SECONDS_MAX: Final = 2.5
"""PostgreSQL rolls a transaction back after it has waited this long for its process.

A stalled process thus loses its locks before the other processes' calls time out, at
the default ``request_timeout``. By then, it has also stopped waiting for further locks.
"""

SECOND_LOCK_WAIT_SECONDS: Final = 0.8
"""A call whose wait for a lock has timed out tries again for this long. Both waits
together outlast a stalled holder, and end before the default ``request_timeout``.
"""


BEGIN_READ: Final = b"BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY"
"""The SQL that begins a read transaction, whose statements all see one snapshot."""

BEGIN_CLEANUP: Final = b"BEGIN ISOLATION LEVEL REPEATABLE READ"
"""The SQL that begins a transaction to delete expired data. The transaction fails if
another one changes the same rows.
"""

BEGIN_WRITE: Final = b"BEGIN ISOLATION LEVEL READ COMMITTED"
"""The SQL that begins a write transaction. A statement that waits for a lock then sees
what the lock's holder committed.
"""

_MAY_BE_LOST_SECONDS: Final = DATABASE_IDLE_SECONDS_MAX / 2
"""After a stall of this length, the server may roll back before a commit reaches it."""

_COMMIT: Final = (b"COMMIT", ())
_ROLLBACK: Final = (b"ROLLBACK", ())


def configure(*, local: bool) -> bytes:
    """Return SQL that sets up a connection, and declares this release's format version.

    The timeouts keep a dead process from holding locks forever. Sequential scans are
    discouraged because a prepared statement keeps its plan: a plan that was made for a
    small table would still scan the whole table after it has grown. Discouraging scans
    inflates the estimated cost of unavoidable scans, which would trigger JIT
    compilation, so JIT is turned off too.

    :param local: whether the settings apply to the current transaction only, instead of
        the whole session.
    """
    settings = (
        ("idle_in_transaction_session_timeout", f"{DATABASE_IDLE_SECONDS_MAX}s"),
        ("lock_timeout", f"{DATABASE_LOCK_SECONDS_MAX}s"),
        ("enable_seqscan", "off"),
        ("jit", "off"),
        (VERSION_SETTING, versions.NEWEST),
    )
    calls = [f"set_config('{name}', '{each}', {local})" for name, each in settings]
    return f"SELECT {', '.join(calls)}".encode()


_CONFIGURE_LOCALLY: Final = configure(local=True)
_SHORTEN_LOCK_WAITS: Final = (
    f"SET LOCAL lock_timeout = '{SECOND_LOCK_WAIT_SECONDS}s'".encode()
)


def _suspend() -> None:
    """Suspend the transaction's greenlet, and switch back to the reactor."""
    parent = getcurrent().parent
    assert parent is not None, "rows can only be fetched inside Transaction.run"
    parent.switch()


class Transaction:
    """The queued statements and received results of one transaction.

    :param has_waited: whether an earlier attempt's wait for a lock has timed out. This
        one then waits for only ``SECOND_LOCK_WAIT_SECONDS``.
    """

    def __init__(self, begin: bytes, *, has_waited: bool = False) -> None:
        self._has_waited = has_waited
        self._read_only = begin == BEGIN_READ
        self._unsent: list[Statement] = [(begin, ())]
        self._results: list[Rows] = []

    def queue(self, sql: bytes, parameters: tuple[Any, ...] = ()) -> int:
        """Queue a statement, and return its number for :meth:`rows`."""
        self._unsent.append((sql, parameters))
        return len(self._results) + len(self._unsent) - 1

    def rows(self, number: int) -> Rows:
        """Return a statement's rows, suspending until they have arrived."""
        if number >= len(self._results):
            _suspend()
        return self._results[number]

    async def run[T](
        self, connection: DatabaseConnection, body: Callable[[Transaction], T]
    ) -> T:
        """Call ``body`` with this transaction, and commit.

        If ``body`` raises or a statement fails, the transaction is rolled back.

        :raises DatabaseLost: if the connection is lost.
        """
        committing = begun = False
        if connection.pooled:
            self.queue(_CONFIGURE_LOCALLY)
        if self._has_waited:
            self.queue(_SHORTEN_LOCK_WAITS)
        task = greenlet(body)
        try:
            result = task.switch(self)
            while not task.dead:
                begun = True
                try:
                    self._results += await connection.execute(self._take_unsent())
                except Exception:
                    # End the function now. The garbage collector would fail to close a
                    # generator in which it waits, and print a traceback.
                    task.throw()
                    raise
                result = task.switch()
            if self._read_only:
                # Nothing was written, so there is no need to wait for the commit.
                if begun:
                    await connection.end_transaction(_COMMIT)
            else:
                if begun and connection.seconds_since_send() > _MAY_BE_LOST_SECONDS:
                    # If the transaction is lost, find out while a retry is still safe.
                    self._results += await connection.execute(self._take_unsent())
                committing = begun = True
                self.queue(*_COMMIT)
                self._results += await connection.execute(self._take_unsent())
        except DatabaseLost as lost:
            raise DatabaseLost(str(lost), outcome_unknown=committing) from None
        except errors.ReadOnlySqlTransaction as error:
            connection.close()  # The server is no longer the primary.
            raise DatabaseReadOnly(str(error)) from None
        except Exception:
            if begun:
                await connection.end_transaction(_ROLLBACK)
            raise
        return cast("T", result)

    def _take_unsent(self) -> list[Statement]:
        """Return the queued statements, and clear the queue."""
        unsent, self._unsent = self._unsent, []
        return unsent
