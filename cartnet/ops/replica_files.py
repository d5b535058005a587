"""Finds, opens and copies the replicas' database files in the data folder."""

import importlib
import os
from contextlib import closing
from pathlib import Path
from typing import Any, Final

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.address import normalise_address, split
from cartnet.replication.raft.quorum import majority
from cartnet.replication.storage.database import choose_library

BUSY_SECONDS_MAX: Final = 2.0


def find_replica_files(configuration: Configuration) -> dict[str, Path]:
    """Return the path of each replica file that exists, by replica name.

    :raises ToolError: if there are no files, or the folder cannot be read.
    """
    if configuration.engine is not None:
        raise ToolError(
            f"{configuration.source}: this shop keeps its data in PostgreSQL "
            "([cluster] engine is set), so there are no replica files"
        )
    files: dict[str, Path] = {}
    for name in configuration.topology.names:
        path = configuration.data / f"{name}.db"
        try:
            path.stat()
        except FileNotFoundError, NotADirectoryError:
            continue
        except OSError as error:
            raise ToolError(
                f"{path} cannot be accessed: {error.strerror}; run this as the "
                "cluster's user, or name another folder with --data"
            ) from None
        files[name] = path
    if not files:
        raise no_files_error(configuration.data)
    return files


def is_whole_shop_here(configuration: Configuration) -> bool:
    """Return whether one data folder serves the shop, as opposed to one per host.

    Several hosts may share an address, as containers do. A folder with only a minority
    of the inventory's files therefore counts as one of several too.
    """
    topology = configuration.topology
    hosts = {
        normalise_address(split(member.address)[0], 0)
        for group in topology.groups
        for member in group.members
    }
    names = topology.inventory.names
    files = sum(os.path.exists(configuration.data / f"{name}.db") for name in names)
    has_minority = 0 < files < majority(len(names))
    return len(hosts) == 1 and not has_minority


def connect_read_only(module: Any, path: Path) -> Any:
    """Open a replica's file read-only, even while the replica is running."""
    path = path.resolve()  # SQLite keeps the write-ahead log beside a link's target.
    # A running replica has a write-ahead log. Without one the file cannot change, and
    # opening it as immutable avoids creating -wal and -shm files next to it.
    is_idle = not path.with_name(path.name + "-wal").exists()
    mode = "mode=ro&immutable=1" if is_idle else "mode=ro"
    return module.connect(f"{path.as_uri()}?{mode}", uri=True, timeout=BUSY_SECONDS_MAX)


def copy_live_database(path: Path, copy: Path) -> None:
    """Copy a SQLite file's committed contents, even while a replica writes to it."""
    dbapi = importlib.import_module(choose_library()[0])
    try:
        with (
            closing(connect_read_only(dbapi, path)) as file,
            closing(dbapi.connect(copy)) as destination,
        ):
            file.backup(destination)
    except dbapi.Error as error:
        raise ToolError(f"{path} cannot be copied to {copy.parent}: {error}") from None


def no_files_error(data: Path) -> ToolError:
    """Return the error for a data folder in which no replica has stored anything."""
    return ToolError(f"no replica has a file in {data}: has the cluster ever run here?")
