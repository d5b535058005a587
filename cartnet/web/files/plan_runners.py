"""Runs the steps of an import plan, for the web server and the command line.

Large files and all workbooks are read in a child process with limited memory. Parsing
holds the GIL, which would slow down checkouts, or make a Raft leader in the same
process lose its leadership. And a workbook of a few hundred bytes can describe
gigabytes of cells, in too many ways to detect in advance.
"""

import io
import os
import sqlite3
import tempfile
from collections.abc import Awaitable, Callable
from datetime import date
from typing import IO, Any, Concatenate, Final

from cartnet.base.child_process import (
    ChildExited,
    ChildProcess,
    TookTooLong,
    limit_memory,
    serve_calls,
)
from cartnet.base.currencies import Currency
from cartnet.base.escapes import one_line
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.plan.import_plan import ImportPlan
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.workbooks import is_workbook

WORKBOOK_SECONDS_MAX: Final = 60.0
"""A workbook is rejected if opening it takes longer than this."""

WORKBOOK_MEMORY_BYTES_MAX: Final = 768 * 1024**2
"""The address space limit of the process that reads an import, including Python."""

IMPORT_IN_PROCESS_BYTES_MAX: Final = 128 * 1024
"""The largest CSV file that is read without starting a child process."""

_SCRATCH_CACHE_KIB: Final = 32 * 1024
_CHILD_NICENESS: Final = 5

_OUT_OF_MEMORY: Final = (b"memory allocation of", b"MemoryError")
"""What Rust and Python write to standard error when an allocation fails."""


def needs_child(file: IO[bytes]) -> bool:
    """Return whether a file is too costly to read in this process."""
    return is_workbook(file) or file.seek(0, io.SEEK_END) > IMPORT_IN_PROCESS_BYTES_MAX


class PlanHost:
    """Holds the import plan for one file, in this process or in a child process.

    Implements :class:`~cartnet.importer.importer.PlanRunner`.

    :param file: the file to import. It must stay open, and be a file on disk if
        :func:`needs_child` is true.
    :param today: the date that decides which sale prices are in effect.
    :param in_thread: runs a blocking function in a thread.
    """

    def __init__(
        self,
        file: IO[bytes],
        options: ImportOptions,
        currency: Currency,
        today: date,
        in_thread: Callable[..., Awaitable[Any]],
    ) -> None:
        self._in_thread = in_thread
        self._is_workbook = is_workbook(file)
        self._stderr: IO[bytes] | None = None
        self._plan: _LocalPlan | ChildProcess
        if needs_child(file):
            self._stderr = tempfile.TemporaryFile()  # noqa: SIM115 (see `close`)
            self._plan = ChildProcess(
                __name__,
                file.fileno(),
                options,
                currency,
                today,
                stderr=self._stderr,
                pass_fds=(file.fileno(),),
            )
        else:
            self._plan = _LocalPlan(file, options, currency, today)

    async def run[**P, T](
        self,
        step: Callable[Concatenate[ImportPlan, P], T],
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> T:
        """Call a method of the plan.

        :raises UnreadableFile: the file is not a catalogue, or exceeds a limit.
        """
        result: T | UnreadableFile
        try:
            result = await self._in_thread(self._plan.call, step, args, kwargs)
        except TookTooLong:
            raise UnreadableFile(
                "the workbook takes too long to read: save it as CSV"
            ) from None
        except ChildExited as error:
            raise UnreadableFile(self._explain_exit(error)) from None
        if isinstance(result, UnreadableFile):
            raise result
        return result

    def close(self) -> None:
        """End the child process, and free the temporary disk space."""
        self._plan.close()
        if self._stderr is not None:
            self._stderr.close()

    def _explain_exit(self, error: ChildExited) -> str:
        assert self._stderr is not None
        self._stderr.seek(0)
        output = self._stderr.read()
        if self._is_workbook and any(sign in output for sign in _OUT_OF_MEMORY):
            return (
                "reading the workbook needs more than "
                f"{WORKBOOK_MEMORY_BYTES_MAX // 1024**2} MiB of memory: delete the "
                "cells outside the table, or save the table as CSV"
            )
        lines = output.decode(errors="replace").strip().splitlines()
        cause = one_line(lines[-1]) if lines else error
        if self._is_workbook:
            return f"the workbook reader failed ({cause}): save it as CSV"
        return f"the process that reads the file failed ({cause})"


class _LocalPlan:
    def __init__(
        self, file: IO[bytes], options: ImportOptions, currency: Currency, today: date
    ) -> None:
        # An unnamed database has no directory entry, so it vanishes with its process.
        self._scratch = scratch = sqlite3.connect("", check_same_thread=False)
        scratch.execute("PRAGMA journal_mode = OFF")
        scratch.execute(f"PRAGMA cache_size = -{_SCRATCH_CACHE_KIB}")
        self._plan = ImportPlan(file, options, currency, today, scratch)

    def call(self, step: Callable[..., Any], args: Any, kwargs: Any) -> Any:
        """Return a step's result, or the error that makes the file unreadable."""
        try:
            return step(self._plan, *args, **kwargs)
        except UnreadableFile as error:
            return error
        except sqlite3.OperationalError as error:
            return UnreadableFile(
                f"the import's temporary file cannot be written ({error}): free some"
                " disk space, or set TMPDIR to another folder"
            )

    def close(self) -> None:
        self._scratch.close()


def serve(
    descriptor: int, options: ImportOptions, currency: Currency, today: date
) -> None:
    """Hold a file's plan, and run its steps for the parent. The child runs this."""
    os.nice(_CHILD_NICENESS)
    limit_memory(WORKBOOK_MEMORY_BYTES_MAX)
    file = os.fdopen(descriptor, "rb")
    seconds_max = int(WORKBOOK_SECONDS_MAX) if is_workbook(file) else None
    serve_calls(_LocalPlan(file, options, currency, today).call, seconds_max)
