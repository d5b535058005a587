"""One group's tables in a temporary working file."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.replication.objects.commands import TimestampedCommand
from cartnet.replication.objects.layout import LAYOUTS
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.factory import machine_for

if TYPE_CHECKING:
    from collections.abc import Generator, Iterable, Iterator

    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.objects.commands import Command
    from cartnet.replication.objects.layout import Row, Table
    from cartnet.replication.objects.machine import CommandResult

BATCH_ROWS: Final = 512


class GroupCopy:
    """A working copy of a group's tables. Changes do not affect the source.

    :ivar index: the highest log index that has been used so far.
    """

    def __init__(self, group: Group, cursor: Any, index: int) -> None:
        self.group = group
        self.cursor = cursor
        self.objects = Tables(cursor)
        self.index = index
        self._machine = machine_for(group.kind)

    @property
    def tables(self) -> Iterator[Table]:
        """The definitions of all the group's tables."""
        for kind in self._machine.kinds:
            layout = LAYOUTS[kind]
            yield layout.table
            if layout.lines is not None:
                yield layout.lines

    def apply(self, command: Command) -> CommandResult:
        """Apply a command as the next log entry, without advancing log time."""
        self.index += 1
        payload = msgspec.json.encode(TimestampedCommand(0, command))
        return self._machine.apply(self.objects, self.index, payload)

    def count(self, table: str, condition: str = "TRUE") -> int:
        self.cursor.execute(f"SELECT COUNT(*) FROM {table} WHERE {condition}")  # noqa: S608 (no user input)
        return int(self.cursor.fetchone()[0])

    def column(self, query: str, *parameters: object) -> set[int]:
        """Return the distinct values of a query that selects one integer column."""
        self.objects.flush()
        self.cursor.execute(query, parameters)
        return {value for (value,) in self.cursor.fetchall()}

    def read(self, table: Table) -> Generator[Row]:
        """Yield all rows of a table, in no particular order."""
        # Bypass the indexes: a damaged one may disagree with the table.
        query = f"SELECT * FROM {table.name} NOT INDEXED"  # noqa: S608 (a name from the schema)
        found = self.cursor.connection.execute(query)
        while rows := found.fetchmany(BATCH_ROWS):
            yield from rows

    def write(self, table: Table, rows: Iterable[Row]) -> None:
        """Replace the contents of a table with ``rows``."""
        self.cursor.execute(f"DELETE FROM {table.name}")  # noqa: S608 (a name from the schema)
        marks = ", ".join("?" * table.width)
        self.cursor.executemany(f"INSERT INTO {table.name} VALUES ({marks})", rows)  # noqa: S608 (a name from the schema)
