"""Lets concurrent callers share one read.

A caller only shares a read that is sent after its own call, so the result is as fresh
as that of a separate read. At most one read is in flight, and one more is queued.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.base.errors import Refused

if TYPE_CHECKING:
    import msgspec
    from twisted.internet.interfaces import IReactorTime


class _Waiting:
    """A caller that is waiting for a read.

    :ivar read_deadline: The deadline of the read that it shared.
    """

    def __init__(self, deadline: float) -> None:
        self.deadline = deadline
        self.tried_until = deadline
        self.answer: Deferred[msgspec.Raw] = Deferred()


class SharedRead:
    """A read without arguments, sent once for all callers that are waiting.

    :param read: Sends the read. Its argument is the deadline.
    """

    def __init__(
        self, clock: IReactorTime, read: Callable[[float], Awaitable[msgspec.Raw]]
    ) -> None:
        self._clock = clock
        self._read = read
        self._waiting: list[_Waiting] = []
        self._under_way = False

    async def ask(self, deadline: float) -> msgspec.Raw:
        """Return the result of a read that was sent after this call.

        :raises Refused: The read failed, or ``deadline`` has passed.
        """
        while True:
            mine = _Waiting(deadline)
            self._waiting.append(mine)
            if not self._under_way:
                Deferred.fromCoroutine(self._serve())
            try:
                return await mine.answer
            except Refused:
                # Retry if the read only timed out at another caller's earlier deadline.
                if not mine.tried_until <= self._clock.seconds() < deadline:
                    raise

    async def _serve(self) -> None:
        self._under_way = True
        while self._waiting:
            served, self._waiting = self._waiting, []
            deadline = min(waiting.deadline for waiting in served)
            try:
                answer = await self._read(deadline)
            except Exception:
                failure = Failure()
                for waiting in served:
                    waiting.tried_until = deadline
                    waiting.answer.errback(failure)
            else:
                for waiting in served:
                    waiting.answer.callback(answer)
        self._under_way = False
