from typing import Any

import msgspec
from twisted.internet.defer import Deferred
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.replication.replica.interfaces import Subscription, WatchResult
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.pricing.cart_pricer import FETCH_SECONDS_MAX
from cartnet.web.definitions import WATCH_CART
from cartnet.web.websocket.live_carts import LiveCarts
from tests.replication.client.scripted import error, ok
from tests.shop.api.balancer_fixture import (
    ITEMS,
    REQUEST_TIMEOUT,
    BalancerFixture,
    FakeCaller,
    request_for,
)

CART: dict[str, Any] = {
    "version": 3,
    "items": [{"item": "A", "quantity": 2}, {"item": "Z", "quantity": 1}],
    "pending": None,
}
PRICED = {
    "version": 3,
    "items": [
        {"item": "A", "name": "Apple", "quantity": 2, "price": 100},
        {"item": "Z", "name": None, "quantity": 1, "price": None},
    ],
    "total": 200,
    "pending": None,
}


class Browser:
    """A fake sink that records a cart watch's events."""

    def __init__(self) -> None:
        self.writable = True
        self.events: list[Any] = []
        self.ended: list[str] = []
        self.subscription: Subscription | None = None

    def send(self, event: bytes) -> None:
        assert not self.ended
        self.events.append(msgspec.json.decode(event))

    def end(self, error: ApiError) -> None:
        self.ended.append(error.code)

    @property
    def versions(self) -> list[int]:
        return [event["version"] for event in self.events]


