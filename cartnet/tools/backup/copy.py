"""``cartnet copy``: copies a shop from replica files to PostgreSQL, or back.

Pending orders and clock skew are settled first, in working copies of the files. The
rows then transfer unchanged, so each table can be read back and compared with what was
sent.
"""

from __future__ import annotations

from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory, gettempdir
from typing import TYPE_CHECKING, Final, Protocol

from cartnet.base.limits import CLOCK_SKEW_SECONDS_MIN
from cartnet.ops.errors import ToolError
from cartnet.ops.replica_files import find_replica_files
from cartnet.postgres import bulk
from cartnet.replication.objects import group as groups
from cartnet.replication.storage import digest
from cartnet.replication.storage.lock import LockHeldError, shared_lock
from cartnet.shop.orders.tables import InventoryCountersRow
from cartnet.tools.backup import file_reader, file_writer
from cartnet.tools.backup.consistency import check_groups, check_stock, summary
from cartnet.tools.backup.group_copy import GroupCopy
from cartnet.tools.backup.pending_orders import rebuild_counters, settle_orders
from cartnet.verification.report import count

if TYPE_CHECKING:
    from collections.abc import Callable, Generator, Iterable, Iterator

    from cartnet.config.configuration import Configuration
    from cartnet.replication.cluster.topology import Topology
    from cartnet.replication.objects.layout import Row, Table
    from cartnet.verification.report import Progress

PROGRESS_INTERVAL_ROWS: Final = 50_000

_GOES_ON: Final = (
    "\nThe shop goes on where it was: what is done there from now on is not copied."
)


def into_database(configuration: Configuration, target: str, progress: Progress) -> str:
    """Copy the replica files into an empty database, and return a summary.

    Everything is written in one transaction. The shards are read first and the
    directory last, so if the cluster is running, the later groups know at least as much
    as the earlier ones.

    :raises ToolError: if the copy fails. The database is then unchanged.
    """
    topology = _of_replicas(configuration)
    with _database(target, writes=True) as database:
        _refuse_shop(database, topology)
    found = find_replica_files(configuration)
    with (
        file_writer.writing_to(gettempdir()),
        TemporaryDirectory(prefix="cartnet-copy-") as folder,
        ExitStack() as stack,
    ):
        copies: dict[str, GroupCopy] = {}
        for group in (*topology.shards, topology.inventory, topology.balancers):
            path, index = file_reader.read(
                configuration, group, found, Path(folder), progress
            )
            copies[group.name] = stack.enter_context(
                file_reader.tables_in(path, group, index)
            )
        check_groups(copies, topology)
        progress("settling orders")
        shards = [copies[shard.name] for shard in topology.shards]
        settle_orders(shards, copies[topology.inventory.name], configuration.shop.terms)
        check_stock(copies[topology.inventory.name])
        send(copies, topology, target, progress)
        return summary(copies, topology) + (_GOES_ON if _runs(found.values()) else "")


def send(
    copies: dict[str, GroupCopy], topology: Topology, target: str, progress: Progress
) -> None:
    """Write the groups to an empty database. Their orders must be settled first."""
    with _database(target, writes=True) as database:
        _refuse_shop(database, topology)
        database.create(topology)
        now = database.now()
        for name, copy in copies.items():
            _note_clock(copy, now)
            tables = database.group(name)
            _transfer(copy, copy, tables, progress)
            tables.resume_indexes_after(copy.index)
        counts = copies[topology.inventory.name].objects.get(InventoryCountersRow, 1)
        if counts is not None:
            database.group(topology.inventory.name).resume_order_numbers_after(
                counts.numbers
            )


def into_files(
    configuration: Configuration,
    source: str,
    progress: Progress,
    token_bytes: Callable[[int], bytes],
) -> str:
    """Create the files of all replicas from a database, and return a summary.

    :param token_bytes: the source of random bytes for the files' ids.
    :raises ToolError: if the copy fails. No files are then left behind.
    """
    topology = _of_replicas(configuration)
    with shop_in(source, topology):
        pass
    with (
        file_writer.writing_to(configuration.data),
        file_writer.reserve_replica_files(configuration),
        TemporaryDirectory(prefix="copying-", dir=configuration.data) as folder,
    ):
        made = {group: Path(folder) / f"{group.name}.made" for group in topology.groups}
        with ExitStack() as stack:
            copies: dict[str, GroupCopy] = {}
            with shop_in(source, topology) as database:
                now, goes_on = database.now(), database.is_in_use()
                for group, path in made.items():
                    making = file_writer.create_group_file(
                        path, topology.cluster, group
                    )
                    copy = copies[group.name] = stack.enter_context(making)
                    tables = database.group(group.name)
                    copy.index = tables.index
                    total = _transfer(copy, tables, copy, progress)
                    digest.replace(copy.objects, digest.to_hex(total))
                    groups.advance(copy.objects, now)
            check_groups(copies, topology)
            shards = [copies[shard.name] for shard in topology.shards]
            rebuild_counters(shards, copies[topology.inventory.name])
            check_stock(copies[topology.inventory.name])
            done = summary(copies, topology) + (_GOES_ON if goes_on else "")
        epoch = file_writer.new_epoch(configuration.data, 0, now, token_bytes)
        file_writer.install_files(
            made, Path(folder), configuration, epoch, token_bytes, progress
        )
        return done


