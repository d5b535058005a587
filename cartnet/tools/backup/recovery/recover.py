"""``cartnet recover``: rebuilds a Raft group from one surviving database file.

It is for a group that has permanently lost a majority of its replicas.
"""

import importlib
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, suppress
from itertools import count
from pathlib import Path
from typing import Any

from cartnet.base.escapes import one_line
from cartnet.base.manual import cite_manual
from cartnet.config.configuration import Configuration
from cartnet.ops.admin.format import columns
from cartnet.ops.backups.completeness import with_shards
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress
from cartnet.replication.cluster.topology import Group, describe_group, slot_of
from cartnet.replication.raft.quorum import majority
from cartnet.replication.storage import digest, join_marker, journal, owner
from cartnet.replication.storage.database import choose_library
from cartnet.replication.storage.folders import sync_folder
from cartnet.replication.storage.recovery import force_single_voter
from cartnet.shop.assembly.machines import machine_for
from cartnet.tools.backup.order_numbers import (
    describe_next_number,
    find_highest_in_shards,
)
from cartnet.tools.backup.reconcile import after_recovery, after_shard_recovery
from cartnet.tools.backup.recovery.surviving_files import (
    SurvivingFile,
    lock_surviving_files,
)
from cartnet.tools.backup.working_copy import GroupCopy
from cartnet.tools.backup.workspace import workspace
from cartnet.verification.offline.files import PARTS, copy_database
from cartnet.verification.offline.shard_map import read_shard_map
from cartnet.verification.report import FINDING_CHARACTERS_MAX


def with_added_shard(configuration: Configuration, name: str) -> Configuration:
    """Return the configuration, extended if it does not list the group ``name``.

    That group may be a shard that was added later, so the shards in the cluster's
    stored shard map are then added.
    """
    if any(group.name == name for group in configuration.topology.groups):
        return configuration
    return with_shards(configuration, read_shard_map(configuration))


def find_group(configuration: Configuration, name: str) -> Group:
    """Return the named group.

    :raises ToolError: if there is no such group of replicas.
    """
    if configuration.engine is not None:
        raise ToolError(
            "this shop keeps its data in PostgreSQL ([cluster] engine is "
            "set), so there are no replica files"
        )
    groups = {group.name: group for group in configuration.topology.groups}
    if name not in groups:
        raise ToolError(
            f"no group is called {one_line(name)}; there are {', '.join(groups)}"
        )
    return groups[name]


def run(
    configuration: Configuration,
    group: Group,
    source: str | None,
    confirm: Callable[[], bool],
    progress: Progress,
    now_ms: int,
) -> Iterator[str]:
    """Describe the files and the possible loss, ask for confirmation, and recover.

    Yields the lines to print.

    :param source: the replica or file to recover from, or None for the newest log.
    :raises ToolError: if the recovery fails or is declined. The group is unchanged.
    """
    try:
        with lock_surviving_files(configuration, group, progress) as files:
            yield from _format_files(files)
            outdated = [
                file
                for file in _files_of_earlier_bootstrap(files)
                if file.path.name != source
            ]
            for file in outdated:
                yield (
                    f"{file.path.name} is left out unless --from names it: it "
                    "belongs to an earlier cluster, for example from before a "
                    "restore."
                )
            candidates = [file for file in files if file not in outdated]
            chosen = _choose(candidates, source)
            yield from _describe_losses(group, candidates, chosen)
            if not confirm():
                raise ToolError("nothing was changed")
            highest = max(file.order_number for file in files)
            if group.kind == "inventory":
                highest = max(highest, find_highest_in_shards(configuration))
            notes = _recover(group, candidates, chosen, now_ms, highest)
    except (OSError, importlib.import_module(choose_library()[0]).Error) as error:
        name = describe_group(group.name)
        raise ToolError(f"{name} cannot be recovered: {error}") from None
    yield from notes
    yield (
        f"recovered: start {chosen.replica} with {chosen.live_path}, then the "
        "other surviving replicas; remove the permanently lost ones with "
        "cartnet ctl remove-replica"
    )
    yield (
        "Before you start them, stop the shop and run cartnet check on the files of "
        "all groups: it lists the orders and users that now exist in only one group. "
        "Resolve those before the shop opens: see "
        f"{cite_manual('operator/recovery', 'Settling what was lost')}"
    )


