"""The ledger on PostgreSQL, with processes that all run the books' job at once."""

from collections import Counter
from typing import Any

import psycopg
from twisted.internet.defer import Deferred

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.config.shop import Terms
from cartnet.postgres.leader_election import LeaderElection
from cartnet.postgres.locks import LOCK_BOOKS
from cartnet.shop.documents.tables import DocumentRow
from cartnet.shop.jobs import base as shard_job
from cartnet.shop.machines import old_rules
from tests.postgres.shop import DatabaseShop, record_round_trips
from tests.postgres.two_processes import concurrently
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    draw_numbers,
    is_reactor_idle,
    until,
    write_invoices,
)
from tests.shop.books.bookshop import ADDRESS, GERMANY


class JobTests(DatabaseTestCase):
    def setUp(self) -> None:
        self.events: list[Any] = []
        self.processes: list[Process] = []
        self.patch(shard_job, "POLL_SECONDS", 0.05)
        # A leader that has lost its lock may run the job until it notices.
        self.patch(LeaderElection, "start", lambda self: self._on_elected())
        self.patch(LeaderElection, "stop", lambda self: self._on_step_down())
        self.addCleanup(self.stop_all)

    async def stop_all(self) -> None:
        while self.processes:
            self.processes.pop().groups.stop()
        await until(is_reactor_idle)
        for event in self.events:
            if "log_failure" in event:
                event["log_failure"].raiseException()
            self.assertNotIn("database error", event["log_format"])

    async def start(self) -> Process:
        process = Process(self.engine, self.folder, self.events)
        self.processes.append(process)
        await process.open()
        return process

    async def open_shop(self) -> Process:
        shop = await self.start()
        await shop.staff("change_settings", expected_version=0, **GERMANY)
        await shop.staff("put_item", item="A", name="Mug", price=1990, stock=1_000)
        return shop

    async def test_trial_order_stays_out_of_the_books_and_the_figures(self) -> None:
        shop = await self.open_shop()
        link = await shop.staff("create_trial_link")
        guest = (await shop.ask("create_guest", None))["session"]
        await shop.ask("add_to_cart", guest, item="A", quantity=1)
        buyer = {"address": ADDRESS, "contact": {"email": "ada@example.com"}}
        trial = await shop.ask("checkout", guest, trial=link["trial"], **buyer)
        real = await shop.buy()
        for order, number in (trial, "TEST-1"), (real, "INV-1"):
            (invoice,) = await shop.documents(await shop.pay(order))
            self.assertEqual(invoice["number"], number)

        (sales,) = (await shop.staff("get_overview", days=2))["sales"]
        self.assertEqual(sum(day["amount"] for day in sales["days"]), real["total"])
        (seller,) = (await shop.staff("get_takings", days=2))["best_sellers"]
        self.assertEqual(seller["units"], 3)

    async def test_two_jobs_number_concurrent_payments_and_refunds(self) -> None:
        processes = [await self.open_shop(), await self.start()]

        async def trade(number: int) -> list[Any]:
            here, there = processes[number % 2], processes[1 - number % 2]
            order = await here.buy()
            await concurrently([here.pay(order), there.pay(order)])
            await concurrently([here.refund(order), there.refund(order)])
            if number % 3 == 0:
                await there.staff("cancel_order", order=order["id"])
            return await here.documents(order)

        with record_round_trips(fail_on=psycopg.errors.DeadlockDetected):
            traded = await concurrently(map(trade, range(12)))

        documents = [each for of_order in traded for each in of_order]
        journal = await processes[0].journal(12 * 3 + 4)
        self.assertEqual(
            [each["number"] for each in journal], [f"INV-{n}" for n in range(1, 41)]
        )
        self.assertEqual(
            {(each["number"], each["order"], abs(each["total"])) for each in journal},
            {(each["number"], each["order"], each["total"]) for each in documents},
        )
        (row,) = (await processes[1].staff("get_tax_report"))["rows"]
        self.assertEqual(row["net"] + row["tax"], 8 * (1990 + 490))

    async def test_sales_do_not_wait_for_the_books(self) -> None:
        """While the ledger is locked, documents are written, and numbered later."""
        shop = await self.open_shop()
        holder = self.connect()
        with holder.transaction():
            holder.execute(LOCK_BOOKS)
            order = await shop.pay(await shop.buy())
            await shop.refund(order)
            await shop.staff("cancel_order", order=order["id"])
            await shop.buy()
            self.assertEqual((await shop.staff("list_documents"))["documents"], [])

        numbers = [each["number"] for each in await shop.documents(order)]
        self.assertEqual(numbers, ["INV-1", "INV-2", "INV-3"])

    async def test_sales_do_not_wait_for_a_series_that_waits_for_the_books(
        self,
    ) -> None:
        shop = await self.open_shop()
        holder, observer = self.connect(), self.connect()

        async def is_waiting() -> bool:
            query = "SELECT FROM pg_locks WHERE NOT granted"
            return bool(observer.execute(query).rowcount)

        with record_round_trips(fail_on=psycopg.errors.LockNotAvailable):
            with holder.transaction():
                holder.execute(LOCK_BOOKS)
                starting = Deferred.fromCoroutine(
                    shop.staff("start_invoice_series", prefix="R-")
                )
                await until(is_waiting)
                order = await shop.buy()
            await starting

        (invoice,) = await shop.documents(await shop.pay(order))
        self.assertEqual(invoice["number"], "R-1")

    async def test_older_orders_join_the_books(self) -> None:
        await self.open_shop()
        await self.stop_all()
        self.connect().execute(f"UPDATE it.machine SET first_version = {versions.V7}")
        shop, _ = await self.start(), await self.start()
        orders = [await shop.pay(await shop.buy()) for _ in range(20)]
        await shop.refund(orders[0])
        self.assertNotIn("documents", orders[0])
        with self.assertRaises(ApiError) as refused:
            await shop.staff("start_invoice_series", prefix="", first=20)
        self.assertEqual(refused.exception.code, "conflict")

        await shop.staff("start_invoice_series", prefix="R-", first=100)

        journal = await shop.journal(21)
        self.assertEqual(
            Counter(each["number"] for each in journal),
            Counter(["1-1", *map(str, range(1, 21))]),
        )
        await shop.refund(orders[0])
        numbers = [each["number"] for each in await shop.documents(orders[0])]
        self.assertEqual(numbers, ["1", "1-1", "R-100"])

    async def test_earlier_preorders_are_listed_as_uninvoiced(self) -> None:
        await self.open_shop()
        await self.stop_all()
        unreleased = versions.Capability(versions.NEWEST + 1)
        old_rule = self.patch(old_rules, "ADVANCE_INVOICES", unreleased)
        shop = await self.start()
        await shop.staff("change_settings", expected_version=1, invoice_at="shipment")
        await shop.staff("change_item", item="A", preorder_date="2099-03-01")
        earlier = [await shop.pay(await shop.buy()) for _ in range(4)]
        self.assertEqual([each["documents"] for each in earlier], [[]] * 4)

        old_rule.restore()
        (invoice,) = await shop.documents(await shop.pay(await shop.buy()))

        self.assertEqual(invoice["expected_on"], "2099-03-01")
        listed = (await shop.staff("find_orders", uninvoiced=True))["orders"]
        self.assertCountEqual([o["id"] for o in listed], [o["id"] for o in earlier])

    async def test_ledger_and_shards_are_compared(self) -> None:
        """Rows are rebuilt or marked as lost, and what both lack is reported."""
        shop = await self.open_shop()
        for _ in range(4):
            await shop.documents(await shop.pay(await shop.buy()))
        await self.stop_all()
        self.connect().execute(
            "DELETE FROM it.ledger WHERE count > 2;"
            " UPDATE it.invoice_series SET last_count = 2, entries = 2;"
            + "".join(
                f"DELETE FROM {shard}.documents WHERE content LIKE '%\"INV-3\"%';"
                for shard in ("s1", "s2")
            )
        )

        shop = await self.start()

        numbers = [each["number"] for each in await shop.journal(3)]
        self.assertEqual(numbers, ["INV-1", "INV-2", "INV-4"])
        report = await shop.staff("get_tax_report")
        self.assertEqual(report["missing_numbers"], ["INV-3"])
        await self.stop_all()
        for shard in ("s1", "s2"):
            self.connect().execute(f"DELETE FROM {shard}.documents")
        shop = await self.start()

        async def is_all_lost() -> bool:
            return all(each.get("lost") for each in await shop.journal(3))

        await until(is_all_lost)
        (invoice,) = await shop.documents(await shop.pay(await shop.buy()))
        self.assertRegex(invoice["number"], r"^INV-\d{6}-\d{6}-1$")

    async def test_expired_buyers_are_erased(self) -> None:
        shop = await self.open_shop()
        orders = []
        for name in ("ada", "bob"):
            account = {"username": name, "password": "correct horse battery"}
            await shop.ask("create_account", None, **account)
            session = (await shop.ask("login", None, **account))["session"]
            orders.append(await shop.pay(await shop.buy(session)))
            await shop.staff("mark_order", order=orders[-1]["id"], delivery="shipped")
            await shop.documents(orders[-1])
        await shop.staff("delete_account", user="ada")
        self.assertIn("buyer", (await shop.documents(orders[0]))[0])
        await self.stop_all()
        for shard in ("s1", "s2"):
            self.connect().execute(f"UPDATE {shard}.documents SET day = 20000101")

        shop = await self.start()

        async def is_erased() -> bool:
            return "buyer" not in (await shop.documents(orders[0]))[0]

        await until(is_erased)
        self.assertIn("buyer", (await shop.documents(orders[1]))[0])


