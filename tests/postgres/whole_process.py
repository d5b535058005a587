"""Runs all groups and jobs of a process on a database, without ports."""

from pathlib import Path
from typing import Any

import msgspec
import psycopg
import pytest
from twisted.internet import reactor
from twisted.internet.task import deferLater
from twisted.logger import Logger
from twisted.trial.unittest import TestCase

from cartnet.base.errors import ApiError
from cartnet.config.configuration import parse
from cartnet.server.postgres_groups import DatabaseGroups
from cartnet.server.system_environment import system_environment
from cartnet.shop.books import shard_rules
from cartnet.shop.books.commands import FinishDocuments, NumberDocuments
from cartnet.shop.books.results import Letterhead
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.documents.results import Issuer
from cartnet.shop.orders.commands import ConfirmPayment
from tests.postgres.shop import BY_HAND, DatabaseShop
from tests.shop.books.bookshop import ADDRESS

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
