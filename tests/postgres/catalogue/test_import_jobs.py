"""Import jobs on PostgreSQL, where checkouts run at the same time as their steps."""

from functools import partial
from types import SimpleNamespace
from typing import Any

import pytest
from twisted.internet import reactor
from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.task import Clock, deferLater
from twisted.logger import Logger
from twisted.trial.unittest import TestCase

from cartnet.base import versions
from cartnet.config.shop import Terms
from cartnet.postgres import backlog
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.catalogue import import_jobs, view
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    ChangeItem,
    CommitImport,
    ContinueImport,
    StagedItem,
)
from cartnet.shop.catalogue.merger import IDLE_SECONDS, ImportMerger
from tests.postgres.server import Server
from tests.postgres.shop import DatabaseShop
from tests.shop.catalogue.job_scenarios import Scenario, appearance


class SteppedMerger:
    """One process's merger, on a clock that only the test advances."""

    def __init__(self, shop: DatabaseShop) -> None:
        self._shop, self._clock = shop, Clock()
        environment: Any = SimpleNamespace(clock=self._clock, real_clock=self._clock)
        self._merger = ImportMerger(
            Dispatcher(shop.groups["it"], environment, 3_600, Logger(), print)
        )

    async def poll(self) -> int:
        """Let the merger look for work once, and return how many steps it took."""
        self._shop.changed.clear()
        self._merger.wake()
        self._clock.advance(IDLE_SECONDS)
        pause_end = self._clock.seconds() + IDLE_SECONDS
        while all(call.getTime() > pause_end for call in self._clock.getDelayedCalls()):
            await deferLater(reactor, 0.001)
        return len(self._shop.changed)


class ImportJobTests(TestCase):
    @pytest.fixture(autouse=True)
    def _database(self, server: Server, request: pytest.FixtureRequest) -> None:
        # A language sorts the ids differently from the merge's cursor.
        locale = "TEMPLATE template0 ICU_LOCALE 'en-US'" if server.has_icu else ""
        self.engine = server.database(request.node.name, locale)

    async def shop(self) -> DatabaseShop:
        self.patch(import_jobs, "IMPORT_STEP_ROWS", 2)
        shop = DatabaseShop(self.engine, Terms())
        self.addCleanup(shop.pool.stop)
        await shop.open()
        await shop.groups["it"].read(view.revision)  # This caches the group's row.
        await shop.groups["it"].require_version(versions.V7)
        return shop

    async def commit(self, shop: DatabaseShop, ids: list[str], stock: int) -> None:
        inventory = shop.groups["it"]
        items = tuple(StagedItem(item, "Cup", 5, stock) for item in ids)
        await inventory.propose(BeginImport(None, None, "b", replace=True))
        await inventory.propose(AddImportItems(None, None, "b", 0, items))
        await inventory.propose(CommitImport(None, None, "b", len(items)))

    async def merge(self, shop: DatabaseShop) -> None:
        inventory = shop.groups["it"]
        while await inventory.read(partial(import_jobs.next_work, now=0)):
            await inventory.propose(ContinueImport())

    async def test_jobs_look_like_imports_in_one_entry(self) -> None:
        inventory, scenario = (await self.shop()).groups["it"], Scenario(1)
        for command in scenario.commands(120):
            scenario.check(command, await inventory.propose(command))
            seen = await inventory.read(appearance)
            self.assertEqual(seen, scenario.twin.read(appearance))
        self.assertTrue(scenario.committed)

    async def test_edit_of_an_expected_price_cancels_the_job(self) -> None:
        shop = await self.shop()
        inventory = shop.groups["it"]
        items = (StagedItem("A", price=110, expected_price=100),)
        await inventory.propose(BeginImport(None, None, "b"))
        await inventory.propose(AddImportItems(None, None, "b", 0, items))

        await inventory.propose(ChangeItem(None, None, "A", None, 300, None))

        refusal = await inventory.propose(CommitImport(None, None, "b", 1))
        self.assertIn("price of A", refusal.message)
        await self.merge(shop)
        item = await inventory.read(partial(catalogue.find, item="A"))
        self.assertEqual(item.price, 300)

    async def test_commit_raises_the_revision_and_merging_does_not(self) -> None:
        shop = await self.shop()
        inventory = shop.groups["it"]
        before = await inventory.read(view.revision)
        await self.commit(shop, ["A", "x", "y"], 5)
        event = await inventory.read(partial(catalogue.changes, from_revision=before))
        self.assertTrue(event.full)

        await self.merge(shop)
        self.assertEqual(await inventory.read(view.revision), event.revision)
        await (await shop.new_customer()).order("x")
        since = partial(catalogue.changes, from_revision=event.revision)
        self.assertEqual(
            [each.id for each in (await inventory.read(since)).items], ["x"]
        )

    async def test_feed_has_imported_values_of_items_sold_before_the_commit(
        self,
    ) -> None:
        shop = await self.shop()
        inventory, customer = shop.groups["it"], await shop.new_customer()
        self.patch(backlog, "queue_drain", lambda _: int)  # Sales stay in the backlog.
        await customer.order("A")
        await customer.order("B")
        await self.commit(shop, ["A", "x"], 9)
        reloaded = await inventory.read(view.revision)

        await customer.order("x")

        event = await inventory.read(partial(catalogue.changes, from_revision=reloaded))
        self.assertEqual({i.id: i.price for i in event.items}, {"A": 5, "x": 5})
        self.assertEqual(event.removed, ("B",))

    async def test_one_process_merges_at_a_time(self) -> None:
        """Another process stands back while the merge advances, and then takes over."""
        shop = await self.shop()
        first, second = SteppedMerger(shop), SteppedMerger(await self.shop())
        await self.commit(shop, [f"i{n:02}" for n in range(20)], 5)

        for _ in range(3):
            self.assertEqual((await first.poll(), await second.poll()), (1, 0))
        for _ in range(3):
            self.assertEqual((await second.poll(), await first.poll()), (1, 0))

        while await second.poll():
            pass
        self.assertIsNone(await shop.groups["it"].read(import_jobs.merge_position))

    async def test_customers_and_the_merge_race_for_new_items(self) -> None:
        """Each new item has no row to lock, until one of them creates it."""
        shop = await self.shop()
        ids = [f"i{n:02}" for n in range(40)]
        customers = [await shop.new_customer(each) for each in ("s1", "s2") * 3]
        await self.commit(shop, ids, len(customers))

        async def buy_all(customer: Any) -> None:
            for item in reversed(ids):
                await customer.order(item)

        async def merge_later() -> None:
            while await shop.stock(ids[20]) == len(customers):
                pass
            await self.merge(shop)

        racing = [merge_later(), *map(buy_all, customers)]
        await gatherResults(map(Deferred.fromCoroutine, racing), consumeErrors=True)
        left = await shop.groups["it"].read(catalogue.items)
        self.assertEqual({i.id: i.stock for i in left.items}, dict.fromkeys(ids, 0))
