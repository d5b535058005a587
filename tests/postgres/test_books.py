"""The ledger on PostgreSQL, with processes that all run the books' job at once."""

from __future__ import annotations

from collections import Counter
from pathlib import Path
from typing import Any

import msgspec
import psycopg
import pytest
from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.internet.task import deferLater
from twisted.logger import Logger
from twisted.trial.unittest import TestCase

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.config.configuration import parse
from cartnet.config.shop import Terms
from cartnet.postgres.leader_election import LeaderElection
from cartnet.postgres.locks import LOCK_BOOKS
from cartnet.server.postgres_groups import DatabaseGroups
from cartnet.server.system_environment import system_environment
from cartnet.shop.books import shard_rules
from cartnet.shop.books.commands import FinishDocuments, NumberDocuments
from cartnet.shop.books.results import Letterhead
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.documents.results import Issuer
from cartnet.shop.documents.tables import DocumentRow
from cartnet.shop.jobs import base as shard_job
from cartnet.shop.orders.commands import ConfirmPayment
from tests.postgres.shop import BY_HAND, DatabaseShop, record_round_trips
from tests.postgres.test_orders import concurrently
from tests.shop.books.bookshop import ADDRESS, GERMANY

CONFIGURATION = """
[cluster]
engine = {engine}
data = {data}
[timing]
request_timeout = 30
[balancer]
replicas = 127.0.0.1:1
[shard:s1]
[shard:s2]
[operator]
password = of the operator
"""

LETTERHEAD = Letterhead(Issuer("Shop"), "en", "UTC", None, None)


async def until(condition: Any) -> Any:
    """Wait for the first true result of an asynchronous function."""
    while not (result := await condition()):
        await deferLater(reactor, 0.02)
    return result


async def is_reactor_idle() -> bool:
    """Return whether no timer is left but the test's own timeout."""
    return all(each.func.__name__ == "onTimeout" for each in reactor.getDelayedCalls())


class Process:
    """All groups and background jobs of one process, without its ports."""

    def __init__(self, engine: str, data: Path, events: list[Any]) -> None:
        text = CONFIGURATION.format(engine=engine, data=data)
        self.environment = system_environment(reactor)
        self.groups = DatabaseGroups(
            "here",
            parse(text, "cartnet.ini"),
            reactor,
            self.environment,
            None,
            Logger(observer=events.append),
            lambda failure: events.append({"log_failure": failure}),
        )
        self.operator = ""

    async def open(self) -> None:
        await self.groups.open()
        account = {"username": "operator", "password": "of the operator"}
        self.operator = (await self.ask("login", None, **account))["session"]

    async def ask(self, call: str, session: str | None, **args: Any) -> Any:
        """Make a call, and retry it while the shop is starting or a lock is busy."""
        key = self.environment.token_bytes(8).hex()
        while True:
            try:
                response = await self.groups.clients["lb"].call(
                    call, args, session=session, key=key, resend=True
                )
                return msgspec.json.decode(response)
            except ApiError as error:
                if error.code != "unavailable":
                    raise
            await deferLater(reactor, 0.02)

    async def staff(self, call: str, **args: Any) -> Any:
        return await self.ask(call, self.operator, **args)

    async def buy(self, session: str | None = None) -> Any:
        session = session or (await self.ask("create_guest", None))["session"]
        await self.ask("add_to_cart", session, item="A", quantity=3)
        contact = {"email": "ada@example.com"}
        return await self.ask("checkout", session, address=ADDRESS, contact=contact)

    async def pay(self, order: Any) -> Any:
        args = {"order": order["id"], "amount": order["total"], "reference": "bank"}
        return await self.staff("confirm_payment", **args)

    async def refund(self, order: Any) -> Any:
        lines = [{"item": "A", "quantity": 1}]
        return await self.staff("refund_order", order=order["id"], lines=lines)

    async def journal(self, length: int) -> list[Any]:
        """Wait until the journal has this many documents, and read it page by page."""

        async def read() -> list[Any]:
            entries, args = [], {"oldest_first": True, "limit": 25}
            while True:
                page = await self.staff("list_documents", **args)
                entries += page["documents"]
                if page["next"] is None:
                    return entries if len(entries) >= length else []
                args["before"] = page["next"]

        return await until(read)

    async def documents(self, order: Any) -> list[Any]:
        """Wait until an order's documents are numbered, and return them in full."""

        async def read() -> list[Any]:
            listed = (await self.staff("get_order", order=order["id"]))["documents"]
            return listed if all("date" in each for each in listed) else []

        return [
            await self.staff("get_document", order=order["id"], document=each["id"])
            for each in await until(read)
        ]


class DatabaseTestCase(TestCase):
    """Each test has its own database."""

    @pytest.fixture(autouse=True)
    def _database(self, engine: str, tmp_path: Path) -> None:
        self.engine, self.folder = engine, tmp_path

    def connect(self) -> psycopg.Connection[Any]:
        connection = psycopg.connect(self.engine, autocommit=True, options=BY_HAND)
        self.addCleanup(connection.close)
        return connection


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


async def write_invoices(shop: DatabaseShop, count: int = 1) -> None:
    """Place and pay orders on the first shard."""
    shopper = await shop.new_customer()
    for _ in range(count):
        await shopper.add()
        order = await shopper.store.propose(
            BeginCheckout(shopper.session, None, None, decimals=2)
        )
        payment = ConfirmPayment(None, None, order.id, order.total, "ref", by="bank")
        await shopper.store.propose(payment)


async def draw_numbers(shop: DatabaseShop) -> FinishDocuments:
    """Number the first shard's new documents, and return the job's last step."""
    tasks = await shop.groups["s1"].read(shard_rules.list_tasks)
    command = NumberDocuments("2026-12-31", tasks.entries)
    assigned = await shop.groups["it"].propose(command)
    return FinishDocuments("s1id", assigned.numbers, LETTERHEAD)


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
