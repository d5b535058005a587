"""Maps structs to SQL tables, and their fields to columns.

A struct's ``lines`` field, if it has one, is stored in a child table whose rows begin
with the parent's key.
"""

import re
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from hashlib import blake2b
from operator import attrgetter
from typing import (
    Any,
    Final,
    NamedTuple,
    get_args,
    get_type_hints,
)

import msgspec
from msgspec.structs import astuple

from cartnet.base import versions
from cartnet.base.dbapi import Cursor
from cartnet.base.limits import SMALL_CATALOGUE_ITEMS_MAX

Row = tuple[Any, ...]

HASH_BYTES: Final = 32

# MessagePack is canonical here, and distinguishes integers, text, null and blobs.
_encode = msgspec.msgpack.Encoder().encode
_HASH: Final = blake2b(digest_size=HASH_BYTES)
_number = int.from_bytes


class Since(NamedTuple):
    """An ``Annotated`` marker: the format version that added a field's column."""

    version: int


class Column(NamedTuple):
    """A column, derived from a struct field.

    :ivar default: the value in rows that predate the column: an integer or null.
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
    """A table's definition, and the SQL statements that write to it.

    Every database starts with the schema of release 0.1.0. Migrations, triggered by a
    log entry or a snapshot, only append columns, so the column order is the same in all
    databases.

    :ivar key: the columns by which a row is looked up.
    :ivar primary: the primary key, which may differ from ``key``.
    :ivar indexes: each index's SQL, with the format version that added the index.
    """

    name: str
    columns: tuple[Column, ...]
    key: tuple[str, ...]
    primary: tuple[str, ...]
    unique: tuple[str, ...] = ()
    indexes: Mapping[str, int] = field(default_factory=dict)

    def create(self, cursor: Cursor) -> None:
        """Create the table with its original columns, unless it exists."""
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
        self.create_indexes(cursor, 0, versions.FIRST)

    def create_indexes(self, cursor: Cursor, above: int, version: int) -> None:
        """Create the SQL indexes that were added between two format versions.

        The range excludes ``above`` and includes ``version``.
        """
        for index, since in self.indexes.items():
            if above < since <= version:
                cursor.execute(f"CREATE INDEX IF NOT EXISTS {index}")

    @cached_property
    def first_columns(self) -> list[Column]:
        """The columns that the table had in the first format version."""
        return [each for each in self.columns if each.since == versions.FIRST]

    @cached_property
    def width(self) -> int:
        """The number of columns in the newest format version."""
        return len(self.columns)

    @cached_property
    def _added(self) -> tuple[tuple[int, int | None], ...]:
        """The position and default of each added column, last column first."""
        added = [
            (at, each.default)
            for at, each in enumerate(self.columns)
            if each.since > versions.FIRST
        ]
        return tuple(reversed(added))

    @cached_property
    def _added_defaults(self) -> Row:
        return tuple([default for _, default in reversed(self._added)])

    @cached_property
    def hash(self) -> Callable[[Row], int]:
        """The function that hashes a row for the digest (checksum) of all tables.

        Trailing added columns that hold their defaults are ignored, so a migration does
        not change any row's hash.
        """
        name, added = self.name, self._added

        def hash_all(row: Row) -> int:
            return hash_row((name, *row))

        def hash_some(row: Row) -> int:
            end = len(row)
            for at, default in added:
                if at < end:
                    if row[at] != default:
                        break
                    end = at
            return hash_row((name, *row[:end]))

        return hash_some if added else hash_all

    def digest(self, rows: Iterable[Row]) -> int:
        """Return the sum of some rows' hashes."""
        # Inline `hash_row` for speed: each add_to_cart hashes four rows.
        name, total = (self.name,), 0
        width, defaults = len(self.first_columns), self._added_defaults
        for row in rows:
            if defaults and row[width:] != defaults:
                total += self.hash(row)
                continue
            hasher = _HASH.copy()
            hasher.update(_encode(name + (row[:width] if defaults else row)))
            total += _number(hasher.digest())
        return total

    def upsert(self, width: int, rows: int = 1) -> str:
        """Return the statement that upserts ``rows`` rows of ``width`` columns."""
        known = self._upserts.get((width, rows))
        if known is None:
            names = [each.name for each in self.columns[:width]]
            rest = [name for name in names if name not in self.key]
            changes = ", ".join(f"{name} = excluded.{name}" for name in rest)
            action = f"UPDATE SET {changes}" if rest else "NOTHING"
            # OR FAIL stops SQLite from journalling pages for a statement rollback. On
            # failure the whole transaction is rolled back anyway.
            verb = "INSERT" if rows == 1 else "INSERT OR FAIL"
            marks = f"({', '.join('?' * width)})"
            known = self._upserts[width, rows] = (
                f"{verb} INTO {self.name} ({', '.join(names)})"
                f" VALUES {', '.join([marks] * rows)}"
                f" ON CONFLICT ({', '.join(self.key)}) DO {action}"
            )
        return known

    @cached_property
    def _upserts(self) -> dict[tuple[int, int], str]:
        return {}

    @cached_property
    def key_of(self) -> Callable[[Row], Row]:
        """The function that extracts a row's key."""
        names = [each.name for each in self.columns]
        places = [names.index(name) for name in self.key]
        return lambda row: tuple([row[at] for at in places])

    @cached_property
    def where_key(self) -> str:
        return " AND ".join(f"{name} = ?" for name in self.key)

    def delete(self, rows: int = 1) -> str:
        """Return the statement that deletes ``rows`` rows by key."""
        return f"DELETE FROM {self.name} WHERE {' OR '.join([self.where_key] * rows)}"


