"""Runs a cartnet process that kills itself at a chosen call of a function.

``failpoint.py MODULE:FUNCTION PYTHON TWISTD ...`` runs ``PYTHON TWISTD ...``. Use it to
crash in the middle of a step: a test that polls for the moment can miss it.
"""

import itertools
import os
import pkgutil
import runpy
import signal
import sys
from functools import wraps
from pathlib import Path
from typing import Any

from tests.system.clusters import ProcessCluster


def wrapper(function: str) -> list[str]:
    """Return the command prefix that puts a failpoint before ``MODULE:FUNCTION``.

    The function may be a method. Its callers must not have imported it by name.
    """
    return [sys.executable, __file__, function]


def arm(cluster: ProcessCluster, name: str, *, after_calls: int) -> None:
    """Let a process call the function so many more times, and die at the next call."""
    path = cluster.folder / _file_name(cluster.processes[name].pid)
    path.with_suffix(".new").write_text(str(after_calls))
    path.with_suffix(".new").rename(path)


def _file_name(pid: int) -> str:
    return f"{pid}.failpoint"


def main() -> None:
    _, target, _, *sys.argv = sys.argv
    function, calls = pkgutil.resolve_name(target), itertools.count()
    armed = Path(_file_name(os.getpid())).absolute()

    @wraps(function)
    def call_or_die(*arguments: Any, **keywords: Any) -> Any:
        if armed.exists() and next(calls) == int(armed.read_text()):
            os.kill(os.getpid(), signal.SIGKILL)
        return function(*arguments, **keywords)

    owner, _, name = target.replace(":", ".").rpartition(".")
    setattr(pkgutil.resolve_name(owner), name, call_or_die)
    runpy.run_path(sys.argv[0], run_name="__main__")


if __name__ == "__main__":
    main()
