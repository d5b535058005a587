"""Reads a bucket in a folder, and gives up if its network share hangs.

A call into a hung share cannot be interrupted. So each request runs in a daemon thread,
which is then abandoned.
"""

import time  # noqa: TID251 (commands use the real system)
from collections.abc import Callable, Sequence
from concurrent.futures import Future, wait
from pathlib import Path
from threading import Thread
from typing import Final

from cartnet.ops.backups.offsite.bucket import BucketError, FolderBucket, StoredObject

FOLDER_SILENCE_SECONDS_MAX: Final = 120.0
"""The longest that a command waits for a bucket's folder that makes no progress."""


class HungFolderError(BucketError):
    """A bucket's folder has stopped responding."""


class WatchedFolder:
    """A :class:`FolderBucket` whose requests raise ``HungFolderError`` in a hang."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._bucket = FolderBucket(path, self._note_progress)
        self._progress_at = 0.0
        self._is_hung = False
        self.url = self._bucket.url

    def put(self, name: str, data: bytes) -> None:
        self._watch(lambda: self._bucket.put(name, data))

    def get(self, name: str) -> bytes | None:
        return self._watch(lambda: self._bucket.get(name))

    def objects(self, folder: str) -> list[StoredObject]:
        return self._watch(lambda: self._bucket.objects(folder))

    def folders(self, folder: str) -> list[str]:
        return self._watch(lambda: self._bucket.folders(folder))

    def delete(self, names: Sequence[str]) -> None:
        self._watch(lambda: self._bucket.delete(names))

    def _note_progress(self) -> None:
        self._progress_at = time.monotonic()

    def _watch[T](self, request: Callable[[], T]) -> T:
        result: Future[T] = Future()

        def run() -> None:
            try:
                result.set_result(request())
            except BaseException as error:
                result.set_exception(error)
            self._note_progress()

        self._note_progress()
        if not self._is_hung:  # Otherwise each further request would wait again.
            Thread(target=run, daemon=True).start()
        while not self._is_hung:
            left = self._progress_at + FOLDER_SILENCE_SECONDS_MAX - time.monotonic()
            if wait([result], max(0, left)).done:
                return result.result()
            self._is_hung |= left <= 0
        raise HungFolderError(
            f"The folder {self._path} has not responded for"
            f" {FOLDER_SILENCE_SECONDS_MAX:g} seconds. Check its network share, and try"
            " again."
        )
