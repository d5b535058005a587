"""``cartnet restore``, ``backup --list`` and ``backup --verify`` for a bucket."""

import re
import time  # noqa: TID251 (commands use the real system)
import zipfile
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import gettempdir
from typing import Final

from cartnet.config.backups import BUCKET_URL
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import BackupWriter, archive_in, open_backup
from cartnet.ops.backups.format import read_group_ids
from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import Bucket, open_bucket, require_settings
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.listing import (
    BucketReader,
    SeveralShops,
    StoredChain,
    format_time,
)
from cartnet.ops.backups.offsite.lost_chains import (
    find_newest_end,
    is_of_second_server,
    list_lost,
    list_other_copies,
)
from cartnet.ops.backups.offsite.replay import Outcome, Replay
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress, count
from cartnet.server.command_reactor import run_reactor
from cartnet.tools.backup.file_writer import temporary_folder, writing_to
from cartnet.tools.backup.later_data import LaterData
from cartnet.tools.backup.own_shop import find_own_shop
from cartnet.tools.backup.watched_folder import WatchedFolder
from cartnet.tools.backup.workspace import workspace
from cartnet.tools.rehearsal import is_rehearsal

DOWNLOADS_AT_ONCE: Final = 16
"""The number of objects that a restore downloads at the same time."""

_ADDRESS: Final = re.compile(
    rf"(?P<bucket>\w+://.+?)(/(?P<path>{layout.SHOP.pattern}(/{layout.CHAIN.pattern})?))?"
)


@dataclass(frozen=True)
class Download:
    """A temporary backup file that was made from a chain in the bucket.

    A chain is a full backup and the changes that were uploaded after it.

    :ivar address: the chain's address.
    :ivar warnings: lines about an ``until`` in the future, and about newer copies.
    :ivar later: the facts from the shop's later states.
    """

    file: Path
    address: str
    until: int | None
    outcome: Outcome
    warnings: list[str]
    later: LaterData

    def notes(self) -> list[str]:
        """Return lines for the report of a restore."""
        return [
            f"The shop is as it was at {format_time(self.outcome.time)}.",
            self._describe_later_writes(),
            *self.warnings,
            *(f"Warning: {each}" for each in self.outcome.warnings()),
        ]

    def _describe_later_writes(self) -> str:
        limit = "" if self.until is None else f" up to {format_time(self.until)}"
        if self.outcome.gap_end is None:
            return f"{self.address} has no later write{limit}."
        start, end = format_time(self.outcome.time), format_time(self.outcome.gap_end)
        shop = self.address.rpartition("/")[0]
        return (
            f"Warning: The backup has a gap from {start} to {end}. Any writes in that"
            f" gap{limit} are missing too. To get the next moment that can be reached,"
            f" restore {shop} with --until {end} instead. That includes every write in"
            " the gap."
        )


def list_chains(configuration: Configuration, address: str) -> list[str]:
    """Return one line for each chain (a full backup and later changes) in a bucket."""
    reader, path = _open(configuration, address)
    return reader.describe(reader.chains(path)) or [f"{address} has no backups."]


@contextmanager
def download(
    configuration: Configuration,
    address: str,
    until: int | None,
    progress: Progress,
    parent: Path | None = None,
    *,
    latest_shop: bool = False,
) -> Iterator[Download]:
    """Download a full backup and its later changes into a temporary backup file.

    The file exists until the ``with`` block ends.

    :param parent: the folder for temporary files, if not the system's.
    :param latest_shop: if the address names no shop, take the one that is running on
        this server, or else the one that uploaded last. This is for a verification, so
        nothing is compared with later states.
    """
    reader, path = _open(configuration, address)
    notes = []
    if until is not None and until > (now := int(time.time())):
        notes.append(
            f"Warning: --until is in the future (it is now {format_time(now)}), so"
            " nothing was undone. Check the date and the time zone."
        )
    progress("listing the backups")
    with ExitStack() as stack:
        with writing_to(parent or gettempdir()):
            if parent is not None:
                parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            folder = stack.enter_context(workspace("cartnet-download-", parent))
        chains = _ChainDownloader(reader, folder, progress)
        if latest_shop and not path:
            chain = _choose_to_verify(configuration, reader)
        else:
            chain = chains.choose(path, until)
            notes += _warn_of_newer_copies(reader, chain.shop, until)
        file = folder / "shop.backup"
        outcome = chains.save(chain, until, file)
        later = LaterData()
        if not latest_shop:
            chains.compare_with_later(file, chain, until, outcome.time, later)
        address = f"{reader.bucket.url}/{chain.path}"
        if until is not None and outcome.gap_end is None:
            outcome.gap_end = reader.find_gap_end(chain, until)
        yield Download(file, address, until, outcome, notes, later)