# --- Checks of the source and the target ---------------------------------------------


@contextmanager
def shop_in(source: str, topology: Topology) -> Iterator[bulk.BulkDatabase]:
    """Open a shop's database for reading, in one transaction.

    :raises ToolError: if the database holds no shop.
    """
    with _database(source, writes=False) as database:
        _require_shop(database, topology)
        yield database


def _of_replicas(configuration: Configuration) -> Topology:
    if configuration.engine is not None:
        raise ToolError(
            f"{configuration.source}: [cluster] engine has a database in place of"
            " replicas: tell a configuration that names these with --config"
        )
    return configuration.topology


@contextmanager
def _database(target: str, *, writes: bool) -> Iterator[bulk.BulkDatabase]:
    try:
        with bulk.open_database(target, writes=writes) as database:
            yield database
    except bulk.DatabaseUnusable as error:
        raise ToolError(str(error)) from None


def _runs(files: Iterable[Path]) -> bool:
    """Return whether a running replica has locked any of the files."""
    for path in files:
        try:
            with shared_lock(path.with_name(f"{path.name}.lock")):
                pass
        except LockHeldError:
            return True
    return False


def _refuse_shop(database: bulk.BulkDatabase, topology: Topology) -> None:
    schemas = database.groups()
    there = [each.name for each in topology.groups if each.name in schemas]
    if there:
        raise ToolError(
            "the database has a shop already, and nothing is overwritten: name an empty"
            f" one, or drop its schemas {', '.join(there)}"
        )


def _require_shop(database: bulk.BulkDatabase, topology: Topology) -> None:
    schemas = database.groups()
    missing = [each.name for each in topology.groups if each.name not in schemas]
    if missing:
        raise ToolError(
            f"the database has no {' and no '.join(missing)}: is it the shop's, and are"
            " the groups of the configuration those of the shop?"
        )


# --- Transferring rows ---------------------------------------------------------------


class TableStore(Protocol):
    """Reads and writes one group's tables, in SQLite or in PostgreSQL."""

    def read(self, table: Table) -> Generator[Row]: ...

    def write(self, table: Table, rows: Iterable[Row]) -> None: ...


@dataclass
class RowChecksum:
    """The number of rows seen and the sum of their hashes."""

    rows: int = 0
    total: int = 0

    def counting(
        self, table: Table, rows: Iterable[Row], report: Callable[[int], None]
    ) -> Iterator[Row]:
        for row in rows:
            self.rows += 1
            self.total += table.hash(row)
            if self.rows % PROGRESS_INTERVAL_ROWS == 0:
                report(self.rows)
            yield row


def _transfer(
    copy: GroupCopy, source: TableStore, target: TableStore, progress: Progress
) -> int:
    """Copy a group's tables, verify them, and return the sum of the row hashes."""
    total = 0
    for table in copy.tables:
        name = f"{copy.group.name}: {table.name}"
        progress(name)
        sent, arrived = RowChecksum(), RowChecksum()

        def report(rows: int, name: str = name) -> None:
            progress(f"{name}, {rows:,} rows")

        # Close the generators explicitly, before their connections are closed.
        with closing(source.read(table)) as rows:
            target.write(table, sent.counting(table, rows, report))
        with closing(target.read(table)) as rows:
            for _ in arrived.counting(table, rows, report):
                pass
        if arrived != sent:
            raise ToolError(
                f"{name} has not arrived as it was sent: {count(sent.rows, 'row')} were"
                f" sent, {arrived.rows:,} are there, and their digests differ"
            )
        total += sent.total
    return total


def _note_clock(copy: GroupCopy, now: int) -> None:
    """Record the skew if log time is ahead of the database's clock.

    Log time then keeps advancing with that clock.
    """
    _, by = groups.clock_skew(copy.objects, now)
    if by > CLOCK_SKEW_SECONDS_MIN:
        groups.record_clock_skew(copy.objects, by)
        copy.objects.flush()