class StepTests(DatabaseTestCase):
    async def open_shop(self) -> DatabaseShop:
        shop = DatabaseShop(self.engine, Terms(payment_seconds=3_600))
        self.addCleanup(shop.pool.stop)
        await shop.open()
        return shop

    async def test_round_trips_do_not_grow_with_the_batch(self) -> None:
        shop, trips = await self.open_shop(), []
        for count in (1, 1, 20):
            await write_invoices(shop, count)
            with record_round_trips() as batches:
                await shop.groups["s1"].propose(await draw_numbers(shop))
            trips.append(len(batches))
        self.assertLessEqual(trips[2], trips[1] + 1)

    async def test_numbering_waits_for_a_change_of_the_order(self) -> None:
        """Otherwise that change's event would first lack the number, then show it."""
        shop = await self.open_shop()
        await write_invoices(shop)
        finish, other = await draw_numbers(shop), self.connect()
        observer = self.connect()

        async def is_waiting() -> bool:
            query = "SELECT FROM pg_locks WHERE NOT granted"
            return finished.called or bool(observer.execute(query).rowcount)

        with other.transaction():
            other.execute("UPDATE s1.orders SET changes = 5")
            finished: Deferred[Any] = shop.groups["s1"].propose(finish)
            await until(is_waiting)
        await finished

        (row,) = await shop.groups["s1"].read(lambda t: t.select(DocumentRow, "TRUE"))
        self.assertEqual(row.numbered_by_change, 6)
