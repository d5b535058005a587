"""The objects of one transaction, and how they get into the tables."""

from __future__ import annotations

from functools import cache
from typing import TYPE_CHECKING, Any, Final, TypeVar

import msgspec
from msgspec.structs import replace
from typing_extensions import override

from cartnet.replication.objects.layout import LAYOUTS
from cartnet.replication.objects.rows import differences
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.state import (
    Group,
    Item,
    LastOrder,
    OrderCounts,
    OrderEvent,
    Payment,
)

if TYPE_CHECKING:
    from cartnet.base.environment import Cursor
    from cartnet.postgres.dialect import GroupCursor
    from cartnet.replication.objects.layout import Layout, Table
    from cartnet.replication.objects.rows import Changes

S = TypeVar("S", bound=msgspec.Struct)

_COUNT: Final = "UPDATE counters SET revision = revision + 1"
_COUNTED: Final = "(SELECT revision FROM counters)"

NEXT: Final = 2**63 - 1
"""Stands for the number of an event that is being written: the database counts it."""

_NUMBERED: Final = f"CASE {{}} WHEN {NEXT} THEN {_COUNTED} ELSE {{}} END"

_COLUMNS: Final = {
    LAYOUTS[Item].table: ("revision", _COUNTED),
    LAYOUTS[OrderEvent].table: ("number", _NUMBERED.format(*2 * ["number"])),
    LAYOUTS[Payment].table: ("event", _NUMBERED.format(*2 * ["event"])),
}
"""What has been counted when a row is written: the catalogue's revisions, and the
events of a shard's orders."""

_NOT_WRITTEN: Final = (LastOrder, OrderCounts)
"""These would be in the way of each other: the database counts on without them."""


class Objects(Tables):
    """What one transaction knows of a group's objects.

    :param group: what is known of the group itself: with a time that no command is
        stamped later than, or each would write that row.
    """

    cursor: GroupCursor

    def __init__(self, cursor: GroupCursor, group: Group) -> None:
        super().__init__(cursor)
        self.know(group)

    @override
    def search(self, kind: type[S], condition: str, *parameters: Any) -> list[S]:
        """Read the lines of all that is found at once: each read is a way there and
        back."""
        layout = LAYOUTS[kind]
        if layout.lines is None or len(layout.table.key) > 1:
            return super().search(kind, condition, *parameters)
        self.cursor.execute(
            f"SELECT * FROM {layout.table.name} WHERE {condition}", parameters
        )
        found = [layout.kind(*row) for row in self.cursor.fetchall()]
        known, keys = self._known[kind], list(map(layout.key, found))
        lines: dict[Any, list[Any]] = {key: [] for key in keys}
        self.cursor.execute(_find_lines(layout), (list(lines),))
        for key, *line in self.cursor.fetchall():
            lines[key].append(layout.line(*line))
        for key, each in zip(keys, found, strict=True):
            if known.get(key) is None:
                known[key] = replace(each, lines=tuple(lines[key]))
        return [known[key] for key in keys]

    @override
    def write(self, cursor: Cursor, changes: Changes) -> None:
        kept = {kind: changes[kind] for kind in changes if kind not in _NOT_WRITTEN}
        tables = list(differences(kept))
        for each in tables:
            if keys := list(map(each.table.key_of, each.removed)):
                cursor.executemany(each.table.delete(), keys)
        # Had another transaction the same row to add, one of the two fails: it is done
        # again, and finds it.
        written = [(t.table, _insert(t.table), t.added) for t in tables if t.added]
        written += [(t.table, _upsert(t.table), t.updated) for t in tables if t.updated]
        # All is locked in one order, and the counter at the end. Whoever has counted on
        # holds that row, so that what was counted is committed in its order.
        written.sort(key=lambda each: each[0] in _COLUMNS)
        counts = False
        for table, sql, found in written:
            if table in _COLUMNS and not counts:
                cursor.execute(_COUNT)
                counts = True
            cursor.execute(sql, [list(column) for column in zip(*found, strict=True)])


@cache
def _find_lines(layout: Layout) -> str:
    """The statement that reads the lines of many keys."""
    assert layout.lines is not None
    (key,) = layout.table.key
    columns = layout.lines.columns
    names = ", ".join(each.name for each in columns)
    return (
        f"SELECT {names} FROM {layout.lines.name}"
        f" WHERE {key} = ANY(?::{columns[0].type}[]) ORDER BY {layout.ordered_by}"
    )


@cache
def _insert(table: Table) -> str:
    names = ", ".join(each.name for each in table.columns)
    return f"INSERT INTO {table.name} ({names}) {_rows(table)}"


@cache
def _upsert(table: Table) -> str:
    marks = f"VALUES ({', '.join('?' * table.width)})"
    return table.upsert(table.width).replace(marks, _rows(table))


def _rows(table: Table) -> str:
    """Rows whose columns the parameters are, however many."""
    names = ", ".join(each.name for each in table.columns)
    column, counted = _COLUMNS.get(table, ("", ""))
    values = ", ".join(
        counted if each.name == column else each.name for each in table.columns
    )
    columns = ", ".join(f"?::{each.type}[]" for each in table.columns)
    return f"SELECT {values} FROM unnest({columns}) AS new ({names})"
