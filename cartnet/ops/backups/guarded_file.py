"""A file for a backup, whose compressed size is not known until it is written."""

import io
import math
from collections.abc import Buffer
from typing import IO, Final, override

from cartnet.base.disk_room import DiskRoom

_BLOCK_BYTES: Final = 4096


class GuardedFile(io.RawIOBase):
    """Writes to a new file, and discards its contents rather than fill the disk.

    Running out of room raises no error here. Later writes are counted but not stored,
    so that the error can say how much space the whole file needs. Call
    :meth:`DiskRoom.check` after the last write to raise that error.

    :param memory_bytes: the size up to which ``file`` is kept in memory.
    """

    def __init__(self, file: IO[bytes], room: DiskRoom, memory_bytes: int = 0) -> None:
        self._file = file
        self._room = room
        self._memory_bytes = memory_bytes
        self._position = self._taken_bytes = 0
        self._is_discarded = False

    @override
    def write(self, data: Buffer, /) -> int:
        size = memoryview(data).nbytes
        end = self._position + size
        if end > max(self._taken_bytes, self._memory_bytes):
            needed_bytes = math.ceil(end / _BLOCK_BYTES) * _BLOCK_BYTES
            fits = self._room.take(needed_bytes - self._taken_bytes)
            self._taken_bytes = needed_bytes
            if not fits and not self._is_discarded:
                self._discard_contents()
        if not self._is_discarded:
            self._file.seek(self._position)
            self._file.write(data)
            self._file.flush()  # The next measurement must include these bytes.
        self._position = end
        return size

    def _discard_contents(self) -> None:
        """Free the file's space at once, because the shop may need it."""
        self._file.truncate(0)
        self._is_discarded = True

    @override
    def tell(self) -> int:
        return self._position

    @override
    def seek(self, offset: int, whence: int = io.SEEK_SET, /) -> int:
        assert whence == io.SEEK_SET
        self._position = offset
        return offset
