"""A lock file that reserves a database for one process.

The lock is released automatically when the process exits.
"""

import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


class LockHeldError(Exception):
    """Another process, or another replica in this process, holds the lock.

    The message identifies the holder, as in ``pid 12 cluster demo replica s1r0``.
    """


class FileLock:
    """An exclusive ``flock`` on a separate lock file.

    The database itself is not used, because closing any descriptor of a file drops all
    the process's POSIX locks on it, including SQLite's. The lock file is never deleted,
    since two processes could then lock different files of the same name.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self._descriptor: int | None = None

    @property
    def held(self) -> bool:
        return self._descriptor is not None

    def acquire(self, line: str) -> None:
        """Take the lock, and write ``line`` to the file to identify the holder.

        :raises LockHeldError: if the lock is already held.
        :raises OSError: if the file cannot be created or opened.
        """
        assert self._descriptor is None, "a lock is taken once"
        flags = os.O_RDWR | os.O_CREAT | os.O_CLOEXEC | os.O_NOFOLLOW
        descriptor = os.open(self.path, flags, 0o600)
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            os.ftruncate(descriptor, 0)
            os.pwrite(descriptor, f"{line}\n".encode(), 0)
        except BlockingIOError:
            holder = os.pread(descriptor, 1024, 0).decode("utf-8", "replace").strip()
            os.close(descriptor)
            raise LockHeldError(holder or "an unknown process") from None
        except BaseException:
            os.close(descriptor)
            raise
        self._descriptor = descriptor

    def release(self) -> None:
        """Release the lock if it is held."""
        if self._descriptor is not None:
            os.close(self._descriptor)
            self._descriptor = None


@contextmanager
def shared_lock(path: Path) -> Iterator[None]:
    """Hold a shared lock on ``path``, which keeps its replica from starting.

    Nothing is written. If the lock file does not exist, no lock is taken.

    :raises LockHeldError: if a replica holds the lock.
    :raises OSError: if the file cannot be opened.
    """
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_CLOEXEC | os.O_NOFOLLOW)
    except FileNotFoundError:
        yield
        return
    try:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            holder = os.pread(descriptor, 1024, 0).decode("utf-8", "replace").strip()
            raise LockHeldError(holder or "an unknown process") from None
        yield
    finally:
        os.close(descriptor)
