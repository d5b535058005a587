"""Copied pictures, handles and redirects on PostgreSQL."""

from functools import partial

import pytest
from twisted.internet.defer import gatherResults
from twisted.trial.unittest import TestCase

from cartnet.config.shop import Terms
from cartnet.shop.catalogue import import_jobs, view
from cartnet.shop.redirects import rules
from cartnet.shop.redirects.commands import ClearRedirects
from tests.postgres.shop import DatabaseShop
from tests.shop.redirects.handles import check_handles, handle_commands, put
from tests.system.clusters import temporary_cluster
from tests.system.hosts.old_shop import move_in


def test_shopify_export_moves_in(tmp_path, engine):
    with temporary_cluster(
        tmp_path / "shop", {"lb": 1}, console=True, engine=engine, extra="[shard:s1]\n"
    ) as cluster:
        move_in(cluster)


class RedirectTests(TestCase):
    @pytest.fixture(autouse=True)
    def _database(self, engine: str) -> None:
        self.engine = engine

    async def inventory(self):
        shop = DatabaseShop(self.engine, Terms())
        self.addCleanup(shop.pool.stop)
        await shop.open()
        await shop.groups["it"].read(view.revision)  # This caches the group's row.
        return shop.groups["it"]

    async def test_handles_are_current_during_a_merge(self) -> None:
        self.patch(import_jobs, "IMPORT_STEP_ROWS", 2)
        inventory = await self.inventory()
        for command in handle_commands(0):
            await inventory.propose(command)
            await inventory.read(check_handles)

    async def test_concurrent_changes_are_counted(self) -> None:
        inventory = await self.inventory()
        sources = ["/B", "/a_", "/ab", "/c"]
        await gatherResults(
            [inventory.propose(put({each: "/", "/shared": "/"})) for each in sources]
        )

        for after, search, expected in (
            (None, None, [*sources, "/shared"]),
            ("/B", "B", ["/ab"]),
            (None, "a_", ["/a_"]),
        ):
            page = await inventory.read(
                partial(rules.list_page, after=after, search=search)
            )
            self.assertEqual([each.source for each in page.redirects], expected)
            self.assertEqual(page.total, 5)
        self.assertEqual((await inventory.propose(ClearRedirects(None, None))).total, 0)
