"""``cartnet restore``: creates replica files, or fills a database, from a backup.

Everything after the backup is lost, but clients may remember it, so its identifiers
must not be reused. Log indexes (and therefore order ids) and order numbers resume after
a gap, and the order feed gets a new name. The files get a new epoch, which fences the
former cluster's replicas.
"""

from __future__ import annotations

import os
from contextlib import ExitStack, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory, gettempdir
from typing import TYPE_CHECKING, Final

from cartnet.base import versions
from cartnet.ops.errors import ToolError
from cartnet.replication.objects import group as groups
from cartnet.replication.storage import apply, digest
from cartnet.replication.storage.folders import sync_folder
from cartnet.replication.storage.recovery import index_after_gap
from cartnet.shop.accounts import deletion
from cartnet.shop.accounts.tables import AccountRow
from cartnet.tools.backup import file_writer, reconcile
from cartnet.tools.backup.archive import open_backup
from cartnet.tools.backup.consistency import check_groups, check_stock, summary
from cartnet.tools.backup.pending_orders import rebuild_counters, settle_orders

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from cartnet.base.environment import Cursor
    from cartnet.config.configuration import Configuration
    from cartnet.ops.backups.format import GroupPart
    from cartnet.replication.cluster.topology import Group
    from cartnet.tools.backup.archive import BackupReader
    from cartnet.tools.backup.group_copy import GroupCopy
    from cartnet.verification.report import Progress

NO_SESSIONS: Final = """
Everybody is logged out. Guests cannot log in, so they see their orders only through the
orders' private links."""

CREDENTIALS: Final = """
The operator's password is as it was, but its file is in no backup: put that back into
the data folder, or run cartnet ctl reset-operator-password."""

NO_CREDENTIALS: Final = """
Passwords are not in this backup: every customer has to ask for a new one, programs need
new tokens, and the operator's password is made anew at the first start."""

ACCESS: Final = """
API tokens, passwords and staff rights are as in the backup: remove again those that
were removed since."""

CLOCK_BEHIND: Final = """
Warning: the backup is dated later than this host's clock. If this clock is wrong, set
it and restore again: otherwise new orders may get the ids of lost ones."""

CLOCK_TOLERANCE_SECONDS: Final = 60
"""How far in the future a backup may be dated without causing a warning."""


def restore(
    configuration: Configuration,
    path: Path,
    progress: Progress,
    token_bytes: Callable[[int], bytes],
    now: int,
) -> str:
    """Restore a backup, and return a report for the operator.

    :param token_bytes: the source of random bytes for the files' ids.
    :param now: the current time in Unix seconds.
    :raises ToolError: if a shop already exists, the backup has different groups, or a
        write fails. No restored data is left behind.
    """
    with open_backup(path) as backup:
        _check_names(backup, configuration)
        into = _into_files if configuration.engine is None else _into_database
        lines = into(backup, configuration, progress, token_bytes, now)
        report = "\n".join(lines) + NO_SESSIONS
        if not backup.contents.credentials:
            report += NO_CREDENTIALS
        else:
            report += ACCESS
            if configuration.operator_password is None:
                report += CREDENTIALS
        if now < backup.contents.made_at - CLOCK_TOLERANCE_SECONDS:
            report += CLOCK_BEHIND
        return report


def _into_files(
    backup: BackupReader,
    configuration: Configuration,
    progress: Progress,
    token_bytes: Callable[[int], bytes],
    now: int,
) -> list[str]:
    """Make the files of all replicas; return the lines of the report."""
    data = configuration.data
    with (
        file_writer.writing_to(data),
        file_writer.reserve_replica_files(configuration),
        _pictures(backup, configuration.picture_folder),
        TemporaryDirectory(prefix="restoring-", dir=data) as temporary,
    ):
        folder = Path(temporary)
        restored = _restored(backup, configuration, folder, progress, token_bytes, now)
        with restored as (group_files, copies, notes):
            done = summary(copies, configuration.topology)
        epoch = file_writer.new_epoch(data, backup.contents.epoch, now, token_bytes)
        file_writer.install_files(
            group_files, folder, configuration, epoch, token_bytes, progress
        )
    return [done, *notes]


