"""One group's tables in a file of the tool's own, in one transaction."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.replication.objects.layout import LAYOUTS
from cartnet.replication.objects.machine import machine_for
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.commands import Stamped

if TYPE_CHECKING:
    from collections.abc import Generator, Iterable, Iterator

    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.objects.layout import Row, Table
    from cartnet.replication.objects.machine import Answer
    from cartnet.shop.machines.commands import Command

ROWS_AT_ONCE: Final = 512


class GroupCopy:
    """The tables as they are to arrive; what is done to them stays here.

    :ivar index: above it nothing is numbered yet.
    """

    def __init__(self, group: Group, cursor: Any, index: int) -> None:
        self.group = group
        self.cursor = cursor
        self.objects = Tables(cursor)
        self.index = index
        self._machine = machine_for(group.kind)

    @property
    def tables(self) -> Iterator[Table]:
        """The definitions of all there are."""
        for kind in self._machine.kinds:
            layout = LAYOUTS[kind]
            yield layout.table
            if layout.lines is not None:
                yield layout.lines

    def apply(self, command: Command) -> Answer:
        """Do what an entry of the group's log would; no time passes meanwhile."""
        self.index += 1
        payload = msgspec.json.encode(Stamped(0, command))
        return self._machine.apply(self.objects, self.index, payload)

    def count(self, table: str, condition: str = "TRUE") -> int:
        self.cursor.execute(f"SELECT COUNT(*) FROM {table} WHERE {condition}")  # noqa: S608 # our own words
        return int(self.cursor.fetchone()[0])

    def column(self, query: str, *parameters: object) -> set[int]:
        """Return the numbers that a query finds, each once."""
        self.objects.flush()
        self.cursor.execute(query, parameters)
        return {value for (value,) in self.cursor.fetchall()}

    def read(self, table: Table) -> Generator[Row]:
        """Give all rows of a table, in any order."""
        # Not from an index, which may hold what the table does not.
        query = f"SELECT * FROM {table.name} NOT INDEXED"  # noqa: S608 # our own table's name
        found = self.cursor.connection.execute(query)
        while rows := found.fetchmany(ROWS_AT_ONCE):
            yield from rows

    def write(self, table: Table, rows: Iterable[Row]) -> None:
        """Put rows in place of what a table holds."""
        self.cursor.execute(f"DELETE FROM {table.name}")  # noqa: S608 # likewise
        marks = ", ".join("?" * table.width)
        self.cursor.executemany(f"INSERT INTO {table.name} VALUES ({marks})", rows)  # noqa: S608 # likewise
