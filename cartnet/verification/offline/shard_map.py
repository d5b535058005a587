"""Reads the shard map from replica files, to find shards that are not configured."""

from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.ops.replica_files import copy_live_database
from cartnet.replication.cluster.topology import Group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.shards.rules import all_shards
from cartnet.shop.shards.tables import ShardRow
from cartnet.verification.offline.digests import find_intact_file, latest_state
from cartnet.verification.offline.files import (
    current_files,
    open_copies,
)
from cartnet.verification.report import ReportSection


def read_shard_map(
    configuration: Configuration,
    copy: Callable[[Path, Path], None] = copy_live_database,
) -> list[ShardRow]:
    """Return the shard map from the balancers' files, or [] if no file is readable."""
    return query_files(
        configuration, configuration.topology.balancers, all_shards, copy
    )


def query_files[T](
    configuration: Configuration,
    group: Group,
    query: Callable[[Tables], list[T]],
    copy: Callable[[Path, Path], None] = copy_live_database,
) -> list[T]:
    """Run a query on a group's latest state, read from its files in the data folder.

    The result is empty if no file is intact. Reporting damage is left to the caller.

    :param copy: copies a database to a temporary path, or raises ToolError.
    """
    ignored = ReportSection()
    with TemporaryDirectory(prefix="cartnet-shards-") as folder:
        paths = {}
        for name in group.names:
            path = configuration.data / f"{name}.db"
            with suppress(OSError, ToolError):
                path.stat()
                copy(path, Path(folder) / path.name)
                paths[name] = Path(folder) / path.name
        with open_copies(configuration, paths, ignored) as (all_files, _):
            files = current_files(all_files, ignored)
            if find_intact_file(files, ignored):
                with ignored.reading("its tables"):
                    return query(Tables(latest_state(files, ignored)[0].cursor))
    return []
