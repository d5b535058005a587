"""Delivery to subscribers that fail or hang, and across changes of leader."""

from __future__ import annotations

from typing import Any

import msgspec
from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import DELIVERY_GIVEN_UP_SECONDS, DELIVERY_SECONDS_MAX
from cartnet.shop.machines.inventory_commands import KeepReceivers
from cartnet.shop.notifications.delivery import RETRY_AFTER_SECONDS_MAX, Delivery
from cartnet.shop.notifications.errors import ReceiverGone, Undelivered
from cartnet.shop.orders.feed import Event, OrderFeed
from cartnet.shop.orders.shard_ids import ShardIds
from tests.shop.market import TIMEOUT, Market
from tests.shop.memory import quiet


class Books:
    """A subscriber whose behaviour the test controls.

    :ivar accepted: the cursors of the events that it has accepted.
    :ivar rejection: the reason with which it rejects every event, or None.
    :ivar hangs: whether it never responds.
    :ivar error: an exception that it always raises, even when it is cancelled.
    """

    name = "webhook:books"

    def __init__(self) -> None:
        self.taken: list[str] = []
        self.orders: list[Any] = []
        self.tries = 0
        self.refuses: str | None = None
        self.hangs = False
        self.breaks: Exception | None = None

    async def send(self, event: Event) -> None:
        self.tries += 1
        try:
            if self.hangs:
                await Deferred()
        finally:
            if self.breaks is not None:
                raise self.breaks
        if self.refuses is not None:
            raise Undelivered(self.refuses)
        self.taken.append(event.cursor)
        self.orders.append(msgspec.json.decode(event.order))


