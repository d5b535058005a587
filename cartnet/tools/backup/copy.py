"""``cartnet copy``: copies a shop from replica files to PostgreSQL, or back.

If the shop is stopped, the copy is complete and continues the shop's series of invoice
numbers. The source is then marked, so that it skips numbers if it is started again,
and so does a further copy of it. If the shop is running, it goes on issuing numbers
from that series, so the copy starts a new one.
"""

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import Final

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.completeness import require_configured
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress
from cartnet.ops.replica_files import find_replica_files
from cartnet.postgres import bulk
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.storage.lock import LockHeldError, shared_lock
from cartnet.server.marker_files import (
    NUMBERS_TO_SKIP,
    read_group_row,
    read_time,
    write_durably,
)
from cartnet.shop.books.skipped_numbers import (
    gap_after_interruption,
    gap_after_restore,
    skip_order_numbers,
)
from cartnet.tools.backup.database import (
    database_destination,
    open_shop,
    read_clock,
    read_database,
)
from cartnet.tools.backup.file_reader import find_shards, read_files
from cartnet.tools.backup.file_writer import file_destination
from cartnet.tools.backup.ownership import keeping_owners
from cartnet.tools.backup.pending_orders import rebuild_counters, settle_orders
from cartnet.tools.backup.picture_references import describe_users, pictures_in_use
from cartnet.tools.backup.picture_sources import read_pictures, replica_folders
from cartnet.tools.backup.pipeline import transfer_shop
from cartnet.tools.backup.reconcile import interrupt_invoice_series
from cartnet.tools.backup.taken_names import release_taken_names
from cartnet.tools.backup.target_shards import add_empty_shards, remove_shard_map
from cartnet.tools.backup.working_copy import ShopCopy

_STILL_RUNNING: Final = (
    "The source shop is still running: its later changes are not in the copy."
)
_MARKED: Final = (
    "If the source is started again, it skips order numbers and begins a new series of"
    " invoices."
)
_NOT_MARKED: Final = (
    "Warning: never start the source again, because it would repeat the copy's order"
    " and invoice numbers."
)


class _PictureCheck:
    """Compares the pictures that are in use with the pictures that were copied."""

    def __init__(self) -> None:
        self._users: dict[str, str] = {}
        self._copied: set[str] = set()

    def record_used(self, shop: ShopCopy) -> None:
        self._users = pictures_in_use(shop.inventory)

    def record_copied(
        self, pictures: Iterable[tuple[str, bytes]]
    ) -> Iterator[tuple[str, bytes]]:
        """Yield the pictures, and remember their names."""
        for name, data in pictures:
            self._copied.add(name)
            yield name, data

    def warning(self) -> str:
        """Return a warning line about missing pictures, or an empty string."""
        missing = {
            name: item for name, item in self._users.items() if name not in self._copied
        }
        if not missing:
            return ""
        return f"\nWarning: the copy lacks pictures {describe_users(missing)}"


def into_database(
    configuration: Configuration,
    url: str,
    progress: Progress,
    token_bytes: Callable[[int], bytes],
    is_running_elsewhere: Callable[[], bool] = lambda: False,
) -> str:
    """Copy the replicas' files into an empty PostgreSQL database; return a summary.

    :param token_bytes: the source of random bytes for the ids of empty shards.
    :param is_running_elsewhere: detects a running shop whose files were collected from
        its hosts, and are therefore not locked.
    :raises ToolError: if the copy fails. The database is then unchanged.
    """
    configured = _replica_topology(configuration).shards
    configuration, shards = find_shards(configuration)
    topology, check = configuration.topology, _PictureCheck()
    is_running = False

    def settle(shop: ShopCopy) -> list[str]:
        nonlocal is_running
        check.record_used(shop)
        notes = add_empty_shards(shop, token_bytes) + release_taken_names(shop)
        remove_shard_map(shop, configuration)
        notes += [
            f"The configuration for PostgreSQL needs the section [{shard.section}]."
            for shard in topology.shards
            if shard not in configured
        ]
        progress("resolving pending orders")
        notes += settle_orders(shop, configuration.shop.terms)
        is_running = (
            is_running or _is_any_locked(files.values()) or is_running_elsewhere()
        )
        # With the marker, an earlier copy may already have continued the numbers.
        last_run = read_time(configuration.data / NUMBERS_TO_SKIP)
        if last_run is not None:
            seconds = read_clock(url) - last_run
            gap = gap_after_interruption(shop.inventory.objects, seconds)
            notes.append(_skip_orders(shop, gap))
        if is_running or last_run is not None:
            notes += interrupt_invoice_series(shop.inventory, read_clock(url))
        return notes

    pictures = read_pictures(configuration, replica_folders(configuration))
    with database_destination(
        url, topology, progress, "cartnet-copy-", check.record_copied(pictures)
    ) as destination:
        files = find_replica_files(configuration)
        is_running, now = _is_any_locked(files.values()), read_clock(url)
        read = partial(read_files, configuration, files, shards, progress)
        summary = transfer_shop(topology, read, settle, destination) + check.warning()
    note = _STILL_RUNNING if is_running else _mark_files(configuration, now)
    return f"{summary}\n{note}"


