"""Creates replicas' database files from copied tables.

The files describe a group that has already been bootstrapped.
"""

import importlib
import os
import shutil
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from tempfile import gettempdir
from typing import Final

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress
from cartnet.ops.rehearsal import write_marker
from cartnet.replication.cluster.topology import Group, describe_group
from cartnet.replication.objects import group as groups
from cartnet.replication.objects import layout
from cartnet.replication.raft.messages import HardState
from cartnet.replication.storage import (
    apply,
    claims,
    digest,
    incoming_snapshot,
    join_marker,
    journal,
    owner,
    schema,
)
from cartnet.replication.storage.database import choose_library
from cartnet.replication.storage.folders import make_folder, sync_folder
from cartnet.replication.storage.owner import FILE_ID_BYTES, Owner, StartError
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.shards.missing_shards import shards_with_files
from cartnet.tools.backup.picture_sources import replica_folders
from cartnet.tools.backup.pipeline import Destination
from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy
from cartnet.tools.backup.workspace import workspace
from cartnet.verification.offline.files import PARTS

FIRST_TERM: Final = 1
"""The Raft term of a new file's log. The first election moves to a higher term."""


@contextmanager
def writing_to(folder: Path | str) -> Iterator[None]:
    """Turn a disk error, such as a full disk, into a one-line ToolError.

    :param folder: the folder to name in the message.
    """
    dbapi = importlib.import_module(choose_library()[0])
    try:
        yield
    except (OSError, dbapi.OperationalError) as error:
        reason = getattr(error, "strerror", None) or error
        raise ToolError(
            f"cannot write to {folder}: {reason}; nothing was changed"
        ) from None


@contextmanager
def temporary_folder(configuration: Configuration) -> Iterator[Path]:
    """Yield a workspace for a backup, in the data folder if that exists.

    The system's temporary folder may be in memory, and too small.
    """
    parent = configuration.data if configuration.data.is_dir() else None
    with ExitStack() as stack:
        with writing_to(parent or gettempdir()):
            folder = stack.enter_context(workspace("cartnet-folder-", parent))
        yield folder


@contextmanager
def file_destination(
    configuration: Configuration,
    progress: Progress,
    token_bytes: Callable[[int], bytes],
    prefix: str,
    *,
    now: int,
    source_epoch: int = 0,
    pictures: Iterable[tuple[str, bytes]] = (),
) -> Iterator[Destination]:
    """Yield a destination that creates the files of all replicas in the data folder.

    The shop's groups must have been added with :func:`add_empty_group`.

    :param token_bytes: the source of random bytes for the files' ids and the epoch.
    :param prefix: the beginning of the temporary folder's name.
    :param now: the current time in Unix seconds.
    :param source_epoch: the greatest epoch (generation number) recorded in the data
        that the shop is copied from.
    :param pictures: the shop's pictures, with their names.
    :raises ToolError: if a file already exists, or another process holds its lock.
    """
    data = configuration.data

    def write(shop: ShopCopy) -> None:
        rehearsal = groups.rehearsal(shop.inventory.objects)
        shop.close()  # This commits the working files.
        epoch = _new_epoch(data, source_epoch, now, token_bytes)
        for group in shop.topology.groups:
            progress(f"copying {describe_group(group.name)} for its replicas")
            _copy_for_replicas(_working_file(shop, group), group, epoch, token_bytes)
        _install_files(shop, data, rehearsal)

    with (
        writing_to(data),
        _reserve_replica_files(configuration),
        _write_pictures(configuration, pictures, progress),
        workspace(prefix, data) as folder,
    ):
        yield Destination(folder, write)


@contextmanager
def _write_pictures(
    configuration: Configuration,
    pictures: Iterable[tuple[str, bytes]],
    progress: Progress,
) -> Iterator[None]:
    """Write the pictures into a folder for each replica of the inventory group.

    If the ``with`` block fails, the newly created folders are deleted again.
    """
    folders, is_written = replica_folders(configuration), False
    with ExitStack() as undo:
        for folder in folders:
            if not folder.path.exists():
                undo.callback(shutil.rmtree, folder.path, ignore_errors=True)
        for number, (name, data) in enumerate(pictures, start=1):
            progress(f"copying picture {number:,}")
            for folder in folders:
                with writing_to(folder.path):
                    if folder.read(name) is None:
                        make_folder(folder.path)
                        folder.file(name).parent.mkdir(exist_ok=True)
                        folder.file(name).write_bytes(data)
                        is_written = True
        if is_written:
            os.sync()  # Far quicker than a sync for each file.
        yield
        undo.pop_all()


def add_empty_group(
    shop: ShopCopy, group: Group, version: int = versions.NEWEST
) -> GroupCopy:
    """Add a group to ``shop`` in a new replica file, for the caller to fill with rows.

    The caller must set the copy's ``index``. The new log starts after that index.

    :param version: the format version of the rows that will be inserted.
    """
    path, cluster = _working_file(shop, group), shop.topology.cluster
    return shop.add(_create_group_file(path, cluster, group, version))


