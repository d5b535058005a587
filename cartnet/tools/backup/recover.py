"""``cartnet recover``: restarts a group that lost its majority from one file."""

from __future__ import annotations

import importlib
from contextlib import ExitStack, closing, suppress
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

import msgspec

from cartnet.base.errors import Refused
from cartnet.base.quoting import one_line
from cartnet.ops.admin.format import columns
from cartnet.ops.errors import ToolError
from cartnet.replication.client.discovery import Finding
from cartnet.replication.cluster.membership_view import Book
from cartnet.replication.cluster.topology import place_of
from cartnet.replication.objects.machine import machine_for
from cartnet.replication.raft.quorum import majority
from cartnet.replication.replica.status import Status
from cartnet.replication.storage import digest, join_marker, journal, owner
from cartnet.replication.storage.database import library
from cartnet.replication.storage.folders import sync_folder
from cartnet.replication.storage.recovery import take_over
from cartnet.server import command_reactor
from cartnet.server.roles import group_clients
from cartnet.tools.backup.group_copy import GroupCopy
from cartnet.tools.backup.reconcile import renew_items, skip_numbers, skip_places
from cartnet.tools.backup.recover_files import Left, held
from cartnet.verification.offline.files import PARTS, copy_database
from cartnet.verification.offline.report import FINDING_CHARACTERS_MAX

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from cartnet.config.configuration import Configuration
    from cartnet.replication.cluster.topology import Group
    from cartnet.verification.offline.report import Progress


def stopped_group(configuration: Configuration, name: str) -> Group:
    """Return the named group, after checking that it has no working leader.

    :raises ToolError: if there is no such group of replicas, or it needs no recovery.
    """
    if configuration.engine is not None:
        raise ToolError("[cluster] engine has a database in place of replicas' files")
    groups = {group.name: group for group in configuration.topology.groups}
    if name not in groups:
        raise ToolError(
            f"no group is called {one_line(name)}; there are {', '.join(groups)}"
        )
    if leader := command_reactor.run(
        lambda reactor: _leader(reactor, configuration, name)
    ):
        raise ToolError(
            f"{leader} leads {name}, which needs no recovery: replace lost members with"
            " cartnet ctl add-replica and remove-replica"
        )
    return groups[name]


async def _leader(reactor: Any, configuration: Configuration, group: str) -> str | None:
    book = Book(configuration.topology)
    seams = command_reactor.seams_among(configuration, reactor, book)
    client = group_clients(configuration, seams, "recover", book=book)[group]
    try:
        await Finding(book, {group: client}, seams.clock).once()
        for name in book.everyone.group(group).names:
            try:
                said = await client.call_member(name, "status")
            except Refused:
                continue
            status = msgspec.json.decode(said, type=Status)
            if status.role == "leader" and status.stopped is None:
                return name
        return None
    finally:
        client.stop()


def run(
    configuration: Configuration,
    group: Group,
    wanted: str | None,
    agrees: Callable[[], bool],
    progress: Progress,
    now_ms: int,
) -> Iterator[str]:
    """Describe the files and the possible loss, ask for confirmation, and recover.

    Yields the lines to print.

    :param source: the replica or file to recover from, or None for the newest log.
    :raises ToolError: if the recovery fails or is declined. The group is unchanged.
    """
    try:
        with held(configuration, group, progress) as files:
            yield from _table(files)
            former = [one for one in _former(files) if one.path.name != wanted]
            for file in former:
                yield (
                    f"{file.path.name} is left out unless --from names it: it knows"
                    " none of the group's present files, as after a restore."
                )
            present = [file for file in files if file not in former]
            chosen = _choose(present, wanted)
            yield from _losses(group, present, chosen)
            if not agrees():
                raise ToolError("nothing was changed")
            if kept := _recover(group, present, chosen, now_ms):
                yield f"{chosen.place} as it was is kept in {kept}"
    except (OSError, importlib.import_module(library()[0]).Error) as error:
        raise ToolError(f"{group.name} cannot be recovered: {error}") from None
    yield (
        f"recovered: start {chosen.replica} with {chosen.place}, then the others that"
        " are left; take those that are gone for good out with cartnet ctl"
        " remove-replica"
    )
    yield (
        "But first run cartnet check on the files of all groups: it names the orders"
        " and users that only one group knows now. Settle those before the shop opens:"
        " see `Settling what was lost` in docs/members.md"
    )


def _table(files: Sequence[Left]) -> Iterator[str]:
    rows = [["file", "state", "epoch", "term", "last", "applied", "voters"]]
    for file in files:
        known = [*map(str, (*file.age, file.applied)), " ".join(file.voters)]
        state = "unfit" if file.unfit else "sound"
        rows.append([file.path.name, state, *(known if file.roster else ())])
    yield from columns(rows)
    for file in files:
        if file.unfit:
            yield f"{file.path.name}: {one_line(file.unfit, FINDING_CHARACTERS_MAX)}"


