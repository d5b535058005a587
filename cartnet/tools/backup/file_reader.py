"""Reads a group's tables from its replicas' database files.

The replicas may still be running. The files of a majority of them are copied one after
another. The most up-to-date Raft log among the copies holds every write that was
acknowledged before copying began.
"""

import importlib
from collections.abc import Collection, Iterator, Mapping
from contextlib import closing, contextmanager
from pathlib import Path

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.completeness import (
    groups_in_copy_order,
    shards_to_copy,
    with_shards,
)
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress
from cartnet.ops.replica_files import copy_live_database
from cartnet.replication.cluster.topology import Group, describe_group
from cartnet.replication.raft.quorum import majority
from cartnet.replication.storage import apply
from cartnet.replication.storage.database import choose_library
from cartnet.shop.accounts.directory import shards_in_use
from cartnet.shop.orders.feed_offsets import shards_with_orders
from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy
from cartnet.verification.offline.digests import find_intact_file, latest_state
from cartnet.verification.offline.files import (
    admitted_files,
    current_files,
    open_copies,
    voters,
)
from cartnet.verification.offline.shard_map import query_files, read_shard_map
from cartnet.verification.report import ReportSection


def find_shards(configuration: Configuration) -> tuple[Configuration, set[str]]:
    """Read the shard map from the replicas' files.

    Return the configuration with the map's shards added, and the names of the shards
    whose data must be copied.
    """
    rows = read_shard_map(configuration)
    names = shards_to_copy(configuration, rows)
    topology = configuration.topology
    unmapped = {shard.name for shard in topology.shards} - {row.name for row in rows}
    joining = {row.name for row in rows if row.state == "joining"}
    if doubtful := (unmapped | joining) - names:
        names |= doubtful & {
            *query_files(configuration, topology.balancers, shards_in_use),
            *query_files(configuration, topology.inventory, shards_with_orders),
        }
    return with_shards(configuration, rows), names


def read_files(
    configuration: Configuration,
    files: Mapping[str, Path],
    shards: Collection[str],
    progress: Progress,
    shop: ShopCopy,
) -> None:
    """Add the named shards and the other groups to ``shop``, from replica files."""
    for group in groups_in_copy_order(shop.topology, shards):
        shop.add(open_group(configuration, group, files, shop.folder, progress))


@contextmanager
def open_group(
    configuration: Configuration,
    group: Group,
    files: Mapping[str, Path],
    folder: Path,
    progress: Progress,
) -> Iterator[GroupCopy]:
    """Yield a working copy of a group, migrated to the newest format version.

    :param files: the paths of the existing files, by replica name.
    :param folder: a temporary folder for the copy.
    :raises ToolError: if there are too few files, or they are damaged.
    """
    path, index = _copy_newest_file(configuration, group, files, folder, progress)
    dbapi = importlib.import_module(choose_library()[0])
    with closing(dbapi.connect(path, isolation_level=None)) as connection:
        cursor = connection.cursor()
        cursor.execute("BEGIN")
        copy = GroupCopy(group, cursor, index)
        apply.migrate(copy.objects, versions.NEWEST)
        copy.objects.flush()
        yield copy


def _copy_newest_file(
    configuration: Configuration,
    group: Group,
    paths: Mapping[str, Path],
    folder: Path,
    progress: Progress,
) -> tuple[Path, int]:
    """Copy a group's database files and rebuild the latest state from the copies.

    Return the path of the file with that state, and its last log index.
    """
    findings = ReportSection()
    copies = {name: folder / f"{name}.db" for name in group.names if name in paths}
    for name, copy in copies.items():
        progress(f"copying {name}")
        copy_live_database(paths[name], copy)
    with open_copies(configuration, copies, findings) as (all_files, _):
        files = current_files(all_files, findings)
        admitted = admitted_files(files)
        size = len(voters(files) if files else group.names)
        if len(admitted) < majority(size):
            raise ToolError(
                f"{group.name}: only {len(admitted)} of {size} replica files "
                f"are in {configuration.data}, but a majority is needed: "
                "collect them in one folder, and name it with --data"
                + _format_findings(findings)
            )
        progress(f"applying the log of {describe_group(group.name)}")
        find_intact_file(admitted, findings)
        state, index = latest_state(admitted, findings)
        _, last_index = max((file.last[1], file.last[0]) for file in admitted)
        if not state.is_intact or index < last_index:
            raise ToolError(
                f"{group.name}: its files are too damaged to rebuild its "
                "latest state" + _format_findings(findings)
            )
    for name, copy in copies.items():
        if name != state.replica:
            copy.unlink()
    return copies[state.replica], index


def _format_findings(findings: ReportSection) -> str:
    return "".join(f"\n{each}" for each in (*findings.problems, *findings.notes))
