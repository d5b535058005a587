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
from cartnet.replication.storage.recovery import behind_gap
from cartnet.shop.accounts import deletion
from cartnet.shop.machines.state import Account
from cartnet.tools.backup import file_writer, reconcile
from cartnet.tools.backup.archive import opened
from cartnet.tools.backup.consistency import check_groups, check_stock, summary
from cartnet.tools.backup.pending_orders import count_on, settle

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from cartnet.base.environment import Cursor
    from cartnet.config.configuration import Configuration
    from cartnet.ops.backups.format import GroupPart
    from cartnet.replication.cluster.topology import Group
    from cartnet.tools.backup.archive import Backup
    from cartnet.tools.backup.group_copy import GroupCopy
    from cartnet.verification.offline.report import Progress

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
    with opened(path) as backup:
        _check_names(backup, configuration)
        into = _into_files if configuration.engine is None else _into_database
        lines = into(backup, configuration, progress, token_bytes, now)
        said = "\n".join(lines) + NO_SESSIONS
        if not backup.contents.credentials:
            said += NO_CREDENTIALS
        else:
            said += ACCESS
            if configuration.operator_password is None:
                said += CREDENTIALS
        if now < backup.contents.made_at - CLOCK_TOLERANCE_SECONDS:
            said += CLOCK_BEHIND
        return said


def _into_files(
    backup: Backup,
    configuration: Configuration,
    progress: Progress,
    token_bytes: Callable[[int], bytes],
    now: int,
) -> list[str]:
    """Make the files of all replicas; return the lines of the report."""
    data = configuration.data
    with (
        file_writer.writing_to(data),
        file_writer.places(configuration),
        _pictures(backup, configuration.picture_folder),
        TemporaryDirectory(prefix="restoring-", dir=data) as temporary,
    ):
        folder = Path(temporary)
        restored = _restored(backup, configuration, folder, progress, token_bytes, now)
        with restored as (made, copies, mended):
            done = summary(copies, configuration.topology)
        epoch = file_writer.new_epoch(data, backup.contents.epoch, now, token_bytes)
        file_writer.put_in_place(
            made, folder, configuration, epoch, token_bytes, progress
        )
    return [done, *mended]


def _into_database(
    backup: Backup,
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
        ) as (_, copies, mended),
    ):
        done = summary(copies, configuration.topology)
        send(copies, configuration.topology, configuration.engine, progress)
    return [done, *mended]


@contextmanager
def _pictures(backup: Backup, folder: Path) -> Iterator[None]:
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


def _check_names(backup: Backup, configuration: Configuration) -> None:
    there = {each.name: each.kind for each in backup.contents.groups}
    wanted = {each.name: each.kind for each in configuration.topology.groups}
    if there != wanted:
        raise ToolError(
            f"the backup has the groups {', '.join(sorted(there))}, and"
            f" {configuration.source} has {', '.join(sorted(wanted))}: they have to be"
            " the same, with any number of replicas"
        )


@contextmanager
def _restored(
    backup: Backup,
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
    made = {group: folder / f"{group.name}.made" for group in topology.groups}
    with ExitStack() as stack:
        copies: dict[str, GroupCopy] = {}
        for group, path in made.items():
            progress(f"restoring {group.name}")
            part = parts[group.name]
            copy = copies[group.name] = stack.enter_context(
                file_writer.making(path, topology.cluster, group, part.version)
            )
            _fill(copy, backup, part)
            groups.advance(copy.objects, now)
        check_groups(copies, topology)
        progress("settling orders")
        shards = [copies[shard.name] for shard in topology.shards]
        inventory = copies[topology.inventory.name]
        reconcile.mend_homes(shards, copies[topology.balancers.name])
        mended = reconcile.mend_orders(shards, inventory)
        count_on(shards, inventory)
        reconcile.skip_numbers(inventory, now, backup.contents.made_at)
        mended += [
            f"order {order} is cancelled again: see whether it was paid back already"
            for order in settle(shards, inventory, configuration.shop.terms)
        ]
        for shard in shards:
            for guest in shard.objects.select(Account, "username LIKE '~%'"):
                deletion.left(shard.objects, guest.username)
        for copy in copies.values():
            copy.index = behind_gap(copy.index, now)
        reconcile.rename_feed(inventory, token_bytes(8).hex())
        reconcile.renew_items(inventory)
        for copy in copies.values():
            copy.objects.flush()
        check_stock(inventory)
        yield made, copies, mended


def _fill(copy: GroupCopy, backup: Backup, part: GroupPart) -> None:
    cursor: Cursor = copy.cursor
    known = {table.name for table in copy.tables}
    for name in known:
        cursor.execute(f"DELETE FROM {name}")  # noqa: S608 (our own table's name)
    for name, rows in backup.rows(part):
        if rows and name in known:
            marks = ", ".join("?" * len(rows[0]))
            cursor.executemany(f"INSERT INTO {name} VALUES ({marks})", rows)  # noqa: S608 (likewise)
    copy.index = part.index
    digest.replace(copy.objects, part.digest)
    apply.upgrade(copy.objects, versions.NEWEST)
