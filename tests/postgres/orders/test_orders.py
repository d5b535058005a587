"""Orders on PostgreSQL stay consistent under concurrent commands."""

from collections import Counter
from functools import partial
from typing import Any

import pytest
from twisted.internet.defer import gatherResults
from twisted.trial.unittest import TestCase

from cartnet.config.shop import Terms
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue.commands import SetStock
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import (
    CancelOrder,
    ConfirmPayment,
    ExpireOrder,
    MarkOrder,
)
from cartnet.shop.orders.results import Order
from tests.postgres.server import Server
from tests.postgres.shop import DatabaseShop, record_round_trips
from tests.postgres.two_processes import concurrently

SHIPPING_AND_TAX = Terms(shipping=500, shipping_free_from=1_000, tax=770)

PREPAYMENT = Terms(payment_seconds=3_600)


class OrderTests(TestCase):
    """Each test has its own database."""

    @pytest.fixture(autouse=True)
    def _database(self, server: Server, engine: str) -> None:
        self.server, self.engine = server, engine

    async def shop(self, terms: Terms = SHIPPING_AND_TAX) -> DatabaseShop:
        """Start another process on this test's database."""
        shop = DatabaseShop(self.engine, terms)
        self.addCleanup(shop.pool.stop)
        await shop.open()
        return shop

    @pytest.mark.standard
    async def test_each_order_has_one_feed_offset(self) -> None:
        """Concurrent orders from several processes get unique numbers and offsets."""
        processes = [await self.shop(), await self.shop()]
        await processes[0].groups["it"].propose(SetStock("A", 1_000))
        shoppers = await concurrently(
            processes[n % 2].new_customer("s1" if n % 3 else "s2") for n in range(50)
        )
        placed = []
        for _ in range(4):
            placed += await concurrently(each.order() for each in shoppers)
        self.assertEqual(len({order.number for order in placed}), 200)
        events = Counter(event.id for event in await processes[0].events())
        self.assertEqual(events, Counter(order.id for order in placed))
        self.assertEqual(await processes[1].stock("A"), 800)

    @pytest.mark.standard
    async def test_checkout_takes_three_round_trips(self) -> None:
        for terms in (SHIPPING_AND_TAX, PREPAYMENT):
            shop = await self.shop(terms)
            shopper = await shop.new_customer()
            await shopper.order()
            await shopper.add()
            begin = BeginCheckout(shopper.session, "key", None, decimals=2)
            self.assertEqual(
                await self.count_round_trips(shopper.store.propose, begin), 3
            )

    @pytest.mark.standard
    async def test_payment_and_shipping_take_two_round_trips(self) -> None:
        shop = await self.shop(PREPAYMENT)
        order = await (await shop.new_customer()).order()
        for command in (
            ConfirmPayment(None, None, order.id, 100, "ref", by="bank"),
            MarkOrder(None, None, order.id, "shipped", "track", by="operator"),
        ):
            trips = await self.count_round_trips(shop.groups["s1"].propose, command)
            self.assertEqual(trips, 2)

    async def count_round_trips(self, function: Any, *arguments: Any) -> int:
        """Call a function, and count its round trips before the backlog is drained."""
        with record_round_trips() as batches:
            self.assertNotIsInstance(await function(*arguments), CommandRejected)
        return len(batches) - 1

    async def test_the_first_of_payment_cancellation_and_expiry_counts(self) -> None:
        """Stock is returned at most once, and a late payment is due for a refund."""
        processes = [await self.shop(PREPAYMENT), await self.shop(PREPAYMENT)]
        shoppers = await concurrently(processes[0].new_customer() for _ in range(30))
        unpaid = await concurrently(each.order(quantity=2) for each in shoppers)
        self.assertEqual({order.status for order in unpaid}, {"unpaid"})
        self.assertEqual(await processes[0].stock("A"), 40)
        for process in processes:
            process.advance_clock(PREPAYMENT.payment_seconds)

        async def end(number: int, way: int) -> Order:
            order, shopper = unpaid[number], shoppers[number]
            ways = (
                ExpireOrder(order.id),
                CancelOrder(shopper.session, None, order.id),
                ConfirmPayment(None, None, order.id, 200, "ref", by="bank"),
            )
            store = processes[(number + way) % 2].groups["s1"]
            answer = await store.propose(ways[(number + way) % 3])
            if isinstance(answer, CommandRejected):
                self.assertEqual(answer.code, "conflict")
            return answer

        await concurrently(end(n, way) for n in range(30) for way in range(3))

        def now(tables: Tables) -> list[Order | None]:
            return [orders.find(tables, None, order.id) for order in unpaid]

        found = await processes[0].groups["s1"].read(now)
        ended = Counter(order.status for order in found if order)
        self.assertEqual(ended.total(), 30)
        self.assertEqual(set(ended), {"placed", "cancelled"})
        self.assertEqual(await processes[0].stock("A"), 100 - 2 * ended["placed"])
        for order in found:
            assert order is not None
            assert order.payment is not None
            due = "due" if order.status == "cancelled" else None
            self.assertEqual(order.payment.refund, due)
        events = Counter(event.id for event in await processes[0].events())
        self.assertEqual(
            events, Counter({order.id: 1 + len(order.changes) for order in found})
        )

    async def test_stock_of_a_cancelled_order_goes_back_once(self) -> None:
        """Concurrent and repeated cancellations restock an order only once."""
        shop = await self.shop()
        order = await (await shop.new_customer()).order("B", 7)
        self.assertEqual(await shop.stock("B"), 93)
        cancel = partial(CancelOrder, None, order=order.id, by="operator")
        store = shop.groups["s1"]
        answers = await gatherResults(
            [store.propose(cancel(key)) for key in ("one", "two", None, None)]
        )
        answers.append(await store.propose(cancel("one")))
        self.assertEqual({each.status for each in answers}, {"cancelled"})
        self.assertEqual({len(each.changes) for each in answers}, {1})
        self.assertEqual(await shop.stock("B"), 100)

    async def test_unpaid_order_expires(self) -> None:
        """Unpaid orders expire once, even if several processes clean up together."""
        processes = [await self.shop(PREPAYMENT), await self.shop(PREPAYMENT)]
        shop = processes[0]
        unpaid = [
            await (await shop.new_customer(name)).order() for name in ("s1", "s2")
        ]
        paid = await (await shop.new_customer()).order()
        payment = ConfirmPayment(None, None, paid.id, 100, "ref", by="bank")
        placed = await shop.groups["s1"].propose(payment)
        self.assertEqual((placed.status, placed.payment.amount), ("placed", 100))
        stores = [each.groups[name] for each in processes for name in ("s1", "s2")]
        await concurrently(store.clean_up() for store in stores)
        self.assertEqual(await shop.stock("A"), 97)
        for process in processes:
            process.advance_clock(PREPAYMENT.payment_seconds)
        await concurrently(store.clean_up() for store in stores)
        self.assertEqual(await shop.stock("A"), 99)
        events = [(event.id, event.status) for event in await shop.events()]
        self.assertEqual(
            sorted(events[:3]), sorted((o.id, "unpaid") for o in (*unpaid, paid))
        )
        self.assertEqual(events[3], (paid.id, "placed"))
        self.assertEqual(
            sorted(events[4:]), sorted((o.id, "cancelled") for o in unpaid)
        )
