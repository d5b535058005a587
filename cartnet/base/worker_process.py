"""Runs functions in a child process that is started on demand, one call at a time."""

from typing import Any, Final

from twisted.internet.defer import Deferred, DeferredLock
from twisted.internet.interfaces import IDelayedCall

from cartnet.base.child_process import ChildExited, ChildProcess
from cartnet.base.errors import ApiError
lazy from cartnet.base.environment import Environment

IDLE_SECONDS: Final = 20.0
"""The child process ends after this long without work, to free its memory."""


class WorkerProcess:
    """Starts a child process on demand, and sends it one call at a time.

    :param module: The module whose ``serve`` function runs in the child. That function
        must call :func:`~cartnet.base.child_process.serve_calls`.
    :param purpose: A phrase that describes the child's work. Error messages put it
        after the words "the process that".
    """

    def __init__(self, module: str, purpose: str, environment: Environment) -> None:
        self._module = module
        self._name = f"the process that {purpose}"
        self._environment = environment
        self._lock = DeferredLock()
        self._child = ChildProcess(module)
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
        if self._lock.locked:
            self._child.kill()
        else:
            self._end_child()

    def _cancel_timer(self) -> None:
        if self._idle_timer is not None and self._idle_timer.active():
            self._idle_timer.cancel()

    def _end_child(self) -> None:
        """End the child process. The next call starts a new one."""
        self._child.close()
        self._child = ChildProcess(self._module)

    def _exchange(self, args: tuple[object, ...]) -> object:
        if self._child.has_exited:
            self._end_child()
        try:
            return self._child.call(*args)
        except (ChildExited, OSError) as error:
            raise ApiError("unavailable", f"{self._name} failed ({error})") from None
