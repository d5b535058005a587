"""Copies a one-server shop's data folder before a new format version is first used.

A replica marks its database with the newest format version when it opens it, and older
releases refuse the file from then on. The copy is therefore made only while *no*
database in the folder is marked. While the copy is being made, a lock makes every other
starting process wait. The copy gets its final name only once it is complete, and its
data is never changed or deleted.

The copy consists of the older release's own files, and is not a backup file. Copying
files is much faster than making a backup, and no release has to write the formats of
its predecessors.
"""

import fcntl
import importlib
import os
import shutil
import sqlite3
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from itertools import count
from pathlib import Path
from typing import Final, NamedTuple

from cartnet import __version__
from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.config.placement import ProcessPlan
from cartnet.ops.backups import go_back
from cartnet.ops.errors import ToolError
from cartnet.ops.replica_files import connect_read_only, copy_live_database
from cartnet.replication.cluster.topology import BALANCERS, INVENTORY
from cartnet.replication.storage import join_marker, journal, owner
from cartnet.replication.storage.database import choose_library
from cartnet.replication.storage.digest import is_corruption
from cartnet.replication.storage.folders import sync_folder
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.owner import StartError
from cartnet.shop.pictures.folder import PictureFolder, folder_beside
from cartnet.shop.pictures.legacy_folder import LegacyFolder
from cartnet.shop.pictures.names import BUCKETS

COPY_NAME: Final = f"before-{__version__}"
"""The name of the copy's folder. Further copies get a number."""

SKIP_NAME: Final = f"{COPY_NAME}.skip"
"""To upgrade without a copy, the operator creates an empty file with this name."""

SPARE_BYTES_MIN: Final = 64 * 1024**2
"""The free space that the copy must leave, so that the shop can run afterwards."""


class _State(NamedTuple):
    """A fingerprint of a database, which changes with every start or write."""

    meta: dict[str, str]
    last_entry: tuple[int, int]

    @property
    def version(self) -> int:
        return int(self.meta["format"])


def copy_before_upgrade(plan: ProcessPlan, announce: Callable[[str], None]) -> None:
    """Copy the shop's files, if this start would be the first with a new format.

    Call this before any replica of the process opens its database.

    :param announce: called with each line for the operator.
    :raises StartError: if a copy is needed and cannot be made.
    """
    configuration = plan.configuration
    data = configuration.data.absolute()
    if configuration.engine is not None or not _is_on_one_server(plan):
        return
    draft = data / f"{COPY_NAME}.part"
    try:
        if os.path.exists(data / SKIP_NAME):
            shutil.rmtree(draft, ignore_errors=True)
            with suppress(ToolError):
                if _older_databases(data):
                    announce(f"no copy is kept, because {data / SKIP_NAME} exists")
                    go_back.disable_outdated(data, None)
        elif _needs_copy(data):
            with _locked(data):
                shutil.rmtree(draft, ignore_errors=True)
                try:
                    _copy_once(configuration, draft, announce)
                finally:
                    shutil.rmtree(draft, ignore_errors=True)
    except (OSError, ToolError) as error:
        raise StartError(
            f"cartnet {__version__} has not started, because it cannot keep a copy of "
            f"the shop's data from before the upgrade: {error}. The data is unchanged. "
            "Fix that and start again, or go on with the release that you ran before. "
            f"To upgrade with no way back, run: touch {data / SKIP_NAME}"
        ) from None


def _needs_copy(data: Path) -> bool:
    """:raises StartError: if the files cannot tell, so that no upgrade is blamed."""
    try:
        return bool(_older_databases(data))
    except ToolError as error:
        free = shutil.disk_usage(data).free // 10**6
        raise StartError(
            f"cartnet has not started, because {error}. The data is unchanged, and its"
            f" disk has {free:,} MB free. Make room if the disk is full, or else check"
            " the file, and start again."
        ) from None


def check_room(plan: ProcessPlan) -> None:
    """Check that the next start has room for its copy. The older release may still run.

    :raises ToolError: if it has not, or if a database cannot be read.
    """
    data = plan.configuration.data.absolute()
    if plan.configuration.engine is not None or not _is_on_one_server(plan):
        return
    try:
        if not os.path.exists(data / SKIP_NAME) and (names := _older_databases(data)):
            _require_space(data, sum(_database_bytes(data / name) for name in names))
    except (OSError, ToolError) as error:
        raise ToolError(
            f"cartnet {__version__} cannot keep a copy of the shop's data from before "
            f"the upgrade: {error}. To upgrade with no way back, run: "
            f"touch {data / SKIP_NAME}"
        ) from None


def _is_on_one_server(plan: ProcessPlan) -> bool:
    groups = plan.configuration.topology.groups
    return all(plan.is_local(each.address) for g in groups for each in g.members)


@contextmanager
def _locked(folder: Path) -> Iterator[None]:
    """Hold a lock on a folder, after waiting for any process that has it."""
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


