"""Swaps that race other changes, with two processes on one database."""

from collections import Counter

import msgspec

from tests.postgres.two_processes import concurrently, outcome
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)
from tests.shop.books.bookshop import GERMANY
from tests.shop.swaps.shop import kinds, quantities, units

STOCK = 100
ROUNDS = 6


def swap(process, order, quantity=3):
    swaps = [units("A", quantity, "L")]
    return process.staff("swap_items", order=order["id"], swaps=swaps)


async def race(first, second, turn):
    """Return the outcomes of two calls. Each gets a head start in every other turn."""
    step = -1 if turn % 2 else 1
    return (await concurrently(map(outcome, [first, second][::step])))[::step]


class SwapTests(DatabaseTestCase):
    async def open(self):
        self.addCleanup(until, is_reactor_idle)
        self.processes = [Process(self.engine, self.folder, []) for _ in range(2)]
        for process in self.processes:
            self.addCleanup(process.groups.stop)
            await process.open()
        self.shop, self.other = self.processes
        await self.shop.staff("change_settings", expected_version=0, **GERMANY)
        for item in "A", "L":
            fields = {"item": item, "name": item, "price": 1999, "stock": STOCK}
            await self.shop.staff("put_item", **fields)

    async def paid(self):
        return await self.shop.pay(await self.shop.buy())

    async def get(self, order):
        return await self.other.staff("get_order", order=order["id"])

    async def assert_stock_adds_up(self):
        ordered = Counter()
        for order in (await self.other.staff("find_orders"))["orders"]:
            if order["status"] != "cancelled":
                ordered.update(quantities(order))
                for refund in order.get("refunds", ()):
                    ordered.subtract(quantities(refund))
        for item in "A", "L":
            stock = (await self.other.staff("get_item", item=item))["stock"]
            self.assertEqual(stock, STOCK - ordered[item], item)

    async def test_concurrent_retries_swap_once(self):
        await self.open()
        order = await self.paid()

        async def send(process):
            args = {"order": order["id"], "swaps": [units("A", 1, "L")]}
            response = await process.groups.clients["lb"].call(
                "swap_items", args, session=process.operator, key="k", resend=True
            )
            return quantities(msgspec.json.decode(response))

        results = await concurrently(map(send, self.processes * 3))

        self.assertEqual(results, [{"A": 2, "L": 1}] * 6)
        await self.assert_stock_adds_up()

    async def test_a_retry_of_a_refused_swap_is_refused_again(self):
        await self.open()
        args = {"order": (await self.paid())["id"], "swaps": [units("A", 1, "L")]}
        client, session = self.shop.groups.clients["lb"], self.shop.operator

        for stock in 0, STOCK:
            await self.shop.staff("change_item", item="L", stock=stock)
            call = client.call(
                "swap_items", args, session=session, key="k", resend=True
            )
            self.assertEqual(await outcome(call), "out_of_stock")

        await self.assert_stock_adds_up()

    async def test_concurrent_swaps_share_out_the_units(self):
        await self.open()
        order = await self.paid()

        swaps = (outcome(swap(each, order, 1)) for each in self.processes * 3)

        self.assertEqual(Counter(await concurrently(swaps)), {"ok": 3, "not_found": 3})
        self.assertEqual(len(await self.other.documents(order)), 7)
        await self.assert_stock_adds_up()

    async def test_swap_races_with_shipping_and_cancellation(self):
        await self.open()
        for call, end in ("ship_order", "shipped"), ("cancel_order", "cancelled"):
            for turn in range(ROUNDS):
                order = await self.paid()
                ending = self.other.staff(call, order=order["id"])

                swapped, ended = await race(swap(self.shop, order), ending, turn)

                history = kinds(await self.get(order))[1:]
                self.assertEqual(ended, "ok")
                self.assertIn(
                    (swapped, history), (("ok", ["swapped", end]), (end, [end]))
                )
        await self.assert_stock_adds_up()

    async def test_swap_races_with_a_refund_of_the_old_item(self):
        await self.open()
        for turn in range(ROUNDS):
            order = await self.paid()

            outcomes = await race(
                swap(self.shop, order), self.other.refund(order), turn
            )

            self.assertIn(outcomes, (["ok", "conflict"], ["has_refunds", "ok"]))
        await self.assert_stock_adds_up()

    async def test_swap_races_with_a_payment(self):
        await self.open()
        for turn in range(ROUNDS):
            order = await self.shop.buy()

            outcomes = await race(swap(self.shop, order), self.other.pay(order), turn)

            self.assertEqual(outcomes, ["ok", "ok"])
            invoice = (await self.other.documents(order))[-1]
            self.assertEqual(quantities(invoice), {"L": 3})
        await self.assert_stock_adds_up()
