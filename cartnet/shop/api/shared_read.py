"""Lets concurrent callers share one read request.

A caller only gets the result of a read that was sent after the caller asked, so the
result is as fresh as that of a separate read. At most one read is in flight, and one
more is queued.
"""

from collections.abc import Awaitable, Callable

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError


class _Waiter[T]:
    """A caller that is waiting for a read.

    :ivar read_deadline: The deadline of the read that it shared.
    """

    def __init__(self, deadline: float) -> None:
        self.deadline = deadline
        self.read_deadline = deadline
        self.result: Deferred[T] = Deferred()


class SharedRead[T]:
    """A read without arguments, sent once for all callers that are waiting.

    :param read: Sends the read. Its argument is the deadline.
    """

    def __init__(
        self, clock: IReactorTime, read: Callable[[float], Awaitable[T]]
    ) -> None:
        self._clock = clock
        self._read = read
        self._waiters: list[_Waiter[T]] = []
        self._is_reading = False

    async def get(self, deadline: float) -> T:
        """Return the result of a read that was sent after this call.

        :raises ApiError: The read failed, or ``deadline`` has passed.
        """
        while True:
            waiter: _Waiter[T] = _Waiter(deadline)
            self._waiters.append(waiter)
            if not self._is_reading:
                Deferred.fromCoroutine(self._serve())
            try:
                return await waiter.result
            except ApiError:
                # The shared read may have timed out at another caller's earlier
                # deadline. Retry in that case, as long as this caller still has time.
                if not waiter.read_deadline <= self._clock.seconds() < deadline:
                    raise

    async def _serve(self) -> None:
        self._is_reading = True
        while self._waiters:
            batch, self._waiters = self._waiters, []
            deadline = min(waiter.deadline for waiter in batch)
            try:
                result = await self._read(deadline)
            except Exception:
                failure = Failure()
                for waiter in batch:
                    waiter.read_deadline = deadline
                    waiter.result.errback(failure)
            else:
                for waiter in batch:
                    waiter.result.callback(result)
        self._is_reading = False
