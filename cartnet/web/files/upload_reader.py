"""Reads an uploaded table in one step, without blocking the reactor."""

from __future__ import annotations

import io
import operator
from typing import TYPE_CHECKING

from cartnet.base.child_process import limit_memory
from cartnet.base.errors import ApiError
from cartnet.base.worker_process import TookTooLong, WorkerProcess, serve_calls
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.web.files.plan_runners import (
    WORKBOOK_MEMORY_BYTES_MAX,
    WORKBOOK_SECONDS_MAX,
    needs_child,
)

if TYPE_CHECKING:
    from collections.abc import Callable

    from cartnet.base.environment import Environment


async def read_upload[T](
    environment: Environment,
    function: Callable[..., T | UnreadableFile],
    data: bytes,
    *arguments: object,
    is_costly: bool = False,
) -> T:
    """Read an upload in a thread or, if it is large or costly, in a child process.

    :param function: takes ``data`` and ``arguments``. It must be importable by name.
    :raises ApiError: ``bad_request`` if the file cannot be read.
    """
    plan: T | UnreadableFile
    if is_costly or needs_child(io.BytesIO(data)):
        child = WorkerProcess(__name__, "reads the file", environment)
        try:
            plan = await child.call(function, data, *arguments)
        except TookTooLong, ApiError:
            plan = UnreadableFile("it needs too much time or memory: save it as CSV")
        finally:
            child.stop()
    else:
        plan = await environment.in_thread(function, data, *arguments)
    if isinstance(plan, UnreadableFile):
        raise ApiError("bad_request", f"the file cannot be used, because {plan}")
    return plan


def serve() -> None:
    """Run in a child process, and read uploads for the parent process."""
    limit_memory(WORKBOOK_MEMORY_BYTES_MAX)
    serve_calls(operator.call, int(WORKBOOK_SECONDS_MAX))
