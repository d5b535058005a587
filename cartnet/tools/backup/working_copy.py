"""Working copies of a shop's tables, in one temporary SQLite file per group."""

from collections.abc import Generator, Iterable, Iterator
from contextlib import AbstractContextManager, ExitStack
from pathlib import Path
from typing import Any, Final, Protocol

import msgspec

from cartnet.ops.backups.completeness import needed_shards
from cartnet.ops.errors import ToolError
from cartnet.ops.output import count
from cartnet.replication.cluster.topology import Group, Topology
from cartnet.replication.objects.commands import Command, TimestampedCommand
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.layout import LAYOUTS, Row, Table
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.directory import shards_in_use
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.catalogue import size
from cartnet.shop.orders.feed_offsets import shards_with_orders
from cartnet.shop.shards.rules import all_shards
from cartnet.verification.report import ReportSection
from cartnet.verification.shop_checks import ReplayedGroup, check_stock

BATCH_ROWS: Final = 512


def tables_of(group: Group) -> Iterator[Table]:
    """Yield the definitions of a group's tables."""
    for kind in machine_for(group.kind).kinds:
        layout = LAYOUTS[kind]
        yield layout.table
        if layout.lines is not None:
            yield layout.lines


class TableStore(Protocol):
    """One group's tables, in a :class:`GroupCopy` or in PostgreSQL."""

    @property
    def index(self) -> int:
        """An upper bound for the log indexes in the rows."""

    def read(self, table: Table) -> Generator[Row]: ...

    def write(self, table: Table, rows: Iterable[Row]) -> None: ...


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

    def apply(self, command: Command) -> CommandResult:
        """Apply a command as the next log entry, without advancing the replicated
        clock.
        """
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
        cursor = self.cursor.connection.execute(query)
        while rows := cursor.fetchmany(BATCH_ROWS):
            yield from rows

    def write(self, table: Table, rows: Iterable[Row]) -> None:
        """Replace the contents of a table with ``rows``."""
        self.cursor.execute(f"DELETE FROM {table.name}")  # noqa: S608 (a name from the schema)
        marks = ", ".join("?" * table.width)
        self.cursor.executemany(f"INSERT INTO {table.name} VALUES ({marks})", rows)  # noqa: S608 (a name from the schema)


class ShopCopy(ExitStack):
    """Working copies of all groups. Closing it closes their files.

    :ivar folder: the temporary folder that holds the files.
    :ivar groups: the copies that were added so far, by group name.
    """

    def __init__(self, topology: Topology, folder: Path) -> None:
        super().__init__()
        self.topology = topology
        self.folder = folder
        self.groups: dict[str, GroupCopy] = {}

    def add(self, opener: AbstractContextManager[GroupCopy]) -> GroupCopy:
        """Open a group's copy, and keep it open until this ``ShopCopy`` is closed."""
        copy = self.enter_context(opener)
        self.groups[copy.group.name] = copy
        return copy

    @property
    def shards(self) -> list[GroupCopy]:
        return [self.groups[shard.name] for shard in self.topology.shards]

    @property
    def inventory(self) -> GroupCopy:
        return self.groups[self.topology.inventory.name]

    @property
    def directory(self) -> GroupCopy:
        return self.groups[self.topology.balancers.name]

    def flush(self) -> None:
        """Write all changed objects to the tables."""
        for copy in self.groups.values():
            copy.objects.flush()

    def shards_in_use(self) -> set[str]:
        """Return the shards that the directory's or the inventory's rows refer to."""
        return {
            *shards_in_use(self.directory.objects),
            *shards_with_orders(self.inventory.objects),
        }

    def require_complete(self) -> None:
        """Raise ToolError if a group is uninitialised or a user's shard is missing."""
        for name, copy in self.groups.items():
            if group_id(copy.objects) is None:
                raise ToolError(
                    f"group {name} has never been initialised, so it holds no shop data"
                )
        needed = needed_shards(all_shards(self.directory.objects), self.shards_in_use())
        if missing := needed - self.groups.keys():
            is_configured = missing <= {shard.name for shard in self.topology.shards}
            raise ToolError(
                f"the {'source' if is_configured else 'configuration'} lacks shards "
                f"that have user accounts: {', '.join(sorted(missing))}"
            )

    def require_stock_conserved(self) -> None:
        """Raise ToolError unless the stock of every item adds up (guarantee S7)."""
        inventory, findings = self.inventory, ReportSection()
        name, cursor = inventory.group.name, inventory.cursor
        check_stock(ReplayedGroup(name, cursor, inventory.index, True), findings)
        if findings.problems:
            lines = ["the stock does not add up (guarantee S7):", *findings.problems]
            raise ToolError("\n".join(lines))

    def summary(self) -> str:
        """Return the numbers of users, items and orders as one line."""
        users = sum(shard.count("accounts") for shard in self.shards)
        items = size.current(self.inventory.objects).items
        orders = sum(shard.count("orders") for shard in self.shards)
        return (
            f"{count(users, 'user')}, {count(items, 'item')}, {count(orders, 'order')}"
        )
