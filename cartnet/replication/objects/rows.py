"""The rows by which tables have to change, for objects that have."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from msgspec.structs import astuple

from cartnet.replication.objects.layout import LAYOUTS, Layout, Row, Table

Changes = dict[type, list[tuple[Any, Any]]]
"""What objects were and what they are, by their kind; None is none."""


class Difference:
    """How one table changes.

    :ivar added: rows whose keys had none.
    :ivar removed: rows whose keys have none now.
    :ivar replaced: rows as they were, and
    :ivar updated: the same as they are.
    """

    def __init__(self, table: Table) -> None:
        self.table = table
        self.added: list[Row] = []
        self.removed: list[Row] = []
        self.replaced: list[Row] = []
        self.updated: list[Row] = []

    def digest(self) -> int:
        """Return by how much the digest of the tables changes."""
        digest = self.table.digest
        return digest(self.added + self.updated) - digest(self.removed + self.replaced)


def differences(changes: Changes) -> Iterator[Difference]:
    """Give the difference of each table that changed objects lie in."""
    for kind, changed in changes.items():
        layout = LAYOUTS[kind]
        yield _of_objects(layout.table, changed)
        if layout.lines is not None:
            yield _of_lines(layout, layout.lines, changed)


def _of_objects(table: Table, changed: list[tuple[Any, Any]]) -> Difference:
    rows, width = Difference(table), table.width
    for old, new in changed:
        if old is None:
            rows.added.append(astuple(new)[:width])
        elif new is None:
            rows.removed.append(astuple(old)[:width])
        elif (was := astuple(old)[:width]) != (row := astuple(new)[:width]):
            rows.replaced.append(was)
            rows.updated.append(row)
    return rows


def _of_lines(
    layout: Layout, table: Table, changed: list[tuple[Any, Any]]
) -> Difference:
    rows, name = Difference(table), layout.line_name
    for old, new in changed:
        key = layout.key_columns(layout.key(old or new))
        old_lines = () if old is None else old.lines
        lines = () if new is None else new.lines
        if lines[: len(old_lines)] == old_lines:  # As after most adds.
            for line in lines[len(old_lines) :]:
                rows.added.append(key + astuple(line))
            continue
        if not lines:  # As after a checkout.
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
