"""Inspects a group's surviving files to find those that it can be recovered from."""

from __future__ import annotations

from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

from cartnet.base.quoting import one_line
from cartnet.ops.errors import ToolError
from cartnet.replication.objects.machine import machine_for
from cartnet.replication.storage import owner
from cartnet.replication.storage.lock import FileLock, Held
from cartnet.replication.storage.owner import StartError
from cartnet.replication.storage.recovery import latest_roster, take_over
from cartnet.verification.offline import digests, logs
from cartnet.verification.offline.files import copy_database, opened
from cartnet.verification.offline.report import Report

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.config.configuration import Configuration
    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.raft.messages import Roster
    from cartnet.verification.offline.report import Progress


@dataclass
class Left:
    """A surviving replica file. Its numbers are valid only if ``roster`` is set.

    :ivar problem: why the group cannot be recovered from this file, or "" if it can.
    :ivar term: the term of the last log entry.
    :ivar last: the index of the last log entry.
    :ivar founders: the ids of the files that this one has admitted to the group.
    """

    replica: str
    path: Path
    unfit: str = ""
    roster: Roster | None = None
    epoch: int = 0
    term: int = 0
    last: int = 0
    applied: int = 0
    founders: frozenset[str] = frozenset()

    @property
    def place(self) -> Path:
        """The path that the replica opens. It differs from ``path`` if quarantined."""
        return self.path.with_name(f"{self.replica}.db")

    @property
    def age(self) -> tuple[int, int, int]:
        """A sort key that is greater for a more up-to-date log."""
        return self.epoch, self.term, self.last

    @property
    def voters(self) -> tuple[str, ...]:
        return self.roster.voters if self.roster else ()


@contextmanager
def held(
    configuration: Configuration, group: Group, progress: Progress
) -> Iterator[list[Left]]:
    """Lock and inspect a group's files, including quarantined ones.

    No replica of the group can start until the block ends.

    :raises ToolError: if there are no files, or a running process holds one.
    """
    data = configuration.data
    with ExitStack() as stack:
        files: list[Left] = []
        for name in group.names:
            aside = sorted(data.glob(f"{name}.db.set-aside-*[0-9]"))
            if paths := [*data.glob(f"{name}.db"), *aside]:
                stack.callback(_locked(data / f"{name}.db").release)
                files += [Left(name, path) for path in paths]
        if not files:
            raise ToolError(
                f"no replica of {group.name} has a file in {data}: be the user that the"
                " cluster runs as, or tell another folder with --data"
            )
        for file in files:
            _look(file, configuration, progress)
        progress("")
        yield files


def _locked(path: Path) -> FileLock:
    lock = FileLock(path.with_name(f"{path.name}.lock"))
    try:
        lock.acquire("cartnet recover")
    except Held as holder:
        raise ToolError(
            f"{path} is in use ({one_line(str(holder))}): stop that one first"
        ) from None
    return lock


def _look(left: Left, configuration: Configuration, progress: Progress) -> None:
    """Check a copy of the file, and try a recovery on that copy."""
    report = Report()
    chapter = report["files"]
    with TemporaryDirectory(prefix="cartnet-recover-") as folder:
        copy = Path(folder) / left.place.name
        copy_database(left.path, copy)
        with opened(configuration, {left.replica: copy}, chapter) as (files, empty):
            for file in files:
                left.epoch, left.applied = file.epoch, file.applied_index
                left.last, left.term = file.last
                left.founders = frozenset(owner.founders(file.meta).values())
                logs.check(files, report)
                digests.check(files, chapter, progress)
                with chapter.reading("its log"), file.transaction():
                    left.roster = latest_roster(file.cursor)
                    try:
                        take_over(file.cursor, machine_for(file.group.kind), 0)
                    except StartError as error:
                        chapter.wrong.append(str(error))
    wrong = [line for each in report.chapters.values() for line in each.wrong]
    left.unfit = "it is empty" if empty else next(iter(wrong), "")
