"""The interface of a store of objects, and its implementation for a folder."""

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import NamedTemporaryFile
from typing import NamedTuple, Protocol

from cartnet.config.backups import VARIABLES, Offsite
from cartnet.ops.errors import ToolError
from cartnet.replication.storage.folders import sync_folder
lazy from cartnet.ops.backups.offsite.s3 import S3Bucket


class BucketError(ToolError):
    """A request to the bucket has failed. It may still have taken effect."""


class StoredObject(NamedTuple):
    """An object in a listing.

    :ivar stored_at: when it was written, in Unix seconds by the bucket's clock.
    """

    name: str
    size: int
    stored_at: float


class Bucket(Protocol):
    """Stores objects under names such as ``a/b/c``.

    All methods block, may be called from several threads, and raise ``BucketError``.

    :ivar url: the bucket's address with its prefix, for messages.
    """

    url: str

    def put(self, name: str, data: bytes) -> None:
        """Store an object durably. No reader ever sees only a part of it."""

    def get(self, name: str) -> bytes | None:
        """Return an object, or None if there is none."""

    def objects(self, folder: str) -> list[StoredObject]:
        """Return all objects in a folder and in its subfolders, in any order."""

    def folders(self, folder: str) -> list[str]:
        """Return the sorted names of a folder's subfolders. ``""`` is the root."""

    def delete(self, names: Sequence[str]) -> None:
        """Delete objects, in any order. They need not exist."""


def open_bucket(settings: Offsite) -> Bucket:
    """Return the configured bucket, without making a request.

    :raises ToolError: if a setting or the library for S3 is missing.
    """
    if settings.bucket.startswith("file://"):
        return FolderBucket(Path(settings.bucket.removeprefix("file://")))
    require_settings(settings)
    try:
        return S3Bucket(settings)
    except ImportError as error:
        raise missing_library(error) from None


def require_settings(settings: Offsite) -> None:
    """Raise ToolError unless everything that the bucket needs is set."""
    needed = ["encryption_key"]
    if settings.bucket.startswith("s3://"):
        needed += ["endpoint", "access_key", "secret_key"]
    for key in needed:
        if getattr(settings, key) is None:
            other = f", or the variable {VARIABLES[key]}" if key in VARIABLES else ""
            raise ToolError(f"The bucket needs [backup] {key}. Set that key{other}.")


def missing_library(why: object) -> ToolError:
    return ToolError(
        f"An S3 bucket needs the library obstore ({why}). Run pip install '.[s3]' in"
        " cartnet's source directory."
    )


class FolderBucket:
    """Stores objects as files in an existing folder, such as a mounted share.

    :param on_progress: called for each entry that a listing reads.
    """

    def __init__(
        self, path: Path, on_progress: Callable[[], None] = lambda: None
    ) -> None:
        self._on_progress = on_progress
        self.url = f"file://{path}"
        self._path = path

    def put(self, name: str, data: bytes) -> None:
        with self._using_folder():
            path = self._path / name
            for folder in reversed(Path(name).parents[:-1]):
                with suppress(FileExistsError):
                    (self._path / folder).mkdir(mode=0o700)
                    sync_folder((self._path / folder).parent)
            with NamedTemporaryFile(prefix=".", dir=path.parent, delete=False) as draft:
                try:
                    draft.write(data)
                    draft.flush()
                    os.fsync(draft.fileno())
                    os.replace(draft.name, path)
                finally:
                    Path(draft.name).unlink(missing_ok=True)
            sync_folder(path.parent)

    def get(self, name: str) -> bytes | None:
        with self._using_folder():
            try:
                return (self._path / name).read_bytes()
            except FileNotFoundError:
                return None

    def objects(self, folder: str) -> list[StoredObject]:
        found = []
        with self._using_folder(), suppress(FileNotFoundError):
            entries = []
            for entry in os.scandir(self._path / folder):
                self._on_progress()
                entries.append(entry)
            for entry in entries:
                self._on_progress()
                name = f"{folder}/{entry.name}"
                if entry.is_dir():
                    found += self.objects(name)
                    continue
                # A temporary file may have been renamed since it was listed.
                with suppress(FileNotFoundError):
                    stat = entry.stat()
                    found.append(StoredObject(name, stat.st_size, stat.st_mtime))
        return found

    def folders(self, folder: str) -> list[str]:
        with self._using_folder():
            try:
                entries = list((self._path / folder).iterdir())
            except FileNotFoundError:
                return []
            return sorted(each.name for each in entries if each.is_dir())

    def delete(self, names: Sequence[str]) -> None:
        with self._using_folder():
            for name in names:
                (self._path / name).unlink(missing_ok=True)
            folders = {each for name in names for each in Path(name).parents[:-1]}
            for folder in sorted(folders, reverse=True):
                with suppress(OSError):  # It is not empty.
                    (self._path / folder).rmdir()

    @contextmanager
    def _using_folder(self) -> Iterator[None]:
        try:
            # Do not create a missing folder, because that would hide the fact that a
            # network share is not mounted.
            if not self._path.is_dir():
                raise BucketError(
                    f"There is no folder {self._path}. Create it, or mount its share."
                )
            yield
        except OSError as error:
            raise BucketError(
                f"The folder {self._path} cannot be used: {error.strerror or error}."
            ) from None
