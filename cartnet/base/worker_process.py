"""Runs functions in a child process that is started on demand, one call at a time."""

from __future__ import annotations

import pickle
import signal
import sys
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.defer import Deferred, DeferredLock

from cartnet.base.child_process import start_child
from cartnet.base.errors import ApiError

if TYPE_CHECKING:
    import subprocess
    from collections.abc import Callable

    from twisted.internet.interfaces import IDelayedCall

    from cartnet.base.environment import Environment

IDLE_SECONDS: Final = 20.0
"""The child process ends after this long without work, to free its memory."""


class TookTooLong(Exception):
    """A call exceeded its time limit, which ended the child process."""


class WorkerProcess:
    """Starts a child process on demand, and sends it one call at a time.

    :param module: The module whose ``serve`` function runs in the child. That function
        must call :func:`serve_calls`.
    :param purpose: A phrase that describes the child's work. Error messages put it
        after the words "the process that".
    """

    def __init__(self, module: str, purpose: str, environment: Environment) -> None:
        self._module = module
        self._name = f"the process that {purpose}"
        self._environment = environment
        self._lock = DeferredLock()
        self._child: subprocess.Popen[bytes] | None = None
        self._idle_timer: IDelayedCall | None = None
        self._stopped = False

    @property
    def waiting_count(self) -> int:
        """The number of calls that wait for the one in progress."""
        return len(self._lock.waiting)

    async def call(self, *args: object) -> Any:
        """Pass arguments to the child's function, and return its result.

        :raises TookTooLong: The function exceeded its time limit.
        :raises ApiError: ``unavailable`` if the child process cannot run.
        """
        await self._lock.acquire()
        if self._stopped:
            self._lock.release()
            raise ApiError("unavailable", f"{self._name} has been stopped")
        self._cancel_timer()
        # The lock is held until the thread ends, even if the caller cancels. Otherwise
        # the next caller could read this call's result from the pipe.
        result: Deferred[Any] = Deferred()
        exchange = self._environment.in_thread(self._exchange, args)
        exchange.addBoth(self._release).chainDeferred(result)
        return await result

    def _release(self, outcome: object) -> object:
        if self._stopped:
            self._end_child()
        else:
            clock = self._environment.clock
            self._idle_timer = clock.callLater(IDLE_SECONDS, self._end_child)
        self._lock.release()
        return outcome

    def stop(self) -> None:
        """End the child process, and fail the work in progress."""
        self._stopped = True
        self._cancel_timer()
        if not self._lock.locked:
            self._end_child()
        elif (child := self._child) is not None:
            child.kill()

    def _cancel_timer(self) -> None:
        if self._idle_timer is not None and self._idle_timer.active():
            self._idle_timer.cancel()

    def _end_child(self) -> int | None:
        """End the child process if there is one, and return its exit status."""
        child, self._child = self._child, None
        if child is None:
            return None
        # Leaving the block closes the child's pipes and waits for it to exit.
        with suppress(BrokenPipeError), child:
            child.kill()
        return child.wait()

    def _exchange(self, args: tuple[object, ...]) -> object:
        if self._child is not None and self._child.poll() is not None:
            self._end_child()
        try:
            child = self._child = self._child or start_child(self._module)
            assert child.stdin is not None
            assert child.stdout is not None
            pickle.dump(args, child.stdin)
            child.stdin.flush()
            return pickle.load(child.stdout)  # noqa: S301 (our own child)
        except (OSError, EOFError, pickle.UnpicklingError) as error:
            status = self._end_child()
            if status == -signal.SIGALRM:
                raise TookTooLong from None
            cause = error if status is None else f"exit status {status}"
            raise ApiError("unavailable", f"{self._name} failed ({cause})") from None


def serve_calls(function: Callable[..., object], seconds_max: int) -> None:
    """Answer the parent's calls until it closes standard input. The child runs this."""
    while True:
        args = pickle.load(sys.stdin.buffer)  # noqa: S301 (our own parent)
        signal.alarm(seconds_max)  # The signal ends the process.
        result = function(*args)
        signal.alarm(0)
        pickle.dump(result, sys.stdout.buffer)
        sys.stdout.buffer.flush()