def _former(files: Sequence[Left]) -> list[Left]:
    """Return the quarantined files that date from an earlier bootstrap.

    Their terms cannot be compared with those of the current files.
    """
    known = {id_ for one in files if one.path == one.place for id_ in one.founders}
    return [one for one in files if known and one.founders and not known & one.founders]


def _choose(files: Sequence[Left], wanted: str | None) -> Left:
    named = [one for one in files if wanted in (None, one.replica, one.path.name)]
    if not named:
        raise ToolError(f"--from {wanted}: expected one of these files, or its replica")
    fit = [file for file in named if not file.unfit]
    if not fit:
        advice = (
            "restore a backup, or see `Repairing a stopped group` in docs/operations.md"
            if all(file.unfit for file in files)
            else "name a sound file, or leave --from out"
        )
        raise ToolError(
            f"the group cannot go on from {wanted or 'any of these'}: {advice}"
        )
    return max(fit, key=lambda file: (file.age, file.path == file.place))


def _losses(group: Group, files: Sequence[Left], chosen: Left) -> Iterator[str]:
    yield (
        f"{group.name} would go on from {chosen.path.name}, with {chosen.replica} as"
        f" its only voter. All of that log counts then, up to entry {chosen.last}."
    )
    for file in files:
        if file.age > chosen.age:
            yield (
                f"{file.path.name} is newer, up to entry {file.last}: what only it"
                " holds is lost."
            )
    fit = [file for file in files if not file.unfit and file.epoch == chosen.epoch]
    there = {file.replica for file in fit if file.path == file.place}
    if absent := [one for one in chosen.voters if one not in {*there, chosen.replica}]:
        yield f"What only {', '.join(absent)} held is lost, even if acknowledged."
    if len(there & {*chosen.voters}) >= majority(len(chosen.voters)):
        yield "A majority's files are sound: start them instead, and nothing is lost."
    yield (
        "Other members set their files aside once they meet a recovered one. Until then"
        " an old majority can serve whoever reaches it, and all that it does is lost."
    )


def _keep(path: Path, undo: ExitStack) -> Path:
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
    group: Group, files: Sequence[Left], chosen: Left
) -> tuple[dict[str, str], int]:
    """Return the recovered group's members, and the number of names ever assigned.

    The members are those in the chosen file, plus any that were added after it.
    """
    own = chosen.roster
    assert own is not None, "it is fit"
    rosters = [file.roster for file in files if file.roster is not None]
    known = {name: at for each in rosters for name, at in each.members.items() if at}
    known |= {member.name: member.address for member in group.members}
    members = {
        name: address
        for name, address in known.items()
        if name in own.members or place_of(name) >= own.places
    }
    return members, max(group.places, *(each.places for each in rosters))


def _recover(
    group: Group, files: Sequence[Left], chosen: Left, now_ms: int
) -> Path | None:
    """Install the recovered file, and return the path of the old file's copy.

    Every step that needs disk space is done before the old file is replaced.
    """
    place = chosen.place
    with ExitStack() as undo:
        kept = _keep(place, undo) if place.exists() else None
        sync_folder(place.parent)
        if chosen.path == place:
            epoch = _take_over(place, group, files, chosen, now_ms)
            undo.pop_all()
        else:
            with TemporaryDirectory(prefix="recovering-", dir=place.parent) as folder:
                draft = Path(folder) / place.name
                copy_database(chosen.path, draft)
                epoch = _take_over(draft, group, files, chosen, now_ms)
                undo.pop_all()
                _remove(place)
                for part in PARTS:
                    with suppress(FileNotFoundError):
                        Path(f"{draft}{part}").rename(f"{place}{part}")
            sync_folder(place.parent)
    with suppress(join_marker.NotMarked):  # The replica also writes it at startup.
        join_marker.write(place, epoch)
    return kept


def _take_over(
    path: Path, group: Group, files: Sequence[Left], chosen: Left, now_ms: int
) -> int:
    """Recover the database at ``path`` in one transaction; return its new epoch."""
    # This host's clock may be behind the one that an earlier recovery used.
    former = max(max(file.epoch, join_marker.read(file.place) or 0) for file in files)
    dbapi = importlib.import_module(library()[0])
    with closing(dbapi.connect(path, isolation_level=None)) as connection:
        cursor = connection.cursor()
        cursor.execute("PRAGMA synchronous = FULL")
        cursor.execute("BEGIN IMMEDIATE")
        take_over(
            cursor,
            machine_for(group.kind),
            max(now_ms, former + 1),
            *_members(group, files, chosen),
            max(file.last for file in files),
        )
        if group.kind == "inventory":
            inventory = GroupCopy(group, cursor, journal.last(cursor)[0])
            skip_places(inventory)
            skip_numbers(inventory, now_ms // 1000)
            renew_items(inventory)
            digest.save(cursor, inventory.objects)
        epoch = owner.epoch(owner.read(cursor))
        cursor.execute("COMMIT")
    return epoch
