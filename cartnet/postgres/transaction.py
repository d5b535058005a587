"""A transaction, computed by a function that knows nothing of Deferreds.

The function runs in a greenlet. Where it fetches rows that have not come yet, it
pauses; all that it has asked by then is sent at once. What it writes goes with the end
of the transaction: most take two ways to the database and back.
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
"""Sees one moment, however many statements it takes."""

TIDY: Final = b"BEGIN ISOLATION LEVEL REPEATABLE READ"
"""Fails where another one changes the same meanwhile."""

WRITE: Final = b"BEGIN ISOLATION LEVEL READ COMMITTED"
"""Each statement sees what was committed before it: what a lock has waited for."""

_COMMIT: Final = (b"COMMIT", ())
_ROLLBACK: Final = (b"ROLLBACK", ())


def set_timeouts(*, local: bool) -> bytes:
    """Return the statement that keeps a vanished process from blocking the others.

    :param local: whether it holds for the transaction only, not for the session.
    """
    settings = (
        ("idle_in_transaction_session_timeout", DATABASE_SILENCE_SECONDS_MAX),
        ("lock_timeout", DATABASE_LOCK_SECONDS_MAX),
    )
    calls = [f"set_config('{name}', '{each}s', {local})" for name, each in settings]
    return f"SELECT {', '.join(calls)}".encode()


_LOCAL_TIMEOUTS: Final = set_timeouts(local=True)


def _pause() -> None:
    """Let whoever has begun this greenlet go on."""
    beginner = getcurrent().parent
    assert beginner is not None, "a transaction's function runs in one"
    beginner.switch()


class Transaction:
    """What has been asked, and answered, within one transaction."""

    def __init__(self, begin: bytes) -> None:
        self._reads = begin == READ
        self._unsent: list[Statement] = [(begin, ())]
        self._answers: list[Rows] = []

    def ask(self, sql: bytes, parameters: tuple[Any, ...] = ()) -> int:
        """Ask something, behind all before; return which statement it is."""
        self._unsent.append((sql, parameters))
        return len(self._answers) + len(self._unsent) - 1

    def rows(self, number: int) -> Rows:
        """Fetch a statement's rows."""
        if number >= len(self._answers):
            _pause()
        return self._answers[number]

    async def run(self, connection: Connection, act: Callable[[Transaction], T]) -> T:
        """Call the function, and commit what it has asked for.

        What it raises undoes the transaction, as the database's errors do.

        :raises Lost: the connection has ended.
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
                # Nothing was written, so nobody has to wait for that.
                if begun:
                    await connection.finish(_COMMIT)
            else:
                ends = begun = True
                await connection.ask([*self._taken(), _COMMIT])
        except Lost as lost:
            raise Lost(str(lost), unknown=ends) from None
        except errors.ReadOnlySqlTransaction as error:
            connection.close()  # It led until now: another one does.
            raise ReadOnly(str(error)) from None
        except Exception:
            if begun:
                await connection.finish(_ROLLBACK)
            raise
        return cast("T", result)

    def _taken(self) -> list[Statement]:
        """What has yet to be sent, for who does it now."""
        unsent, self._unsent = self._unsent, []
        return unsent
