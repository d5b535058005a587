"""How objects lie in tables: a struct is a table, and its fields are the columns.

An object's ``lines``, if it has any, lie in a table of their own, whose rows begin with
the object's key.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass
from functools import cached_property, lru_cache
from hashlib import blake2b
from operator import attrgetter
from typing import (
    TYPE_CHECKING,
    Any,
    Final,
    NamedTuple,
    TypeVar,
    get_args,
    get_type_hints,
)

import msgspec
from msgspec.structs import astuple

from cartnet.base import versions
from cartnet.base.limits import CATALOGUE_ITEMS_MAX

if TYPE_CHECKING:
    from cartnet.base.environment import Cursor

S = TypeVar("S", bound=msgspec.Struct)

Row = tuple[Any, ...]

HASH_BYTES: Final = 32

# MessagePack tells integers, text, null and blobs apart, each in its shortest form.
_encode = msgspec.msgpack.Encoder().encode
_HASH: Final = blake2b(digest_size=HASH_BYTES)
_number = int.from_bytes


class Since(NamedTuple):
    """Stands beside a field's type: the version that has added its column."""

    version: int


class Column(NamedTuple):
    """A column, as its struct's field has it.

    :ivar default: what rows from before the column have there: an integer or null.
    """

    name: str
    type: str
    required: bool
    since: int
    default: int | None

    @property
    def definition(self) -> str:
        return f"{self.name} {self.type}{' NOT NULL' if self.required else ''}"


@dataclass(frozen=True, eq=False)
class Table:
    """One table, and the statements that write it.

    Every file begins with the tables of release 0.1.0. An entry of the log, or a
    snapshot, adds what the group's version has besides, always behind the columns that
    are there. So a table's columns have one order in all files.

    :ivar key: the columns that tell its rows apart.
    :ivar primary: the primary key, where that is another.
    """

    name: str
    columns: tuple[Column, ...]
    key: tuple[str, ...]
    primary: tuple[str, ...]
    unique: tuple[str, ...] = ()
    indexes: tuple[str, ...] = ()

    def create(self, cursor: Cursor) -> None:
        """Make it as the first release had it, where it is missing."""
        first = self.first_columns
        parts = [each.definition for each in first]
        if len(self.primary) == 1:
            (at,) = [n for n, each in enumerate(first) if each.name == self.primary[0]]
            kind = "INTEGER" if first[at].type == "BIGINT" else first[at].type
            parts[at] = f"{self.primary[0]} {kind} PRIMARY KEY"
        else:
            parts.append(f"PRIMARY KEY ({', '.join(self.primary)})")
        parts += [f"UNIQUE ({columns})" for columns in self.unique]
        cursor.execute(f"CREATE TABLE IF NOT EXISTS {self.name} ({', '.join(parts)})")
        self.index(cursor, 0, versions.FIRST)

    def index(self, cursor: Cursor, above: int, version: int) -> None:
        """Make the indexes of columns that came with some versions, as they do."""
        for index in self.indexes:
            words = set(re.findall(r"\w+", index))
            since = max(each.since for each in self.columns if each.name in words)
            if above < since <= version:
                cursor.execute(f"CREATE INDEX IF NOT EXISTS {index}")

    @cached_property
    def first_columns(self) -> list[Column]:
        """Those that the first release had."""
        return [each for each in self.columns if each.since == versions.FIRST]

    @cached_property
    def width(self) -> int:
        """How many columns the newest version has."""
        return len(self.columns)

    @cached_property
    def _added(self) -> tuple[tuple[int, int | None], ...]:
        """Position and default of each added column, the last first."""
        added = [
            (at, each.default)
            for at, each in enumerate(self.columns)
            if each.since > versions.FIRST
        ]
        return tuple(reversed(added))

    @cached_property
    def hash(self) -> Callable[[Row], int]:
        """Return the hash of a row, by which replicas compare it.

        An added column counts from the first value on that differs from its default,
        so that adding it changes no row.
        """
        name, added = self.name, self._added

        def hash_all(row: Row) -> int:
            return hashed((name, *row))

        def hash_some(row: Row) -> int:
            end = len(row)
            for at, default in added:
                if at < end:
                    if row[at] != default:
                        break
                    end = at
            return hashed((name, *row[:end]))

        return hash_some if added else hash_all

    def digest(self, rows: Iterable[Row]) -> int:
        """Return the sum of some rows' hashes."""
        if self._added:
            return sum(map(self.hash, rows))
        # As `hashed`, without a call of ours for each: an add has four such rows.
        name, total = (self.name,), 0
        for row in rows:
            hashing = _HASH.copy()
            hashing.update(_encode(name + row))
            total += _number(hashing.digest())
        return total

    def upsert(self, width: int, rows: int = 1) -> str:
        """The statement that writes so many rows of so many columns."""
        known = self._upserts.get((width, rows))
        if known is None:
            names = [each.name for each in self.columns[:width]]
            rest = [name for name in names if name not in self.key]
            changes = ", ".join(f"{name} = excluded.{name}" for name in rest)
            # Else SQLite copies each page that the rows touch, to take them back where
            # a later one fails. Then the whole transaction is taken back anyway.
            verb = "INSERT" if rows == 1 else "INSERT OR FAIL"
            marks = f"({', '.join('?' * width)})"
            known = self._upserts[width, rows] = (
                f"{verb} INTO {self.name} ({', '.join(names)})"
                f" VALUES {', '.join([marks] * rows)}"
                f" ON CONFLICT ({', '.join(self.key)}) DO UPDATE SET {changes}"
            )
        return known

    @cached_property
    def _upserts(self) -> dict[tuple[int, int], str]:
        return {}

    @cached_property
    def key_of(self) -> Callable[[Row], Row]:
        """Return the key of a row."""
        names = [each.name for each in self.columns]
        places = [names.index(name) for name in self.key]
        return lambda row: tuple([row[at] for at in places])

    @cached_property
    def where_key(self) -> str:
        return " AND ".join(f"{name} = ?" for name in self.key)

    def delete(self, rows: int = 1) -> str:
        """The statement that deletes the rows of so many keys."""
        return f"DELETE FROM {self.name} WHERE {' OR '.join([self.where_key] * rows)}"