def _skip_orders(shop: ShopCopy, gap: int) -> str:
    """Skip the order numbers that another copy may have used, and return a warning."""
    number = skip_order_numbers(shop.inventory.objects, gap)
    shop.inventory.objects.flush()
    return f"Warning: so that no order number is used again, the next one is {number}."


def _mark_files(configuration: Configuration, now: int) -> str:
    """Make the copied files skip numbers at their next start, and return a note.

    Only a single server heeds the marker, and only with data of a recent format.
    """
    data, names = configuration.data, configuration.topology.inventory.names
    files = [data / f"{name}.db" for name in names]
    row = read_group_row(files) if all(each.exists() for each in files) else None
    hosts = {
        split(each.address)[0] for each in configuration.topology.inventory.members
    }
    if row is None or row.version < versions.V15 or len(hosts) > 1:
        return _NOT_MARKED
    try:
        if not (data / NUMBERS_TO_SKIP).exists():
            with keeping_owners(data):
                write_durably(data / NUMBERS_TO_SKIP, b"%d\n" % now)
    except OSError:
        return _NOT_MARKED
    return _MARKED


def into_files(
    configuration: Configuration,
    url: str,
    progress: Progress,
    token_bytes: Callable[[int], bytes],
) -> str:
    """Create every replica's database file from PostgreSQL, and return a summary.

    :param token_bytes: the source of random bytes for the database ids.
    :raises ToolError: if the copy fails. No files are then left behind.
    """
    topology = _replica_topology(configuration)
    # Connect first, so that a wrong URL fails before the data folder is created.
    with open_shop(url, topology) as database:
        require_configured(database.shards(), configuration)
        now, is_running = database.now(), database.is_in_use()

    check = _PictureCheck()

    def rebuild(shop: ShopCopy) -> list[str]:
        nonlocal is_running
        check.record_used(shop)
        rebuild_counters(shop)
        with open_shop(url, topology) as database:
            is_running = is_running or database.is_in_use()
            # The database may have been copied or restored since cartnet last ran. No
            # server has then had the chance to skip numbers.
            seconds = database.outdated_seconds()
        notes = (
            [] if seconds is None else [_skip_orders(shop, gap_after_restore(seconds))]
        )
        if is_running or seconds is not None:
            notes += interrupt_invoice_series(shop.inventory, now)
        return notes

    def pictures() -> Iterator[tuple[str, bytes]]:
        with open_shop(url, topology) as database:
            yield from check.record_copied(
                read_pictures(configuration, [database.pictures])
            )

    with file_destination(
        configuration, progress, token_bytes, "copying-", now=now, pictures=pictures()
    ) as destination:
        read = partial(read_database, url, progress)
        summary = transfer_shop(topology, read, rebuild, destination) + check.warning()
    # The move to PostgreSQL may have left its marker in this folder.
    (configuration.data / NUMBERS_TO_SKIP).unlink(missing_ok=True)
    note = _STILL_RUNNING if is_running else _mark_database(url)
    return f"{summary}\n{note}"


def _mark_database(url: str) -> str:
    """Make the copied database skip numbers at its next use, and return a note."""
    try:
        with bulk.open_database(url, writes=True) as database:
            database.mark_as_outdated()
    except bulk.DatabaseUnusable:  # The role may be allowed only to read.
        return _NOT_MARKED
    return _MARKED


def _replica_topology(configuration: Configuration) -> Topology:
    if configuration.engine is not None:
        raise ToolError(
            f"{configuration.source}: [cluster] engine selects PostgreSQL "
            "instead of replicas; use --config to name the replicas' "
            "configuration file"
        )
    return configuration.topology


def _is_any_locked(files: Iterable[Path]) -> bool:
    """Return whether a running replica has locked any of the files."""
    for path in files:
        try:
            with shared_lock(path.with_name(f"{path.name}.lock")):
                pass
        except LockHeldError:
            return True
    return False
