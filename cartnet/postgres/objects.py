"""Reads and writes a group's objects within one transaction."""

from collections.abc import Callable, Sequence
from functools import cache
from typing import Any, Final, override

import msgspec
from msgspec.structs import replace

from cartnet.base.dbapi import Cursor
from cartnet.postgres import backlog, backlog_queries
from cartnet.postgres.dialect import GroupCursor
from cartnet.replication.objects.group import GroupRow
from cartnet.replication.objects.layout import LAYOUTS, Layout, Table
from cartnet.replication.objects.rows import ObjectChanges, table_diffs
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue.tables import MERGED_REVISION, ItemRow, ReloadRow
from cartnet.shop.orders.tables import (
    InventoryCountersRow,
    ShardCountersRow,
)

# The new revision goes into `stock_revisions`, so the item's row keeps its old one.
_ITEM_REVISION: Final = f"""CASE WHEN revision = {MERGED_REVISION} THEN revision
  ELSE COALESCE(
    (SELECT items.revision FROM items WHERE items.item = new.item), {MERGED_REVISION})
  END"""

_COUNTED_COLUMNS: Final = {
    LAYOUTS[ItemRow].table: ("revision", _ITEM_REVISION),
    LAYOUTS[ReloadRow].table: ("revision", "(SELECT revision FROM counters)"),
}
"""For each table whose changes raise the catalogue's revision, a column and its SQL.

A command with an entry in the backlog does not use the revision's counter.
"""

_NOT_WRITTEN: Final = (ShardCountersRow, InventoryCountersRow)
"""The counter rows that are never written to PostgreSQL.

Every transaction would wait for their locks, so sequences and the ``counters`` table
replace them.
"""


class TransactionObjects(Tables):
    """A group's objects, as read and changed by one transaction.

    :param group: the row with the group's metadata and replicated clock. The caller
        sets that clock to the command's timestamp. Otherwise every command would have
        to advance the clock, and so update this one row.
    :ivar entry: the command's backlog row, or None. If it is set, changes to shared
        counters are collected there instead of being written.
    """

    cursor: GroupCursor
    entry: backlog.Entry | None = None
    is_long_lived = False
    is_shared = True

    def __init__(self, cursor: GroupCursor, group: GroupRow) -> None:
        super().__init__(cursor)
        self.cache(group)

    def queue_get[S: msgspec.Struct](
        self, kind: type[S], key: Any, *, lock: bool = False
    ) -> Callable[[], S | None]:
        """Queue the read of an object, and return a function to fetch and cache it.

        :param lock: whether to lock its row. A missing row cannot be locked, so its
            absence is cached: if another transaction inserts it first, the insert here
            fails, and this transaction is retried.
        """
        layout, queue = LAYOUTS[kind], self.cursor.queue
        columns = layout.key_columns(key)
        rows = queue(f"{layout.find} FOR UPDATE" if lock else layout.find, columns)
        lines = None if layout.lines is None else queue(layout.find_lines, columns)

        def fetch() -> S | None:
            if not rows():
                self.cache_absent(kind, key)
                return None
            found = kind(*rows()[0])
            if lines is not None:
                found = replace(found, lines=layout.to_lines(lines()))
            self.cache(found)
            return found

        return fetch

    @override
    def expect(self, *objects: tuple[type[msgspec.Struct], Any]) -> None:
        missing = [(kind, key) for kind, key in objects if key not in self._cache[kind]]
        for fetch in [self.queue_get(kind, key) for kind, key in missing]:
            fetch()

    @override
    def load(self, kind: type[msgspec.Struct], keys: Sequence[Any]) -> None:
        layout, known = LAYOUTS[kind], self._cache[kind]
        if len(layout.table.key) == 1:
            super().load(kind, keys)
        elif missing := [key for key in keys if key not in known]:
            columns = zip(*map(layout.key_columns, missing), strict=True)
            self.cursor.execute(_find_each_sql(layout.table), map(list, columns))
            known.update(dict.fromkeys(missing))
            for row in self.cursor.fetchall():
                self._load(layout, row)

    @override
    def select_flushed[S: msgspec.Struct](
        self, kind: type[S], condition: str, *parameters: Any
    ) -> list[S]:
        """Select objects, then fetch all their child rows (lines) in one round trip."""
        layout = LAYOUTS[kind]
        if layout.lines is None or len(layout.table.key) > 1:
            return super().select_flushed(kind, condition, *parameters)
        self.cursor.execute(
            f"SELECT * FROM {layout.table.name} WHERE {condition}", parameters
        )
        found = [layout.kind(*row) for row in self.cursor.fetchall()]
        if not found:
            return []
        known, keys = self._cache[kind], list(map(layout.key, found))
        lines: dict[Any, list[Any]] = {key: [] for key in keys}
        self.cursor.execute(_select_lines_sql(layout), (list(lines),))
        for key, *line in self.cursor.fetchall():
            lines[key].append(layout.line(*line))
        for key, each in zip(keys, found, strict=True):
            if known.get(key) is None:
                known[key] = replace(each, lines=tuple(lines[key]))
        return [known[key] for key in keys]

    @override
    def write(self, cursor: Cursor, changes: ObjectChanges) -> None:
        kept = {kind: changes[kind] for kind in changes if kind not in _NOT_WRITTEN}
        if self.entry is not None:
            self.entry.take_from(kept)
        tables = list(table_diffs(kept))
        for each in tables:
            if keys := list(map(each.table.key_of, each.removed)):
                cursor.executemany(each.table.delete(), keys)
        # If two transactions insert the same row, one of them fails. It is retried, and
        # then finds the row.
        written = [(t.table, _insert_sql, t.added) for t in tables if t.added]
        written += [(t.table, _upsert_sql, t.updated) for t in tables if t.updated]
        # Rows are locked in a fixed order, with the counter last. The counter stays
        # locked until the commit, so counted rows commit in the order of their numbers.
        written.sort(key=lambda each: each[0] in _COUNTED_COLUMNS)
        has_drawn = False
        for table, make_sql, rows in written:
            counts = self.entry is None and table in _COUNTED_COLUMNS
            if counts and not has_drawn:
                for statement in backlog_queries.DRAW_REVISION:
                    cursor.execute(statement)
                has_drawn = True
            columns = [list(column) for column in zip(*rows, strict=True)]
            cursor.execute(make_sql(table, counts), columns)
            if counts and table == LAYOUTS[ItemRow].table:
                items = [ItemRow(*row) for row in rows]
                ids = [each.item for each in items if each.revision != MERGED_REVISION]
                if ids:
                    cursor.execute(backlog_queries.STORE_REVISION, (ids,))


