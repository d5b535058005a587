"""Converts changed objects into the rows to insert, update and delete."""

from collections.abc import Iterator
from typing import Any

from msgspec.structs import astuple

from cartnet.replication.objects.layout import LAYOUTS, Layout, Row, Table

ObjectChanges = dict[type, list[tuple[Any, Any]]]
"""``(old, new)`` pairs of objects by struct type. None means that the object is absent.
"""


class TableDiff:
    """The row changes for one table.

    :ivar added: the rows to insert.
    :ivar removed: the rows to delete.
    :ivar replaced: the old values of the updated rows.
    :ivar updated: the new values of the updated rows.
    """

    def __init__(self, table: Table) -> None:
        self.table = table
        self.added: list[Row] = []
        self.removed: list[Row] = []
        self.replaced: list[Row] = []
        self.updated: list[Row] = []

    def digest(self) -> int:
        """Return the amount that these changes add to the sum of all row hashes."""
        digest = self.table.digest
        return digest(self.added + self.updated) - digest(self.removed + self.replaced)


def table_diffs(changes: ObjectChanges) -> Iterator[TableDiff]:
    """Yield the row changes for each table that ``changes`` affects."""
    for kind, changed in changes.items():
        layout = LAYOUTS[kind]
        yield _diff_objects(layout.table, changed)
        if layout.lines is not None:
            yield _diff_lines(layout, layout.lines, changed)


def _diff_objects(table: Table, changed: list[tuple[Any, Any]]) -> TableDiff:
    rows, width = TableDiff(table), table.width
    for old, new in changed:
        if old is None:
            rows.added.append(astuple(new)[:width])
        elif new is None:
            rows.removed.append(astuple(old)[:width])
        elif (was := astuple(old)[:width]) != (row := astuple(new)[:width]):
            rows.replaced.append(was)
            rows.updated.append(row)
    return rows


def _diff_lines(
    layout: Layout, table: Table, changed: list[tuple[Any, Any]]
) -> TableDiff:
    rows, name = TableDiff(table), layout.line_name
    for old, new in changed:
        key = layout.key_columns(layout.key(old or new))
        old_lines = () if old is None else old.lines
        lines = () if new is None else new.lines
        if lines[: len(old_lines)] == old_lines:  # Fast path: only appended.
            for line in lines[len(old_lines) :]:
                rows.added.append(key + astuple(line))
            continue
        if not lines:  # Fast path: emptied, as by a checkout.
            rows.removed += [key + astuple(line) for line in old_lines]
            continue
        before = {name(line): line for line in old_lines}
        for line in lines:
            was = before.pop(name(line), None)
            if was is None:
                rows.added.append(key + astuple(line))
            elif was != line:
                rows.replaced.append(key + astuple(was))
                rows.updated.append(key + astuple(line))
        rows.removed += [key + astuple(line) for line in before.values()]
    return rows
