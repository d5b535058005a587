"""Lists the scheduled backups in their folder, and deletes the old ones."""

import zipfile
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from cartnet.ops.backups.format import UNREADABLE, read_group_ids
from cartnet.replication.cluster.topology import INVENTORY

CLOCK_SKEW_SECONDS_MAX: Final = 300
"""The clock skew that is tolerated between hosts that share the folder."""

ABANDONED_SECONDS: Final = 24 * 3600
"""Releases up to 0.8.0 leave half-written backups, which are deleted at this age."""

_NAME: Final = "cartnet-%Y%m%d-%H%M%S.backup"


@dataclass(frozen=True)
class BackupFile:
    """A file that has the name of a scheduled backup.

    :ivar made_at: the date in its name, in Unix seconds. The file's modification time
        is not used, because that comes from the file server's clock, and changes when
        the file is copied.
    :ivar group_ids: the id of each group in it; None if the file cannot be read.
    """

    path: Path
    made_at: float
    group_ids: Mapping[str, str | None] | None


@dataclass(frozen=True)
class Listing:
    """A folder's backups, classified for one shop.

    :ivar good: the readable backups of this shop that are not dated in the future,
        oldest first. Only these delay the next backup or are ever deleted.
    :ivar warnings: one sentence for each kind of file that was left out of ``good``.
    """

    good: tuple[BackupFile, ...] = ()
    warnings: tuple[str, ...] = ()


class BackupFolder:
    """Reads and prunes the folder. Every method blocks, and may raise OSError."""

    def __init__(self, path: Path) -> None:
        self._path = path
        # Cached by path, modification time and size, so each file is opened only once.
        self._known: dict[tuple[Path, float, int], BackupFile] = {}

    def list(self, inventory_id: str, now: float) -> Listing:
        """Classify the backup files by whether they belong to the current shop.

        A shop is identified by ``inventory_id``, the random id of its inventory group.
        That id changes after a restore, or if the group starts without its data.
        Earlier backups then count as another shop's, so they are never pruned in favour
        of backups of an empty shop. Nor is a backup pruned if it has a shard that the
        newest backup lacks. Backups from before a shard was added are pruned as usual.
        """
        files = self._read_all()
        future = [each for each in files if each.made_at > now + CLOCK_SKEW_SECONDS_MAX]
        past = [each for each in files if each not in future]
        own = [
            each.group_ids
            for each in past
            if each.group_ids and each.group_ids.get(INVENTORY) == inventory_id
        ]
        good = [
            each
            for each in past
            if own and each.group_ids and each.group_ids.items() <= own[-1].items()
        ]
        damaged = [each for each in past if not each.group_ids]
        other = [each for each in past if each.group_ids and each not in good]
        warnings = (
            self._warning(other, "from before a restore or a loss of the shop's data"),
            self._warning(future, "dated in the future"),
            self._warning(damaged, "damaged or unreadable"),
        )
        return Listing(tuple(good), tuple(filter(None, warnings)))

    def prepare(self, now: float) -> Path:
        """Create the folder, delete abandoned files and return the next file's path."""
        self._path.mkdir(mode=0o700, parents=True, exist_ok=True)
        for part in self._path.glob(".cartnet-*.backup.part"):
            with suppress(FileNotFoundError):
                if now - part.stat().st_mtime > ABANDONED_SECONDS:
                    part.unlink()
        return self._path / datetime.fromtimestamp(now, UTC).strftime(_NAME)

    def prune(self, listing: Listing, keep: int) -> None:
        """Delete all but the newest ``keep`` good backups."""
        for old in listing.good[:-keep]:
            old.path.unlink(missing_ok=True)

    def _read_all(self) -> Sequence[BackupFile]:
        try:
            paths = [*self._path.iterdir()]
        except FileNotFoundError:
            return ()
        files = {}
        for path in paths:
            try:
                named = datetime.strptime(path.name, _NAME).replace(tzinfo=UTC)
                stat = path.stat()
            except ValueError, FileNotFoundError:
                continue  # Somebody else's file, or another host has just deleted it.
            key = path, stat.st_mtime, stat.st_size
            made_at = named.timestamp()
            files[key] = self._known.get(key) or BackupFile(path, made_at, _ids(path))
        # An unreadable file is tried again, since its permissions may be corrected.
        self._known = {key: each for key, each in files.items() if each.group_ids}
        return sorted(files.values(), key=lambda each: (each.made_at, each.path))

    def _warning(self, files: Sequence[BackupFile], kind: str) -> str | None:
        if not files:
            return None
        newest = files[-1].path.name
        if len(files) == 1:
            return f"{newest} in {self._path} is {kind}; it is kept until you remove it"
        return (
            f"{len(files)} backups in {self._path}, up to {newest}, are {kind}; they"
            " are kept until you remove them"
        )


def _ids(path: Path) -> Mapping[str, str | None] | None:
    try:
        with zipfile.ZipFile(path) as archive:
            return read_group_ids(archive)
    except (OSError, *UNREADABLE):
        return None
