"""Locks and copies the replicas' database files, and opens the copies.

The copies are in a temporary directory and may be modified. The originals are never
modified.
"""

import importlib
import shutil
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from cartnet.base.escapes import one_line
from cartnet.config.configuration import Configuration
from cartnet.ops.errors import CANNOT_CHECK, ToolError
from cartnet.ops.replica_files import find_replica_files
from cartnet.replication.cluster.topology import Group
from cartnet.replication.storage import journal, owner, schema
from cartnet.replication.storage.database import choose_library
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.lock import LockHeldError, shared_lock
from cartnet.replication.storage.owner import Owner, StartError
from cartnet.verification.report import ReportSection

PARTS = ("", "-wal", "-journal")
"""The suffixes of a database's files. SQLite recreates the ``-shm`` file itself."""


class CannotCheck(ToolError):
    """The check cannot run, for example because a file is unreadable or in use."""

    status = CANNOT_CHECK


@dataclass
class ReplicaFile:
    """An open copy of one replica's database file, with readable metadata.

    :ivar cursor: a cursor on the copy, outside any transaction.
    :ivar is_intact: False once the state tables are found not to match their stored
        digest.
    """

    replica: str
    group: Group
    cursor: Any
    meta: dict[str, str]
    state: journal.JournalState
    base: tuple[int, int]
    last: tuple[int, int]
    is_intact: bool = True

    @property
    def applied_index(self) -> int:
        return self.state.applied_index

    @property
    def epoch(self) -> int:
        return owner.epoch(self.meta)

    @property
    def voters(self) -> tuple[str, ...]:
        """The group's voters, as of the last entry that this file has applied."""
        members = owner.configuration(self.meta)
        if members is None:
            return tuple(owner.founders(self.meta)) or self.group.names
        return members.voters

    def term_at(self, index: int) -> int | None:
        """Return the term of a log entry, or None if the log does not have it."""
        if index == self.base[0]:
            return self.base[1]
        return journal.unchecked_term(self.cursor, index)

    @contextmanager
    def transaction(self, *, commit: bool = False) -> Iterator[None]:
        """Run the block in a transaction, and roll it back unless ``commit`` is true.

        An exception always rolls it back.
        """
        self.cursor.execute("BEGIN")
        try:
            yield
            self.cursor.execute("COMMIT" if commit else "ROLLBACK")
        finally:
            # Some errors roll the transaction back by themselves.
            if self.cursor.connection.in_transaction:
                self.cursor.execute("ROLLBACK")


@contextmanager
def copies(
    configuration: Configuration, progress: Callable[[str], object]
) -> Iterator[dict[str, Path]]:
    """Copy all existing files, and yield the copies' paths by replica.

    :raises ToolError: there are no files, or a running process has one locked.
    """
    found = find_replica_files(configuration)
    with TemporaryDirectory(prefix="cartnet-check-") as folder:
        # Lock all files before copying any, so that the copies are consistent.
        with ExitStack() as stack:
            for path in found.values():
                _lock(stack, path)
            for name, path in found.items():
                progress(f"copying {name}")
                copy_database(path, Path(folder) / path.name)
        yield {name: Path(folder) / path.name for name, path in found.items()}


def _lock(stack: ExitStack, path: Path) -> None:
    try:
        stack.enter_context(shared_lock(path.with_name(f"{path.name}.lock")))
    except LockHeldError as held:
        raise CannotCheck(
            f"{path} is in use ({one_line(str(held))}): stop that process first"
        ) from None
    except OSError as error:
        raise CannotCheck(f"{error.filename}: {error.strerror}") from None


def copy_database(path: Path, to: Path) -> None:
    """Copy all files of an idle database. Only the current user can read the copy."""
    try:
        for part in PARTS:
            source = path.with_name(path.name + part)
            if source.exists():
                copy = to.with_name(to.name + part)
                copy.touch(mode=0o600)
                shutil.copyfile(source, copy)
    except OSError as error:
        raise CannotCheck(
            f"{path} cannot be copied to {to.parent}: {error.strerror}"
        ) from None


@contextmanager
def open_copies(
    configuration: Configuration,
    paths: dict[str, Path],
    section: ReportSection,
) -> Iterator[tuple[list[ReplicaFile], list[str]]]:
    """Open the copied database files, and report unreadable or misplaced ones.

    A file is misplaced if it belongs to another replica. Yields the opened files and
    the names of the replicas whose file is empty.
    """
    dbapi = importlib.import_module(choose_library()[0])
    with ExitStack() as stack:
        files: list[ReplicaFile] = []
        empty: list[str] = []
        for name, path in paths.items():
            group = configuration.topology.group_of(name)
            try:
                connection = stack.enter_context(
                    closing(dbapi.connect(path, isolation_level=None))
                )
                cursor = connection.cursor()
                expected_owner = Owner.of(configuration.topology.cluster, group, name)
                file = _read_file(name, group, cursor, expected_owner)
                if file is None:
                    section.notes.append(f"{name}: the file is empty")
                    empty.append(name)
                else:
                    files.append(file)
            except StartError as error:
                section.problems.append(str(error))
            except Damaged as error:
                section.problems.append(f"{name}: {error}")
            except (dbapi.Error, UnicodeDecodeError) as error:
                section.problems.append(f"{name}: the file cannot be read: {error}")
        yield files, empty


def _read_file(
    name: str, group: Group, cursor: Any, expected_owner: Owner
) -> ReplicaFile | None:
    """Read a file's metadata, or return None if it was never initialised.

    :raises StartError: the file belongs to another replica.
    :raises Damaged: the metadata does not match its checksum.
    """
    if owner.is_fresh(cursor):
        return None
    owner.check(cursor, expected_owner, f"{name}.db")
    schema.check(cursor)
    return ReplicaFile(
        replica=name,
        group=group,
        cursor=cursor,
        meta=owner.read(cursor),
        state=journal.state(cursor),
        base=journal.base(cursor),
        last=journal.last(cursor),
    )


def current_files(
    files: Sequence[ReplicaFile], section: ReportSection
) -> list[ReplicaFile]:
    """Return a group's files, without those that predate a recovery or restore."""
    epoch = max((file.epoch for file in files), default=0)
    section.notes += [
        f"{file.replica}: the file is from before a recovery or restore, so it "
        "is not checked"
        for file in files
        if file.epoch < epoch
    ]
    return [file for file in files if file.epoch == epoch]


def voters(files: Sequence[ReplicaFile]) -> tuple[str, ...]:
    """Return a group's voters according to its most up-to-date file."""
    return max(files, key=lambda file: file.applied_index).voters


def admitted_files(files: Sequence[ReplicaFile]) -> list[ReplicaFile]:
    """Return the voters' database files that count towards a quorum.

    A file that replaced a lost one counts only once it is registered with the group.
    """
    newest = max(files, key=lambda file: file.applied_index, default=None)
    if newest is None:
        return []
    admitted_ids = owner.founders(newest.meta)
    return [
        file
        for file in files
        if admitted_ids.get(file.replica) == file.meta["file_id"]
        and file.replica in newest.voters
    ]
