"""Delivery to subscribers that fail or hang, and across changes of leader."""

from collections.abc import Callable
from typing import Any
from unittest import mock

import msgspec
import pytest
from twisted.internet.defer import Deferred, maybeDeferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.shop.notifications import delivery as deliveries
from cartnet.shop.notifications.delivery import (
    DELIVERY_BATCH_SECONDS,
    DELIVERY_SECONDS_MAX,
    DELIVERY_SUSPEND_SECONDS,
    RETRY_AFTER_SECONDS_MAX,
    SubscriberDelivery,
)
from cartnet.shop.notifications.errors import SubscriberGone, Undelivered
from cartnet.shop.notifications.subscriber_list import SubscriberList
from cartnet.shop.orders.feed import FeedEvent, OrderFeed
from cartnet.shop.orders.shard_ids import ShardIds
from tests.shop.market import TIMEOUT, Market

pytestmark = pytest.mark.standard


class FakeSubscriber:
    """A subscriber whose behaviour the test controls.

    :ivar accepted: the cursors of the events that it has accepted.
    :ivar rejection: the reason with which it rejects every event, or None.
    :ivar hangs: whether it never responds.
    :ivar before_accepting: called with the number of events that it has accepted.
    :ivar error: an exception that it always raises, even when it is cancelled.
    """

    name = "webhook:books"

    def __init__(self) -> None:
        self.accepted: list[str] = []
        self.orders: list[Any] = []
        self.tries = 0
        self.rejection: str | None = None
        self.hangs = False
        self.error: Exception | None = None
        self.before_accepting: Callable[[int], Any] = lambda count: None

    async def send(self, event: FeedEvent) -> None:
        self.tries += 1
        try:
            if self.hangs:
                await Deferred()
        finally:
            if self.error is not None:
                raise self.error
        if self.rejection is not None:
            raise Undelivered(self.rejection)
        await maybeDeferred(self.before_accepting, len(self.accepted))
        self.accepted.append(event.cursor)
        self.orders.append(msgspec.json.decode(event.order))


