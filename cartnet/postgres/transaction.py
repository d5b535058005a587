"""Runs a synchronous function as a pipelined database transaction.

The function runs in a greenlet. When it fetches rows that have not arrived, it is
suspended, and all its queued statements are sent together. Its writes are sent with the
commit, so most transactions take two round trips.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, TypeVar, cast

from greenlet import getcurrent, greenlet
from psycopg import errors

from cartnet.base.limits import DATABASE_LOCK_SECONDS_MAX, DATABASE_SILENCE_SECONDS_MAX
from cartnet.postgres.connection import Lost, ReadOnly

if TYPE_CHECKING:
    from collections.abc import Callable

    from cartnet.postgres.connection import Connection, Rows, Statement

T = TypeVar("T")

READ: Final = b"BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY"
"""Begins a read, in which all statements see the same snapshot."""

TIDY: Final = b"BEGIN ISOLATION LEVEL REPEATABLE READ"
"""Begins a clean-up, which fails if another transaction changes the same rows."""

WRITE: Final = b"BEGIN ISOLATION LEVEL READ COMMITTED"
"""Begins a command. After waiting for a lock, it sees what the holder committed."""

_COMMIT: Final = (b"COMMIT", ())
_ROLLBACK: Final = (b"ROLLBACK", ())


def set_timeouts(*, local: bool) -> bytes:
    """Return the statement that keeps a vanished process from blocking the others.

    :param local: whether the timeouts apply to the current transaction only, instead of
        the whole session.
    """
    settings = (
        ("idle_in_transaction_session_timeout", DATABASE_SILENCE_SECONDS_MAX),
        ("lock_timeout", DATABASE_LOCK_SECONDS_MAX),
    )
    calls = [f"set_config('{name}', '{each}s', {local})" for name, each in settings]
    return f"SELECT {', '.join(calls)}".encode()


_LOCAL_TIMEOUTS: Final = set_timeouts(local=True)


def _pause() -> None:
    """Suspend the transaction's greenlet, and switch back to the reactor."""
    beginner = getcurrent().parent
    assert beginner is not None, "a transaction's function runs in one"
    beginner.switch()


class Transaction:
    """The queued statements and received results of one transaction."""

    def __init__(self, begin: bytes) -> None:
        self._reads = begin == READ
        self._unsent: list[Statement] = [(begin, ())]
        self._answers: list[Rows] = []

    def ask(self, sql: bytes, parameters: tuple[Any, ...] = ()) -> int:
        """Queue a statement, and return its number for :meth:`rows`."""
        self._unsent.append((sql, parameters))
        return len(self._answers) + len(self._unsent) - 1

    def rows(self, number: int) -> Rows:
        """Return a statement's rows, suspending until they have arrived."""
        if number >= len(self._answers):
            _pause()
        return self._answers[number]

    async def run(self, connection: Connection, act: Callable[[Transaction], T]) -> T:
        """Call ``body`` with this transaction, and commit.

        If it raises or a statement fails, the transaction is rolled back.

        :raises DatabaseLost: if the connection is lost.
        """
        ends = begun = False
        if connection.pooled:
            self.ask(_LOCAL_TIMEOUTS)
        acting = greenlet(act)
        try:
            result = acting.switch(self)
            while not acting.dead:
                begun = True
                self._answers += await connection.ask(self._taken())
                result = acting.switch()
            if self._reads:
                # Nothing was written, so there is no need to wait for the commit.
                if begun:
                    await connection.finish(_COMMIT)
            else:
                ends = begun = True
                await connection.ask([*self._taken(), _COMMIT])
        except Lost as lost:
            raise Lost(str(lost), unknown=ends) from None
        except errors.ReadOnlySqlTransaction as error:
            connection.close()  # The server is no longer the primary.
            raise ReadOnly(str(error)) from None
        except Exception:
            if begun:
                await connection.finish(_ROLLBACK)
            raise
        return cast("T", result)

    def _taken(self) -> list[Statement]:
        """Return the queued statements, and clear the queue."""
        unsent, self._unsent = self._unsent, []
        return unsent
