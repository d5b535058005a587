"""A base class and commands for tests in which two processes share a database."""

from collections.abc import Awaitable, Coroutine, Iterable
from typing import Any

import msgspec
import psycopg
import pytest
from twisted.internet import reactor
from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.task import deferLater
from twisted.trial.unittest import TestCase

from cartnet.base.errors import ApiError
from cartnet.config.shop import Terms
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.pricing.results import Choice
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.entries import PaymentMethod, ShippingMethod, TaxRate
from cartnet.shop.settings.model import Settings
from tests.postgres.shop import BY_HAND, DatabaseShop, LoggedInCustomer

GERMAN_SHOP = Settings(
    currency="EUR",
    tax_rates=(TaxRate(country="DE", tax_class="standard", rate="19"),),
    shipping_methods=(ShippingMethod("de", "Parcel", 590, ("DE",)),),
    payment_methods=(PaymentMethod("stripe"),),
)

WITH_CODE = Choice(discount_code="TEN")


async def outcome(call: Awaitable[object]) -> str:
    """Return ``ok`` if a call succeeds, and otherwise its error's reason or code."""
    try:
        await call
    except ApiError as error:
        return str(error.details.get("reason", error.code))
    return "ok"


def concurrently(coroutines: Iterable[Coroutine[Any, Any, Any]]) -> Deferred[list[Any]]:
    return gatherResults([Deferred.fromCoroutine(each) for each in coroutines])


def save(settings: Settings, version: int = 0) -> SaveSettings:
    encoded = msgspec.json.encode(settings).decode()
    return SaveSettings(None, None, version, encoded, "hash", "operator")


def put_code(uses: int | None = None) -> PutDiscount:
    return PutDiscount(None, None, "TEN", percent="10", uses=uses, by="operator")


def check_out(shopper: LoggedInCustomer, choice: Choice | None) -> Deferred[Any]:
    command = BeginCheckout(shopper.session, None, None, decimals=2, choice=choice)
    return shopper.store.propose(command)


class TwoProcessTestCase(TestCase):
    """Each test has its own database, which two processes share."""

    @pytest.fixture(autouse=True)
    def _database(self, engine: str) -> None:
        self.engine = engine

    async def open(self, payment_seconds: int = 0) -> None:
        terms = Terms(payment_seconds=payment_seconds)
        self.processes = [DatabaseShop(self.engine, terms) for _ in range(2)]
        for process in self.processes:
            self.addCleanup(process.pool.stop)
            await process.open()
        self.shop = self.processes[0]
        self.inventory, self.shard = self.shop.groups["it"], self.shop.groups["s1"]

    async def shoppers(self, count: int, items: str = "A") -> list[LoggedInCustomer]:
        """Return customers of both processes and shards, each with a filled cart."""

        async def prepare(number: int) -> LoggedInCustomer:
            process = self.processes[number % 2]
            shopper = await process.new_customer("s2" if number % 3 == 1 else "s1")
            for item in items:
                await shopper.add(item)
            return shopper

        return await concurrently(map(prepare, range(count)))

    async def used(self) -> int:
        found = await self.inventory.read(lambda t: discounts.find(t, "TEN"))
        assert found is not None
        return found.used

    def connect(self, **options: Any) -> psycopg.Connection[Any]:
        connection = psycopg.connect(self.engine, options=BY_HAND, **options)
        self.addCleanup(connection.close)
        return connection

    async def wait_for_lock_waits(self, count: int, *running: Deferred[Any]) -> None:
        """Wait until so many transactions wait for a lock, or one of them has ended."""
        observer = self.connect(autocommit=True)
        waiting = (
            "SELECT count(*) FROM pg_stat_activity"
            " WHERE wait_event_type = 'Lock' AND datname = current_database()"
        )
        while observer.execute(waiting).fetchone() != (count,):
            self.assertFalse(any(each.called for each in running), "it did not wait")
            await deferLater(reactor, 0.005)
