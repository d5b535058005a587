"""Streams a session's cart from its shard, adding item names and prices."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace
from twisted.internet import defer

from cartnet.base.errors import ApiError
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.shop.catalogue.cache import STALE_EVENTS_MAX

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.interfaces import IReactorTime

    from cartnet.replication.client.interfaces import Client, WatchHandle
    from cartnet.replication.replica.interfaces import Sink
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.api.router import Router
    from cartnet.shop.carts.results import PricedCart
    from cartnet.shop.catalogue.cache import CatalogueCache
    from cartnet.shop.catalogue.results import Item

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

    def __init__(
        self, router: Router, catalogue: CatalogueCache, clock: IReactorTime
    ) -> None:
        """:param router: finds the shard of a session."""
        self._router = router
        self._catalogue = catalogue
        self._clock = clock
        # A dict serves as an insertion-ordered set.
        self._live: dict[_LiveCart, None] = {}
        self._unlisten: Callable[[], object] | None = None
        # Each item without its stock, to detect the changes that can affect carts.
        self._item_details: dict[str, Item] = {}
        self._revision: int | None = None

    async def watch(self, context: RequestContext) -> WatchResult:
        """Start watching the session's cart and wait for its first event.

        :raises ApiError: ``unauthenticated``; ``forbidden`` for the operator, who has
            no cart; ``unavailable`` if the shard does not respond in time.
        """
        session = context.request.session
        shard = self._router.shard_of(context.request)
        assert session is not None, "a request with a shard has a session"
        live = _LiveCart(self, self._router.price_cart, shard, session)
        self._live[live] = None
        if self._unlisten is None:
            self._unlisten = self._catalogue.listen(self._on_catalogue_change)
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
        if not self._live and self._unlisten is not None:
            self._unlisten()
            self._unlisten = None
            self._revision = None

    def _on_catalogue_change(self) -> None:
        """Resend the carts if an item has changed in anything but its stock."""
        changes = self._catalogue.changes(self._revision, hidden=False)
        self._revision = changes.revision
        if changes.full:
            self._item_details.clear()
        affects_carts = changes.full
        for item in changes.items:
            details = replace(item, stock=0)
            affects_carts |= self._item_details.get(item.id) != details
            self._item_details[item.id] = details
        for removed_id in changes.removed:
            affects_carts |= self._item_details.pop(removed_id, None) is not None
        if affects_carts:
            self.resend()


class _LiveCart:
    """One subscription to a cart.

    :ivar first: fires when the first cart arrives, and fails if the session is invalid.
    """

    def __init__(
        self,
        carts: LiveCarts,
        priced: Callable[[msgspec.Raw], PricedCart],
        shard: Client,
        session: str,
    ) -> None:
        self.first: defer.Deferred[None] = defer.Deferred()
        self._carts = carts
        self._priced = priced
        self._sink: Sink | None = None
        self._cart = msgspec.Raw()
        self._version = -1
        self._sent = b""
        self._stale_events = 0
        self._watch: WatchHandle = shard.watch(
            "watch_cart", dict, self._on_event, session=session, on_end=self._on_error
        )

    def subscribe(self, sink: Sink) -> _LiveCart:
        self._sink = sink
        self.wake()
        return self

    def wake(self) -> None:
        """Send the cart if it differs from the one sent last."""
        if self._sink is None or not self._sink.writable:
            return
        event = _encode(self._priced(self._cart))
        if event != self._sent:
            self._sent = event
            self._sink.send(event)

    def cancel(self) -> None:
        """End the subscription."""
        self._watch.stop()
        self._sink = None
        self._carts.forget(self)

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
        if event.version is None or event.version < self._version:
            return
        self._version = event.version
        self._cart = raw.copy()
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
