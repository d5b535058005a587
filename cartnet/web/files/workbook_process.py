"""Reads a catalogue file for the web server and the command line.

Workbooks are read in a child process with limits on memory and time. A workbook of a
few hundred bytes can describe gigabytes of cells, in too many ways to detect in
advance. The workbook library also holds the GIL for seconds, which would make a Raft
leader in the same process lose its leadership.
"""

from __future__ import annotations

import os
import pickle
import resource
import subprocess
import sys
from dataclasses import replace
from threading import Lock
from typing import Final

from cartnet.shop.catalogue.spreadsheets.errors import UnreadableFile
from cartnet.shop.catalogue.spreadsheets.reader import (
    ImportOptions,
    ParsedFile,
    read_file,
)
from cartnet.shop.catalogue.spreadsheets.workbooks import is_workbook

WORKBOOK_SECONDS_MAX: Final = 60.0
"""A workbook is rejected if reading it takes longer than this."""


WORKBOOK_MEMORY_BYTES_MAX: Final = 768 * 1024**2
"""The address space of the child process, including Python itself."""

_OUT_OF_MEMORY: Final = (b"memory allocation of", b"MemoryError")
"""What Rust and Python write to standard error when an allocation fails."""

_IMPORT_PATH: Final = os.pathsep.join(map(os.path.abspath, sys.path))

_ONE_CHILD: Final = Lock()
"""Allows one workbook reader process at a time, to bound the total memory."""


def read_catalogue(
    data: bytes, options: ImportOptions, decimals: int, currency: str | None
) -> ParsedFile:
    """Read a whole file. This blocks, so a server calls it in a thread.

    :param decimals: the number of decimals in the shop's prices.
    :param currency: the shop's ISO 4217 code, if it has one.
    :raises UnreadableFile: the file is not a catalogue, or exceeds a limit.
    """
    if not is_workbook(data):
        return read_file(data, options, decimals, currency)
    output = _run_child(pickle.dumps((data, options, decimals, currency)))
    result: ParsedFile | UnreadableFile = pickle.loads(output)  # noqa: S301 (our own child)
    if isinstance(result, UnreadableFile):
        raise result
    return result


def _run_child(request: bytes) -> bytes:
    try:
        with _ONE_CHILD:
            child = subprocess.run(
                # Import what this process imports, not files in the current folder.
                [sys.executable, "-P", "-m", __name__],
                env={**os.environ, "PYTHONPATH": _IMPORT_PATH},
                input=request,
                capture_output=True,
                timeout=WORKBOOK_SECONDS_MAX,
            )
    except subprocess.TimeoutExpired:
        raise UnreadableFile(
            "the workbook takes too long to read: save it as CSV"
        ) from None
    if child.returncode == 0:
        return child.stdout
    if any(sign in child.stderr for sign in _OUT_OF_MEMORY):
        raise UnreadableFile(
            "reading the workbook needs more than "
            f"{WORKBOOK_MEMORY_BYTES_MAX // 1024**2} MiB of memory: delete the "
            "cells outside the table, or save the table as CSV"
        )
    lines = child.stderr.decode(errors="replace").strip().splitlines()
    cause = lines[-1] if lines else f"exit status {child.returncode}"
    raise UnreadableFile(f"the workbook reader failed ({cause!r}): save it as CSV")


def _limit_memory() -> None:
    # Rust aborts when an allocation fails, which would leave a large core file.
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    if sys.platform == "linux":  # macOS rejects or ignores such a limit.
        current, _ = resource.getrlimit(resource.RLIMIT_AS)
        if current == resource.RLIM_INFINITY or current > WORKBOOK_MEMORY_BYTES_MAX:
            resource.setrlimit(resource.RLIMIT_AS, (WORKBOOK_MEMORY_BYTES_MAX,) * 2)


def _child_main() -> None:
    _limit_memory()
    result: ParsedFile | UnreadableFile
    try:
        result = read_file(*pickle.load(sys.stdin.buffer))  # noqa: S301 (our own parent)
    except UnreadableFile as error:
        result = error
    else:
        # The parent needs no raw cells, and an iterator cannot be pickled.
        result.sheet = replace(result.sheet, rows=iter(()))
        result.header = replace(result.header, cells=())
    pickle.dump(result, sys.stdout.buffer)


if __name__ == "__main__":
    _child_main()
