"""Turns an off-site backup chain into an ordinary backup file.

It loads the chain's full backup (the base), and then applies the batches of log entries
that were uploaded later (the rounds).
"""

import importlib
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any, Final

import msgspec

from cartnet.base import versions
from cartnet.ops.backups.archive import (
    NEWER_SHOP_WARNING,
    BackupReader,
    BackupWriter,
    open_backup,
)
from cartnet.ops.backups.format import GroupPart
from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import BucketError
from cartnet.ops.backups.offsite.encryption import UnreadableObject
from cartnet.ops.backups.offsite.layout import Round, Segment
from cartnet.ops.backups.offsite.listing import BucketReader, StoredChain, format_time
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress, count
from cartnet.replication.cluster.topology import group_of_addresses
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import TimestampedCommand
from cartnet.replication.objects.layout import create
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.messages import Upgrade, decode_group_command
from cartnet.replication.storage import apply, digest, schema, table_scan
from cartnet.replication.storage.database import choose_library
from cartnet.shop.assembly.machines import machine_for

_FLUSH_ENTRIES: Final = 4_096
_BATCH_ROWS: Final = 5_000

_USE_ANOTHER: Final = "Restore an older chain; cartnet backup --list shows them."


class ReplayedGroup:
    """One group's tables in a scratch database, in the backup's format version.

    :ivar index: the last log index that has been applied.
    """

    def __init__(self, cursor: Any, base: BackupReader, part: GroupPart) -> None:
        self.index = part.index
        self.kind = part.kind
        self._part = part
        self._cursor = cursor
        self._machine = machine_for(part.kind)
        self.tables = Tables(cursor)
        create(cursor, self._machine.kinds)
        digest.open_tables(cursor)
        apply.migrate(self.tables, part.version)
        self._flush()
        base.load(part, self.tables)

    def apply(self, segment: Segment) -> None:
        """Apply log entries, and check the tables against the recorded digests."""
        name = self._part.name
        if segment.after != self.index:
            raise ToolError(
                f"The log entries of {name} after index {self.index} are missing."
            )
        for command in map(bytes, segment.commands):
            upgrade = decode_group_command(command)
            if isinstance(upgrade, Upgrade) and upgrade.upgrade > versions.NEWEST:
                raise ToolError(
                    "A later release of cartnet is needed to replay the rest of the"
                    " log."
                )
            self.index += 1
            apply.apply(self.tables, self.index, command, self._machine)
            expected = segment.digests.get(self.index)
            if expected is not None and self.digest() != expected:
                raise ToolError(
                    f"Replaying the log of {name} up to index {self.index} gives other"
                    " data than the shop had. Use the release that made the backup."
                )
            if self.index % _FLUSH_ENTRIES == 0:
                self._flush()

    def digest(self) -> str:
        self.tables.flush()
        return digest.current_digest(self._cursor, self.tables)

    def count_orders(self) -> int:
        if self.kind != "shard":
            return 0
        self.tables.flush()
        return int(self._cursor.execute("SELECT COUNT(*) FROM orders").fetchone()[0])

    def write_to(self, writer: BackupWriter) -> None:
        """Write the group to a backup, which checks all rows against the digest."""
        expected, kind = self.digest(), self.kind
        for table in schema.machine_tables(self._cursor):
            rows: list[list[Any]] = []
            for chunk in table_scan.chunks(self._cursor, table):
                rows += map(list, chunk)
                if len(rows) >= _BATCH_ROWS:
                    writer.write([(table, rows)], kind)
                    rows = []
            writer.write([(table, rows)], kind)
        named = group_of_addresses(self._part.name, kind, ())
        writer.end(named, self.index, group.version(self.tables), expected)

    def _flush(self) -> None:
        self.tables.flush()
        self.tables.clear_cache()


@dataclass
class Outcome:
    """The point that a replay has reached, and what it could not restore.

    :ivar time: the time of the last round (uploaded batch of log entries) that was
        applied, in Unix seconds.
    :ivar silent_since: for each shard that did not answer in that round, the time of
        the last round in which it answered. If it never answered, this is the time of
        the full backup.
    :ivar lost_pictures: why some pictures could not be read.
    :ivar is_of_newer_shop: whether an older release has left data out of the base.
    :ivar gap_end: the next time that can be restored, if writes from before the chosen
        time may have been uploaded only together with later ones.
    """

    time: int
    pictures: set[str]
    silent_since: dict[str, int] = field(default_factory=dict)
    lost_pictures: list[str] = field(default_factory=list)
    is_of_newer_shop: bool = False
    gap_end: int | None = None

    def warnings(self) -> list[str]:
        lines = [
            f"Shard {name} did not answer after {format_time(time)}, so the backup"
            " lacks any orders and accounts that the shard stored after that time."
            for name, time in self.silent_since.items()
        ]
        if self.lost_pictures:
            lines.append(
                f"The bucket lacks an intact copy of"
                f" {count(len(self.lost_pictures), 'picture')}. {self.lost_pictures[0]}"
            )
        if self.is_of_newer_shop:
            lines.append(NEWER_SHOP_WARNING)
        return lines


