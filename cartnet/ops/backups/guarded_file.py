"""A file for a backup, whose compressed size is not known until it is written."""

from __future__ import annotations

import io
from typing import IO, TYPE_CHECKING, Final

from typing_extensions import Buffer, override

if TYPE_CHECKING:
    from cartnet.base.disk_room import DiskRoom

_BLOCK_BYTES: Final = 4096


class GuardedFile(io.RawIOBase):
    """Checks for room before each write to an empty file.

    Once the disk has no room, the file is emptied, and further writes are only counted.
    Call :meth:`DiskRoom.check` before using the file.

    :param memory_bytes: the size up to which ``file`` is kept in memory.
    """

    def __init__(self, file: IO[bytes], room: DiskRoom, memory_bytes: int = 0) -> None:
        self._file = file
        self._room = room
        self._memory_bytes = memory_bytes
        self._position = self._taken_bytes = 0
        self._is_refused = False

    @override
    def write(self, data: Buffer, /) -> int:
        size = memoryview(data).nbytes
        end = self._position + size
        if end > max(self._taken_bytes, self._memory_bytes):
            self._grow(end + -end % _BLOCK_BYTES)
        if not self._is_refused:
            self._file.seek(self._position)
            self._file.write(data)
            self._file.flush()  # The next measurement must include these bytes.
        self._position = end
        return size

    def _grow(self, size: int) -> None:
        if not self._room.take(size - self._taken_bytes) and not self._is_refused:
            self._is_refused = True
            self._file.truncate(0)
        self._taken_bytes = size

    @override
    def tell(self) -> int:
        return self._position

    @override
    def seek(self, offset: int, whence: int = io.SEEK_SET, /) -> int:
        assert whence == io.SEEK_SET
        self._position = offset
        return offset
