"""Ends a staff member's watch soon after the session behind it has ended."""

from __future__ import annotations

from typing import TYPE_CHECKING

from twisted.internet.defer import Deferred

from cartnet.base.errors import Refused
from cartnet.base.limits import OPERATOR_WATCH_SECONDS

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine
    from typing import Any

    from twisted.internet.interfaces import IDelayedCall, IReactorTime
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.replication.replica.interfaces import Sink, Subscription


class Guarded:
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
        """:param confirm: Checks the session, and raises ``Refused`` if the watch must
        end.
        """
        self._sink = sink
        self._subscription = subscription
        self._confirm = confirm
        self._clock = clock
        self._logger = logger
        self._over = False
        self._timer: IDelayedCall | None = None
        self._ask_later()

    def wake(self) -> None:
        """Resume sending, now that the sink is writable again."""
        self._subscription.wake()

    def cancel(self) -> None:
        """End the subscription and the periodic check."""
        self._over = True
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        self._subscription.cancel()

    def _ask_later(self) -> None:
        self._timer = self._clock.callLater(OPERATOR_WATCH_SECONDS, self._ask)

    def _ask(self) -> None:
        self._timer = None
        asking = Deferred.fromCoroutine(self._confirm())
        asking.addCallbacks(self._confirmed, self._refused)

    def _confirmed(self, _: None) -> None:
        if not self._over:
            self._ask_later()

    def _refused(self, failure: Failure) -> None:
        refused = failure.value
        if not isinstance(refused, Refused):
            self._logger.failure("a session could not be confirmed", failure)
            refused = Refused("internal", "something broke; the log here says what")
        if not self._over:
            self._sink.end(refused)
