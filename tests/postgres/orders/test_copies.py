"""Copies and successors, with two processes on one database."""

import time
from collections import Counter

from cartnet.base.errors import ApiError
from tests.postgres.two_processes import concurrently
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)
from tests.shop.books.bookshop import GERMANY
from tests.shop.staff_orders.random_copies import copy_random_orders


async def outcome(call):
    try:
        await call
    except ApiError as error:
        return error.details["reason"]
    return "ok"


class CopyTests(DatabaseTestCase):
    async def start_processes(self):
        self.processes = [Process(self.engine, self.folder, []) for _ in range(2)]
        for process in self.processes:
            self.addCleanup(process.groups.stop)
            await process.open()
        self.shop = self.processes[0]

    async def open(self, **settings):
        self.addCleanup(until, is_reactor_idle)
        await self.start_processes()
        await self.shop.staff(
            "change_settings", expected_version=0, **GERMANY, **settings
        )

        async def is_known_to_all():
            shops = [await each.ask("get_shop", None) for each in self.processes]
            return all(each["currency"] == "EUR" for each in shops)

        await until(is_known_to_all)

    async def pay_late(self):
        """Return a cancelled order that holds a payment, and a successor's draft."""
        order = await self.shop.buy()
        await self.shop.staff("cancel_order", order=order["id"])
        await self.shop.pay(order)
        draft = await self.shop.staff("get_order_copy", order=order["id"])
        return order["id"], draft["arguments"]

    async def endings(self, order):
        changes = (await self.shop.staff("get_order", order=order))["changes"]
        return [each["what"] for each in changes[2:]]

    async def test_random_copies_with_tax_included(self):
        await self.open()
        shop = self.shop
        await copy_random_orders(shop.staff, shop.ask, 20, 30, int(time.time()))

    async def test_random_copies_with_tax_added(self):
        await self.open(prices_include_tax=False)
        shop = self.shop
        await copy_random_orders(shop.staff, shop.ask, 21, 30, int(time.time()))

    async def test_one_of_twenty_replaces_the_order(self):
        await self.open()
        order, arguments = await self.pay_late()

        outcomes = await concurrently(
            outcome(each.staff("create_order", **arguments))
            for each in self.processes * 10
        )

        self.assertEqual(Counter(outcomes), {"ok": 1, "already_replaced": 19})
        self.assertEqual(await self.endings(order), ["refund_moved"])

    async def test_order_races_with_its_cancelled_successor(self):
        await self.open()
        staff, drafts = self.shop.staff, []
        order = (await self.shop.buy())["id"]
        for _ in range(4):
            await staff("cancel_order", order=order)
            drafts.append((await staff("get_order_copy", order=order))["arguments"])
            order = (await staff("create_order", **drafts[-1]))["id"]
        await staff("cancel_order", order=order)

        outcomes = await concurrently(
            outcome(staff("create_order", **each)) for each in drafts
        )

        self.assertEqual(Counter(outcomes), {"ok": 1, "already_replaced": 3})

    async def test_payment_is_either_refunded_or_moved(self):
        await self.open()
        for _ in range(10):
            order, arguments = await self.pay_late()
            calls = (
                self.processes[0].staff("create_order", **arguments),
                self.processes[1].staff("confirm_refund", order=order),
            )

            outcomes = await concurrently(map(outcome, calls))

            self.assertIn(
                outcomes + await self.endings(order),
                (
                    ["ok", "payment_moved", "refund_moved"],
                    ["payment_refunded", "ok", "refunded"],
                ),
            )

    async def test_reported_transfer_moves_once(self):
        await self.open()
        staff = self.shop.staff
        bank = (await staff("create_token", name="bank", rights=["payments"]))["token"]
        paid = {"by": "transfer", "reference": "T1"}

        order = await self.shop.buy()
        own, total = {"order": order["id"]}, order["total"]
        await staff("cancel_order", **own)
        draft = (await staff("get_order_copy", **own))["arguments"]
        await staff("create_order", **draft, paid=paid, expected_total=total)

        responses = await concurrently(
            each.ask("confirm_payment", bank, **own, amount=total, reference="T1")
            for each in self.processes
        )

        refunds = [each["payment"]["refund"] for each in responses]
        self.assertEqual(refunds, ["done", "done"])
        (method,) = (await staff("get_takings"))["methods"]
        self.assertEqual(method["received"], total)
        (sales,) = (await staff("get_overview"))["sales"]
        self.assertEqual(sum(day["amount"] for day in sales["days"]), total)

    async def test_exchange_of_a_corrected_order_is_marked_until_it_is_settled(self):
        await self.open()
        staff, other = (each.staff for each in self.processes)
        order = (await self.shop.pay(await self.shop.buy()))["id"]
        texts = [{"text": "1950", "quantity": 3}]
        await staff("correct_order", order=order, lines=[{"item": "A", "texts": texts}])
        shipped = await other("ship_order", order=order)
        self.assertEqual(shipped["lines"][0]["texts"], texts)
        units = [{"item": "A", "quantity": 1}]
        quote = await staff("quote_exchange", order=order, returned=units, lines=units)
        free = (await staff("create_order", **quote["arguments"]))["id"]

        async def unsettled():
            page = await other("find_orders", exchange_problem=True)
            return [each["id"] for each in page["orders"]]

        await staff("refund_order", order=free, lines=units)
        counts = await other("get_order_counts")
        self.assertEqual((counts["to_pack"], counts["on_hold"]), (0, 1))
        with self.assertRaises(ApiError) as refused:
            await other("ship_order", order=free)
        self.assertEqual(refused.exception.code, "conflict")
        await staff("cancel_order", order=free)
        self.assertEqual(await unsettled(), [free])
        await staff("refund_order", order=order, lines=units)
        self.assertEqual(await unsettled(), [])
