"""Connections that fail at a chosen step, and a base class for tests of storage."""

from pathlib import Path
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.storage.storage import RecoveredState, Storage
from tests.replication.storage.doubles import InlineDisk, storage


class PowerFailure(Exception):
    """Simulates a power failure."""


class FailingConnection:
    """A connection wrapper that fails at a chosen step and at every later one.

    :ivar steps: the steps so far. Each statement has one before it and one after it.
    """

    def __init__(self, connection: Any) -> None:
        self.connection = connection
        self.steps = 0
        self.cut_at = -1
        self.dead = False
        self.committing = False
        self._cursors: list[Any] = []

    def step(self) -> None:
        self.dead = self.dead or self.steps == self.cut_at
        if self.dead:
            raise PowerFailure
        self.steps += 1

    def cursor(self) -> FailingCursor:
        self._cursors.append(self.connection.cursor())
        return FailingCursor(self, self._cursors[-1])

    @property
    def in_transaction(self) -> bool:
        return bool(self.connection.in_transaction)

    def create_function(self, *arguments: Any) -> None:
        self.connection.create_function(*arguments)

    def close(self) -> None:
        """Release the file and its locks, as the end of a process does.

        The standard ``sqlite3`` module keeps a closed connection's transaction open
        while a cursor has unread rows. A job's ROLLBACK discards those rows, but a dead
        connection refuses it.
        """
        for cursor in self._cursors:
            cursor.close()
        self.connection.close()


class FailingCursor:
    def __init__(self, owner: FailingConnection, cursor: Any) -> None:
        self._owner = owner
        self._cursor = cursor

    def execute(self, sql: str, parameters: Any = ()) -> Any:
        self._owner.step()
        self._cursor.execute(sql, parameters)
        self._owner.committing = sql == "COMMIT"
        self._owner.step()

    def executemany(self, sql: str, parameters: Any) -> Any:
        for row in parameters:
            self.execute(sql, row)

    def fetchone(self) -> Any:
        return self._cursor.fetchone()

    def fetchmany(self, size: int) -> Any:
        return self._cursor.fetchmany(size)

    def fetchall(self) -> Any:
        return self._cursor.fetchall()


class StorageCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.folder.mkdir(parents=True)
        self.path = self.folder / "s1r0.db"

    def opened(self, path: Path | None = None) -> tuple[Storage, RecoveredState]:
        store = storage(path or self.path, InlineDisk())
        return store, self.successResultOf(store.open())

    def reopened(self, store: Storage) -> tuple[Storage, RecoveredState]:
        self.successResultOf(store.close())
        return self.opened()

    def close(self, store: Storage) -> None:
        self.successResultOf(store.close())