@cache
def _find_each_sql(table: Table) -> str:
    """Return SQL that looks up composite keys one by one, given an array per column.

    With ``IN``, PostgreSQL scans all rows that share the key's first part, until it has
    statistics on them. ``LIMIT`` keeps it from rewriting the lookups as such a scan.
    """
    types = {each.name: each.type for each in table.columns}
    arrays = ", ".join(f"?::{types[name]}[]" for name in table.key)
    matches = " AND ".join(f"{name} = wanted.{name}" for name in table.key)
    return (
        f"SELECT found.* FROM unnest({arrays}) AS wanted ({', '.join(table.key)}),"
        f" LATERAL (SELECT * FROM {table.name} WHERE {matches} LIMIT 1) AS found"
    )


@cache
def _select_lines_sql(layout: Layout) -> str:
    """Return the SQL that reads the child rows (lines) of several objects, by key."""
    assert layout.lines is not None
    (key,) = layout.table.key
    columns = layout.lines.columns
    names = ", ".join(each.name for each in columns)
    return (
        f"SELECT {names} FROM {layout.lines.name}"
        f" WHERE {key} = ANY(?::{columns[0].type}[]) ORDER BY {layout.ordered_by}"
    )


@cache
def _insert_sql(table: Table, counts: bool) -> str:
    names = ", ".join(each.name for each in table.columns)
    return f"INSERT INTO {table.name} ({names}) {_unnest_sql(table, counts)}"


@cache
def _upsert_sql(table: Table, counts: bool) -> str:
    placeholders = f"VALUES ({', '.join('?' * table.width)})"
    return table.upsert(table.width).replace(placeholders, _unnest_sql(table, counts))


def _unnest_sql(table: Table, counts: bool) -> str:
    """Return a SELECT of any number of rows, given one array parameter per column."""
    names = ", ".join(each.name for each in table.columns)
    column, counted = _COUNTED_COLUMNS[table] if counts else ("", "")
    values = ", ".join(
        counted if each.name == column else each.name for each in table.columns
    )
    columns = ", ".join(f"?::{each.type}[]" for each in table.columns)
    return f"SELECT {values} FROM unnest({columns}) AS new ({names})"
