"""A disk for search indexes, whose files are in memory and whose jobs run at once."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

from twisted.internet.defer import Deferred, execute, succeed

from tests.databases import empty_database

INDEX_PATH = Path("it0.search.db")


class MemoryFile:
    """A database in memory, which is also the worker for it."""

    def __init__(self) -> None:
        self.connection = empty_database()

    def run(self, job: Callable[[Any], Any]) -> Deferred[Any]:
        return execute(job, self.connection)

    def interrupt(self) -> None:
        """Do nothing, because no job runs in the background."""

    def close(self) -> Deferred[None]:
        return succeed(None)


class MemoryDisk:
    """Implements ``Disk``, without markers."""

    def __init__(self) -> None:
        self.files: dict[Path, MemoryFile] = {}

    def open(self, path: Path, *, read_only: bool) -> MemoryFile:
        if path not in self.files:
            self.files[path] = MemoryFile()
        return self.files[path]

    def open_scratch(self, path: Path) -> MemoryFile:
        return self.open(path, read_only=False)

    def free_bytes(self, folder: Path) -> int:
        return 2**40

    def exists(self, path: Path) -> bool:
        return path in self.files

    def remove(self, path: Path) -> None:
        self.files.pop(path, None)

    def replace(self, source: Path, target: Path) -> None:
        self.files[target] = self.files.pop(source)

    def inode(self, path: Path) -> tuple[int, int] | None:
        raise AssertionError("a search index is not watched")

    def list_folder(self, folder: Path) -> list[str]:
        raise AssertionError("a search index leaves no traces")

    def create_marker(self, path: Path) -> None:
        raise AssertionError("a search index has no marker")

    def delete_marker(self, path: Path) -> None:
        raise AssertionError("a search index has no marker")

    def write_join_marker(self, path: Path, epoch: int) -> None:
        raise AssertionError("a search index has no join marker")

    def read_join_marker(self, path: Path) -> int | None:
        raise AssertionError("a search index has no join marker")

    def yield_to_threads(self) -> None:
        """Do nothing, because there is only one thread."""
