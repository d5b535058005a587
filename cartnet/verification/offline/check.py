"""Checks every guarantee that can be verified from the replicas' database files."""

from collections.abc import Collection, Iterator

from cartnet.base.manual import cite_manual
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.completeness import with_shards
from cartnet.ops.output import Progress, count
from cartnet.ops.replica_files import no_files_error
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.topology import Group, describe_group
from cartnet.replication.raft.quorum import majority
from cartnet.verification import table_checks
from cartnet.verification.offline import digests
from cartnet.verification.offline import raft_logs as check_logs
from cartnet.verification.offline.files import (
    ReplicaFile,
    admitted_files,
    copies,
    copy_database,
    current_files,
    open_copies,
    voters,
)
from cartnet.verification.offline.shard_map import read_shard_map
from cartnet.verification.report import CheckReport, ReportSection
from cartnet.verification.shop_checks import ReplayedGroup


def run(configuration: Configuration, progress: Progress) -> CheckReport:
    """Check the files in the data directory and return the report.

    :param progress: called with a short description of each step.
    :raises ToolError: there are no files, or a running process has one locked.
    """
    report = CheckReport()
    rows = read_shard_map(configuration, copy_database)
    configuration = with_shards(configuration, rows)
    idle = {row.name: row.state for row in rows if row.state in ("joining", "lost")}
    names = configuration.topology.names
    with (
        copies(configuration, progress) as paths,
        open_copies(configuration, paths, report["files"]) as (files, empty),
    ):
        if len(empty) == len(paths):
            raise no_files_error(configuration.data)
        missing = [name for name in names if name not in paths or name in empty]
        report.heading = (
            f"{count(len(paths) - len(empty), 'file')} of {len(names)} in"
            f" {configuration.data}"
            + (f"; missing: {', '.join(missing)}" if missing else "")
        )
        report["files"].summary = count(len(files), "file")
        report["S1"].notes += [
            f"{name} is {state}, so it needs no majority"
            for name, state in idle.items()
        ]
        active = [one for one in configuration.topology.groups if one.name not in idle]
        for group in active:
            lost = {*empty, *_lost_members(active, group, paths)}
            _check_majority(group, files, lost, report["S1"])
        _check(configuration, files, report, progress)
    return report


def _lost_members(
    groups: list[Group], group: Group, present: Collection[str]
) -> Iterator[str]:
    """Yield the members whose database file is lost, not just stored on another host.

    A missing file counts as lost if the member's host also runs replicas of other
    groups, and all of their files are present.
    """
    others = [one for each in groups if each != group for one in each.members]
    for member in group.members:
        host, _ = split(member.address)
        neighbours = {one.name for one in others if split(one.address)[0] == host}
        if member.name not in present and neighbours and neighbours.issubset(present):
            yield member.name


def _check_majority(
    group: Group, files: list[ReplicaFile], missing: set[str], section: ReportSection
) -> None:
    """Report a group that lacks the database files of a majority of its members.

    This is an error if the files are lost, and a note if they may be on other hosts.
    """
    members = current_files(
        [one for one in files if one.group == group], ReportSection()
    )
    is_new = members and not any(file.last[0] for file in members)
    if is_new and (missing.isdisjoint(group.names) or not _has_served(group, files)):
        return  # The group is new and has not acknowledged any write.
    names = voters(members) if members else group.names
    admitted = {file.replica for file in admitted_files(members)}
    new = {file.replica for file in members} - admitted
    lost = [name for name in names if name in missing | new]
    if len(names) - len(lost) < majority(len(names)):
        section.problems.append(
            f"{describe_group(group.name)} has lost its majority: the files of"
            f" {', '.join(lost)} are missing or new; see"
            f" {cite_manual('operator/repair', 'Repairing a stopped group')}"
        )
    elif len(admitted) < majority(len(names)):
        section.notes.append(
            f"{group.name}: no majority of its files is in this folder; unless "
            "the missing files are elsewhere, the group cannot serve and may "
            "have lost writes"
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
            with ReportSection().reading("its tables"):  # Damage is reported under S4.
                file.cursor.execute(f"{query} LIMIT 1", parameters)
                if file.cursor.fetchall():
                    return True
    return False


def _check(
    configuration: Configuration,
    files: list[ReplicaFile],
    report: CheckReport,
    progress: Progress,
) -> None:
    entries = compared = 0
    group_tables: dict[str, ReplayedGroup] = {}
    for group in configuration.topology.groups:
        members = current_files(
            [one for one in files if one.group == group], report["files"]
        )
        if not members:
            continue
        report["files"].notes += [
            f"{name} is a group member that {configuration.source} does not "
            "list, so its file is not checked"
            for name in voters(members)
            if name not in group.names
        ]
        progress(f"reading the logs of {describe_group(group.name)}")
        entries += check_logs.check(members, report)
        compared += digests.check(members, report["S4"], progress)
        state, index = digests.latest_state(members, report["S4"])
        end = max((file.last[1], file.last[0]) for file in members)[1]
        enough = len(admitted_files(members)) >= majority(len(voters(members)))
        group_tables[group.name] = ReplayedGroup(
            group.name, state.cursor, index, enough and index >= end
        )
    if files:
        logs = f"{count(len(files), 'log')}"
        report["S1"].summary = f"commit indexes of {logs}"
        report["S2"].summary = f"terms and votes of {count(len(files), 'file')}"
        report["S3"].summary = f"{count(entries, 'entry', 'entries')} of {logs}"
        report["S4"].summary = (
            f"tables of {count(len(files), 'file')}, digests at"
            f" {count(compared, 'common index', 'common indexes')}"
        )
    progress("comparing the groups")
    table_checks.check(configuration.topology, group_tables, report)
