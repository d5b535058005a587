"""``cartnet restore``, ``backup --list`` and ``backup --verify`` for a bucket."""

from __future__ import annotations

import re
from collections import deque
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import TemporaryDirectory, gettempdir
from typing import TYPE_CHECKING, Final, TypeVar

from cartnet.config.backups import BUCKET_URL
from cartnet.ops.backups.archive import BackupWriter, archive_in
from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import open_bucket, require_settings
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.listing import BucketReader, format_time
from cartnet.ops.backups.offsite.replay import Replay
from cartnet.ops.errors import ToolError
from cartnet.tools.backup.file_writer import writing_to

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from concurrent.futures import Future

    from cartnet.config.configuration import Configuration
    from cartnet.ops.backups.offsite.replay import Outcome
    from cartnet.ops.output import Progress

DOWNLOADS_AT_ONCE: Final = 16
"""The number of objects that a restore downloads at the same time."""

_ADDRESS: Final = re.compile(
    rf"(?P<bucket>\w+://.+?)(/(?P<path>{layout.SHOP.pattern}(/{layout.CHAIN.pattern})?))?"
)

S = TypeVar("S")
T = TypeVar("T")


@dataclass(frozen=True)
class Download:
    """A temporary backup file that was made from a chain in the bucket.

    A chain is a full backup and the changes that were uploaded after it.

    :ivar address: the chain's address.
    """

    file: Path
    address: str
    until: int | None
    outcome: Outcome

    def notes(self) -> list[str]:
        """Return lines for the report of a restore."""
        time = format_time(self.outcome.time)
        limit = "" if self.until is None else f" up to {format_time(self.until)}"
        return [
            f"The shop is as it was at {time}.",
            f"{self.address} has no later write{limit}.",
            *(f"Warning: {each}" for each in self.outcome.warnings()),
        ]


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
    workspace: Path | None = None,
    *,
    latest_shop: bool = False,
) -> Iterator[Download]:
    """Download a full backup and its later changes into a temporary backup file.

    The file exists until the ``with`` block ends.

    :param workspace: the folder for temporary files, if not the system's.
    :param latest_shop: if there are several shops, take the one that uploaded last.
    """
    reader, path = _open(configuration, address)
    progress("listing the backups")
    if latest_shop and not path and (chains := reader.chains()):
        path = max(chains, key=lambda each: each.written_at).shop
    chain = reader.choose(path, until)
    with writing_to(workspace or gettempdir()):
        if workspace is not None:
            workspace.mkdir(mode=0o700, parents=True, exist_ok=True)
        temporary = TemporaryDirectory(prefix="cartnet-download-", dir=workspace)
    with temporary as folder:
        file = Path(folder, "shop.backup")
        with (
            writing_to(folder),
            TemporaryDirectory(dir=folder) as scratch,
            Replay(reader, chain, Path(scratch), progress, _prefetch) as replay,
        ):
            replay.load_base()
            replay.apply_rounds(until)
            with file.open("wb") as opened, archive_in(opened) as archive:
                replay.write_to(BackupWriter(archive, credentials=True))
        yield Download(file, f"{reader.bucket.url}/{chain.path}", until, replay.outcome)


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
    return BucketReader(open_bucket(settings), Cipher(settings.encryption_key)), path


def _prefetch(read: Callable[[S], T], names: Iterable[S]) -> Iterator[T]:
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