def compare_with_bucket(
    configuration: Configuration, kept: Path, progress: Progress, later: LaterData
) -> None:
    """Add the configured bucket's states that are later than a backup to ``later``.

    :raises ToolError: if the bucket cannot be read.
    """
    assert configuration.offsite is not None
    progress("looking for later changes in the bucket")
    reader, _ = _open(configuration, configuration.offsite.bucket)
    with zipfile.ZipFile(kept) as archive:
        shop = read_group_ids(archive)[configuration.topology.inventory.name]
    assert shop is not None, "a backup has only groups that were initialised"
    with open_backup(kept) as backup:
        made_at = backup.contents.made_at
    lost = list_lost(reader.bucket, shop)
    copies = [shop, *list_other_copies(reader, shop)]
    ends = filter(None, (find_newest_end(reader, each) for each in copies))
    newer = [end.path for end in ends if end.time >= made_at]
    with temporary_folder(configuration) as folder:
        chains = _ChainDownloader(reader, folder, progress)
        for path in sorted({*lost, *newer}):
            chains.compare(kept, reader.choose(path), later, is_copy=True)


def _warn_of_newer_copies(
    reader: BucketReader, shop: str, until: int | None
) -> Iterator[str]:
    """Yield a warning for each copy of a shop that a later restore has made."""
    restored_at = reader.read_origin(shop).restored_at
    for other in reader.shops():
        if layout.original_id(other) != layout.original_id(shop):
            continue
        origin = reader.read_origin(other)
        is_newer = origin.predecessor == shop or origin.restored_at > restored_at
        if is_newer and (until is None or origin.restored_at <= until):
            yield (
                f"Warning: {reader.bucket.url}/{other} is a newer copy of this shop,"
                f" {reader.describe_origin(other)}. Any orders that it took are missing"
                " here. If it was the real shop, restore that address instead."
            )


def _choose_to_verify(
    configuration: Configuration, reader: BucketReader
) -> StoredChain:
    """Return the running shop's newest chain, or else the latest uploader's."""
    assert configuration.offsite is not None
    is_own_bucket = reader.bucket.url == configuration.offsite.bucket
    uploads_here = is_own_bucket and not is_rehearsal(configuration)
    if uploads_here and (own := find_own_shop(configuration, run_reactor)):
        own.require_chain(reader)
        chain = reader.choose(own.id)
        return replace(chain, rounds=max(chain.rounds, own.rounds.get(chain.path, 0)))
    latest = max(reader.chains(), key=lambda each: each.written_at, default=None)
    return reader.choose(latest.shop if latest else "")


