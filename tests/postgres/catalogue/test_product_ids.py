"""Product ids work on PostgreSQL, and survive ``cartnet copy`` and a restore."""

import os
import shutil
from dataclasses import replace

import pytest
from twisted.internet.defer import gatherResults
from twisted.trial.unittest import TestCase

from cartnet.base.versions import NEWEST
from cartnet.config.shop import Terms
from cartnet.shop.catalogue.commands import PutItem
from cartnet.shop.product_ids import machine, prices, queries
from cartnet.shop.product_ids.calls import PageProductsArgs
from cartnet.shop.product_ids.commands import IndexProducts, MarkHidden
from cartnet.shop.product_ids.job import next_step
from cartnet.tools.backup import backup, restore
from cartnet.verification.offline import check
from tests.postgres.server_pair import ServerPairTestCase
from tests.postgres.shop import DatabaseShop


async def listed(store, **filters):
    while step := await store.read(next_step):
        await gatherResults([store.propose(step), store.propose(step)])
    args = PageProductsArgs(("simple", "variable", "variation"), limit=9, **filters)
    page = await store.read(lambda tables: queries.page(tables, args))
    assert page.total == len(page.rows)
    return {row.name: row for row in page.rows}


async def open_shop(test):
    shop = DatabaseShop(test.engine, Terms())
    test.addCleanup(shop.pool.stop)
    await shop.open()
    for group in shop.groups.values():
        await group.require_version(MarkHidden.since)
    return shop, shop.groups["it"]


class IndexTests(TestCase):
    @pytest.fixture(autouse=True)
    def _database(self, server, request):
        self.engine = server.database(request.node.name)

    async def test_prices_marks_and_categories(self):
        _, store = await open_shop(self)
        for price in (5, 6):
            await store.propose(
                PutItem(None, None, "A", "A", price, 1, category="Oils")
            )
            await listed(store)
        await store.propose(MarkHidden(("A", "unknown"), 2))
        row = (await listed(store))["A"]
        assert [each.regular for each in prices.prices_of(row)] == [5, 6]
        assert row.hidden_as == 2
        ids = int(row.category_ids), row.id, -(10**15)
        paths = await store.read(lambda t: machine.category_paths_by_id(t, ids))
        assert paths == {ids[0]: "Oils"}

    async def test_filters(self):
        _, store = await open_shop(self)
        details = {"group": "Öl 5%", "category": "Oils", "hidden": True}
        await store.propose(PutItem(None, None, "ÖL", "Oil", 5, 0, **details))
        group = (await listed(store))["Öl 5%"]
        for filters, expected in [
            ({"skus": ("öl", "a")}, ["A", "ÖL"]),
            ({"text": "%"}, ["Öl 5%", "ÖL"]),
            ({"hidden": True, "exclude": (group.id,)}, ["ÖL"]),
            ({"sold_out": False, "sort": "price", "descending": True}, ["C", "B", "A"]),
            ({"parents": (group.id, 2**62), "sort": "folded_title"}, ["ÖL"]),
            ({"categories": (int(group.category_ids),)}, ["Öl 5%", "ÖL"]),
        ]:
            assert list(await listed(store, **filters)) == expected

    async def test_preorders(self):
        _, store = await open_shop(self)
        details = {"group": "Oils", "preorder_date": "2099-01-01"}
        await store.propose(PutItem(None, None, "OIL", "Oil", 5, 1, **details))
        assert set(await listed(store, only_preorders=True)) == {"Oils", "OIL"}

        await store.propose(PutItem(None, None, "JUG", "Oil", 9, 1, group="Oils"))
        assert set(await listed(store, only_preorders=True)) == {"OIL"}

    async def test_a_purchase_modifies_its_item(self):
        shop, store = await open_shop(self)
        ada = await shop.new_customer()
        since = (await listed(store))["A"].modified_at + 1
        shop.advance_clock(10)
        await ada.order()
        assert list(await listed(store, modified_since=since)) == ["A"]


class RestoreTests(TestCase):
    @pytest.fixture(autouse=True)
    def _restored(self, shop, tmp_path):
        for group in shop.files.groups.values():
            group.append(b'{"upgrade":9,"required":true}')
        shop.files.groups["it"].propose(IndexProducts(("B",)))
        shop.files.close()
        shop.copy()
        shop.copy_back()
        report = check.run(shop.target, print)
        assert report.clean, "\n".join(report.lines())
        file = tmp_path / "shop.backup"
        backup.run(shop.target, file, print, print, credentials=True, files=True)
        shop.sql("DROP SCHEMA lb, s1, s2, it CASCADE")
        database = replace(shop.source, engine=shop.engine)
        restore.restore(database, file, print, os.urandom, 2_000_000)
        self.engine = shop.engine

    async def test_old_ids_stay_and_new_ones_leave_a_gap(self):
        _, store = await open_shop(self)
        rows = await listed(store)
        assert rows["B"].id == 1
        assert rows["A"].id > 2_000_000 * 10_000


class RestartTests(ServerPairTestCase):
    async def new_id(self, store, sku):
        await store.propose(PutItem(None, None, sku, sku, 5, 1))
        return (await listed(store))[sku].id

    def edit(self, server, sql):
        server.sql(f"SET cartnet.format_version = {NEWEST}; {sql}", "shop")

    async def test_ids_stay_short_after_a_clean_restart(self):
        _, store = await open_shop(self)
        last = await self.new_id(store, "D")
        self.first.control("restart")
        self.assertTrue(last < await self.new_id(store, "E") < 10**7)

    async def test_a_dump_from_before_a_restart(self):
        _, store = await open_shop(self)
        await self.new_id(store, "D")
        self.dump()
        self.first.control("restart")
        lost = await self.new_id(store, "E")
        self.restore_dump()
        self.assertGreater(await self.new_id(store, "F"), lost)

    async def test_a_recent_copy_of_a_stopped_server(self):
        """It looks like a clean restart, and the catalogue is large."""
        _, store = await open_shop(self)
        await self.new_id(store, "D")
        self.edit(self.first, "UPDATE it.product_scan SET last_id = 5000000")
        self.first.control("stop")
        self.first.run(shutil.which("cp"), "-a", self.first.node, self.second.node)
        self.second.configure(f"port = {self.second.port}\n")
        self.first.control("start")
        lost = await self.new_id(store, "E")
        self.first.control("stop")
        self.second.control("start")
        self.edit(self.second, "UPDATE it.heartbeat SET seen_at = seen_at - 60")
        _, store = await open_shop(self)
        self.assertGreater(await self.new_id(store, "F"), lost + 100_000)
