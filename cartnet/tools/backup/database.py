"""Reads a whole shop from PostgreSQL, or writes one to an empty database.

Each table is read back after it was written, and compared with what was sent. This
module needs the optional PostgreSQL driver, so import it only when it is used.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from tempfile import gettempdir
from typing import Final

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.limits import CLOCK_SKEW_SECONDS_MIN
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress, count
from cartnet.postgres import bulk
from cartnet.replication.cluster.topology import Group, Topology
from cartnet.replication.objects import group as groups
from cartnet.replication.objects.layout import Row, Table
from cartnet.replication.storage import digest
from cartnet.shop.assembly.machines import TABLES
from cartnet.shop.orders.tables import InventoryCountersRow
from cartnet.tools.backup.file_writer import add_empty_group, writing_to
from cartnet.tools.backup.pipeline import Destination
from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy, TableStore, tables_of
from cartnet.tools.backup.workspace import workspace

PROGRESS_INTERVAL_ROWS: Final = 50_000


# --- Reading -------------------------------------------------------------------------


@contextmanager
def open_shop(url: str, topology: Topology) -> Iterator[bulk.BulkDatabase]:
    """Open a shop's database for reading, in one transaction.

    :raises ToolError: if the database holds no shop, or data of a later release.
    """
    with _connect(url, writes=False) as database:
        schemas = database.groups()
        missing = [group.name for group in topology.groups if group.name not in schemas]
        if missing:
            raise ToolError(
                f"the database has no {' and no '.join(missing)}: check that it is the"
                " shop's database, and that the configuration lists the shop's groups"
            )
        rows = [*database.group(topology.inventory.name).read(TABLES["machine"])]
        if any(groups.GroupRow(*row).minimum_version > versions.NEWEST for row in rows):
            raise ToolError(
                f"The shop has newer data, which cartnet {__version__} would leave"
                " out. Use the release that the shop runs."
            )
        yield database


def read_database(url: str, progress: Progress, shop: ShopCopy) -> None:
    """Add a copy of each group in the database to ``shop``."""
    with open_shop(url, shop.topology) as database:
        now = database.now()
        for group in shop.topology.groups:
            copy, tables = add_empty_group(shop, group), database.group(group.name)
            copy.index = tables.index
            total = _copy_tables(group, tables, copy, progress)
            digest.replace(copy.objects, digest.to_hex(total))
            groups.advance(copy.objects, now)


# --- Writing -------------------------------------------------------------------------


@contextmanager
def database_destination(
    url: str,
    topology: Topology,
    progress: Progress,
    prefix: str,
    pictures: Iterable[tuple[str, bytes]],
) -> Iterator[Destination]:
    """Yield a destination that writes a shop to a database in one transaction.

    The shop must have no pending orders, because PostgreSQL cannot finish them.

    :param prefix: the beginning of the temporary folder's name.
    :param pictures: the shop's pictures, with their names.
    :raises ToolError: if the database already has a shop.
    """
    # Check now, to fail before the slow steps. The write checks again.
    with _connect(url, writes=True) as database:
        _require_no_shop(database, topology)
    with writing_to(gettempdir()), workspace(prefix) as folder:
        yield Destination(folder, lambda shop: _write(shop, url, progress, pictures))


def _write(
    shop: ShopCopy, url: str, progress: Progress, pictures: Iterable[tuple[str, bytes]]
) -> None:
    with _connect(url, writes=True) as database:
        _require_no_shop(database, shop.topology)
        database.create(shop.topology)
        now = database.now()
        for name, copy in shop.groups.items():
            _record_clock_skew(copy, now)
            tables = database.group(name)
            _copy_tables(copy.group, copy, tables, progress)
            tables.resume_indexes_after(copy.index)
        database.refuse_older_backups()
        progress("copying the pictures")
        database.pictures.write(pictures)
        counters = shop.inventory.objects.get(InventoryCountersRow, 1)
        if counters is not None:
            inventory = database.group(shop.topology.inventory.name)
            inventory.resume_order_numbers_after(counters.numbers)


def _require_no_shop(database: bulk.BulkDatabase, topology: Topology) -> None:
    schemas = database.groups()
    existing = [group.name for group in topology.groups if group.name in schemas]
    if existing:
        raise ToolError(
            "the PostgreSQL database already holds a shop, which will not be "
            "overwritten: name an empty database, or drop the schemas "
            f"{', '.join(existing)}"
        )


def _record_clock_skew(copy: GroupCopy, now: int) -> None:
    """Record how far the shop's replicated clock is ahead of PostgreSQL's clock.

    The replicated clock is the latest timestamp in the log. With the offset recorded,
    it keeps advancing instead of waiting for PostgreSQL's clock to catch up.
    """
    _, skew_seconds = groups.clock_skew(copy.objects, now)
    if skew_seconds > CLOCK_SKEW_SECONDS_MIN:
        groups.record_clock_skew(copy.objects, skew_seconds)
        copy.objects.flush()


# --- Both directions -----------------------------------------------------------------


def read_clock(url: str) -> int:
    """Return the database server's time in Unix seconds."""
    with _connect(url, writes=False) as database:
        return database.now()


@contextmanager
def _connect(url: str, *, writes: bool) -> Iterator[bulk.BulkDatabase]:
    try:
        with bulk.open_database(url, writes=writes) as database:
            yield database
    except bulk.DatabaseUnusable as error:
        raise ToolError(str(error)) from None


@dataclass
class _RowChecksum:
    """The number of rows seen and the sum of their hashes."""

    rows: int = 0
    total: int = 0

    def track(
        self, table: Table, rows: Iterable[Row], report: Callable[[int], None]
    ) -> Iterator[Row]:
        """Yield ``rows`` unchanged, adding each to the checksum."""
        for row in rows:
            self.rows += 1
            self.total += table.hash(row)
            if self.rows % PROGRESS_INTERVAL_ROWS == 0:
                report(self.rows)
            yield row


def _copy_tables(
    group: Group, source: TableStore, target: TableStore, progress: Progress
) -> int:
    """Copy a group's tables, verify them, and return the sum of the row hashes."""
    total = 0
    for table in tables_of(group):
        name = f"{group.name}: {table.name}"
        progress(name)
        sent, arrived = _RowChecksum(), _RowChecksum()

        def report(rows: int, name: str = name) -> None:
            progress(f"{name}, {rows:,} rows")

        # Close the generators explicitly, before their connections are closed.
        with closing(source.read(table)) as rows:
            target.write(table, sent.track(table, rows, report))
        with closing(target.read(table)) as rows:
            for _ in arrived.track(table, rows, report):
                pass
        if arrived != sent:
            raise ToolError(
                f"{name} was not copied correctly: sent "
                f"{count(sent.rows, 'row')}, read back {arrived.rows:,}, and "
                "their digests differ"
            )
        total += sent.total
    return total
