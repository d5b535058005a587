"""Dated sales and price history on PostgreSQL, where several processes write."""

import os
from dataclasses import replace
from pathlib import Path

import psycopg
import pytest
from twisted.internet.defer import gatherResults
from twisted.trial.unittest import TestCase

from cartnet.base import versions
from cartnet.config.shop import Terms
from cartnet.shop.catalogue import commands, rules, view
from cartnet.shop.catalogue.details import ScheduledSale
from cartnet.shop.machines import owner_notices
from cartnet.shop.sales import rules as sales
from cartnet.shop.sales.commands import (
    AdvanceItemSales,
    AdvanceSales,
    PutSale,
    RemoveSale,
)
from cartnet.shop.settings.commands import SaveSettings
from cartnet.tools.backup import backup, restore
from cartnet.verification.offline import check
from tests.postgres.copied_shop import CopiedShop
from tests.postgres.server import Server
from tests.postgres.shop import BY_HAND, DatabaseShop

SETTINGS = '{"name": "Shop", "currency": "USD", "prior_prices": true}'


def set_price(price: int, **fields: object) -> commands.ChangeItem:
    return commands.ChangeItem(None, None, "A", None, price, None, **fields)


class SaleTests(TestCase):
    @pytest.fixture(autouse=True)
    def _database(self, server: Server, request: pytest.FixtureRequest) -> None:
        self.engine = server.database(request.node.name)

    async def process(self) -> DatabaseShop:
        shop = DatabaseShop(self.engine, Terms())
        self.addCleanup(shop.pool.stop)
        await shop.open()
        return shop

    async def test_checkouts_are_on_time_and_reads_follow_once(self) -> None:
        shop = await self.process()
        store, ada = shop.groups["it"], await shop.new_customer()
        now = store.now()
        await store.propose(PutSale(None, None, "s", "20", now + 100, now + 200))
        for price in (80, 100):
            shop.advance_clock(100)
            assert (await ada.order()).total == price
            before = await store.read(rules.items)
            assert before.items[0].price != price
            await gatherResults([store.propose(AdvanceSales()) for _ in range(3)])
            after = await store.read(lambda t, r=before.revision: rules.changes(t, r))
            assert (after.full, after.items[0].price) == (True, price)
            assert after.revision == before.revision + 1

    async def test_own_sale_of_an_item_starts_and_ends_once(self) -> None:
        shop = await self.process()
        store, ada = shop.groups["it"], await shop.new_customer()
        sale = ScheduledSale(33, store.now() + 100, store.now() + 200)
        await store.propose(set_price(100, scheduled_sale=sale))
        for price in (33, 100):
            shop.advance_clock(100)
            before = await store.read(rules.items)
            await gatherResults([store.propose(AdvanceItemSales()) for _ in range(3)])
            after = await store.read(lambda t, r=before.revision: rules.changes(t, r))
            assert [each.price for each in after.items] == [price]
            assert after.revision == before.revision + 1
            assert (await ada.order()).total == price

    async def test_new_price_returns_the_revision_that_reads_show(self) -> None:
        store = (await self.process()).groups["it"]
        await store.propose(AdvanceSales())  # It takes a log index, but no revision.
        changed = await store.propose(set_price(120))
        assert changed.revision == await store.read(view.revision)

    async def test_import_returns_the_revision_that_reads_show(self) -> None:
        store = (await self.process()).groups["it"]
        items = (commands.StagedItem("A", price=120),)
        await store.propose(commands.StageItems(None, None, "batch", 0, items))
        for _ in range(2):
            done = await store.propose(commands.ImportItems(None, None, "batch", 1))
            assert done.revision == await store.read(view.revision)

    async def test_slow_clock_does_not_restart_a_sale(self) -> None:
        slow, fast = await self.process(), await self.process()
        fast.advance_clock(50)
        await slow.groups["it"].propose(PutSale(None, None, "s", "20"))
        await fast.groups["it"].propose(RemoveSale(None, None, "s"))
        await slow.groups["it"].propose(AdvanceSales())
        assert (await slow.groups["it"].read(rules.items)).items[0].price == 100

    async def test_late_write_backs_are_reported_once(self) -> None:
        store = (await self.process()).groups["it"]
        await store.propose(PutSale(None, None, "s", "20"))
        await store.propose(RemoveSale(None, None, "s"))
        await store.propose(set_price(80))
        other = await self.process()
        other.advance_clock(10)
        await other.groups["it"].propose(set_price(80))
        notices = await store.read(lambda tables: owner_notices.oldest(tables, 9))
        assert [each.kind for each in notices] == ["sale_price_ignored"]

    async def test_history_begins_when_older_processes_are_shut_out(self) -> None:
        store = (await self.process()).groups["it"]
        with psycopg.connect(self.engine, options=BY_HAND) as connection:
            connection.execute("UPDATE it.machine SET minimum_version = 8")
        await store.propose(set_price(200))
        assert (await store.read(sales.list_all)).recorded_since is None
        await (await self.process()).groups["it"].require_version(versions.V9)
        await store.propose(set_price(150, compare_at_price=300))
        await store.propose(SaveSettings(None, None, 0, SETTINGS, "", "operator"))
        assert (await store.read(rules.items)).items[0].prior_price == 200

    async def test_compare_at_price_may_follow_through_another_process(self) -> None:
        store, other = (await self.process()).groups["it"], await self.process()
        await store.propose(SaveSettings(None, None, 0, SETTINGS, "", "operator"))
        await store.propose(set_price(80))
        other.advance_clock(10)
        await other.groups["it"].propose(set_price(80, compare_at_price=100))
        assert (await store.read(rules.items)).items[0].prior_price == 100

    async def test_excluded_item_is_sold_at_its_price(self) -> None:
        shop = await self.process()
        store, ada = shop.groups["it"], await shop.new_customer()
        await store.propose(PutSale(None, None, "s", "20"))
        assert (await ada.order()).total == 80
        other = (await self.process()).groups["it"]
        await other.propose(PutSale(None, None, "s", "20", excluded_items=("A",)))
        assert (await ada.order()).total == 100

    async def test_history_of_an_upgraded_shop_follows_the_new_rules(self) -> None:
        """That must not wait until the processes of 0.8.0 are shut out."""
        shop = await self.process()
        store = shop.groups["it"]
        await store.propose(SaveSettings(None, None, 0, SETTINGS, "", "operator"))
        with psycopg.connect(self.engine, options=BY_HAND) as connection:
            connection.execute("UPDATE it.machine SET minimum_version = 9")
            connection.execute("UPDATE it.sales SET offers_since = NULL")
        await store.propose(AdvanceSales())
        await store.propose(set_price(1, hidden=True))
        shop.advance_clock(10)
        await store.propose(set_price(80, compare_at_price=100, hidden=False))
        assert (await store.read(rules.items)).items[0].prior_price == 100

    async def test_checkout_during_a_merge_keeps_stored_prices(self) -> None:
        shop = await self.process()
        store, ada = shop.groups["it"], await shop.new_customer()
        items = (commands.StagedItem("A", price=200),)
        await store.propose(commands.BeginImport(None, None, "b"))
        await store.propose(commands.AddImportItems(None, None, "b", 0, items))
        await store.propose(commands.CommitImport(None, None, "b", 1))
        before = await store.read(lambda tables: view.get(tables, "A"))
        shop.advance_clock(10)
        await store.propose(PutSale(None, None, "s", "20"))
        assert (await ada.order()).total == 160
        await store.propose(commands.ContinueImport())
        after = await store.read(lambda tables: view.get(tables, "A"))
        assert before.price_history is not None
        assert (after.price, after.price_history) == (200, before.price_history)


def test_sales_and_history_survive_copies_and_a_restore(
    shop: CopiedShop, tmp_path: Path
) -> None:
    inventory = shop.files.groups["it"]
    for group in shop.files.groups.values():
        group.append(b'{"upgrade":9,"required":true}')
    inventory.propose(set_price(200, extra_categories=("Fruit",)))
    inventory.propose(PutSale(None, None, "s", "20", categories=("Fruit",)))
    shop.files.close()
    shop.copy()
    query = (
        "SELECT sales, shown_at, extra_categories, price_history"
        " FROM it.sales, it.items WHERE item = 'A'"
    )
    (copied,) = shop.sql(query)
    assert all(copied)

    shop.copy_back()
    report = check.run(shop.target, print)
    assert report.clean, "\n".join(report.lines())
    file = tmp_path / "shop.backup"
    backup.run(shop.target, file, print, print, credentials=True, files=True)
    shop.sql("DROP SCHEMA lb, s1, s2, it CASCADE")
    database = replace(shop.source, engine=shop.engine)
    restore.restore(database, file, print, os.urandom, 2_000_000)
    assert shop.sql(query) == [copied]