@lru_cache(CATALOGUE_ITEMS_MAX)
def interned(name: str | int) -> Any:
    """Return one object for all equal names of lines: carts share their items' ids,
    which then are in the processor's cache.

    Not ``sys.intern``, whose strings Python 3.12 never frees.
    """
    return name


def hashed(row: Row) -> int:
    """Return the hash of a row, the name of its table first."""
    hashing = _HASH.copy()
    hashing.update(_encode(row))
    return _number(hashing.digest())


TABLES: Final[dict[str, Table]] = {}
"""All tables, by name."""


@dataclass(frozen=True, eq=False)
class Layout:
    """How one kind of object lies in tables.

    :ivar key: returns what an object is found by: a field, or a tuple of several.
    :ivar always: there is one from the start, with its defaults.
    :ivar kept: whether an object stays in memory once it has been written, or (None)
        the knowledge that there is none.
    :ivar line: the kind of its lines, which lie in ``lines``.
    """

    kind: Any
    table: Table
    key: Callable[[Any], Any]
    always: bool
    kept: bool | Callable[[Any], bool]
    line: Any = None
    lines: Table | None = None
    ordered_by: str = ""

    def key_columns(self, key: Any) -> Row:
        """Return an object's key as the values of its columns."""
        return key if len(self.table.key) > 1 else (key,)

    @cached_property
    def find(self) -> str:
        """The statement that reads the row of a key."""
        return f"SELECT * FROM {self.table.name} WHERE {self.table.where_key}"

    @cached_property
    def find_lines(self) -> str:
        """The statement that reads the lines of a key."""
        assert self.lines is not None
        names = ", ".join(
            each.name for each in self.lines.columns[len(self.table.key) :]
        )
        return (
            f"SELECT {names} FROM {self.lines.name} WHERE {self.table.where_key}"
            f" ORDER BY {self.ordered_by}"
        )

    def row(self, found: Any) -> Row:
        values: Row = astuple(found)
        return values if self.lines is None else values[:-1]

    @cached_property
    def line_name(self) -> Callable[[Any], Any]:
        """What tells a line from the object's others."""
        assert self.lines is not None
        return attrgetter(self.lines.key[-1])


LAYOUTS: Final[dict[type, Layout]] = {}
"""How each kind of object lies in tables."""


def stored(
    name: str,
    *key: str,
    lines: str = "",
    ordered_by: str = "",
    primary: str = "",
    unique: tuple[str, ...] = (),
    indexes: tuple[str, ...] = (),
    always: bool = False,
    kept: bool | Callable[[Any], bool] = False,
) -> Callable[[type[S]], type[S]]:
    """Keep the objects of a struct in a table.

    :param key: the fields by which an object is found.
    :param lines: the table of its last field, ``lines``: a tuple of structs, each told
        from the others by its first field.
    """

    def define(kind: type[S]) -> type[S]:
        columns = _columns(kind)
        table = Table(
            name, columns, key, (primary,) if primary else key, unique, indexes
        )
        TABLES[name] = table
        line, line_table = None, None
        if lines:
            hint = get_type_hints(kind)["lines"]
            line = get_args(hint)[0]
            head = tuple(each for each in columns if each.name in key)
            rest = _columns(line)
            line_key = (*key, rest[0].name)
            line_table = Table(lines, (*head, *rest), line_key, line_key)
            TABLES[lines] = line_table
        LAYOUTS[kind] = Layout(
            kind, table, attrgetter(*key), always, kept, line, line_table, ordered_by
        )
        return kind

    return define


def _columns(kind: Any) -> tuple[Column, ...]:
    hints = get_type_hints(kind, include_extras=True)
    columns = []
    for each in msgspec.structs.fields(kind):
        if each.name == "lines":
            continue
        hint, since = hints[each.name], versions.FIRST
        for extra in getattr(hint, "__metadata__", ()):
            hint, since = hint.__origin__, extra.version
        types = get_args(hint) or (hint,)
        columns.append(
            Column(
                each.name,
                "BIGINT" if int in types else "TEXT",
                type(None) not in types,
                since,
                None if each.required else each.default,
            )
        )
    return tuple(columns)


def create(cursor: Cursor, kinds: Iterable[Any]) -> None:
    """Make the tables of some kinds of objects where they are missing."""
    for kind in kinds:
        layout = LAYOUTS[kind]
        layout.table.create(cursor)
        if layout.lines is not None:
            layout.lines.create(cursor)
        if layout.always:
            names = [each.name for each in layout.table.first_columns]
            cursor.execute(
                f"INSERT INTO {layout.table.name} ({', '.join(names)})"
                f" VALUES ({', '.join('?' * len(names))}) ON CONFLICT DO NOTHING",
                layout.row(kind())[: len(names)],
            )


def add_columns(
    cursor: Cursor, present: Collection[str], above: int, version: int
) -> None:
    """Add what the versions above one, up to another, have in the tables present."""
    for table in [TABLES[name] for name in present if name in TABLES]:
        for column in table.columns:
            if above < column.since <= version:
                default = "NULL" if column.default is None else column.default
                cursor.execute(
                    f"ALTER TABLE {table.name}"
                    f" ADD COLUMN {column.name} {column.type} DEFAULT {default}"
                )
        table.index(cursor, above, version)
