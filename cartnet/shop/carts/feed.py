"""The cart feed, which sends a cart to its user's sessions whenever it changes."""

from typing import Final, NamedTuple, override

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.base.limits import FEED_RETRY_SECONDS, FEED_SECONDS_MIN
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import Sink
from cartnet.shop.api.feeds import FeedSubscription, StoreFeed
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.results import CHECKOUT_TAKES, Cart
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.sessions.rules import UNAUTHENTICATED

FEED_SHARE_OF_TIME: Final = 0.05
"""The largest fraction of time that the cart feed spends polling for changes. A slow
poll is therefore followed by a longer pause, of at most a second.
"""


_encode = msgspec.json.Encoder().encode

_KEEP_ALIVE: Final = b"{}"
_KEEP_ALIVE_STALE: Final = b'{"stale":true}'
"""The keep-alive event that is sent while this replica knows no leader."""


class CartChanges(NamedTuple):
    """The cart state of each valid session, and the changed carts by username."""

    states: dict[str, carts.CartState]
    changed: dict[str, Cart]


class _CartSubscription(FeedSubscription):
    """A subscription to one session's cart, with the cart state that was last sent."""

    def __init__(self, feed: CartFeed, sink: Sink, session: str) -> None:
        super().__init__(feed, sink)
        self.session = session
        self.state: carts.CartState | None = None


class CartFeed(StoreFeed[_CartSubscription]):
    """Sends subscribers their carts as this replica applies changes to them.

    Only the last state sent is kept for a subscriber, so a slow one skips intermediate
    versions. Each poll checks all subscribers' carts, because it cannot know which have
    changed. The pause after a poll grows with the poll's duration.
    """

    def subscribe(
        self, session: str, sink: Sink, first: CartChanges
    ) -> FeedSubscription:
        """Start sending a session's cart to ``sink``.

        :param session: The SHA-256 of a session token that this replica has verified.
        :param first: A recent read that may have the session's cart. In a rush, a new
            subscriber would time out and retry if it had to wait for the next poll.
        """
        subscription = _CartSubscription(self, sink, session)
        state = first.states.get(session)
        if state is not None and sink.writable and not self._stopped:
            cart = first.changed[state.username]
            self._send(subscription, state, {state.username: _encode(cart)})
        return self._add(subscription)

    @override
    async def _poll(self) -> float:
        """Send the changed carts, and end the subscriptions whose session has ended."""
        subscriptions = [each for each in self.subscriptions if each.sink.writable]
        started_at = self._clock.seconds()
        try:
            states, changed = await self.read_changes(
                [(each.session, each.state) for each in subscriptions]
            )
        except ApiError:
            self._poller.due = True
            return FEED_RETRY_SECONDS
        events = {user: _encode(cart) for user, cart in changed.items()}
        for subscription in subscriptions:
            if subscription in self._subscriptions and subscription.sink.writable:
                self._send(subscription, states.get(subscription.session), events)
        duration = self._clock.seconds() - started_at
        return min(
            max(FEED_SECONDS_MIN, duration / FEED_SHARE_OF_TIME), FEED_RETRY_SECONDS
        )

    def read_changes(
        self, sent: list[tuple[str, carts.CartState | None]]
    ) -> Deferred[CartChanges]:
        """Read the carts that differ from the states that some sessions last got."""
        sessions = list(dict.fromkeys(session for session, _ in sent))
        now = self._store.now()

        def query(tables: Tables) -> CartChanges:
            states = carts.states(tables, sessions, time_at(tables, now))
            usernames = [
                latest.username
                for session, state in sent
                if (latest := states.get(session)) not in (None, state)
            ]
            tables.load(CartRow, usernames)
            changed = {
                username: replace(
                    carts.read(tables, username), checkout_takes=CHECKOUT_TAKES
                )
                for username in usernames
            }
            return CartChanges(states, changed)

        return self._read(query)

    def _send(
        self,
        subscription: _CartSubscription,
        state: carts.CartState | None,
        events: dict[str, bytes],
    ) -> None:
        if state is None:
            # The session is missing. This replica knew it when the watch began, so
            # replication lag cannot be the cause: the session has ended.
            subscription.cancel()
            subscription.sink.end(UNAUTHENTICATED.to_error())
        elif state != subscription.state:
            subscription.state = state
            subscription.sink.send(events[state.username])

    @override
    def _keep_alive(self) -> None:
        """Send keep-alive events, and poll so that expired sessions are noticed."""
        event = _KEEP_ALIVE_STALE if self._store.leader is None else _KEEP_ALIVE
        for subscription in self.subscriptions:
            if subscription.state is not None and subscription.sink.writable:
                subscription.sink.send(event)
        self._request_poll()
