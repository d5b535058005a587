"""Checks every guarantee that can be verified from the replicas' files."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from typing import TYPE_CHECKING

from cartnet.ops.replica_files import nothing_in
from cartnet.replication.cluster.address import split
from cartnet.replication.raft.quorum import majority
from cartnet.verification.offline import digests, orders, shop
from cartnet.verification.offline import logs as check_logs
from cartnet.verification.offline.files import (
    ReplicaFile,
    copies,
    counted,
    current,
    opened,
    voters,
)
from cartnet.verification.offline.report import Chapter, Progress, Report, count
from cartnet.verification.offline.shop import Settled

if TYPE_CHECKING:
    from cartnet.config.configuration import Configuration
    from cartnet.replication.cluster.topology import Group, Topology


def run(configuration: Configuration, progress: Progress) -> Report:
    """Check the files in the data directory and return the report.

    :param progress: called with a short description of each step.
    :raises ToolError: there are no files, or a running process has one locked.
    """
    report = Report()
    names = configuration.topology.names
    with (
        copies(configuration, progress) as paths,
        opened(configuration, paths, report["files"]) as (files, empty),
    ):
        if len(empty) == len(paths):
            raise nothing_in(configuration.data)
        missing = [name for name in names if name not in paths or name in empty]
        report.heading = (
            f"{count(len(paths) - len(empty), 'file')} of {len(names)} in"
            f" {configuration.data}"
            + (f"; missing: {', '.join(missing)}" if missing else "")
        )
        report["files"].looked_at = count(len(files), "file")
        for group in configuration.topology.groups:
            gone = {*empty, *_gone(configuration.topology, group, paths)}
            _check_majority(group, files, gone, report["S1"])
        _check(configuration, files, report, progress)
    return report


def _gone(topology: Topology, group: Group, here: Collection[str]) -> Iterator[str]:
    """Yield the members whose file is lost rather than on another host.

    A missing file counts as lost if the files of its host's other groups are all
    present.
    """
    others = [one for each in topology.groups if each != group for one in each.members]
    for member in group.members:
        host, _ = split(member.address)
        beside = {one.name for one in others if split(one.address)[0] == host}
        if member.name not in here and beside and beside.issubset(here):
            yield member.name


def _check_majority(
    group: Group, files: list[ReplicaFile], gone: set[str], chapter: Chapter
) -> None:
    """Report a lost majority as an error, and a merely absent majority as a note."""
    members = current([one for one in files if one.group == group], Chapter())
    is_new = members and not any(file.last[0] for file in members)
    if is_new and (gone.isdisjoint(group.names) or not _has_served(group, files)):
        return  # The group is new and has not acknowledged any write.
    names = voters(members) if members else group.names
    counting = {file.replica for file in counted(members)}
    new = {file.replica for file in members} - counting
    lost = [name for name in names if name in gone | new]
    if len(names) - len(lost) < majority(len(names)):
        chapter.wrong.append(
            f"{group.name} has lost its majority: the files of {', '.join(lost)} are"
            " gone or new; see `Repairing a stopped group` in docs/operations.md"
        )
    elif len(counting) < majority(len(names)):
        chapter.notes.append(
            f"{group.name}: no majority of its files is here; unless the others are"
            " elsewhere, it cannot serve and may have lost writes"
        )


def _has_served(group: Group, files: list[ReplicaFile]) -> bool:
    """Return whether other groups' files show that this group has handled writes."""
    kind, query, *parameters = {
        "inventory": ("shard", "SELECT 1 FROM orders WHERE placed_at IS NOT NULL"),
        "balancer": ("shard", "SELECT 1 FROM accounts WHERE username NOT LIKE '~%'"),
        "shard": ("balancer", "SELECT 1 FROM homes WHERE shard = ?", group.name),
    }[group.kind]
    for file in files:
        if file.group.kind == kind:
            with Chapter().reading("its tables"):  # Damage is reported under S4.
                file.cursor.execute(f"{query} LIMIT 1", parameters)
                if file.cursor.fetchall():
                    return True
    return False


def _check(
    configuration: Configuration,
    files: list[ReplicaFile],
    report: Report,
    progress: Progress,
) -> None:
    entries = compared = 0
    settled: dict[str, Settled] = {}
    for group in configuration.topology.groups:
        members = current([one for one in files if one.group == group], report["files"])
        if not members:
            continue
        report["files"].notes += [
            f"{name}: a member that {configuration.source} lacks, so it is left out"
            for name in voters(members)
            if name not in group.names
        ]
        progress(f"reading the logs of {group.name}")
        entries += check_logs.check(members, report)
        compared += digests.check(members, report["S4"], progress)
        state, index = digests.settled(members, report["S4"])
        end = max((file.last[1], file.last[0]) for file in members)[1]
        enough = len(counted(members)) >= majority(len(voters(members)))
        settled[group.name] = Settled(
            group.name, state.cursor, index, enough and index >= end
        )
    if files:
        logs = f"{count(len(files), 'log')}"
        report["S1"].looked_at = f"commit indexes of {logs}"
        report["S2"].looked_at = f"terms and votes of {count(len(files), 'file')}"
        report["S3"].looked_at = f"{count(entries, 'entry', 'entries')} of {logs}"
        report["S4"].looked_at = (
            f"tables of {count(len(files), 'file')}, digests at"
            f" {count(compared, 'common index', 'common indexes')}"
        )
    progress("comparing the groups")
    _check_shop(configuration, settled, report)


def _check_shop(
    configuration: Configuration, settled: dict[str, Settled], report: Report
) -> None:
    topology = configuration.topology
    shards = [settled[each.name] for each in topology.shards if each.name in settled]
    inventory = settled.get(topology.inventory.name)
    directory = settled.get(topology.balancers.name)
    if shards:
        keys = shop.check_once(shards, report["S6"])
        report["S6"].looked_at = f"{count(keys, 'key')} remembered"
        with report["S9"].reading("usernames"):
            users, homes = shop.check_homes(shards, directory, report["S9"])
            report["S9"].looked_at = (
                f"{count(users, 'username')} on {_names(shards)}"
                + (f", {count(homes, 'home')}" if directory else "")
            )
    if inventory is not None:
        with report["S7"].reading("the inventory"):
            items, takings = shop.check_stock(inventory, report["S7"])
            report[
                "S7"
            ].looked_at = f"{count(items, 'item')}, {count(takings, 'taking')}"
    if shards:
        placed, pending = shop.check_checkouts(
            shards,
            inventory,
            report["S8"],
            all_shards=len(shards) == len(topology.shards),
        )
        orders.check(shards, inventory, report["S8"])
        report["S8"].looked_at = (
            f"{count(placed, 'order')} placed and {pending} pending on"
            f" {_names(shards)}" + ("" if inventory else "; no inventory to compare")
        )
        if pending:
            report["S8"].notes.append(
                f"{count(pending, 'order')} pending: the next leader of the shard"
                " finishes what was cut off"
            )


def _names(groups: Iterable[Settled]) -> str:
    return ", ".join(group.name for group in groups)
