"""Collections that keep an import's working data in a temporary SQLite database."""

import pickle
from collections.abc import Iterator
from typing import Any
lazy from sqlite3 import Connection


def pack(value: object) -> bytes:
    return pickle.dumps(value, pickle.HIGHEST_PROTOCOL)


def unpack(data: bytes) -> Any:
    return pickle.loads(data)  # noqa: S301 (only what `pack` has returned)


def create_empty(scratch: Connection, name: str, columns: str) -> None:
    """Create a table, or empty the one that an earlier sheet or pass has used."""
    scratch.execute(f"CREATE TABLE IF NOT EXISTS {name} ({columns})")
    scratch.execute(f"DELETE FROM {name}")  # noqa: S608 (a constant)


class DiskList[V]:
    """A list that can be appended to and iterated over.

    :param name: the name of its table.
    """

    def __init__(self, scratch: Connection, name: str) -> None:
        create_empty(scratch, name, "value BLOB")
        self._scratch = scratch
        self._name = name
        self._insert = f"INSERT INTO {name} VALUES (?)"  # noqa: S608 (a constant)
        self._length = 0

    def __len__(self) -> int:
        return self._length

    def __iter__(self) -> Iterator[V]:
        query = f"SELECT value FROM {self._name} ORDER BY rowid"  # noqa: S608
        return (unpack(value) for (value,) in self._scratch.execute(query))

    def append(self, value: V) -> None:
        self._scratch.execute(self._insert, (pack(value),))
        self._length += 1

    def clear(self) -> None:
        """Remove all values, so that the database can reuse their space."""
        self._scratch.execute(f"DELETE FROM {self._name}")  # noqa: S608
        self._length = 0


class DiskMap[V]:
    """A dictionary with string keys, whose values are never None.

    The entry that was used last stays in memory, and is only written when another is
    used, because the rows of a product usually follow each other. A value that is
    changed must be stored again.

    :param name: the name of its table.
    """

    def __init__(self, scratch: Connection, name: str) -> None:
        create_empty(scratch, name, "key TEXT PRIMARY KEY, value BLOB")
        self._execute = scratch.execute
        self._select = f"SELECT value FROM {name} WHERE key = ?"  # noqa: S608 (a constant)
        self._replace = f"REPLACE INTO {name} VALUES (?, ?)"  # noqa: S608
        self._key: str | None = None
        self._value: V | None = None
        self._is_written = True

    def get(self, key: str) -> V | None:
        if key != self._key:
            self._write()
            found = self._execute(self._select, (key,)).fetchone()
            self._key, self._value = key, None if found is None else unpack(found[0])
        return self._value

    def __setitem__(self, key: str, value: V) -> None:
        if key != self._key:
            self._write()
        self._key, self._value, self._is_written = key, value, False

    def setdefault(self, key: str, default: V) -> V:
        value = self.get(key)
        if value is None:
            self[key] = value = default
        return value

    def _write(self) -> None:
        if not self._is_written:
            self._execute(self._replace, (self._key, pack(self._value)))
            self._is_written = True