def _working_file(shop: ShopCopy, group: Group) -> Path:
    return shop.folder / f"{group.name}.made"


def _new_epoch(
    data: Path, source_epoch: int, now: int, token_bytes: Callable[[int], bytes]
) -> int:
    """Return a new epoch (generation number) that shuts out the shop's old replicas.

    The epoch is the time in milliseconds. In case a clock was wrong, it is raised above
    ``source_epoch`` and above the epochs in the join marker files in ``data``. Its last
    digits are random, so two restores almost never get the same epoch.
    """
    highest = max(source_epoch, join_marker.highest_epoch(data))
    return max(now * 1000, highest + 1) + int.from_bytes(token_bytes(2)) % 1000


def require_no_replica_files(configuration: Configuration) -> None:
    """Raise ToolError if the data folder has a file of a configured replica."""
    for name in configuration.topology.names:
        for part in PARTS:
            if os.path.exists(existing := configuration.data / f"{name}.db{part}"):
                raise ToolError(
                    f"{existing} already exists and will not be overwritten: stop the"
                    " shop and move its files away, which cartnet restore does with"
                    " --replace, or name another folder with --data"
                )


@contextmanager
def _reserve_replica_files(configuration: Configuration) -> Iterator[None]:
    """Lock the paths of all replica files, none of which may exist yet."""
    topology = configuration.topology
    require_no_replica_files(configuration)
    with ExitStack() as stack:
        for name in topology.names:
            path = configuration.data / f"{name}.db"
            file_owner = Owner.of(topology.cluster, topology.group_of(name), name)
            try:
                stack.callback(claims.claim(path, file_owner).release)
            except StartError as error:
                raise ToolError(str(error)) from None
        shards = {shard.name for shard in topology.shards}
        if others := shards_with_files(configuration.data) - shards:
            raise ToolError(
                f"{configuration.data} still has files of shard {min(others)}, which "
                "is not part of this shop: move them away, or name another folder "
                "with --data"
            )
        yield


@contextmanager
def _create_group_file(
    path: Path, cluster: str, group: Group, version: int
) -> Iterator[GroupCopy]:
    """Create the file of a group's first replica; commit when ``with`` ends."""
    dbapi = importlib.import_module(choose_library()[0])
    with closing(dbapi.connect(path, isolation_level=None)) as connection:
        cursor = connection.cursor()
        first = Owner.of(cluster, group, group.name_at(0))
        cursor.execute("BEGIN")
        owner.create(cursor, first, bytes)
        journal.create(cursor)
        incoming_snapshot.create(cursor)
        layout.create(cursor, machine_for(group.kind).kinds)
        digest.open_tables(cursor)
        copy = GroupCopy(group, cursor, 0)
        apply.migrate(copy.objects, version)
        copy.objects.flush()
        copy.objects.clear_cache()
        yield copy
        copy.objects.flush()
        digest.save(cursor, copy.objects)
        journal.replace(cursor, copy.index, FIRST_TERM)
        state = journal.JournalState(HardState(FIRST_TERM), copy.index, copy.index)
        journal.save(cursor, state)
        schema.save_definitions(cursor)
        cursor.execute("COMMIT")


def _copy_for_replicas(
    path: Path, group: Group, epoch: int, token_bytes: Callable[[int], bytes]
) -> None:
    """Replace a working file with one copy per replica, each with its own id."""
    dbapi = importlib.import_module(choose_library()[0])
    file_ids = {name: token_bytes(FILE_ID_BYTES).hex() for name in group.names}
    for name, file_id in file_ids.items():
        copy = path.with_name(f"{name}.db")
        shutil.copyfile(path, copy)
        copy.chmod(0o600)
        with closing(dbapi.connect(copy, isolation_level=None)) as connection:
            cursor = connection.cursor()
            cursor.execute("BEGIN")
            owner.save(cursor, "replica", name)
            owner.save(cursor, "file_id", file_id)
            owner.save_founders(cursor, file_ids)
            owner.save_epoch(cursor, epoch)
            cursor.execute("COMMIT")  # This syncs the whole file.
    path.unlink()


def _install_files(shop: ShopCopy, data: Path, rehearsal: str | None) -> None:
    """Move all replicas' files into the data folder, undoing the moves if one fails."""
    files = [data / f"{name}.db" for name in shop.topology.names]
    with ExitStack() as undo:
        for file in files:
            (shop.folder / file.name).rename(file)
            undo.callback(file.unlink)
        for file in files:
            # A former cluster's join marker does not apply to the new file.
            join_marker.marker_path(file).unlink(missing_ok=True)
        undo.callback(write_marker, data, None)
        write_marker(data, rehearsal)
        sync_folder(data)
        undo.pop_all()
