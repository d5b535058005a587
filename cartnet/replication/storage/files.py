"""A replica's files in the data folder: its database, and the markers beside it."""

import os
from contextlib import suppress
from itertools import count
from pathlib import Path

import msgspec
from twisted.internet.defer import Deferred, succeed

from cartnet.base.environment import Disk
from cartnet.replication.storage.folders import sync_folder
from cartnet.replication.storage.open_files import FileLostError, OpenFiles
from cartnet.replication.storage.owner import Owner
from cartnet.replication.storage.set_aside import SetAsideLog
from cartnet.replication.storage.traces import QUARANTINE_INFIX, Traces
from cartnet.replication.storage.workers import Workers


class DatabaseFiles:
    """Writes a database's markers, and watches, measures and quarantines its files.

    :ivar traces: the files beside the database that show that it once had data.
    :ivar are_lost: whether :meth:`check` has failed.
    :ivar marker_epoch: the epoch in the join marker, or None if there is no marker.
    :ivar fenced_log: the open database's log, once the replica has been fenced.
    """

    def __init__(self, path: Path, owner: Owner, disk: Disk, workers: Workers) -> None:
        self._path = path
        self._disk = disk
        self._workers = workers
        self.traces = Traces(path, owner, disk)
        self.are_lost = False
        self.marker_epoch: int | None = None
        self.fenced_log: SetAsideLog | None = None
        self._fence_note = path.with_suffix(".fenced")
        self._set_aside: SetAsideLog | None = None
        self._has_data_marker = False
        self._open_files: OpenFiles | None = None

    def on_opened(self, *, has_data: bool) -> None:
        """Start watching the files, and read the join marker, in the writer thread."""
        if has_data:
            # The data marker is still missing if the database was restored, or was
            # written by an older release.
            self.traces.write_marker()
            self._has_data_marker = True
        self._open_files = OpenFiles(self._path, self._disk)
        self.marker_epoch = self._disk.read_join_marker(self._path)
        if self._disk.exists(self._fence_note):
            with suppress(OSError, msgspec.MsgspecError):
                note = self._fence_note.read_bytes()
                self._set_aside = msgspec.json.decode(note, type=SetAsideLog)

    def set_aside_log(self) -> SetAsideLog | None:
        """Return the log that the last fence set aside, while its file is there."""
        log = self._set_aside
        return log if log and self._disk.exists(self._path.parent / log.file) else None

    def write_join_marker(self, epoch: int) -> Deferred[None]:
        """Write the join marker, unless it already records this epoch or a later one.

        The marker is a file which records that the replica has joined its group. It is
        written before any write that is requested after this call.
        """
        if self.marker_epoch is not None and self.marker_epoch >= epoch:
            return succeed(None)
        self.marker_epoch = epoch
        return self._workers.write(
            lambda _: self._disk.write_join_marker(self._path, epoch), sync=False
        )

    def write_data_marker(self) -> Deferred[None]:
        """Record, before all later writes, that the replica's group has had data."""
        if self._has_data_marker:
            return succeed(None)
        self._has_data_marker = True
        return self._workers.write(lambda _: self.traces.write_marker(), sync=False)

    def delete_start_empty_file(self) -> Deferred[None]:
        """Withdraw the operator's permission to start the group without data."""
        path = self.traces.start_empty_file
        return self._workers.write(lambda _: self._disk.delete_marker(path), sync=False)

    def check(self) -> None:
        """Check that the open database's files are still in the data folder.

        :raises FileLostError: if one was deleted, moved or replaced.
        """
        assert self._open_files is not None, "open() must be called first"
        try:
            self._open_files.check()
        except FileLostError:
            self.are_lost = True
            raise

    def size_bytes(self) -> int:
        """Return the size of the database and its WAL, or 0 if they do not exist."""
        return sum(
            path.stat().st_size
            for path in (self._path, self._path.with_name(f"{self._path.name}-wal"))
            if path.exists()
        )

    def quarantine(self) -> Path | None:
        """Rename the closed database so that a new one can be created.

        The old files are kept for the operator. Return the new path of the first of
        them, or None if none exists. The database is renamed before its WAL, because
        without the WAL it would pass for a valid older copy. If a crash leaves the WAL
        behind, SQLite discards it with the next database.
        """
        assert self._workers.is_closed, "close() or crash() must be called first"
        if not (parts := _existing_parts(self._path)):
            return None
        for number in count(1):
            name = f"{self._path.name}{QUARANTINE_INFIX}{number}"
            if not _existing_parts(target := self._path.with_name(name)):
                break
        if self.fenced_log is not None:
            note = msgspec.structs.replace(self.fenced_log, file=name)
            # A full disk must not keep the outdated database in use.
            with suppress(OSError), self._fence_note.open("wb", 0) as file:
                file.write(msgspec.json.encode(note))
                os.fsync(file.fileno())
        for suffix, source in parts.items():
            source.rename(target.with_name(target.name + suffix))
        sync_folder(self._path.parent)
        return target.with_name(target.name + next(iter(parts)))


def _existing_parts(database: Path) -> dict[str, Path]:
    """Return those of a database's files that exist, by the suffix of their names."""
    suffixes = ("", "-wal", "-shm")
    parts = {each: database.with_name(database.name + each) for each in suffixes}
    return {suffix: path for suffix, path in parts.items() if path.exists()}