class CartsTests(SynchronousTestCase):
    """Live carts, with a scripted shard."""

    def setUp(self) -> None:
        self.fixture = BalancerFixture()
        self.clock = self.fixture.world.clock
        self.shard = self.fixture.shard
        self.shard.answer = lambda request: ok()
        self.carts = LiveCarts(self.fixture.router, self.fixture.environment.clock)
        self.fixture.fill_catalogue()

    def tearDown(self) -> None:
        self.carts.stop()
        self.fixture.stop()
        self.clock.run_for(0.1)
        self.assertEqual(self.clock.getDelayedCalls(), ())

    def begin(self, session: str | None = "s1.token") -> Deferred[WatchResult]:
        request = request_for("watch_cart", session=session)
        deadline = self.clock.seconds() + REQUEST_TIMEOUT
        context = RequestContext(request, FakeCaller(), WATCH_CART, None, deadline)
        return Deferred.fromCoroutine(self.carts.watch(context))

    def watch(self, cart: dict[str, Any] = CART) -> Browser:
        """Start a watch, and subscribe once the first cart arrives."""
        browser = Browser()

        def subscribe(watching: WatchResult) -> None:
            browser.subscription = watching.subscribe(browser)

        started = self.begin().addCallback(subscribe)
        self.clock.run_for(0.1)
        self.assertNoResult(started)
        self.push(**cart)
        self.successResultOf(started)
        return browser

    def push(self, **event: Any) -> None:
        self.shard.push(**event)
        self.clock.run_for(0.1)

    def error_code(self, started: Deferred[WatchResult]) -> str:
        failure: Failure = self.failureResultOf(started, ApiError)
        assert isinstance(failure.value, ApiError)
        return failure.value.code

    def test_cart_has_names_and_prices(self) -> None:
        """The cart and each change to it are sent with names, prices and the total."""
        browser = self.watch()
        self.push(**{**CART, "version": 4, "items": [], "pending": "o1"})

        empty = {"version": 4, "items": [], "total": 0, "pending": "o1"}
        self.assertEqual(browser.events, [PRICED, empty])
        (request,) = self.shard.requests
        self.assertEqual(
            (request["call"], request["session"]), ("watch_cart", "s1.token")
        )

    def test_older_version_is_not_sent(self) -> None:
        """An older cart version from a lagging replica is not sent."""
        browser = self.watch()

        self.push(**{**CART, "version": 2})
        self.push(**{**CART, "version": 4})

        self.assertEqual(browser.versions, [3, 4])

    def test_keepalive(self) -> None:
        """A keepalive or an unchanged cart produces no event."""
        browser = self.watch()

        self.push()
        self.push(**CART)

        self.assertEqual(browser.versions, [3])

    def test_stale_replica_is_replaced(self) -> None:
        """After repeated stale events, the watch switches to another replica."""
        self.watch()

        self.push(stale=True)
        self.push(stale=True)

        self.clock.run_for(1)
        self.assertEqual(self.shard.calls, ["watch_cart", "cancel", "watch_cart"])

    def test_price_changes(self) -> None:
        """A new price or name resends the cart, but a stock change does not."""
        browser = self.watch()
        inventory = self.fixture.inventory

        for revision, change in enumerate(
            ({"stock": 1}, {"price": 110}, {"stock": 2}, {"name": "Red"}), 6
        ):
            item = {**ITEMS[0], "price": 110 if revision > 6 else 100, **change}
            inventory.push(revision=revision, full=False, items=[item], removed=[])
            self.clock.run_for(0.1)
        inventory.push(revision=20, full=False, items=[], removed=["A", "B"])
        self.clock.run_for(0.1)

        lines = [
            (e["items"][0]["name"], e["items"][0]["price"]) for e in browser.events
        ]
        self.assertEqual(
            lines, [("Apple", 100), ("Apple", 110), ("Red", 110), (None, None)]
        )

    def test_tax_changes(self) -> None:
        """The total follows the tax that the settings and the items add to prices."""
        browser = self.watch()
        settings = self.fixture.settings
        settings.listen(self.carts.resend)

        settings.advance(b'{"version": 1, "prices_include_tax": false, "tax": "10"}')
        for revision, change in enumerate(({"stock": 1}, {"tax": "5"}), 6):
            items = [{**ITEMS[0], **change}]
            self.fixture.inventory.push(
                revision=revision, full=False, items=items, removed=[]
            )
            self.clock.run_for(0.1)

        self.assertEqual([event["total"] for event in browser.events], [200, 220, 210])

    def test_while_the_inventory_is_out(self) -> None:
        """While the inventory is down, carts use the last known prices (L5)."""
        self.fixture.inventory.crash()
        self.clock.run_for(1)

        browser = self.watch()

        self.assertEqual(browser.events, [PRICED])

    def test_large_catalogue(self) -> None:
        """A cart waits for its uncached items, and follows them through a reload."""
        inventory = self.fixture.inventory

        def reload(revision: int, price: int) -> None:
            items = [{**ITEMS[0], "price": price}]
            inventory.answer = lambda request: ok(revision=revision, items=items)
            inventory.push(
                revision=revision, full=False, items=[], removed=[], reload=True
            )
            self.clock.run_for(0.1)

        reload(6, 100)
        browser = self.watch()
        reload(7, 100)
        reload(8, 120)

        self.assertEqual(browser.events[0], PRICED)
        self.assertEqual([event["total"] for event in browser.events], [200, 240])

    def test_items_that_cannot_be_fetched(self) -> None:
        """The cart is sent as stale, and again when the prices have arrived."""
        inventory = self.fixture.inventory
        inventory.answer = lambda request: error("unavailable")
        inventory.push(revision=6, full=False, items=[], removed=[], reload=True)
        browser = self.watch()
        self.clock.run_for(FETCH_SECONDS_MAX)
        inventory.answer = lambda request: ok(revision=6, items=ITEMS)
        self.clock.run_for(2)

        unpriced, priced = browser.events
        self.assertEqual((unpriced["total"], unpriced["stale"]), (0, True))
        self.assertEqual(priced, PRICED)

    def test_failover(self) -> None:
        """A failover of the shard produces no event of its own."""
        browser = self.watch()

        self.shard.crash()
        self.clock.run_for(1)
        self.shard.start()
        self.clock.run_for(2)
        self.push(**CART)
        self.push(**{**CART, "version": 4})

        self.assertEqual((browser.versions, browser.ended), ([3, 4], []))

    def test_slow_browser(self) -> None:
        """A slow browser gets only the latest cart, once."""
        browser = self.watch()
        browser.writable = False
        for version in range(4, 9):
            self.push(**{**CART, "version": version})

        browser.writable = True
        assert browser.subscription is not None
        browser.subscription.wake()
        browser.subscription.wake()

        self.assertEqual(browser.versions, [3, 8])

    def test_end_of_the_session(self) -> None:
        """The watch ends with ``unauthenticated`` when its session ends."""
        browser = self.watch()
        request_id = self.shard.requests[-1]["id"]
        self.shard.connections[-1].reply(request_id, error("unauthenticated"))
        self.clock.run_for(5)

        self.assertEqual(browser.ended, ["unauthenticated"])
        self.assertEqual(self.shard.calls, ["watch_cart"])

    def test_without_a_session(self) -> None:
        """A missing or non-shard session is rejected without contacting the shard."""
        for session, code in (
            (None, "unauthenticated"),
            ("s9.token", "unauthenticated"),
            ("it.token", "forbidden"),
        ):
            self.assertEqual(self.error_code(self.begin(session)), code)
        self.assertEqual(self.shard.requests, [])

    def test_unknown_session(self) -> None:
        """A session that the shard does not know is rejected."""
        self.shard.answer = lambda request: error("unauthenticated")
        started = self.begin()
        self.clock.run_for(0.2)

        self.assertEqual(self.error_code(started), "unauthenticated")

    def test_unresponsive_shard(self) -> None:
        """If the shard does not respond in time, the watch fails and is not retried."""
        self.shard.hangs = True
        started = self.begin()
        self.clock.run_for(REQUEST_TIMEOUT + 0.1)
        self.assertEqual(self.error_code(started), "unavailable")

        self.shard.hangs = False
        self.clock.run_for(10)

        self.assertEqual(self.shard.calls.count("watch_cart"), 1)

    def test_watch_without_subscriber_is_cancelled(self) -> None:
        """A watch that gets no subscriber is cancelled automatically."""
        started = self.begin()
        self.clock.run_for(0.1)

        self.push(**CART)

        self.successResultOf(started)
        self.assertEqual(self.shard.calls, ["watch_cart", "cancel"])

    def test_cancel(self) -> None:
        """Cancelling stops the events and cancels the watch at the shard."""
        browser = self.watch()

        assert browser.subscription is not None
        browser.subscription.cancel()
        self.clock.run_for(0.1)
        self.push(**{**CART, "version": 4})

        self.assertEqual(browser.versions, [3])
        self.assertEqual(self.shard.calls, ["watch_cart", "cancel"])