def _format_files(files: Sequence[SurvivingFile]) -> Iterator[str]:
    rows = [["file", "state", "epoch", "term", "last", "applied", "voters"]]
    for file in files:
        details = [*map(str, (*file.recency, file.applied)), " ".join(file.voters)]
        state = "unfit" if file.problem else "intact"
        rows.append([file.path.name, state, *(details if file.configuration else ())])
    yield from columns(rows)
    for file in files:
        if file.problem:
            yield f"{file.path.name}: {one_line(file.problem, FINDING_CHARACTERS_MAX)}"


def _files_of_earlier_bootstrap(files: Sequence[SurvivingFile]) -> list[SurvivingFile]:
    """Return the quarantined files from before the group was last bootstrapped.

    Their Raft terms cannot be compared with the terms in the current files.
    """
    current_ids = {
        id_
        for file in files
        if file.path == file.live_path
        for id_ in file.admitted_ids
    }
    return [
        file
        for file in files
        if current_ids and file.admitted_ids and not current_ids & file.admitted_ids
    ]


def _choose(files: Sequence[SurvivingFile], source: str | None) -> SurvivingFile:
    named = [file for file in files if source in (None, file.replica, file.path.name)]
    if not named:
        raise ToolError(
            f"--from {source}: expected one of the files above, or its replica's name"
        )
    usable = [file for file in named if not file.problem]
    if not usable:
        advice = (
            "restore a backup, or see "
            f"{cite_manual('operator/repair', 'Repairing a stopped group')}"
            if all(file.problem for file in files)
            else "name an intact file, or leave --from out"
        )
        raise ToolError(
            "the group cannot be recovered from "
            f"{source or 'any of these files'}: {advice}"
        )
    return max(usable, key=lambda file: (file.recency, file.path == file.live_path))


def _describe_losses(
    group: Group, files: Sequence[SurvivingFile], chosen: SurvivingFile
) -> Iterator[str]:
    yield (
        f"{describe_group(group.name)} would be recovered from {chosen.path.name}, "
        f"with {chosen.replica} as its only voter. That file's whole log would be "
        f"committed, up to entry {chosen.last}."
    )
    for file in files:
        if file.recency > chosen.recency:
            yield (
                f"{file.path.name} is newer, up to entry {file.last}: writes "
                "that only it holds will be lost."
            )
    usable = [file for file in files if not file.problem and file.epoch == chosen.epoch]
    available = {file.replica for file in usable if file.path == file.live_path}
    survivors = {*available, chosen.replica}
    if absent := [voter for voter in chosen.voters if voter not in survivors]:
        yield (
            f"Writes that only {', '.join(absent)} held will be lost, even if they "
            "were acknowledged."
        )
    if len(available & {*chosen.voters}) >= majority(len(chosen.voters)):
        yield (
            "A majority of the files is intact: start their replicas instead "
            "of recovering, and nothing is lost."
        )
    yield (
        "The other members quarantine their files when they connect to a "
        "recovered one. Warning: if the old majority is only partitioned, it "
        "keeps accepting writes until then, and those writes are lost."
    )


def _save_copy(path: Path, undo: ExitStack) -> Path:
    """Copy a database to an unused name in its folder. ``undo`` deletes the copy."""
    names = (path.with_name(f"{path.name}.before-recovery-{n}") for n in count(1))
    kept = next(name for name in names if not name.exists())
    undo.callback(_remove, kept)
    copy_database(path, kept)
    return kept


def _remove(database: Path) -> None:
    for part in (*PARTS, "-shm"):
        database.with_name(database.name + part).unlink(missing_ok=True)