class DeliveryTests(SynchronousTestCase):
    """Each event reaches its subscriber in order, and the shop never waits for it."""

    def setUp(self) -> None:
        self.market = Market()
        self.addCleanup(self.market.stop)
        self.session = self.market.log_in("s1", "ann")
        self.subscriber = FakeSubscriber()
        self.delivery = self.start_delivery()
        self.market.run(1)

    def start_delivery(self, log: list[Any] | None = None) -> SubscriberDelivery:
        """Start a delivery, as a newly elected leader does."""
        market = self.market
        shards = {name: market.clients[name] for name in ("s1", "s2")}
        ids = ShardIds(shards)
        orders = OrderFeed(market.clients["it"], ids, market.clock, TIMEOUT)
        self.addCleanup(orders.stop)
        delivery = SubscriberDelivery(market.job_context(log), self.subscriber, orders)
        self.addCleanup(delivery.stop)
        return delivery

    def order(self, count: int = 1) -> None:
        for _ in range(count):
            self.market.order(self.session)

    def expected(self) -> list[str]:
        events = self.market.ask("list_order_events", self.market.operator)["events"]
        return [event["cursor"] for event in events]

    def state(self) -> Any:
        answer = self.market.ask("list_receivers", self.market.operator)
        return answer["receivers"][0]

    def test_events_arrive_in_feed_order(self) -> None:
        self.order(5)
        self.market.run(1)

        self.assertEqual(self.subscriber.accepted, self.expected())
        self.assertEqual(len(self.subscriber.accepted), 5)
        self.assertEqual(self.state()["waiting"], 0)

    def test_delivery_may_start_before_the_feed_has_an_id(self) -> None:
        self.delivery.stop()
        log: list[Any] = []
        with mock.patch.object(deliveries, "group_id", return_value=None):
            self.start_delivery(log)
            self.market.run(1)

        self.order()
        self.market.run(2)

        self.assertEqual(self.subscriber.accepted, self.expected())
        self.assertEqual(log, [])

    def deliver_backlog(self, count: int) -> list[int]:
        """Start a delivery that is behind, and return the offsets that it records."""
        self.delivery.stop()
        self.order(count)
        self.market.run(1)
        log = self.market.groups["it"].entries
        first = len(log)
        self.delivery = self.start_delivery()
        self.market.run(5)
        commands = [msgspec.json.decode(entry)[1] for entry in log[first:]]
        return [each["place"] for each in commands if each["do"] == "note_receiver"]

    def test_new_leader_repeats_only_the_unrecorded_batch(self) -> None:
        self.patch(deliveries, "WEBHOOK_BATCH_EVENTS_MAX", 4)
        self.subscriber.before_accepting = lambda count: count == 11 and Deferred()
        self.assertEqual(self.deliver_backlog(13), [4, 8])

        self.subscriber.before_accepting = lambda count: None
        self.assertEqual(self.deliver_backlog(0), [12, 13])
        expected = self.expected()
        self.assertEqual(self.subscriber.accepted, expected[:11] + expected[8:])

    def test_slow_subscriber_has_small_batches(self) -> None:
        clock: Any = self.market.clock
        seconds = 0.6 * DELIVERY_BATCH_SECONDS
        self.subscriber.before_accepting = lambda count: pause(clock, seconds)
        self.assertEqual(self.deliver_backlog(5), [2, 4, 5])

    def test_failure_and_recovery_are_recorded_at_once(self) -> None:
        def fail_once(count: int) -> None:
            if self.subscriber.tries == 3:
                raise Undelivered("busy")

        self.patch(deliveries, "DELIVERY_BATCH_SECONDS", 60)
        self.subscriber.before_accepting = fail_once
        self.assertEqual(self.deliver_backlog(6), [2, 3, 6])
        self.assertEqual(self.subscriber.accepted, self.expected())

    def test_new_subscriber_gets_no_earlier_events(self) -> None:
        self.order(3)
        self.market.run(1)
        self.subscriber = FakeSubscriber()
        self.subscriber.name = "webhook:other"
        self.start_delivery()
        self.market.run(1)
        self.order()
        self.market.run(1)

        self.assertEqual(self.subscriber.accepted, self.expected()[3:])

    def test_failing_subscriber_catches_up(self) -> None:
        """A failing subscriber gets every event later, and delays no order."""
        for trouble in ("rejection", "hangs"):
            setattr(self.subscriber, trouble, "it answers with status 500")
            began = self.market.clock.seconds()
            self.order(3)
            self.assertLess(self.market.clock.seconds() - began, 1)
            self.market.run(2 * DELIVERY_SECONDS_MAX)
            self.assertEqual(self.state()["waiting"], 3)
            self.assertIsNotNone(self.state()["why"])
            setattr(self.subscriber, trouble, None)
            self.market.run(2 * DELIVERY_SECONDS_MAX)

        self.assertEqual(self.subscriber.accepted, self.expected())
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

    def test_suspended_after_three_days(self) -> None:
        """A subscriber is suspended after three days, and can be resumed intact."""
        self.subscriber.rejection = "gone"
        self.order(2)
        self.market.run(1)
        self.market.clock.advance(DELIVERY_SUSPEND_SECONDS)
        self.market.run(1)
        self.assertTrue(self.state()["stopped"])
        tries = self.subscriber.tries
        self.subscriber.rejection = None
        self.market.run(600)
        self.assertEqual(self.subscriber.tries, tries)

        self.market.ask("resume_receiver", self.market.operator, name="webhook:books")
        self.market.run(2)

        self.assertEqual(self.subscriber.accepted, self.expected())

    def test_gone_subscriber_is_suspended(self) -> None:
        """A subscriber that reports 410 is suspended at once, and keeps its events."""
        self.subscriber.error = SubscriberGone("it answers with status 410")
        self.order(2)
        self.market.run(30)
        self.assertEqual(self.subscriber.tries, 1)
        self.assertEqual((self.state()["stopped"], self.state()["waiting"]), (True, 2))

        self.subscriber.error = None
        self.market.ask("resume_receiver", self.market.operator, name="webhook:books")
        self.market.run(2)

        self.assertEqual(self.subscriber.accepted, self.expected())

    def test_retry_after(self) -> None:
        """The next attempt waits as long as the subscriber asks, but at most a day."""
        for requested, waited in (
            (1000, 1000),
            (float("inf"), RETRY_AFTER_SECONDS_MAX),
        ):
            self.subscriber.error = Undelivered("busy", retry_after=requested)
            self.order()
            self.market.run(1)
            self.subscriber.error, tries = None, self.subscriber.tries
            self.market.clock.advance(waited - 5)
            self.assertEqual(self.subscriber.tries, tries)
            self.market.run(6)
            self.assertEqual(self.subscriber.accepted, self.expected())

    def test_new_leader_continues_the_delivery(self) -> None:
        for hangs in (False, True):
            self.subscriber.hangs = hangs
            self.order(2)
            self.market.run(0.5)
            self.delivery.stop()
            self.subscriber.hangs = False
            self.delivery = self.start_delivery()
        self.market.run(1)

        self.assertEqual(sorted(set(self.subscriber.accepted)), sorted(self.expected()))
        self.assertEqual(self.subscriber.accepted, self.expected())

    def test_stopped_while_connecting(self) -> None:
        """A stopped delivery sends nothing more, whatever error its transport raises.

        The same error during a running delivery is only recorded, and does not stop the
        shop.
        """
        self.subscriber.error = ConnectionAbortedError("given up")
        self.subscriber.hangs = True
        self.order()
        self.market.run(1)

        self.delivery.stop()

        tries = self.subscriber.tries
        self.subscriber.hangs = False
        self.market.run(60)
        self.assertEqual(self.subscriber.tries, tries)
        self.delivery = self.start_delivery()
        self.market.run(1)
        self.assertEqual(self.state()["why"], "given up")
        self.subscriber.error = None
        self.market.run(5)
        self.assertEqual(self.subscriber.accepted, self.expected())

    def test_inventory_outage_loses_no_event(self) -> None:
        member = self.market.groups["it"].members["it0"]
        self.order()
        member.read_error = ApiError("unavailable", "no majority")
        self.market.run(5)
        member.read_error = None
        self.order()
        self.market.run(3)

        self.assertEqual(self.subscriber.accepted, self.expected())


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
        with mock.patch.object(SubscriberList, "sync_with_configuration"):
            market = Market(receivers=("webhook:books",))
        self.addCleanup(market.stop)
        self.assertEqual(self.waiting(market), {})

        market.order(market.log_in("s1", "ann"))
        market.run(1)

        self.assertEqual(self.waiting(market), {"webhook:books": 1})
