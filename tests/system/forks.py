"""Starts ``twistd`` and ``cartnet`` from a fork server, which saves their imports.

A fork has all of cartnet's modules from the start. That hides faults in the order of
imports, and changes the start-up time, the memory use and the command line in
``/proc``. These therefore get a cold start, which is a new interpreter:

- tests that use the fixture ``cold_starts``;
- tests of an installed wheel, and programs that pytest does not run, like benchmarks;
- commands that :meth:`ForkServers.can_run` refuses.
"""

import json
import os
import re
import select
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from threading import Lock
from typing import IO, Final

import cartnet
from tests.system import fork_server
from tests.system.conditions import CONDITION_SECONDS_MAX

SCRIPTS: Final = {"twistd", "cartnet", "clock.py", "failpoint.py", "proxy_launcher.py"}
"""The scripts that a fork may run. Others may patch a name before it is imported."""

LATE_VARIABLES: Final = re.compile(r"PYTEST_CURRENT_TEST|STRIPE_\w+")
"""The environment variables that are known to be read only after the imports."""


class ForkedProcess:
    """A process from a fork server, with the methods of ``Popen`` that tests use."""

    def __init__(self, args: Sequence[str], report: IO[bytes]) -> None:
        self.args = args
        self.returncode: int | None = None
        self._report = report
        self._lock = Lock()
        self.pid = int(report.readline())

    def poll(self) -> int | None:
        with self._lock:
            if self.returncode is None and self._has_report(0):
                with self._report:
                    self.returncode = int(self._report.readline())
        return self.returncode

    def wait(self, timeout: float | None = None) -> int:
        if self.returncode is None:
            self._has_report(timeout)
        status = self.poll()
        if status is None:
            raise subprocess.TimeoutExpired(self.args, timeout or 0)
        return status

    def send_signal(self, number: int) -> None:
        if self.poll() is None:
            with suppress(ProcessLookupError):
                os.kill(self.pid, number)

    def terminate(self) -> None:
        self.send_signal(signal.SIGTERM)

    def kill(self) -> None:
        self.send_signal(signal.SIGKILL)

    def _has_report(self, timeout: float | None) -> bool:
        poller = select.poll()
        poller.register(self._report, select.POLLIN)
        return bool(poller.poll(None if timeout is None else 1000 * timeout))


Process = subprocess.Popen[bytes] | ForkedProcess


class ForkServers:
    """One fork server for each ``PYTHONPATH``, started when it is first needed."""

    def __init__(self) -> None:
        self._environment = dict(os.environ)
        self._network = _network_namespace()
        self._sockets: dict[str, socket.socket] = {}
        self._cleanup = ExitStack()
        self._lock = Lock()

    def can_run(self, command: Sequence[str], environment: Mapping[str, str]) -> bool:
        """Return whether a fork would do the same as a new interpreter."""
        changed = {name for name, _ in environment.items() ^ self._environment.items()}
        return (
            command[0] == sys.executable
            and Path(command[1]).name in SCRIPTS
            and all(map(LATE_VARIABLES.fullmatch, changed - {"PYTHONPATH"}))
            and _network_namespace() == self._network
        )

    def start(
        self,
        command: Sequence[str],
        folder: Path,
        environment: Mapping[str, str],
        out: IO[bytes],
        err: IO[bytes],
    ) -> ForkedProcess:
        request = [command[1:], folder.absolute(), environment]
        message = json.dumps(request, default=os.fspath).encode()
        report, theirs = _pipe()
        with theirs, self._lock:
            server = self._server(environment.get("PYTHONPATH", ""))
            socket.send_fds(server, [message], [f.fileno() for f in (out, err, theirs)])
        return ForkedProcess(command, report)

    def close(self) -> None:
        self._cleanup.close()

    def _server(self, path: str) -> socket.socket:
        if path not in self._sockets:
            ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
            with theirs:
                server = subprocess.Popen(
                    [sys.executable, "-P", fork_server.__file__],
                    env=self._environment | ({"PYTHONPATH": path} if path else {}),
                    stdin=theirs,
                    # The forks' streams would remember that a file is seekable.
                    stdout=subprocess.PIPE,
                    stderr=subprocess.STDOUT,
                )
            self._cleanup.enter_context(server)
            self._cleanup.enter_context(ours)
            assert ours.recv(1), server.communicate()[0].decode()
            self._sockets[path] = ours
        return self._sockets[path]


servers: ForkServers | None = None
"""The fork servers in use. Without them, every start is cold."""


@contextmanager
def enabled() -> Iterator[None]:
    """Use fork servers within the block, on Linux and for this checkout's cartnet."""
    global servers
    is_checkout = Path(cartnet.__file__).parents[1].samefile(Path(__file__).parents[2])
    if is_checkout and sys.platform == "linux":
        servers = ForkServers()
    try:
        yield
    finally:
        if servers is not None:
            servers.close()
        servers = None


def start(
    command: Sequence[str],
    folder: Path,
    environment: Mapping[str, str],
    out: IO[bytes],
    err: IO[bytes],
) -> Process:
    """Start a command without input, by forking if that is possible."""
    if servers is not None and servers.can_run(command, environment):
        return servers.start(command, folder, environment, out, err)
    return subprocess.Popen(
        command,
        cwd=folder,
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=out,
        stderr=err,
    )


def run(
    command: Sequence[str], folder: Path, environment: Mapping[str, str]
) -> subprocess.CompletedProcess[str]:
    """Start a command as :func:`start` does, wait for it, and return its output."""
    (out, their_out), (err, their_err) = _pipe(), _pipe()
    with out, err, ThreadPoolExecutor() as readers:
        with their_out, their_err:
            process = start(command, folder, environment, their_out, their_err)
        texts = readers.map(_read_text, (out, err))
        try:
            status = process.wait(CONDITION_SECONDS_MAX)
        finally:
            process.kill()
            process.wait()
        return subprocess.CompletedProcess(command, status, *texts)


def _network_namespace() -> str:
    """Identify the calling thread's network, which a new process must inherit."""
    return os.readlink("/proc/thread-self/ns/net")


def _pipe() -> tuple[IO[bytes], IO[bytes]]:
    read, write = os.pipe()
    return open(read, "rb", buffering=0), open(write, "wb", buffering=0)


def _read_text(pipe: IO[bytes]) -> str:
    with open(pipe.fileno(), closefd=False) as text:
        return text.read()
