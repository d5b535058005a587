"""A console's bounded cache of pictures and thumbnails on disk."""

import os
import zlib
from contextlib import ExitStack, suppress
from pathlib import Path
from tempfile import mkstemp
from typing import BinaryIO, Final

from cartnet.replication.storage.folders import make_folder

_BLOCK_BYTES: Final = 4096
_READ_BYTES: Final = 256 * 1024
_CHECKSUM_BYTES: Final = 4


class DiskCache:
    """A disk cache that keeps the most recently used files.

    Several processes may share its folder. Each file starts with a checksum, so a
    damaged file is just a cache miss, and files need not be synced. The methods block,
    and treat disk errors as misses.
    """

    def __init__(self, folder: Path, bytes_max: int) -> None:
        self._folder = folder
        self._bytes_max = bytes_max
        self._bytes_until_eviction = 0

    def open(self, key: str) -> BinaryIO | None:
        """Return an open file that is positioned at the cached bytes, or None."""
        with suppress(OSError), ExitStack() as stack:
            file = stack.enter_context((self._folder / key).open("rb"))
            expected, checksum = file.read(_CHECKSUM_BYTES), 0
            while block := file.read(_READ_BYTES):
                checksum = zlib.crc32(block, checksum)
            if checksum and checksum.to_bytes(_CHECKSUM_BYTES) == expected:
                os.utime(file.fileno())
                file.seek(_CHECKSUM_BYTES)
                stack.pop_all()
                return file
        return None

    def put(self, key: str, data: bytes) -> None:
        """Add a file, and evict the least recently used ones if the cache is full."""
        with suppress(OSError):
            make_folder(self._folder.parent)
            make_folder(self._folder)
            self._bytes_until_eviction -= len(data) + _BLOCK_BYTES
            if self._bytes_until_eviction < 0:
                # Free a tenth of the cache at a time, so that the folder is rarely
                # listed.
                self._bytes_until_eviction = self._bytes_max // 10
                self._evict(self._bytes_max * 9 // 10 - len(data) - _BLOCK_BYTES)
            descriptor, part = mkstemp(dir=self._folder)
            try:
                with open(descriptor, "wb") as file:
                    file.write(zlib.crc32(data).to_bytes(_CHECKSUM_BYTES))
                    file.write(data)
                os.replace(part, self._folder / key)
            except OSError:
                os.unlink(part)

    def _evict(self, bytes_kept: int) -> None:
        files = []
        for name in os.listdir(self._folder):
            with suppress(FileNotFoundError):
                stat = os.stat(f"{self._folder}/{name}")
                files.append((stat.st_mtime_ns, stat.st_size, name))
        for _, size, name in sorted(files, reverse=True):
            bytes_kept -= size + _BLOCK_BYTES
            if bytes_kept < 0:
                (self._folder / name).unlink(missing_ok=True)
