"""Helpers for Deferreds: timeouts and sleeps on an injected clock, and concurrency."""

from collections.abc import Callable, Coroutine, Iterable
from functools import partial
from random import Random
from typing import Any, override

from twisted.internet.defer import (
    CancelledError,
    Deferred,
    DeferredSemaphore,
    FirstError,
    gatherResults,
)
from twisted.internet.interfaces import IReactorTime
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError


def with_timeout[T](
    clock: IReactorTime,
    seconds: float,
    deferred: Deferred[T],
    make_error: Callable[[], ApiError],
) -> Deferred[T]:
    """Cancel a Deferred after ``seconds`` and fail it with ``make_error()``."""

    def translate(outcome: T | Failure, _seconds: float) -> T | Failure:
        if isinstance(outcome, Failure) and outcome.check(CancelledError):
            raise make_error() from None
        return outcome

    return deferred.addTimeout(max(0.0, seconds), clock, onTimeoutCancel=translate)


def pause(clock: IReactorTime, seconds: float) -> Deferred[None]:
    """Fire after ``seconds``. Cancelling the Deferred also cancels its timer."""
    paused: Deferred[None] = Deferred(lambda _: timer.cancel())
    timer = clock.callLater(seconds, paused.callback, None)
    return paused


async def gather[T](coroutines: Iterable[Coroutine[Any, Any, T]]) -> list[T]:
    """Run coroutines concurrently, and return their results or raise the first error.

    Twisted's ``gatherResults`` wraps that error in ``FirstError``, so that its caller
    would not recognise an ``ApiError`` or a cancellation.
    """
    running = [Deferred.fromCoroutine(each) for each in coroutines]
    try:
        return await gatherResults(running, consumeErrors=True)
    except FirstError as first:
        first.subFailure.raiseException()


async def gather_pair[T, U](
    first: Coroutine[Any, Any, T], second: Coroutine[Any, Any, U]
) -> tuple[T, U]:
    """Act like :func:`gather`, for two coroutines with different types of result."""
    results: list[Any] = await gather((first, second))
    return results[0], results[1]


def observe[T](deferred: Deferred[T]) -> Deferred[T]:
    """Return a new Deferred with the same result, leaving ``deferred`` unchanged."""
    observer: Deferred[T] = Deferred()

    def succeeded(result: T) -> T:
        observer.callback(result)
        return result

    def failed(failure: Failure) -> Failure:
        observer.errback(failure)
        return failure

    deferred.addCallbacks(succeeded, failed)
    return observer


class IterativeSemaphore(DeferredSemaphore):
    """A ``DeferredSemaphore`` that resumes its waiters without recursion.

    Twisted's semaphore resumes the next waiter inside ``release``. If about a hundred
    waiters in a row release immediately, the stack overflows and a token is lost.
    """

    def __init__(self, tokens: int) -> None:
        super().__init__(tokens)
        self._is_releasing = False

    @override
    def release(self) -> None:
        """Return a token, and resume waiters in a loop while tokens are free."""
        assert self.tokens < self.limit, (
            "the semaphore was released more often than it was acquired"
        )
        self.tokens += 1
        if self._is_releasing:
            return
        self._is_releasing = True
        while self.tokens and self.waiting:
            self.tokens -= 1
            next_waiter: Deferred[Any] = self.waiting.pop(0)
            next_waiter.callback(self)
        self._is_releasing = False


def limit_threads(
    in_thread: Callable[..., Deferred[Any]], count: int
) -> Callable[..., Deferred[Any]]:
    """Return a version of ``in_thread`` that uses at most ``count`` threads at a time.

    Logins and new database connections need the same small pool of threads.
    """
    return partial(IterativeSemaphore(count).run, in_thread)


class Backoff:
    """Exponential backoff with jitter."""

    def __init__(
        self, random: Random, *, seconds_min: float, seconds_max: float
    ) -> None:
        assert 0 < seconds_min <= seconds_max
        self._random = random
        self._seconds_max = seconds_max
        self._seconds = seconds_min

    def next(self) -> float:
        """Return the next delay in seconds."""
        seconds = self._seconds
        self._seconds = min(2 * seconds, self._seconds_max)
        # Jitter keeps clients that failed together from retrying together.
        return seconds * self._random.uniform(0.5, 1.0)
