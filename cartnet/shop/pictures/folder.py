"""One copy of the picture store on disk: one file for each picture.

The files are spread over subfolders, called buckets. A picture's bucket is the first
two characters of its name.
"""

import errno
import os
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import suppress
from hashlib import file_digest, sha256
from pathlib import Path
from tempfile import mkstemp
from typing import Final

from cartnet.replication.storage.folders import make_folder, sync_folder
from cartnet.shop.pictures.names import BUCKETS, NAME, is_intact, stem_of
from cartnet.shop.pictures.store import CHUNK_BYTES

SYNC_BYTES: Final = 16 * CHUNK_BYTES
"""The number of bytes of an incoming picture that are written between two syncs.

One large sync at the end would delay the syncs of a Raft log on the same disk.
"""

ABANDONED_SECONDS: Final = 3600
"""An unfinished transfer is deleted after this long."""


def folder_beside(database: Path) -> Path:
    """Return the picture folder of a replica: ``it0.pictures`` for ``it0.db``."""
    return database.with_suffix(".pictures")


class PictureFolder:
    """Reads and writes picture files. Every method blocks, and may raise OSError."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._incoming = path / "incoming"
        # Count the writes to each bucket, because a folder's modification time may not
        # change between two quick writes.
        self._changes: Counter[str] = Counter()
        self._digests: dict[str, tuple[tuple[int, int], str | None]] = {}

    def file(self, name: str) -> Path:
        """Return the path at which a picture is stored."""
        return self.path / name[:2] / name

    def find(self, names: Iterable[str]) -> list[str]:
        """Return which of the named pictures are in this folder."""
        return [name for name in names if os.path.exists(self.file(name))]

    def names(self) -> Iterator[str]:
        """Yield the names of all pictures."""
        for bucket in BUCKETS:
            yield from self.names_in(bucket)

    def names_in(self, bucket: str) -> list[str]:
        """Return the sorted names of a bucket's pictures."""
        try:
            found = os.listdir(self.path / bucket)
        except FileNotFoundError:
            return []
        return sorted(n for n in found if n[:2] == bucket and NAME.fullmatch(n))

    def digests(self) -> dict[str, str]:
        """Return a hash of the picture names in each bucket that is not empty.

        The hashes are cached, so only the buckets that have changed are read from disk.
        """
        return {each: digest for each in BUCKETS if (digest := self._digest(each))}

    def _digest(self, bucket: str) -> str | None:
        try:
            version = (
                os.stat(f"{self.path}/{bucket}").st_mtime_ns,
                self._changes[bucket],
            )
        except FileNotFoundError:
            return None
        known_version, digest = self._digests.get(bucket, (None, None))
        if known_version != version:
            names = self.names_in(bucket)
            digest = stem_of(" ".join(names).encode()) if names else None
            self._digests[bucket] = version, digest
        return digest

    def read(self, name: str) -> bytes | None:
        """Return a picture, or None if it is missing, unreadable or damaged."""
        try:
            data = self.file(name).read_bytes()
        except OSError:
            return None
        return data if is_intact(name, data) else None

    def read_chunk(self, name: str, offset: int) -> bytes:
        """Return part of a picture, without checking the file against its hash."""
        with self.file(name).open("rb") as file:
            file.seek(offset)
            return file.read(CHUNK_BYTES)

    def write(self, name: str, data: bytes) -> None:
        """Store a whole picture durably."""
        make_folder(self.path)
        make_folder(self._incoming)
        descriptor, part = mkstemp(dir=self._incoming)
        os.close(descriptor)
        for offset in range(0, len(data), SYNC_BYTES):
            chunk = data[offset : offset + SYNC_BYTES]
            last = offset + SYNC_BYTES >= len(data)
            self.write_chunk(name, os.path.basename(part), offset, chunk, last)

    def write_chunk(
        self, name: str, transfer: str, offset: int, data: bytes, last: bool
    ) -> None:
        """Write one chunk of a picture.

        After the last chunk, the picture is stored durably if it matches its hash.
        """
        if offset == 0:
            make_folder(self.path)
            make_folder(self._incoming)
        part = self._incoming / transfer
        try:
            with open(os.open(part, os.O_RDWR | os.O_CREAT, 0o600), "r+b") as file:
                file.seek(offset)
                file.write(data)
                if last or file.tell() % SYNC_BYTES == 0:
                    file.flush()
                    os.fsync(file.fileno())
            if last:
                self._install(name, part)
        except OSError:
            part.unlink(missing_ok=True)
            raise

    def _install(self, name: str, part: Path) -> None:
        if not _has_hash(part, name):
            raise OSError(errno.EIO, "the picture does not match its hash")
        path = self.file(name)
        make_folder(path.parent)
        part.replace(path)
        self._changes[name[:2]] += 1
        sync_folder(path.parent)
        path.with_name(f"{name}.damaged").unlink(missing_ok=True)

    def check(self, name: str) -> int | None:
        """Check a picture's file against its hash.

        Return the size of an intact file, 0 if the file is missing, or None if it is
        damaged. A damaged file is renamed to ``NAME.damaged`` instead of being deleted,
        in case no better copy exists.
        """
        path = self.file(name)
        try:
            if _has_hash(path, name):
                return path.stat().st_size
        except FileNotFoundError:
            return 0
        except OSError as error:
            if error.errno != errno.EIO:
                raise
        path.replace(path.with_name(f"{name}.damaged"))
        self._changes[name[:2]] += 1
        return None

    def delete_abandoned(self, now: float) -> None:
        """Delete the files of transfers that were never finished."""
        for part in self._incoming.glob("*"):
            with suppress(FileNotFoundError):
                if now - part.stat().st_mtime > ABANDONED_SECONDS:
                    part.unlink()


def _has_hash(path: Path, name: str) -> bool:
    with path.open("rb") as file:
        return file_digest(file, sha256).hexdigest().startswith(name.partition(".")[0])
