"""Runs the steps of an import plan, for the web server and the command line.

Large files and all workbooks are read in a child process with limited memory. Parsing
holds the GIL, which would slow down checkouts, or make a Raft leader in the same
process lose its leadership. And a workbook of a few hundred bytes can describe
gigabytes of cells, in too many ways to detect in advance.
"""

from __future__ import annotations

import io
import os
import pickle
import select
import sqlite3
import sys
import tempfile
from contextlib import suppress
from typing import IO, TYPE_CHECKING, Any, Concatenate, Final, ParamSpec, TypeVar

from cartnet.base.child_process import limit_memory, start_child
from cartnet.base.escapes import one_line
from cartnet.importer.plan.import_plan import ImportPlan
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.workbooks import is_workbook

if TYPE_CHECKING:
    import subprocess
    from collections.abc import Awaitable, Callable
    from datetime import date

    from cartnet.base.currencies import Currency
    from cartnet.importer.fields.context import ImportOptions

P = ParamSpec("P")
T = TypeVar("T")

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
        kind = _ChildPlan if needs_child(file) else _LocalPlan
        self._plan = kind(file, options, currency, today)

    async def run(
        self,
        step: Callable[Concatenate[ImportPlan, P], T],
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> T:
        """Call a method of the plan.

        :raises UnreadableFile: the file is not a catalogue, or exceeds a limit.
        """
        result: T = await self._in_thread(self._plan.call, step, args, kwargs)
        return result

    def close(self) -> None:
        """End the child process, and free the temporary disk space."""
        self._plan.close()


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
        try:
            return step(self._plan, *args, **kwargs)
        except sqlite3.OperationalError as error:
            raise UnreadableFile(
                f"the import's temporary file cannot be written ({error}): free some"
                " disk space, or set TMPDIR to another folder"
            ) from None

    def close(self) -> None:
        self._scratch.close()


class _ChildPlan:
    """Sends each call to a child process. The first call starts the child."""

    def __init__(
        self, file: IO[bytes], options: ImportOptions, currency: Currency, today: date
    ) -> None:
        self._arguments = file.fileno(), options, currency, today
        self._is_workbook = is_workbook(file)
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115 (see `close`)
        self._child: subprocess.Popen[bytes] | None = None

    def call(self, step: Callable[..., Any], args: Any, kwargs: Any) -> Any:
        message = pickle.dumps((step, args, kwargs))
        if self._child is None:
            self._child = start_child(
                __name__, stderr=self._errors, pass_fds=self._arguments[:1]
            )
            message = pickle.dumps(self._arguments) + message
        requests, replies = self._child.stdin, self._child.stdout
        assert requests is not None
        assert replies is not None
        try:
            requests.write(message)
            requests.flush()
            if self._is_workbook:
                _await_reply(replies)
            result = pickle.load(replies)  # noqa: S301 (our own child)
        except BrokenPipeError, EOFError, pickle.UnpicklingError:
            raise UnreadableFile(self._explain_exit(self._child.wait())) from None
        if isinstance(result, UnreadableFile):
            raise result
        return result

    def close(self) -> None:
        if self._child is not None:
            with suppress(BrokenPipeError), self._child:
                self._child.kill()
        self._errors.close()

    def _explain_exit(self, status: int) -> str:
        self._errors.seek(0)
        output = self._errors.read()
        if self._is_workbook and any(sign in output for sign in _OUT_OF_MEMORY):
            return (
                "reading the workbook needs more than "
                f"{WORKBOOK_MEMORY_BYTES_MAX // 1024**2} MiB of memory: delete the "
                "cells outside the table, or save the table as CSV"
            )
        lines = output.decode(errors="replace").strip().splitlines()
        cause = one_line(lines[-1]) if lines else f"exit status {status}"
        if self._is_workbook:
            return f"the workbook reader failed ({cause}): save it as CSV"
        return f"the process that reads the file failed ({cause})"


def _await_reply(replies: IO[bytes]) -> None:
    poll = select.poll()
    poll.register(replies, select.POLLIN)
    if not poll.poll(1000 * WORKBOOK_SECONDS_MAX):
        raise UnreadableFile("the workbook takes too long to read: save it as CSV")


def serve() -> None:
    """Answer calls until the parent closes the pipe or dies. The child runs this."""
    os.nice(_CHILD_NICENESS)
    limit_memory(WORKBOOK_MEMORY_BYTES_MAX)
    requests, replies = sys.stdin.buffer, sys.stdout.buffer
    descriptor, *arguments = pickle.load(requests)  # noqa: S301 (our own parent)
    plan = _LocalPlan(os.fdopen(descriptor, "rb"), *arguments)
    while True:
        try:
            result = plan.call(*pickle.load(requests))  # noqa: S301
        except EOFError:
            return
        except UnreadableFile as error:
            result = error
        pickle.dump(result, replies)
        replies.flush()
