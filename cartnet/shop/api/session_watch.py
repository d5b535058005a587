"""Ends a staff member's subscription soon after their login session has ended."""

from collections.abc import Callable, Coroutine
from typing import Any, Final

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.replication.replica.interfaces import Sink, Subscription

OPERATOR_WATCH_SECONDS: Final = 5.0
"""The interval at which a staff member's subscription checks that their session is
still valid. The subscription ends when the session does.
"""


class SessionCheckedSubscription:
    """Wraps a subscription, and checks its session periodically.

    Polling is necessary because only the process that handled a logout knows about it,
    and nothing announces that a session has expired.
    """

    def __init__(
        self,
        sink: Sink,
        subscription: Subscription,
        confirm: Callable[[], Coroutine[Deferred[Any], Any, None]],
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        """:param confirm: Checks the session, and raises ``ApiError`` if the
        subscription must end.
        """
        self._sink = sink
        self._subscription = subscription
        self._confirm = confirm
        self._clock = clock
        self._logger = logger
        self._is_cancelled = False
        self._timer: IDelayedCall | None = None
        self._schedule_check()

    def wake(self) -> None:
        """Resume sending, now that the subscriber's connection is writable again."""
        self._subscription.wake()

    def cancel(self) -> None:
        """End the subscription and the periodic check."""
        self._is_cancelled = True
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        self._subscription.cancel()

    def _schedule_check(self) -> None:
        self._timer = self._clock.callLater(OPERATOR_WATCH_SECONDS, self._check)

    def _check(self) -> None:
        self._timer = None
        check = Deferred.fromCoroutine(self._confirm())
        check.addCallbacks(self._on_confirmed, self._on_check_failed)

    def _on_confirmed(self, _: None) -> None:
        if not self._is_cancelled:
            self._schedule_check()

    def _on_check_failed(self, failure: Failure) -> None:
        error = failure.value
        if not isinstance(error, ApiError):
            self._logger.failure(
                "unexpected error while checking that a subscriber's session is valid",
                failure,
            )
            error = ApiError(
                "internal", "an internal error occurred: see the server's log"
            )
        if not self._is_cancelled:
            self._sink.end(error)