class Replay(ExitStack):
    """Replays one complete chain. Closing it closes the scratch databases.

    Call :meth:`load_base`, :meth:`apply_rounds` and :meth:`write_to`, in this order.

    :ivar groups: the groups of the base, by name.
    :param folder: an empty folder for the base and the scratch databases.
    :param fetch: a function like ``map``, which may download in parallel.
    """

    def __init__(
        self,
        reader: BucketReader,
        chain: StoredChain,
        folder: Path,
        progress: Progress,
        fetch: Callable[[Callable[[Any], Any], Iterable[Any]], Iterator[Any]] = map,
    ) -> None:
        super().__init__()
        assert chain.contents is not None
        self.groups: dict[str, ReplayedGroup] = {}
        self.outcome = Outcome(chain.contents.time, set(chain.contents.pictures))
        self._reader = reader
        self._chain = chain
        self._contents = chain.contents
        self._folder = folder
        self._progress = progress
        self._fetch = fetch
        self._epoch = 0

    def load_base(self) -> None:
        path, parts = self._folder / "base", self._contents.parts
        names = [layout.part_name(self._chain.path, 1 + each) for each in range(parts)]
        try:
            with path.open("wb") as file:
                for number, part in enumerate(self._fetch(self._reader.read, names), 1):
                    self._progress(f"downloading the base, {number} of {parts}")
                    file.write(part)
        except UnreadableObject as error:
            raise ToolError(f"{error} {_USE_ANOTHER}") from None
        dbapi = importlib.import_module(choose_library()[0])
        with open_backup(path) as base:
            self._epoch, self.outcome.time = base.contents.epoch, base.contents.made_at
            for group_part in base.contents.groups:
                self._progress(f"loading {group_part.name}")
                database = self._folder / f"{group_part.name}.replayed"
                connection = dbapi.connect(database, isolation_level=None)
                cursor = self.enter_context(closing(connection)).cursor()
                cursor.execute("PRAGMA journal_mode = OFF")
                cursor.execute("BEGIN")
                self.groups[group_part.name] = ReplayedGroup(cursor, base, group_part)
            self.outcome.is_of_newer_shop = base.is_of_newer_shop
        path.unlink()

    def apply_rounds(
        self, until: int | None = None, on_round: Callable[[], None] = lambda: None
    ) -> None:
        """Apply the chain's rounds (batches of log entries), optionally up to a time.

        A missing round is never skipped.

        :param on_round: called whenever the groups are in a state that can be restored.
        :raises ToolError: if a round that is needed cannot be read or applied.
        """
        read = partial(self._reader.read_round, self._chain.path)
        last, needed = self._chain.rounds, self._contents.rounds
        waiting: list[Round] = []
        applied = 0
        try:
            for number, new in enumerate(self._fetch(read, range(1, last + 1)), 1):
                self._progress(f"applying round {number:,} of {last:,}")
                waiting.append(new)
                if new.time is None:
                    continue
                if until is not None and number > needed and new.time > until:
                    if any(time < until for time in _entry_times(waiting)):
                        self.outcome.gap_end = new.time
                    return
                self._apply(waiting, new.time)
                waiting, applied = [], number
                on_round()
                if until is not None and number >= needed and new.time >= until:
                    return
        except BucketError:
            raise
        except ToolError as error:
            advice = _USE_ANOTHER
            if applied >= needed:
                time = format_time(self.outcome.time)
                advice = (
                    f"To restore the shop as it was before the problem, add"
                    f" --until {time}"
                )
            raise ToolError(f"{error} {advice}") from None

    def _apply(self, rounds: list[Round], time: int) -> None:
        outcome = self.outcome
        for each in rounds:
            for name, segment in each.groups.items():
                self.groups[name].apply(segment)
            outcome.pictures.update(each.pictures)
        outcome.silent_since = {
            name: outcome.silent_since.get(name, outcome.time)
            for name in rounds[-1].silent
        }
        outcome.time = time

    def write_to(self, writer: BackupWriter) -> None:
        """Write the groups and the pictures, and finish the backup."""
        for name, replayed in self.groups.items():
            self._progress(f"saving {name}")
            replayed.write_to(writer)
        names = sorted(self.outcome.pictures)
        for number, found in enumerate(self._fetch(self._read_picture, names)):
            self._progress(f"downloading picture {number + 1:,} of {len(names):,}")
            if isinstance(found, UnreadableObject):
                self.outcome.lost_pictures.append(str(found))
            else:
                writer.write_picture(names[number], found)
        writer.epoch = self._epoch
        writer.finish(self._contents.cluster, self.outcome.time)

    def _read_picture(self, picture: str) -> bytes | UnreadableObject:
        try:
            return self._reader.read(self._reader.cipher.picture_name(picture))
        except UnreadableObject as error:
            return error


def _entry_times(rounds: Iterable[Round]) -> Iterator[int]:
    """Yield the Unix time of each log entry that has one."""
    decoder = msgspec.json.Decoder(TimestampedCommand[msgspec.Raw])
    for segment in (segment for each in rounds for segment in each.groups.values()):
        for command in segment.commands:
            with suppress(msgspec.ValidationError):
                yield decoder.decode(command).time
