"""Streams a session's cart from its shard, adding item names and prices."""

from collections.abc import Iterable

import msgspec
from twisted.internet import defer
from twisted.internet.interfaces import IDelayedCall, IReactorTime

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client, WatchHandle
from cartnet.replication.replica.interfaces import Sink, WatchResult
from cartnet.shop.api.feeds import STALE_EVENTS_MAX
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.assembly.router import Router
from cartnet.shop.carts.calls import WATCH_CART
from cartnet.shop.catalogue.cache_tracker import Interest
from cartnet.shop.pricing.cart_pricer import FETCH_SECONDS_MAX
from cartnet.shop.pricing.cart_prices import ShardCart, decode_cart

_encode = msgspec.json.Encoder().encode


class _CartEventHeader(msgspec.Struct):
    """The header of a shard's cart event. An event without a version has no cart."""

    version: int | None = None
    stale: bool = False


_decode = msgspec.json.Decoder(_CartEventHeader).decode


class LiveCarts:
    """Manages the cart subscriptions of one web server.

    While the inventory group is down, the subscriptions keep working with the last
    known item names and prices (guarantee L5).
    """

    def __init__(self, router: Router, clock: IReactorTime) -> None:
        """:param router: finds the shard of a session, and prices carts."""
        self._router = router
        self._clock = clock
        # A dict serves as an insertion-ordered set.
        self._live: dict[_LiveCart, None] = {}

    async def watch(self, context: RequestContext) -> WatchResult:
        """Start watching the session's cart and wait for its first event.

        :raises ApiError: ``unauthenticated``; ``forbidden`` for the operator, who has
            no cart; ``unavailable`` if the shard does not respond in time.
        """
        session = context.request.session
        shard = await self._router.find_shard(context)
        assert session is not None, "a request with a shard has a session"
        live = _LiveCart(self, self._router, self._clock, shard, session)
        self._live[live] = None
        seconds = max(0.0, context.deadline - self._clock.seconds())
        try:
            await live.first.addTimeout(seconds, self._clock)
        except defer.TimeoutError:
            live.cancel()
            raise ApiError(
                "unavailable", "the cart is temporarily unavailable"
            ) from None
        except BaseException:
            live.cancel()
            raise
        # If the client is still connected, it subscribes before this timer fires.
        self._clock.callLater(0, live.cancel_if_unsubscribed)
        return WatchResult(live.subscribe)

    def stop(self) -> None:
        """Cancel all subscriptions."""
        for live in list(self._live):
            live.cancel()

    def resend(self) -> None:
        """Price all carts again, and send those that have changed."""
        for live in list(self._live):
            live.wake()

    def forget(self, live: _LiveCart) -> None:
        self._live.pop(live, None)


class _LiveCart:
    """One subscription to a cart.

    :ivar first: fires when the first cart arrives, and fails if the session is invalid.
    """

    def __init__(
        self,
        carts: LiveCarts,
        router: Router,
        clock: IReactorTime,
        shard: Client,
        session: str,
    ) -> None:
        self.first: defer.Deferred[None] = defer.Deferred()
        self._carts = carts
        self._router = router
        self._tracker = router.tracker
        self._clock = clock
        self._sink: Sink | None = None
        self._cart = ShardCart(-1, (), None)
        self._interest = Interest((), self._on_items_change)
        # Limits the wait for the cart's items. It stays set after it has fired.
        self._fetch_timer: IDelayedCall | None = None
        self._sent = b""
        self._stale_events = 0
        self._watch: WatchHandle = shard.watch(
            WATCH_CART.name,
            dict,
            self._on_event,
            session=session,
            on_end=self._on_error,
        )

    def subscribe(self, sink: Sink) -> _LiveCart:
        self._sink = sink
        self.wake()
        return self

    def wake(self) -> None:
        """Send the cart if it differs from the one sent last.

        If some of its items are still being fetched, wait for them. When that takes too
        long, send the cart with the last known prices, marked as stale.
        """
        if self._sink is None or not self._sink.writable:
            return
        stale = not self._tracker.is_current(self._interest)
        if not stale:
            self._cancel_fetch_timer()
        elif self._fetch_timer is None:
            self._fetch_timer = self._clock.callLater(FETCH_SECONDS_MAX, self.wake)
        if self._fetch_timer is not None and self._fetch_timer.active():
            return
        items = self._tracker.values
        event = _encode(self._router.pricer.price(self._cart, items, stale=stale))
        if event != self._sent:
            self._sent = event
            self._sink.send(event)

    def cancel(self) -> None:
        """End the subscription."""
        self._watch.stop()
        self._sink = None
        self._track(())
        self._cancel_fetch_timer()
        self._carts.forget(self)

    def _track(self, ids: Iterable[str]) -> None:
        previous = self._interest
        self._interest = Interest(ids, self._on_items_change, ignore_stock=True)
        # Add the new interest before removing the old one, so that the tracker keeps
        # its data for the items that are still in the cart.
        self._tracker.add(self._interest)
        self._tracker.remove(previous)

    def _on_items_change(self, _: object) -> None:
        self.wake()

    def _cancel_fetch_timer(self) -> None:
        timer, self._fetch_timer = self._fetch_timer, None
        if timer is not None and timer.active():
            timer.cancel()

    def cancel_if_unsubscribed(self) -> None:
        """Stop following the cart if the client left before its subscription began."""
        if self._sink is None:
            self.cancel()

    def _on_event(self, raw: msgspec.Raw) -> None:
        event = _decode(raw)
        self._stale_events = self._stale_events + 1 if event.stale else 0
        if self._stale_events >= STALE_EVENTS_MAX:
            # This replica may be partitioned from its group, so switch to another.
            self._stale_events = 0
            self._watch.fail_over()
        # A replica may lag, so never go back to an older version of the cart.
        if event.version is None or event.version < self._cart.version:
            return
        self._cart = decode_cart(raw)
        self._track(self._cart.item_ids)
        if not self.first.called:
            self.first.callback(None)
        self.wake()

    def _on_error(self, error: ApiError) -> None:
        sink = self._sink
        self.cancel()
        if not self.first.called:
            self.first.errback(error)
        elif sink is not None:
            sink.end(error)
