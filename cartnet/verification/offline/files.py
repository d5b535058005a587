"""The replicas' files for ``cartnet check``: copied while nobody writes, then opened.

The copies lie in a temporary folder, and may be changed; the files never are.
"""

from __future__ import annotations

import importlib
import shutil
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

from cartnet.base.quoting import one_line
from cartnet.ops.errors import CANNOT_CHECK, ToolError
from cartnet.ops.replica_files import present
from cartnet.replication.storage import journal, owner, schema
from cartnet.replication.storage.database import library
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.lock import Held, kept_still
from cartnet.replication.storage.owner import Owner, StartError

if TYPE_CHECKING:
    from cartnet.config.configuration import Configuration
    from cartnet.replication.cluster.topology import Group
    from cartnet.verification.offline.report import Chapter

PARTS = ("", "-wal", "-journal")
"""What a database consists of; SQLite makes its ``-shm`` anew."""


class CannotCheck(ToolError):
    """What is to be looked at cannot be, or somebody is changing it."""

    status = CANNOT_CHECK


@dataclass
class ReplicaFile:
    """The copy of one replica's file, readable at least where it says whose it is.

    :ivar cursor: on the copy, outside of any transaction.
    :ivar sound: whether its tables are what was applied, as far as is known.
    """

    replica: str
    group: Group
    cursor: Any
    meta: dict[str, str]
    state: journal.State
    base: tuple[int, int]
    last: tuple[int, int]
    sound: bool = True

    @property
    def applied_index(self) -> int:
        return self.state.applied_index

    @property
    def epoch(self) -> int:
        return owner.epoch(self.meta)

    @property
    def voters(self) -> tuple[str, ...]:
        """Who makes the group's majorities, by what this file has applied."""
        roster = owner.roster(self.meta)
        if roster is None:
            return tuple(owner.founders(self.meta)) or self.group.names
        return roster.voters

    def term_at(self, index: int) -> int | None:
        """Return the term of a log entry; None where the log has it not (any more)."""
        if index == self.base[0]:
            return self.base[1]
        return journal.unchecked_term(self.cursor, index)

    @contextmanager
    def transaction(self, *, kept: bool = False) -> Iterator[None]:
        """A transaction that ends, whatever is found in it; what it changed is
        ``kept`` or undone, and undone where something is raised."""
        self.cursor.execute("BEGIN")
        try:
            yield
            self.cursor.execute("COMMIT" if kept else "ROLLBACK")
        finally:
            # Some errors have ended it themselves.
            if self.cursor.connection.in_transaction:
                self.cursor.execute("ROLLBACK")


@contextmanager
def copies(
    configuration: Configuration, progress: Callable[[str], object]
) -> Iterator[dict[str, Path]]:
    """Copy every file there is; give the copies' paths by replica.

    :raises ToolError: there is none, or a running process holds one.
    """
    found = present(configuration)
    with TemporaryDirectory(prefix="cartnet-check-") as folder:
        # All are held before the first is copied, so that the copies fit together.
        with ExitStack() as stack:
            for path in found.values():
                _hold(stack, path)
            for name, path in found.items():
                progress(f"copying {name}")
                copy_database(path, Path(folder) / path.name)
        yield {name: Path(folder) / path.name for name, path in found.items()}


def _hold(stack: ExitStack, path: Path) -> None:
    try:
        stack.enter_context(kept_still(path.with_name(f"{path.name}.lock")))
    except Held as held:
        raise CannotCheck(
            f"{path} is in use ({one_line(str(held))}): stop that one first"
        ) from None
    except OSError as error:
        raise CannotCheck(f"{error.filename}: {error.strerror}") from None


def copy_database(path: Path, to: Path) -> None:
    """Copy all parts of a database that nobody writes to, for this user alone."""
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
def opened(
    configuration: Configuration,
    paths: dict[str, Path],
    chapter: Chapter,
) -> Iterator[tuple[list[ReplicaFile], list[str]]]:
    """Open the copies; what cannot be read, or is somebody else's, is reported.

    Those that are empty are given by their replicas' names.
    """
    dbapi = importlib.import_module(library()[0])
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
                mine = Owner.of(configuration.topology.cluster, group, name)
                file = _file(name, group, cursor, mine)
                if file is None:
                    chapter.notes.append(f"{name}: the file is empty")
                    empty.append(name)
                else:
                    files.append(file)
            except StartError as error:
                chapter.wrong.append(str(error))
            except Damaged as error:
                chapter.wrong.append(f"{name}: {error}")
            except (dbapi.Error, UnicodeDecodeError) as error:
                chapter.wrong.append(f"{name}: the file cannot be read: {error}")
        yield files, empty


def _file(name: str, group: Group, cursor: Any, mine: Owner) -> ReplicaFile | None:
    """Read what every file has; None where its replica has not begun with it.

    :raises StartError: it is another replica's.
    :raises Damaged: what it says of itself is not what was written.
    """
    if owner.is_fresh(cursor):
        return None
    owner.check(cursor, mine, f"{name}.db")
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


def current(files: Sequence[ReplicaFile], chapter: Chapter) -> list[ReplicaFile]:
    """Return a group's files, but for those that a recovery or restore has given up."""
    epoch = max((file.epoch for file in files), default=0)
    chapter.notes += [
        f"{file.replica}: the file is from before a recovery or restore: left out"
        for file in files
        if file.epoch < epoch
    ]
    return [file for file in files if file.epoch == epoch]


def voters(files: Sequence[ReplicaFile]) -> tuple[str, ...]:
    """Return who makes the majorities of a group, by the newest of its files."""
    return max(files, key=lambda file: file.applied_index).voters


def counted(files: Sequence[ReplicaFile]) -> list[ReplicaFile]:
    """Return the files of a group that hold what its voters promised.

    A file that replaced a lost one does so once it has been admitted.
    """
    newest = max(files, key=lambda file: file.applied_index, default=None)
    if newest is None:
        return []
    founders = owner.founders(newest.meta)
    return [
        file
        for file in files
        if founders.get(file.replica) == file.meta["file_id"]
        and file.replica in newest.voters
    ]
