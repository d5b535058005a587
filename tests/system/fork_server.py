"""A process that imports cartnet once, and then forks to run Python scripts.

:mod:`tests.system.forks` starts it, with a socket as its standard input. This file
imports nothing from ``tests``, because ``PYTHONPATH`` may name an earlier release.

The server sends one byte when it is ready. A request is a command line, a folder and an
environment, with three file descriptors: standard output, standard error, and a pipe.
The pipe receives two lines: the script's pid at once, and later its exit status.

The server has no reactor, thread or database, so each script creates its own. Python
reseeds :mod:`random` after a fork.
"""

import gc
import json
import os
import runpy
import socket
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from typing import Final

REQUEST_BYTES_MAX: Final = 200_000

REACTOR: Final = "twisted.internet.reactor"

UNLOADED: Final = {"__init__", "__main__", "simulator"}
"""The files and folders of cartnet that are not imported by name."""

_system_time: Final = time.time


class _CurrentClock:
    """Stands in for ``time.time`` during the imports, and calls whatever replaces it.

    A script that patches ``time.time`` then also affects ``from time import time``.
    """

    def __call__(self) -> float:
        return _system_time() if time.time is self else time.time()


def _module_names() -> Iterator[str]:
    yield "twisted.scripts.twistd"
    package = Path(import_module("cartnet").__path__[0])
    for path in sorted(package.rglob("*.py")):
        parts = path.relative_to(package.parent).with_suffix("").parts
        if UNLOADED.isdisjoint(parts):
            yield ".".join(parts)


def _import_modules() -> None:
    """Import every module that needs neither the reactor nor a missing package."""
    gc.disable()
    sys.modules[REACTOR], time.time = None, _CurrentClock()
    for name in _module_names():
        with suppress(ImportError):  # A script that needs the module imports it itself.
            import_module(name)
    del sys.modules[REACTOR]
    time.time = _system_time
    assert threading.active_count() == 1, "a fork would lose a thread"
    gc.freeze()
    gc.enable()


def _serve() -> tuple[bytes, list[int]]:
    """Fork for each request, until the socket closes. Only the children return."""
    with socket.socket(fileno=os.dup(0)) as requests:
        requests.send(b".")
        while True:
            request, files, _, _ = socket.recv_fds(requests, REQUEST_BYTES_MAX, 3)
            with suppress(ChildProcessError):
                while os.waitpid(-1, os.WNOHANG)[0]:
                    pass
            if not request:
                os._exit(0)
            if os.fork() == 0:
                return request, files
            for file in files:
                os.close(file)


def _fork_and_report(out: int, err: int, report: int) -> None:
    """Return in a child. Its parent reports the child's pid and status, and exits."""
    if pid := os.fork():
        try:
            for file in (0, 1, 2, out, err):
                os.close(file)
            os.write(report, b"%d\n" % pid)
            os.write(report, b"%d\n" % os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
        finally:
            os._exit(0)
    os.close(report)


def main() -> None:
    _import_modules()
    request, (out, err, report) = _serve()
    _fork_and_report(out, err, report)
    for target, file in enumerate((os.open(os.devnull, os.O_RDONLY), out, err)):
        os.dup2(file, target)
        os.close(file)
    sys.argv, folder, environment = json.loads(request)
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(environment)
    sys.path.insert(0, os.path.dirname(sys.argv[0]))
    runpy.run_path(sys.argv[0], run_name="__main__")


if __name__ == "__main__":
    main()
