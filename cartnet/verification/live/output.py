"""Writes an output file atomically, so that a failed run leaves the old one intact."""

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final, TextIO

from cartnet.verification.offline.files import CannotCheck

DEVICES: Final = (Path("/dev"), Path("/dev/fd"), Path("/proc/self/fd"))
"""Directories whose files, such as ``/dev/stdout``, are written in place instead of
replaced, because another process may have them open.
"""


@contextmanager
def prepare_output(path: Path | None) -> Iterator[AtomicOutput | None]:
    """Prepare to write ``path``. If nothing is written, the existing file is kept.

    :raises CannotCheck: the path is not writable. This is found before the run starts.
    """
    if path is None:
        yield None
        return
    try:
        output = AtomicOutput(path)
    except OSError as error:
        raise _write_error(path, error) from None
    try:
        yield output
    finally:
        output.discard()


class AtomicOutput:
    """A hidden temporary file that is renamed to its target once it is complete."""

    def __init__(self, path: Path) -> None:
        """:raises OSError: the path is not writable."""
        self._path = path
        # Write directly to a device or pipe, which must not be replaced.
        inplace = path.parent in DEVICES or (path.exists() and not path.is_file())
        self._target = path if inplace else path.resolve()
        self._part = self._target
        exists = not inplace and self._target.exists()
        if exists:
            with self._target.open("a"):
                pass  # Do not replace a file that the user may not write to.
        if not inplace:
            self._part = self._target.with_name(f".{self._target.name}.part")
        self._file = self._part.open("w", encoding="utf-8")
        if exists:
            shutil.copymode(self._target, self._part)

    @contextmanager
    def open(self) -> Iterator[TextIO]:
        """Yield the open file, and move it into place when the block ends.

        :raises CannotCheck: writing failed.
        """
        try:
            with self._file:
                yield self._file
            if self._part != self._target:
                os.replace(self._part, self._target)
        except OSError as error:
            raise _write_error(self._path, error) from None

    def discard(self) -> None:
        """Close the file, and delete it if it was not moved into place."""
        with suppress(OSError):
            self._file.close()
        if self._part != self._target:
            self._part.unlink(missing_ok=True)


def _write_error(path: Path, error: OSError) -> CannotCheck:
    return CannotCheck(f"cannot write {path}: {error.strerror}")