class DeliveryTests(SynchronousTestCase):
    """Each event reaches its subscriber in order, and the shop never waits for it."""

    def setUp(self) -> None:
        self.market = Market()
        self.addCleanup(self.market.stop)
        self.session = self.market.log_in("s1", "ann")
        self.books = Books()
        self.given_up: list[tuple[str, str]] = []
        self.delivery = self.begin()
        self.market.run(1)

    def begin(self) -> Delivery:
        """Start a delivery, as a newly elected leader does."""
        market = self.market
        store = market.groups["it"].members["it0"]
        shards = {name: market.clients[name] for name in ("s1", "s2")}
        ids = ShardIds(shards)
        orders = OrderFeed(market.clients["it"], ids, market.clock, TIMEOUT)
        self.addCleanup(orders.stop)
        delivery = Delivery(
            self.books,
            store,
            orders,
            market.seams,
            TIMEOUT,
            quiet(),
            market.broken.append,
            self.note_given_up,
        )
        self.addCleanup(delivery.stop)
        return delivery

    async def note_given_up(self, receiver: str, why: str) -> None:
        self.given_up.append((receiver, why))

    def order(self, count: int = 1) -> None:
        for _ in range(count):
            self.market.order(self.session)

    def expected(self) -> list[str]:
        events = self.market.ask("list_order_events", self.market.operator)["events"]
        return [event["cursor"] for event in events]

    def state(self) -> Any:
        answer = self.market.ask("list_receivers", self.market.operator)
        return answer["receivers"][0]

    def test_in_order(self) -> None:
        self.order(5)
        self.market.run(1)

        self.assertEqual(self.books.taken, self.expected())
        self.assertEqual(len(self.books.taken), 5)
        self.assertEqual(self.state()["waiting"], 0)

    def test_new_receiver(self) -> None:
        self.order(3)
        self.market.run(1)
        self.books = Books()
        self.books.name = "webhook:other"
        self.begin()
        self.market.run(1)
        self.order()
        self.market.run(1)

        self.assertEqual(self.books.taken, self.expected()[3:])

    def test_away(self) -> None:
        """A failing subscriber gets every event later, and delays no order."""
        for trouble in ("refuses", "hangs"):
            setattr(self.books, trouble, "it answers with status 500")
            began = self.market.clock.seconds()
            self.order(3)
            self.assertLess(self.market.clock.seconds() - began, 1)
            self.market.run(2 * DELIVERY_SECONDS_MAX)
            self.assertEqual(self.state()["waiting"], 3)
            self.assertIsNotNone(self.state()["why"])
            setattr(self.books, trouble, None)
            self.market.run(2 * DELIVERY_SECONDS_MAX)

        self.assertEqual(self.books.taken, self.expected())
        self.assertEqual(
            {**self.state(), "name": ""},
            {
                "name": "",
                "waiting": 0,
                "failing_since": None,
                "why": None,
                "stopped": False,
                "blocked": False,
                "deferred": 0,
                "failed": 0,
            },
        )

    def test_given_up(self) -> None:
        """A subscriber is suspended after three days, and can be resumed intact."""
        self.books.refuses = "gone"
        self.order(2)
        self.market.run(1)
        self.market.clock.advance(DELIVERY_GIVEN_UP_SECONDS)
        self.market.run(1)
        self.assertTrue(self.state()["stopped"])
        tries = self.books.tries
        self.books.refuses = None
        self.market.run(600)
        self.assertEqual(self.books.tries, tries)
        self.assertEqual(self.given_up, [("webhook:books", "gone")])

        self.market.ask("resume_receiver", self.market.operator, name="webhook:books")
        self.market.run(2)

        self.assertEqual(self.books.taken, self.expected())

    def test_gone(self) -> None:
        """A subscriber that reports 410 is suspended at once, and keeps its events."""
        self.books.breaks = ReceiverGone("it answers with status 410")
        self.order(2)
        self.market.run(30)
        self.assertEqual(self.books.tries, 1)
        self.assertEqual((self.state()["stopped"], self.state()["waiting"]), (True, 2))
        self.assertEqual(len(self.given_up), 1)

        self.books.breaks = None
        self.market.ask("resume_receiver", self.market.operator, name="webhook:books")
        self.market.run(2)

        self.assertEqual(self.books.taken, self.expected())

    def test_retry_after(self) -> None:
        """The next attempt waits as long as the subscriber asks, but at most a day."""
        for asked, waited in ((1000, 1000), (float("inf"), RETRY_AFTER_SECONDS_MAX)):
            self.books.breaks = Undelivered("busy", retry_after=asked)
            self.order()
            self.market.run(1)
            self.books.breaks, tries = None, self.books.tries
            self.market.clock.advance(waited - 5)
            self.assertEqual(self.books.tries, tries)
            self.market.run(6)
            self.assertEqual(self.books.taken, self.expected())

    def test_leaders_change(self) -> None:
        for hangs in (False, True):
            self.books.hangs = hangs
            self.order(2)
            self.market.run(0.5)
            self.delivery.stop()
            self.books.hangs = False
            self.delivery = self.begin()
        self.market.run(1)

        self.assertEqual(sorted(set(self.books.taken)), sorted(self.expected()))
        self.assertEqual(self.books.taken, self.expected())

    def test_given_up_while_it_connects(self) -> None:
        """A stopped delivery sends nothing more, whatever error its transport raises.

        The same error during a running delivery is only recorded, and does not stop the
        shop.
        """
        self.books.breaks = ConnectionAbortedError("given up")
        self.books.hangs = True
        self.order()
        self.market.run(1)

        self.delivery.stop()

        tries = self.books.tries
        self.books.hangs = False
        self.market.run(60)
        self.assertEqual(self.books.tries, tries)
        self.delivery = self.begin()
        self.market.run(1)
        self.assertEqual(self.state()["why"], "given up")
        self.books.breaks = None
        self.market.run(5)
        self.assertEqual(self.books.taken, self.expected())

    def test_inventory_away(self) -> None:
        member = self.market.groups["it"].members["it0"]
        self.order()
        member.reads_refused = Refused("unavailable", "no majority")
        self.market.run(5)
        member.reads_refused = None
        self.order()
        self.market.run(3)

        self.assertEqual(self.books.taken, self.expected())


class FirstOrdersTests(SynchronousTestCase):
    """A configured subscriber gets the orders placed before its delivery starts."""

    def waiting(self, market: Market) -> dict[str, int]:
        receivers = market.ask("list_receivers", market.operator)["receivers"]
        return {each["name"]: each["waiting"] for each in receivers}

    def test_registered_before_the_shop_opens(self) -> None:
        """The log registers a subscriber before it gives the inventory its id."""
        market = Market(receivers=("webhook:books",))
        self.addCleanup(market.stop)

        log = b"".join(market.groups["it"].entries)
        self.assertLess(log.index(b'"note_receiver"'), log.index(b'"found"'))
        self.assertEqual(self.waiting(market), {"webhook:books": 0})

    def test_registered_before_the_first_event(self) -> None:
        """A missing subscriber is registered before the first event is added."""
        market = Market(receivers=("webhook:books",))
        self.addCleanup(market.stop)
        inventory = market.groups["it"]
        inventory.members["it0"].propose(KeepReceivers(()))
        inventory.version = versions.V7 - 1
        inventory.elect("it0")
        self.assertEqual(self.waiting(market), {})

        market.order(market.log_in("s1", "ann"))
        market.run(1)

        self.assertEqual(self.waiting(market), {"webhook:books": 1})