@dataclass(frozen=True)
class _ChainDownloader:
    """Replays a bucket's chains in a temporary folder."""

    reader: BucketReader
    folder: Path
    progress: Progress

    def choose(self, path: str, until: int | None) -> StoredChain:
        """Choose a chain, or raise ToolError with the facts that the user needs."""
        try:
            return self.reader.choose(path, until)
        except SeveralShops as error:
            lines, seen = [str(error)], set()
            for chain in error.chains:
                lines += self.reader.describe([chain])
                if chain.contents is not None and chain.shop not in seen:
                    seen.add(chain.shop)
                    lines[-1] += f", {self._summarise(chain)}"
            raise ToolError("\n".join(lines)) from None

    def _summarise(self, chain: StoredChain) -> str:
        orders = "unreadable"
        with suppress(ToolError), self._replay(chain, None) as replay:
            total = sum(each.count_orders() for each in replay.groups.values())
            orders = count(total, "order")
        summary = f"{orders}, last write at {format_time(chain.last_time)}"
        origin = self.reader.describe_origin(chain.shop)
        return f"{summary}, {origin}" if origin else summary

    def save(
        self,
        chain: StoredChain,
        until: int | None,
        file: Path,
        *,
        pictures: bool = True,
    ) -> Outcome:
        """Write a chain's state at ``until`` to a backup file."""
        with self._replay(chain, until) as replay:
            if not pictures:
                replay.outcome.pictures.clear()
            with file.open("wb") as opened, archive_in(opened) as archive:
                replay.write_to(BackupWriter(archive, credentials=True))
        return replay.outcome

    def compare(
        self, kept: Path, chain: StoredChain, later: LaterData, *, is_copy: bool
    ) -> Outcome:
        """Add a chain's last state to ``later``.

        :param is_copy: whether the chain may lack some of the changes in ``kept``.
        """
        file = self.folder / "latest.backup"
        try:
            outcome = self.save(chain, None, file, pictures=False)
            address = f"{self.reader.bucket.url}/{chain.path}"
            if is_of_second_server(self.reader, chain.path):
                later.compare_with_clone(kept, file, address)
            else:
                later.compare(kept, file, address, is_copy=is_copy)
        finally:
            file.unlink(missing_ok=True)
        return outcome

    def compare_with_later(
        self,
        kept: Path,
        chain: StoredChain,
        until: int | None,
        saved_at: int,
        later: LaterData,
    ) -> None:
        """Compare a file that was saved from ``chain`` with the shop's later states.

        :param saved_at: the time of the state in that file.
        """
        try:
            for shop in self._list_copies(chain):
                latest = self.reader.choose(shop)
                if until is None and latest.path == chain.path:
                    continue
                is_readable = latest.last_round is not None or not latest.rounds
                if is_readable and latest.last_time < (until or saved_at):
                    continue
                outcome = self.compare(kept, latest, later, is_copy=shop != chain.shop)
                later.warnings += [
                    f"Warning: The orders of shard {name} after {format_time(since)}"
                    " cannot be listed, because it did not answer."
                    for name, since in outcome.silent_since.items()
                ]
        except ToolError as error:
            reason = re.split(r"(?<=\.)\s", str(error))[0]  # Its advice does not apply.
            which = "Further" if later.losses else "The"
            later.warnings.append(
                f"Warning: {which} later orders cannot be listed. {reason}"
            )

    def _list_copies(self, chain: StoredChain) -> list[str]:
        """Return a chain's shop, and then the other copies of that shop.

        A restore gives the shop a new id, but its shards keep theirs.
        """
        assert chain.contents is not None
        ids = chain.contents.group_ids.items()
        shops = {
            each.shop
            for each in self.reader.chains()
            if each.contents and each.contents.group_ids.items() & ids
        }
        return [chain.shop, *sorted(shops - {chain.shop})]

    @contextmanager
    def _replay(self, chain: StoredChain, until: int | None) -> Iterator[Replay]:
        with (
            writing_to(self.folder),
            workspace("replay-", self.folder) as scratch,
            Replay(self.reader, chain, scratch, self.progress, _prefetch) as replay,
        ):
            replay.load_base()
            replay.apply_rounds(until)
            yield replay


def _open(configuration: Configuration, address: str) -> tuple[BucketReader, str]:
    """Return a reader for the bucket in ``address``, and the path within the bucket.

    The path is ``SHOP``, ``SHOP/CHAIN`` or empty.
    """
    settings, address = configuration.offsite, address.rstrip("/")
    if settings is None:
        raise ToolError(
            f"{configuration.source} has no [backup] bucket. Name the shop's own"
            " configuration with --config, because it has the bucket's keys."
        )
    match = _ADDRESS.fullmatch(address)
    if match is None or not re.fullmatch(BUCKET_URL, address):
        raise ToolError(
            "This is not the address of a bucket. Write it as s3://NAME/PREFIX, or as"
            " file:///PATH for a folder."
        )
    path = ""
    if address != settings.bucket:
        settings, path = replace(settings, bucket=match["bucket"]), match["path"] or ""
    require_settings(settings)
    assert settings.encryption_key is not None
    bucket: Bucket
    if settings.bucket.startswith("file://"):
        bucket = WatchedFolder(Path(settings.bucket.removeprefix("file://")))
    else:
        bucket = open_bucket(settings)  # Its requests have time limits of their own.
    return BucketReader(bucket, Cipher(settings.encryption_key)), path


def _prefetch[S, T](read: Callable[[S], T], names: Iterable[S]) -> Iterator[T]:
    """Like ``map``, but read a few objects ahead, in threads."""
    ahead: deque[Future[T]] = deque()
    pool = ThreadPoolExecutor(DOWNLOADS_AT_ONCE)
    try:
        for name in names:
            ahead.append(pool.submit(read, name))
            if len(ahead) == DOWNLOADS_AT_ONCE:
                yield ahead.popleft().result()
        while ahead:
            yield ahead.popleft().result()
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
