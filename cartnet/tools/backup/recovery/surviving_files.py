"""Finds which of a group's surviving database files are usable for a recovery."""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from cartnet.base.escapes import one_line
from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress
from cartnet.replication.cluster.topology import Group, describe_group
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.messages import ClusterConfiguration
from cartnet.replication.storage import owner
from cartnet.replication.storage.lock import FileLock, LockHeldError
from cartnet.replication.storage.owner import StartError
from cartnet.replication.storage.recovery import (
    force_single_voter,
    latest_configuration,
)
from cartnet.shop.assembly.machines import machine_for
from cartnet.tools.backup.order_numbers import read_counter
from cartnet.tools.backup.workspace import workspace
from cartnet.verification.offline import digests, raft_logs
from cartnet.verification.offline.files import copy_database, open_copies
from cartnet.verification.report import CheckReport


@dataclass
class SurvivingFile:
    """A surviving database file of a replica.

    The numeric fields are valid only if ``configuration`` is set.

    :ivar problem: why the group cannot be recovered from this file, or "" if it can.
    :ivar term: the term of the last log entry.
    :ivar last: the index of the last log entry.
    :ivar admitted_ids: the database ids that this file lists as registered with the
        group.
    :ivar order_number: in the inventory, the last order number that the file has used,
        or 0 if that cannot be read.
    """

    replica: str
    path: Path
    problem: str = ""
    configuration: ClusterConfiguration | None = None
    epoch: int = 0
    term: int = 0
    last: int = 0
    applied: int = 0
    admitted_ids: frozenset[str] = frozenset()
    order_number: int = 0

    @property
    def live_path(self) -> Path:
        """The path that the replica opens. A quarantined file's ``path`` differs."""
        return self.path.with_name(f"{self.replica}.db")

    @property
    def recency(self) -> tuple[int, int, int]:
        """A sort key that is greater for a more up-to-date log."""
        return self.epoch, self.term, self.last

    @property
    def voters(self) -> tuple[str, ...]:
        return self.configuration.voters if self.configuration else ()


@contextmanager
def lock_surviving_files(
    configuration: Configuration, group: Group, progress: Progress
) -> Iterator[list[SurvivingFile]]:
    """Lock and inspect a group's files, including quarantined ones.

    No replica of the group can start until the block ends.

    :raises ToolError: if there are no files, or a running process holds one.
    """
    data = configuration.data
    with ExitStack() as stack:
        files: list[SurvivingFile] = []
        for name in group.names:
            quarantined = sorted(data.glob(f"{name}.db.set-aside-*[0-9]"))
            if paths := [*data.glob(f"{name}.db"), *quarantined]:
                stack.callback(_acquire_lock(data / f"{name}.db").release)
                files += [SurvivingFile(name, path) for path in paths]
        if not files:
            raise ToolError(
                f"no replica of {describe_group(group.name)} has a file in {data}: run "
                "this as the cluster's user, or name another folder with --data"
            )
        for file in files:
            _inspect(file, configuration, progress)
        progress("")
        yield files


def _acquire_lock(path: Path) -> FileLock:
    lock = FileLock(path.with_name(f"{path.name}.lock"))
    try:
        lock.acquire("cartnet recover")
    except LockHeldError as holder:
        raise ToolError(
            f"{path} is in use ({one_line(str(holder))}): stop that process first"
        ) from None
    return lock


def _inspect(
    surviving: SurvivingFile, configuration: Configuration, progress: Progress
) -> None:
    """Check a copy of the file, and try a recovery on that copy."""
    report = CheckReport()
    findings = report["files"]
    with workspace("cartnet-recover-") as folder:
        copy = folder / surviving.live_path.name
        copy_database(surviving.path, copy)
        with open_copies(configuration, {surviving.replica: copy}, findings) as (
            files,
            empty,
        ):
            for file in files:
                surviving.epoch, surviving.applied = file.epoch, file.applied_index
                surviving.last, surviving.term = file.last
                surviving.admitted_ids = frozenset(owner.founders(file.meta).values())
                raft_logs.check(files, report)
                digests.check(files, findings, progress)
                with findings.reading("its log"), file.transaction():
                    surviving.configuration = latest_configuration(file.cursor)
                    try:
                        force_single_voter(file.cursor, machine_for(file.group.kind), 0)
                    except StartError as error:
                        findings.problems.append(str(error))
                    if file.group.kind == "inventory":
                        surviving.order_number = read_counter(Tables(file.cursor))
    problems = [line for each in report.sections.values() for line in each.problems]
    surviving.problem = "it is empty" if empty else next(iter(problems), "")
