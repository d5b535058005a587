"""The cart feed, which sends a cart to its user's sessions whenever it changes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.limits import FEED_RETRY_SECONDS, FEED_SECONDS_MIN
from cartnet.base.timeouts import with_timeout
from cartnet.replication.objects.group import time_at
from cartnet.shop.accounts.rules import UNAUTHENTICATED
from cartnet.shop.api.capabilities import checkout_arguments
from cartnet.shop.api.poller import FeedSubscription, Subscribers
from cartnet.shop.carts import rules as carts

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.defer import Deferred
    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables
    from cartnet.replication.replica.interfaces import Sink
    from cartnet.shop.carts.results import Cart

FEED_SHARE_OF_TIME: Final = 0.2
"""The largest share of time spent polling a feed that serves many users. A slow poll is
followed by a longer pause.
"""


_encode = msgspec.json.Encoder().encode

_KEPT_ALIVE: Final = b"{}"
_KEPT_ALIVE_STALE: Final = b'{"stale":true}'
"""Keep-alive events. The stale one is sent while this replica knows no leader."""


class _Watcher(FeedSubscription):
    """A subscription to one session's cart, with the cart state that was last sent."""

    def __init__(
        self, audience: Subscribers[_Watcher], sink: Sink, session: str
    ) -> None:
        super().__init__(audience, sink)
        self.session = session
        self.state: carts.CartState | None = None


class CartFeed:
    """Sends subscribers their carts as this replica applies changes to them.

    Only the last state sent is kept for a subscriber, so a slow one skips intermediate
    versions. Each poll checks all subscribers' carts, because it cannot know which have
    changed. The pause after a poll grows with the poll's duration.

    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        clock: IReactorTime,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
    ) -> None:
        self._store = store
        self._clock = clock
        self._request_timeout = request_timeout
        self._takes: tuple[str, ...] = ()
        self._audience: Subscribers[_Watcher] = Subscribers(
            clock, self._send_changes, self._keep_alive, logger, on_fatal_error
        )

    def subscribe(self, session: str, sink: Sink) -> FeedSubscription:
        """Start sending a session's cart to ``sink``.

        :param session: The SHA-256 of a session token that this replica has verified.
        """
        return self._audience.join(_Watcher(self._audience, sink, session))

    def applied(self) -> None:
        """Something has been applied, which may have changed any cart."""
        self._audience.wake()

    def stop(self) -> None:
        """Forget all watchers; nothing is sent any more."""
        self._audience.stop()

    # --- Rounds ----------------------------------------------------------------------

    async def _send_changes(self) -> float:
        """Send changed carts to writable subscribers, and end those whose session is
        over.
        """
        takes = checkout_arguments(self._store.version)
        if takes != self._takes:
            # An upgrade has changed `checkout_takes`, so send every cart again.
            self._takes = takes
            for watcher in self._audience:
                watcher.state = None
        watchers = [each for each in self._audience if each.sink.writable]
        began = self._clock.seconds()
        try:
            states, lacking = await self._read(watchers)
        except ApiError:
            self._audience.poller.due = True
            return FEED_RETRY_SECONDS
        events = {user: _encode(cart) for user, cart in lacking.items()}
        for watcher in watchers:
            if watcher in self._audience and watcher.sink.writable:
                self._send(watcher, states.get(watcher.session), events)
        took = self._clock.seconds() - began
        return min(max(FEED_SECONDS_MIN, took / FEED_SHARE_OF_TIME), FEED_RETRY_SECONDS)

    def _read(
        self, watchers: list[_Watcher]
    ) -> Deferred[tuple[dict[str, carts.CartState], dict[str, Cart]]]:
        """Read each session's cart state, and the changed carts by username."""
        had = [(watcher.session, watcher.state) for watcher in watchers]
        sessions = list(dict.fromkeys(session for session, _ in had))
        now = self._store.now()
        takes = self._takes

        def query(
            tables: Tables,
        ) -> tuple[dict[str, carts.CartState], dict[str, Cart]]:
            states = carts.states(tables, sessions, time_at(tables, now))
            lacking: dict[str, Cart] = {}
            for session, state in had:
                latest = states.get(session)
                if latest not in (None, state) and latest.username not in lacking:
                    cart = carts.read(tables, latest.username)
                    lacking[latest.username] = replace(cart, checkout_takes=takes)
            return states, lacking

        reading = self._store.read(query, stale=True)
        return with_timeout(self._clock, self._request_timeout, reading, _unread)

    def _send(
        self, watcher: _Watcher, state: carts.CartState | None, events: dict[str, bytes]
    ) -> None:
        if state is None:
            # This replica knew the session when the watch began, so the session has
            # ended. Replication lag cannot explain its absence.
            watcher.cancel()
            watcher.sink.end(UNAUTHENTICATED.to_error())
        elif state != watcher.state:
            watcher.state = state
            watcher.sink.send(events[state.username])

    # --- Keeping watchers company ----------------------------------------------------

    def _keep_alive(self) -> None:
        """Send keep-alive events, and poll so that expired sessions are noticed."""
        event = _KEPT_ALIVE_STALE if self._store.leader is None else _KEPT_ALIVE
        for watcher in self._audience:
            if watcher.state is not None and watcher.sink.writable:
                watcher.sink.send(event)
        self._audience.wake()


def _unread() -> ApiError:
    return ApiError("unavailable", "not read in time")
