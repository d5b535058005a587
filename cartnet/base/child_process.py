"""Runs risky work in a Python child process, with limits on its time and memory."""

import os
import pickle
import resource
import signal
import subprocess
import sys
from collections.abc import Callable
from contextlib import suppress
from typing import IO, Any, Final

_IMPORT_PATH: Final = os.pathsep.join(map(os.path.abspath, sys.path))

_PROGRAM: Final = """
import pickle, sys
from {module} import serve
serve(*pickle.load(sys.stdin.buffer))
"""


class TookTooLong(Exception):
    """A call exceeded its time limit, which ended the child process."""


class ChildExited(Exception):
    """The child process ended without answering. The message gives its exit status."""


class ChildProcess:
    """Sends calls to one child process, which the first call starts. Calls block.

    The child runs ``serve(*arguments)`` of ``module``, which must call
    :func:`serve_calls`.
    """

    def __init__(
        self,
        module: str,
        *arguments: object,
        stderr: IO[bytes] | int = subprocess.DEVNULL,
        pass_fds: tuple[int, ...] = (),
    ) -> None:
        self._module = module
        self._arguments = arguments
        self._stderr = stderr
        self._pass_fds = pass_fds
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def has_exited(self) -> bool:
        return self._process is not None and self._process.poll() is not None

    def call(self, *args: object) -> Any:
        """Pass arguments to the child's function, and return its result.

        :raises TookTooLong: if the function exceeds its time limit.
        :raises ChildExited: if the child ends for another reason.
        :raises OSError: if the child cannot be started.
        """
        message = pickle.dumps(args)
        if self._process is None:
            message = pickle.dumps(self._arguments) + message
            self._process = self._start()
        process = self._process
        assert process.stdin is not None
        assert process.stdout is not None
        try:
            process.stdin.write(message)
            process.stdin.flush()
            return pickle.load(process.stdout)  # noqa: S301 (our own child)
        except BrokenPipeError, EOFError, pickle.UnpicklingError:
            process.kill()
            status = process.wait()
        if status == -signal.SIGALRM:
            raise TookTooLong
        raise ChildExited(f"exit status {status}")

    def kill(self) -> None:
        """End the child, so that a call in another thread fails."""
        if self._process is not None:
            self._process.kill()

    def close(self) -> None:
        """End the child, close its pipes and wait for it to exit."""
        if self._process is not None:
            with suppress(BrokenPipeError), self._process:
                self._process.kill()

    def _start(self) -> subprocess.Popen[bytes]:
        return subprocess.Popen(
            # With -P, the child does not import files from the current folder.
            [sys.executable, "-P", "-c", _PROGRAM.format(module=self._module)],
            env={**os.environ, "PYTHONPATH": _IMPORT_PATH},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._stderr,
            pass_fds=self._pass_fds,
            start_new_session=True,  # Ctrl-C is for the parent.
        )


def serve_calls(function: Callable[..., object], seconds_max: int | None) -> None:
    """Answer the parent's calls until it closes the pipe or dies. The child runs this.

    :param seconds_max: the time limit of each call, if it has one.
    """
    while True:
        try:
            args = pickle.load(sys.stdin.buffer)  # noqa: S301 (our own parent)
        except EOFError:
            return
        signal.alarm(seconds_max or 0)  # The signal ends the process.
        try:
            result = function(*args)
        finally:
            signal.alarm(0)
        pickle.dump(result, sys.stdout.buffer)
        sys.stdout.buffer.flush()


def limit_memory(bytes_max: int) -> None:
    """Limit the address space of this process. The child calls this."""
    # Native code may abort when an allocation fails, and leave a large core file.
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    if sys.platform == "linux":  # macOS rejects or ignores such a limit.
        current, _ = resource.getrlimit(resource.RLIMIT_AS)
        if current == resource.RLIM_INFINITY or current > bytes_max:
            resource.setrlimit(resource.RLIMIT_AS, (bytes_max, bytes_max))