@lru_cache(SMALL_CATALOGUE_ITEMS_MAX)
def interned(name: str | int) -> Any:
    """Intern a string such as an item id, so that all carts share one copy of it.

    That makes better use of the CPU cache. Unlike ``sys.intern``, it takes numbers too.
    """
    return name


def hash_row(row: Row) -> int:
    """Return the hash of a row whose first element is its table's name."""
    hasher = _HASH.copy()
    hasher.update(_encode(row))
    return _number(hasher.digest())


TABLES: Final[dict[str, Table]] = {}
"""All tables, by name."""


@dataclass(frozen=True, eq=False)
class Layout:
    """The mapping of one struct type to its tables.

    :ivar key: returns an object's key: one field, or a tuple of several.
    :ivar always: whether the table starts with one row of default values.
    :ivar kept: whether an object stays cached after it is flushed. It may be a
        function, which is called with each object, or with None for a deleted one.
    :ivar caches_absence: whether a read that finds no object is cached too. That is
        safe only if clients cannot invent keys, because they could otherwise fill the
        cache.
    :ivar cached_max: the most objects of this type to cache, if it has its own limit.
    :ivar line: the struct type of the object's child rows, such as a cart's lines. They
        are stored in the child table ``lines``.
    """

    kind: Any
    table: Table
    key: Callable[[Any], Any]
    always: bool
    kept: bool | Callable[[Any], bool]
    caches_absence: bool
    cached_max: int | None
    line: Any = None
    lines: Table | None = None
    ordered_by: str = ""

    def key_columns(self, key: Any) -> Row:
        return key if len(self.table.key) > 1 else (key,)

    @cached_property
    def find(self) -> str:
        """The statement that selects a row by its key."""
        return f"SELECT * FROM {self.table.name} WHERE {self.table.where_key}"

    @cached_property
    def find_lines(self) -> str:
        """The statement that selects an object's child rows, such as a cart's lines."""
        assert self.lines is not None
        return (
            f"SELECT * FROM {self.lines.name} WHERE {self.table.where_key}"
            f" ORDER BY {self.ordered_by}"
        )

    def to_lines(self, rows: Iterable[Row]) -> tuple[Any, ...]:
        """Convert the rows of :attr:`find_lines`, which may lack the newer columns."""
        at = len(self.table.key)
        return tuple([self.line(interned(row[at]), *row[at + 1 :]) for row in rows])

    def row(self, found: Any) -> Row:
        values: Row = astuple(found)
        return values if self.lines is None else values[:-1]

    @cached_property
    def line_name(self) -> Callable[[Any], Any]:
        """The function that returns a child row's key, such as a cart line's item."""
        assert self.lines is not None
        return attrgetter(self.lines.key[-1])


LAYOUTS: Final[dict[type, Layout]] = {}
"""The layout of each stored struct type."""


def stored[S: msgspec.Struct](
    name: str,
    *key: str,
    lines: str = "",
    ordered_by: str = "",
    primary: str = "",
    unique: tuple[str, ...] = (),
    indexes: tuple[str | tuple[str, Since], ...] = (),
    always: bool = False,
    kept: bool | Callable[[Any], bool] = False,
    caches_absence: bool = False,
    cached_max: int | None = None,
) -> Callable[[type[S]], type[S]]:
    """Return a class decorator that maps a struct to the table ``name``.

    :param key: the fields that identify an object.
    :param lines: the child table for the last field, ``lines``. That field is a tuple
        of structs, each identified by its first field.
    :param indexes: the SQL after ``CREATE INDEX``. An index is created together with
        its newest column. Pair it with :class:`Since` if a later version adds it.
    """

    def define(kind: type[S]) -> type[S]:
        columns = _columns(kind)
        versioned = dict(_with_version(index, columns) for index in indexes)
        table = Table(
            name, columns, key, (primary,) if primary else key, unique, versioned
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
            kind,
            table,
            attrgetter(*key),
            always,
            kept,
            caches_absence,
            cached_max,
            line,
            line_table,
            ordered_by,
        )
        return kind

    return define


def _with_version(
    index: str | tuple[str, Since], columns: Iterable[Column]
) -> tuple[str, int]:
    if not isinstance(index, str):
        return index[0], index[1].version
    words = set(re.findall(r"\w+", index))
    return index, max(each.since for each in columns if each.name in words)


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
    """Create any missing tables for the given struct types."""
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
    """Add the columns of format versions ``above + 1`` to ``version``.

    :param present: the tables that exist in this database.
    """
    for table in [TABLES[name] for name in present if name in TABLES]:
        for column in table.columns:
            if above < column.since <= version:
                default = "NULL" if column.default is None else column.default
                cursor.execute(
                    f"ALTER TABLE {table.name}"
                    f" ADD COLUMN {column.name} {column.type} DEFAULT {default}"
                )
        table.create_indexes(cursor, above, version)
