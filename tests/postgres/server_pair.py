"""A base class for tests in which the database server loses commits."""

from collections.abc import Iterator
from dataclasses import dataclass

import pytest
from twisted.trial.unittest import TestCase

from cartnet.config.shop import Terms
from cartnet.shop.catalogue import view
from cartnet.shop.orders import feed_offsets
from cartnet.shop.orders.results import Order
from tests.postgres.server import pair
from tests.postgres.shop import DatabaseShop


@dataclass(frozen=True)
class Sale:
    """An order, with the feed position and catalogue revision right after it."""

    order: Order
    place: int
    revision: int


async def sell(shop: DatabaseShop) -> Sale:
    order = await (await shop.new_customer()).order()
    read = shop.groups["it"].read
    return Sale(order, await read(feed_offsets.last_offset), await read(view.revision))


class ServerPairTestCase(TestCase):
    """Each test has its own servers. The shop keeps running while they change."""

    @pytest.fixture(autouse=True)
    def _servers(self, server: object) -> Iterator[None]:
        """Request ``server`` only so that the test is skipped without PostgreSQL."""
        with pair() as (self.first, self.second):
            self.first.database("shop")
            hosts = f"127.0.0.1:{self.first.port},127.0.0.1:{self.second.port}"
            self.engine = f"postgresql://postgres@{hosts}/shop"
            yield

    async def shop(self, **options: bool) -> DatabaseShop:
        shop = DatabaseShop(self.engine, Terms(payment_seconds=3_600), **options)
        self.addCleanup(shop.pool.stop)
        await shop.open()
        return shop

    def dump(self) -> None:
        self.first.run("pg_dump", *self.first.target, "-Fc", "-f", "dump", "shop")

    def restore_dump(self) -> None:
        options = ("--clean", "--single-transaction", "-d", "shop")
        self.first.run("pg_restore", *self.first.target, *options, "dump")
