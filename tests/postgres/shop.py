"""The stores of a shop on PostgreSQL. Each instance stands for one process."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from itertools import count
from types import SimpleNamespace
from typing import Any

import pytest
from twisted.internet import reactor
from twisted.internet.threads import deferToThread
from twisted.logger import Logger

from cartnet.base import versions
from cartnet.config.shop import Terms
from cartnet.postgres import schema
from cartnet.postgres.connection import DatabaseConnection
from cartnet.postgres.older_releases import VERSION_SETTING
from cartnet.postgres.pool import ConnectionPool
from cartnet.postgres.store import DatabaseStore
from cartnet.replication.cluster.topology import Topology, group_of_addresses
from cartnet.replication.objects.commands import InitGroup
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.commands import CreateAccount, OpenSession
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.orders import feed_offsets
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import OffsetRange, Order

BY_HAND = f"-c {VERSION_SETTING}={versions.NEWEST}"
"""The connection options that let a test change the shop's rows itself."""

TOPOLOGY = Topology(
    "shop",
    (
        group_of_addresses("lb", "balancer", ("127.0.0.1:1",)),
        group_of_addresses("s1", "shard", ("127.0.0.1:2",)),
        group_of_addresses("s2", "shard", ("127.0.0.1:3",)),
        group_of_addresses("it", "inventory", ("127.0.0.1:4",)),
    ),
)


@contextmanager
def record_round_trips(fail_on: Any = ()) -> Iterator[list[Any]]:
    """Collect the batches of statements that are sent to the database.

    :param fail_on: the database errors that fail the test, even if they are retried.
    """
    batches: list[Any] = []
    execute = DatabaseConnection.execute

    def check(failure: Any) -> Any:
        assert not isinstance(failure.value, fail_on), failure.value
        return failure

    def record(connection: DatabaseConnection, statements: Any) -> Any:
        batches.append(statements)
        return execute(connection, statements).addErrback(check)

    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(DatabaseConnection, "execute", record)
        yield batches


class DatabaseShop:
    """One process's stores for the directory, two shards and the inventory.

    :ivar groups: the store of each group, by name.
    :param options: further arguments for each store.
    :ivar changed: the names of the groups that reported a change, in order.
    """

    def __init__(self, engine: str, terms: Terms, **options: Any) -> None:
        self.pool = ConnectionPool(reactor, deferToThread, engine)
        self.changed: list[str] = []
        self._names = count()
        environment: Any = SimpleNamespace(clock=reactor, real_clock=reactor)
        self.groups = {
            group.name: DatabaseStore(
                "here",
                group,
                TOPOLOGY,
                self.pool,
                environment,
                30.0,
                lambda changed: self.changed.append(changed.name),
                Logger(),
                terms,
                **options,
            )
            for group in TOPOLOGY.groups
        }

    async def open(self) -> None:
        """Create the tables and initialise the groups, unless that is already done."""
        await self.pool.prepare(lambda connection: schema.create(TOPOLOGY, connection))
        for name, store in self.groups.items():
            await store.propose(InitGroup(f"{name}id"))

    async def new_customer(self, shard: str = "s1") -> LoggedInCustomer:
        """Register a new customer and log them in."""
        name = f"user{id(self)}-{next(self._names)}"
        store = self.groups[shard]
        await store.propose(CreateAccount(name, "hash", None))
        await store.propose(OpenSession(name, "hash", f"session of {name}"))
        return LoggedInCustomer(store, f"session of {name}")

    def advance_clock(self, seconds: int) -> None:
        """Move this process's clock forward."""
        now = self.pool.now
        self.pool.now = lambda: now() + seconds  # type: ignore[method-assign]

    async def stock(self, item: str) -> int:
        """Return the available stock of an item."""
        found = await self.groups["it"].read(
            lambda tables: catalogue.find(tables, item)
        )
        assert found is not None
        return found.stock

    async def events(self) -> list[Order]:
        """Read the whole feed as a subscriber does, and check that it has no gaps."""

        def read_events(part: OffsetRange, tables: Tables) -> list[Order]:
            return list(orders.orders_at_events(tables, part.after, part.through))

        inventory, found = self.groups["it"], []
        while True:
            after = partial(feed_offsets.ranges_after, offset=len(found), limit=100)
            parts = await inventory.read(after)
            for part in parts:
                assert part.place == len(found)
                shard = self.groups[part.group_id.removesuffix("id")]
                found += await shard.read(partial(read_events, part))
                assert len(found) == part.place + part.through - part.after
            if not parts:
                assert await inventory.read(feed_offsets.last_offset) == len(found)
                return found


class LoggedInCustomer:
    """A logged-in customer."""

    def __init__(self, store: DatabaseStore, session: str) -> None:
        self.store, self.session = store, session

    async def add(self, item: str = "A", quantity: int = 1) -> None:
        command = AddToCart(self.session, None, item, quantity)
        await self.store.propose(command)

    async def order(self, item: str = "A", quantity: int = 1) -> Order:
        """Add an item to the cart and check out."""
        await self.add(item, quantity)
        answer = await self.store.propose(
            BeginCheckout(self.session, None, None, decimals=2)
        )
        assert isinstance(answer, Order), answer
        return answer