def _copy_once(
    configuration: Configuration, draft: Path, announce: Callable[[str], None]
) -> None:
    """Make the copy, unless an earlier start has made the same one."""
    data = draft.parent
    # Another process may have begun the upgrade while this one waited for the lock.
    if not (databases := _older_databases(data)):
        return
    for number in count(1):
        copy = data / (COPY_NAME if number == 1 else f"{COPY_NAME}-{number}")
        if not copy.exists():
            break
        if _older_databases(copy) == databases:
            # The start that made this copy may have ended before it synced the folder.
            sync_folder(data)
            go_back.disable_outdated(data, copy)
            return
    newest = max(databases.values(), key=lambda state: state.version)
    # Release 0.1.0 did not record its version in the database.
    release = newest.meta.get("release", "0.1.0")
    _require_space(data, sum(_database_bytes(data / name) for name in databases))
    announce(f"copying the data of cartnet {release} to {copy}")
    draft.mkdir(mode=0o700)
    for name in sorted(databases, key=lambda name: _copy_order(databases[name])):
        _copy_replica(data / name, draft / name)
    _copy_shared_files(configuration, draft)
    ids = [state.meta["file_id"] for state in databases.values()]
    advice = go_back.prepare(configuration, draft, copy, release, newest.version, ids)
    for path in (*draft.iterdir(), draft):
        sync_folder(path)  # This works on files too.
    _require_space(data, 0)
    # Print the advice before the rename. If the process crashes here, the next start
    # copies again and repeats the advice. Once the copy is renamed, no start prints it.
    announce(f"to go back, stop cartnet, install cartnet {release}, and {advice}")
    announce(f"delete {copy} once you are happy with cartnet {__version__}")
    draft.rename(copy)
    sync_folder(data)
    go_back.disable_outdated(data, copy)


# --- Inspecting the databases --------------------------------------------------------


def _older_databases(folder: Path) -> dict[str, _State]:
    """Return a folder's databases by file name, or none if the upgrade has begun.

    :raises ToolError: if a database cannot be read, and none of the others shows that
        the upgrade has begun.
    """
    databases, failure = {}, None
    for path in sorted(folder.glob("*.db")):
        if "." in path.stem:
            continue  # A search index, which its replica can rebuild.
        if not path.exists():
            continue  # A link to another disk, on which the file is yet to be created.
        try:
            state = _read_state(path)
        except ToolError as error:
            failure = error
            continue
        if state is not None and state.meta["replica"] == path.stem:
            if state.version >= versions.NEWEST:
                return {}
            databases[path.name] = state
    if failure is not None:
        raise failure
    return databases


def _read_state(path: Path) -> _State | None:
    """Return a database's state, or None if it is empty, damaged or not a replica's.

    A damaged database needs no copy, because its replica quarantines the file without
    upgrading it.
    """
    dbapi = importlib.import_module(choose_library()[0])
    try:
        with closing(connect_read_only(dbapi, path)) as connection:
            cursor = connection.cursor()
            cursor.execute("BEGIN")
            return _State(owner.read(cursor), journal.last(cursor))
    except Damaged, UnicodeDecodeError:
        return None
    except dbapi.Error as error:
        if is_corruption(error) or error.sqlite_errorcode == sqlite3.SQLITE_ERROR:
            return None
        raise ToolError(f"{path} cannot be read ({error})") from None


def _database_bytes(path: Path) -> int:
    """Return an upper bound for the size of a database's copy."""
    size = path.stat().st_size
    with suppress(FileNotFoundError):
        size += os.path.getsize(f"{path.resolve()}-wal")
    return size


def _require_space(data: Path, size: int) -> None:
    lacking = size + SPARE_BYTES_MIN - shutil.disk_usage(data).free
    if lacking > 0:
        raise ToolError(f"{data} needs {lacking // 10**6 + 1:,} MB more free space")


# --- Copying -------------------------------------------------------------------------


def _copy_order(state: _State) -> int:
    """Return a sort key that puts shards first, then the inventory, then balancers.

    A backup uses the same order. It matters because replicas of the older release may
    still be running.
    """
    return {INVENTORY: 1, BALANCERS: 2}.get(state.meta["group"], 0)


def _copy_replica(database: Path, copy: Path) -> None:
    """Copy a replica's database, and then its join marker and its pictures."""
    copy.touch(0o600)
    copy_live_database(database, copy)
    with suppress(FileNotFoundError):
        shutil.copy(join_marker.marker_path(database), join_marker.marker_path(copy))
    pictures = PictureFolder(folder_beside(database))
    copies = PictureFolder(folder_beside(copy))
    for bucket in BUCKETS:
        _link(pictures.path / bucket, pictures.names_in(bucket), copies.path / bucket)


def _copy_shared_files(configuration: Configuration, draft: Path) -> None:
    """Copy the operator's password, and the pictures of releases up to 0.5.0."""
    with suppress(FileNotFoundError):
        shutil.copy(configuration.operator_password_file, draft)
    if configuration.pictures is None:
        folder = configuration.picture_folder
        _link(folder, [*LegacyFolder(folder).names()], draft / folder.name)


def _link(source: Path, names: list[str], target: Path) -> None:
    """Hard-link pictures into a new folder. This is safe, as they never change."""
    if not names:
        return
    target.mkdir(parents=True)
    for name in names:
        paths = f"{source}/{name}", f"{target}/{name}"
        try:
            os.link(*paths)
        except OSError:  # Links are unsupported, or would cross file systems.
            shutil.copy(*paths)
            sync_folder(target / name)
    sync_folder(target)
