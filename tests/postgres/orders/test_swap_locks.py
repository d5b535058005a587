"""Swaps, exchanges and their restocks lock every item that they change, in order."""

from random import Random

import psycopg
import pytest
from twisted.internet.defer import gatherResults

from cartnet.shop.orders.results import Order
from tests.postgres.shop import record_round_trips
from tests.postgres.two_processes import TwoProcessTestCase, check_out
from tests.verification.offline.trade import Trade


class DatabaseTrade(Trade):
    """Each first step runs its whole saga, on the shard s1 of either process."""

    def __init__(self, processes):
        super().__init__({"it": None})
        self._random, self._processes = Random(0), processes

    def shard_of(self, order):
        return self._random.choice(self._processes).groups["s1"].propose


class SwapLockTests(TwoProcessTestCase):
    async def open(self):
        await super().open()
        self.trade = DatabaseTrade(self.processes)
        self.customer = await self.shop.new_customer()

    async def buy(self, item, quantity=2):
        return (await self.customer.order(item, quantity)).id

    async def sold(self):
        return [100 - await self.shop.stock(item) for item in "ABC"]

    async def run_while_five_are_taken(self, item, start):
        """Run a command while another transaction takes five units of an item."""
        blocker = self.connect()
        blocker.execute("UPDATE it.items SET stock = stock - 5 WHERE item = %s", [item])
        running = start()
        await self.wait_for_lock_waits(1, running)
        blocker.commit()
        return await running

    async def test_swap_waits_for_both_items(self):
        await self.open()
        order = await self.buy("A")

        for item in "AC":
            await self.run_while_five_are_taken(
                item, lambda: self.trade.begin_swap(order, "A", 1, "C")
            )

        self.assertEqual(await self.sold(), [5, 0, 7])

    async def test_cancellation_waits_for_the_new_item(self):
        await self.open()
        order = await self.buy("A")
        await self.trade.begin_swap(order, "A", 2, "C")

        await self.run_while_five_are_taken("C", lambda: self.trade.cancel(order))

        self.assertEqual(await self.sold(), [0, 0, 5])

    async def test_exchange_waits_for_the_returned_item(self):
        await self.open()
        order = await self.buy("A")
        await self.trade.ship(order)

        await self.run_while_five_are_taken(
            "A", lambda: self.trade.begin_exchange(order, "A", 1, "C")
        )

        self.assertEqual(await self.sold(), [6, 0, 1])

    async def test_last_unit_has_one_taker(self):
        await self.open()
        orders = [await self.buy("A") for _ in range(4)]
        await self.buy("C", 99)
        shoppers = await self.shoppers(4, "C")

        results = await gatherResults(
            [
                started
                for order, shopper in zip(orders, shoppers, strict=True)
                for started in (
                    self.trade.begin_swap(order, "A", 1, "C"),
                    check_out(shopper, None),
                )
            ]
        )

        refusals = [each.code for each in results if not isinstance(each, Order)]
        self.assertEqual(refusals, ["out_of_stock"] * 7)
        self.assertEqual((await self.sold())[2], 100)

    async def test_exchange_races_with_refunds_of_its_original(self):
        await self.open()
        trade, work = self.trade, []
        for _ in range(6):
            order = await self.buy("A", 3)
            await trade.ship(order)
            await trade.refund(order, {"A": 1})
            work += [
                (trade.begin_exchange, order, "A", 2, "C"),
                (trade.refund, order, {"A": 1}),
                (trade.cancel, order),
            ]
        Random(1).shuffle(work)

        with record_round_trips(fail_on=psycopg.errors.DeadlockDetected):
            results = await gatherResults([start(*args) for start, *args in work])

        free = [each for each in results if getattr(each, "staff_entry", None)]
        self.assertEqual(await self.sold(), [0, 0, 2 * len(free)])

    @pytest.mark.standard
    async def test_opposite_swaps_and_exchanges_do_not_deadlock(self):
        await self.open()
        trade = self.trade
        work = [(check_out, each, None) for each in await self.shoppers(6, "CA")]
        for item, to in ("AC", "CA") * 4:
            swapped, exchanged, cancelled = [await self.buy(item) for _ in range(3)]
            await trade.ship(exchanged)
            await trade.begin_swap(cancelled, item, 1, to)
            work += [
                (trade.begin_swap, swapped, item, 2, to),
                (trade.begin_exchange, exchanged, item, 2, to),
                (trade.cancel, cancelled),
            ]
        Random(2).shuffle(work)

        with record_round_trips(fail_on=psycopg.errors.DeadlockDetected):
            results = await gatherResults([start(*args) for start, *args in work])

        self.assertEqual({type(each) for each in results}, {Order})
        self.assertEqual(await self.sold(), [6 + 16, 0, 6 + 16])