def _into_database(
    backup: BackupReader,
    configuration: Configuration,
    progress: Progress,
    token_bytes: Callable[[int], bytes],
    now: int,
) -> list[str]:
    """Fill an empty database; return the lines of the report."""
    try:
        from cartnet.tools.backup.copy import send
    except ImportError as error:
        raise ToolError(
            f"[cluster] engine needs what is not installed ({error}): run"
            " pip install '.[postgresql]' in the checkout of cartnet"
        ) from None
    assert configuration.engine is not None
    with (
        _pictures(backup, configuration.picture_folder),
        file_writer.writing_to(gettempdir()),
        TemporaryDirectory(prefix="cartnet-restore-") as temporary,
        _restored(
            backup, configuration, Path(temporary), progress, token_bytes, now
        ) as (_, copies, notes),
    ):
        done = summary(copies, configuration.topology)
        send(copies, configuration.topology, configuration.engine, progress)
    return [done, *notes]


@contextmanager
def _pictures(backup: BackupReader, folder: Path) -> Iterator[None]:
    """Write the pictures that a folder lacks, and remove them if the block fails."""
    with ExitStack() as undo:
        with file_writer.writing_to(folder):
            for name in backup.contents.pictures:
                data, path = backup.picture(name), folder / name
                if path.exists() and path.read_bytes() == data:
                    continue
                if not folder.exists():
                    folder.mkdir(parents=True)
                    undo.callback(folder.rmdir)
                undo.callback(path.unlink, missing_ok=True)
                with path.open("wb") as file:
                    file.write(data)
                    file.flush()
                    os.fsync(file.fileno())
            if backup.contents.pictures:
                sync_folder(folder)
        yield
        undo.pop_all()


def _check_names(backup: BackupReader, configuration: Configuration) -> None:
    in_backup = {each.name: each.kind for each in backup.contents.groups}
    configured = {each.name: each.kind for each in configuration.topology.groups}
    if in_backup != configured:
        raise ToolError(
            f"the backup has the groups {', '.join(sorted(in_backup))}, and"
            f" {configuration.source} has {', '.join(sorted(configured))}: they have "
            "to be"
            " the same, with any number of replicas"
        )


@contextmanager
def _restored(
    backup: BackupReader,
    configuration: Configuration,
    folder: Path,
    progress: Progress,
    token_bytes: Callable[[int], bytes],
    now: int,
) -> Iterator[tuple[dict[Group, Path], dict[str, GroupCopy], list[str]]]:
    """Build one file per group in ``folder``. They are complete when the block ends.

    Yields the paths, the open copies, and a line for each order that was reconciled.
    """
    topology = configuration.topology
    parts = {each.name: each for each in backup.contents.groups}
    group_files = {group: folder / f"{group.name}.made" for group in topology.groups}
    with ExitStack() as stack:
        copies: dict[str, GroupCopy] = {}
        for group, path in group_files.items():
            progress(f"restoring {group.name}")
            part = parts[group.name]
            copy = copies[group.name] = stack.enter_context(
                file_writer.create_group_file(
                    path, topology.cluster, group, part.version
                )
            )
            _fill(copy, backup, part)
            groups.advance(copy.objects, now)
        check_groups(copies, topology)
        progress("settling orders")
        shards = [copies[shard.name] for shard in topology.shards]
        inventory = copies[topology.inventory.name]
        reconcile.reconcile_directory(shards, copies[topology.balancers.name])
        notes = reconcile.reconcile_orders(shards, inventory)
        rebuild_counters(shards, inventory)
        reconcile.skip_order_numbers(inventory, now, backup.contents.made_at)
        notes += [
            f"order {order} is cancelled again: see whether it was paid back already"
            for order in settle_orders(shards, inventory, configuration.shop.terms)
        ]
        for shard in shards:
            for guest in shard.objects.select(AccountRow, "username LIKE '~%'"):
                deletion.on_session_ended(shard.objects, guest.username)
        for copy in copies.values():
            copy.index = index_after_gap(copy.index, now)
        reconcile.rename_feed(inventory, token_bytes(8).hex())
        reconcile.bump_item_revisions(inventory)
        for copy in copies.values():
            copy.objects.flush()
        check_stock(inventory)
        yield group_files, copies, notes


def _fill(copy: GroupCopy, backup: BackupReader, part: GroupPart) -> None:
    cursor: Cursor = copy.cursor
    known = {table.name for table in copy.tables}
    for name in known:
        cursor.execute(f"DELETE FROM {name}")  # noqa: S608 (a name from the schema)
    for name, rows in backup.rows(part):
        if rows and name in known:
            marks = ", ".join("?" * len(rows[0]))
            cursor.executemany(f"INSERT INTO {name} VALUES ({marks})", rows)  # noqa: S608 (a name from the schema)
    copy.index = part.index
    digest.replace(copy.objects, part.digest)
    apply.migrate(copy.objects, versions.NEWEST)