def _members(
    group: Group, files: Sequence[SurvivingFile], chosen: SurvivingFile
) -> tuple[dict[str, str], int]:
    """Return the recovered group's members, and how many replica names it has used.

    The members are those listed in the ``chosen`` file, plus any that joined later.
    """
    chosen_configuration = chosen.configuration
    assert chosen_configuration is not None, "a usable file has a configuration"
    configurations = [
        file.configuration for file in files if file.configuration is not None
    ]
    addresses = {
        name: member_address
        for each in configurations
        for name, member_address in each.members.items()
        if member_address
    }
    addresses |= {member.name: member.address for member in group.members}
    members = {
        name: address
        for name, address in addresses.items()
        if name in chosen_configuration.members
        or slot_of(name) >= chosen_configuration.places
    }
    return members, max(group.slot_count, *(each.places for each in configurations))


def _recover(
    group: Group,
    files: Sequence[SurvivingFile],
    chosen: SurvivingFile,
    now_ms: int,
    highest_number: int,
) -> list[str]:
    """Install the recovered file, keep a copy of the old one, and return notes.

    Every step that needs disk space is done before the old file is replaced.

    :param highest_number: the highest order number in any surviving file.
    """
    live_path = chosen.live_path
    with ExitStack() as undo:
        kept = _save_copy(live_path, undo) if live_path.exists() else None
        sync_folder(live_path.parent)
        if chosen.path == live_path:
            epoch, notes = _recover_file(
                live_path, group, files, chosen, now_ms, highest_number
            )
            undo.pop_all()
        else:
            with workspace("recovering-", live_path.parent) as folder:
                draft = folder / live_path.name
                copy_database(chosen.path, draft)
                epoch, notes = _recover_file(
                    draft, group, files, chosen, now_ms, highest_number
                )
                undo.pop_all()
                _remove(live_path)
                for part in PARTS:
                    with suppress(FileNotFoundError):
                        Path(f"{draft}{part}").rename(f"{live_path}{part}")
            sync_folder(live_path.parent)
    # A failure is harmless here, because the replica also writes its marker at startup.
    with suppress(join_marker.MarkerWriteError):
        join_marker.write(live_path, epoch)
    return [f"the original {live_path} is kept in {kept}", *notes] if kept else notes


def _recover_file(
    path: Path,
    group: Group,
    files: Sequence[SurvivingFile],
    chosen: SurvivingFile,
    now_ms: int,
    highest_number: int,
) -> tuple[int, list[str]]:
    """Rewrite the database file at ``path`` for recovery, in one transaction.

    Return the group's new epoch (generation number), and notes for the user.
    """
    # This host's clock may be behind the one that an earlier recovery used.
    highest_epoch = max(
        max(file.epoch, join_marker.read(file.live_path) or 0) for file in files
    )
    dbapi = importlib.import_module(choose_library()[0])
    with closing(dbapi.connect(path, isolation_level=None)) as connection:
        cursor = connection.cursor()
        cursor.execute("PRAGMA synchronous = FULL")
        cursor.execute("BEGIN IMMEDIATE")
        force_single_voter(
            cursor,
            machine_for(group.kind),
            max(now_ms, highest_epoch + 1),
            *_members(group, files, chosen),
            max(file.last for file in files),
        )
        notes = adjust_tables(group, cursor, now_ms // 1000, highest_number)
        epoch = owner.epoch(owner.read(cursor))
        cursor.execute("COMMIT")
    return epoch, notes


def adjust_tables(
    group: Group, cursor: Any, now: int, highest_number: int = 0
) -> list[str]:
    """Allow for the changes that a recovered group has lost, and return notes."""
    if group.kind == "balancer":
        return []
    copy = GroupCopy(group, cursor, journal.last(cursor)[0])
    if group.kind == "shard":
        notes = after_shard_recovery(copy, now)
    else:
        notes = after_recovery(copy, now, highest_number)
        notes.append(describe_next_number(copy.objects))
    digest.save(cursor, copy.objects)
    return notes
