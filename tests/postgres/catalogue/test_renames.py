"""Renaming a category on PostgreSQL, while other processes sell and edit."""

import os
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.shop.catalogue import commands, import_jobs, rules, view
from cartnet.shop.catalogue.renaming import rename_rules
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.redirects.lookup import find_target
from cartnet.shop.sales.commands import PutSale
from cartnet.shop.settings.model import Settings
from cartnet.tools.backup import backup, restore
from cartnet.verification.offline import check
from tests.postgres.copied_shop import CopiedShop
from tests.postgres.two_processes import (
    WITH_CODE,
    TwoProcessTestCase,
    check_out,
    concurrently,
    save,
)

RENAME = commands.RenameCategory(None, None, "Men", "Gents")
SALE = PutSale(None, None, "s", "20", categories=("Men",))


def put(item: str) -> commands.PutItem:
    return commands.PutItem(None, None, item, item, 1000, 99, category="Men > Hats")


class RenameTests(TwoProcessTestCase):
    async def prepare(self, scan_rows: int) -> None:
        self.patch(rename_rules, "SCAN_STEP_ROWS", scan_rows)
        self.patch(import_jobs, "IMPORT_STEP_ROWS", 1)
        await self.open()
        await self.inventory.read(view.revision)  # This caches the group's row.
        await self.inventory.require_version(versions.V10)
        code = PutDiscount(None, None, "TEN", "10", categories=("Men > Hats",))
        for command in (save(Settings()), put("A"), put("a"), put("Z"), SALE, code):
            await self.inventory.propose(command)

    async def finish(self) -> None:
        while await self.inventory.read(partial(import_jobs.next_work, now=0)):
            await self.inventory.propose(commands.ContinueImport())

    async def test_customers_pay_the_same_throughout(self) -> None:
        await self.prepare(1)
        shoppers, totals = await self.shoppers(4, ""), []

        async def buy(shopper) -> None:
            while await self.inventory.read(import_jobs.merge_position) is not None:
                for item in "AZa":
                    await shopper.add(item)
                totals.append((await check_out(shopper, WITH_CODE)).total)

        async def step_between_orders() -> None:
            while await self.inventory.read(import_jobs.merge_position) is not None:
                await self.inventory.propose(commands.ContinueImport())
                await shoppers[0].add("Z", 3)
                totals.append((await check_out(shoppers[0], WITH_CODE)).total)

        await self.inventory.propose(RENAME)
        await concurrently([step_between_orders(), *map(buy, shoppers[1:])])

        self.assertEqual(set(totals), {2160})
        self.assertEqual(await self.used(), len(totals))
        rows = await self.inventory.read(partial(view.stored_page, after="", limit=9))
        self.assertEqual({row.category for row in rows}, {None, "Gents > Hats"})

    async def commit_beside_a_drain(self, command) -> None:
        """Apply a command while another transaction counts five uses of the code."""
        drain = self.connect()
        drain.execute("SELECT FROM it.counters FOR UPDATE")
        drain.execute("UPDATE it.discounts SET used = used + 5")
        committing = self.inventory.propose(command)
        await self.wait_for_lock_waits(1, committing)
        drain.commit()
        await committing
        code = await self.inventory.read(partial(discounts.find, code="TEN"))
        self.assertEqual((code.categories, code.used), (("Gents > Hats",), 5))

    async def test_call_that_commits_loses_no_use_of_a_code(self) -> None:
        await self.prepare(9)
        await self.commit_beside_a_drain(RENAME)

    async def test_step_that_commits_loses_no_use_of_a_code(self) -> None:
        await self.prepare(3)
        await self.inventory.propose(RENAME)
        await self.commit_beside_a_drain(commands.ContinueImport())

    async def test_code_that_is_saved_during_the_commit_comes_after_it(self) -> None:
        await self.prepare(9)
        blocker = self.connect()
        blocker.execute("LOCK TABLE it.renamed_categories IN SHARE MODE")
        committing = self.inventory.propose(RENAME)
        await self.wait_for_lock_waits(1, committing)
        other = self.processes[1].groups["it"]
        saving = other.propose(PutDiscount(None, None, "TEN", "15"))
        await self.wait_for_lock_waits(2, saving)
        blocker.rollback()
        await committing
        code = await saving
        self.assertEqual((code.percent, code.categories), ("15", ("Gents > Hats",)))

    async def test_merge_does_not_hold_up_a_drain_while_it_reads(self) -> None:
        """The response to a checkout waits for a drain."""
        await self.prepare(9)
        await self.inventory.propose(RENAME)
        blocker = self.connect()
        blocker.execute("LOCK TABLE it.descriptions")
        merging = self.inventory.propose(commands.ContinueImport())
        await self.wait_for_lock_waits(1, merging)
        free = blocker.execute("SELECT FROM it.counters FOR UPDATE SKIP LOCKED")
        blocker.rollback()
        await merging
        self.assertEqual(free.rowcount, 1)

    async def test_only_the_commit_raises_the_revision(self) -> None:
        await self.prepare(9)
        before = await self.inventory.read(view.revision)
        await self.inventory.propose(RENAME)
        event = await self.inventory.read(partial(rules.changes, from_revision=before))
        self.assertEqual((event.full, event.items[0].category), (True, "Gents > Hats"))
        await self.finish()
        self.assertEqual(await self.inventory.read(view.revision), event.revision)

    async def test_old_address_redirects(self) -> None:
        await self.prepare(9)
        await self.inventory.propose(RENAME)
        found = await self.inventory.read(lambda t: find_target(t, "/categories/Men/x"))
        self.assertEqual(found.target, "/categories/Gents/x")
        with pytest.raises(ApiError) as missing:
            await self.inventory.read(lambda t: find_target(t, "/categories/%00"))
        self.assertEqual(missing.value.code, "not_found")


@pytest.mark.parametrize(("scan_rows", "state"), [(1, "staging"), (9, "merging")])
def test_running_job_survives_copies_and_a_restore(
    shop: CopiedShop,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    scan_rows: int,
    state: str,
) -> None:
    monkeypatch.setattr(rename_rules, "SCAN_STEP_ROWS", scan_rows)
    for group in shop.files.groups.values():
        group.append(b'{"upgrade":10,"required":true}')
    for command in (put("A"), SALE, RENAME):
        shop.files.groups["it"].propose(command)
    shop.files.close()
    shop.copy()
    query = (
        "SELECT state, scanned_until, j.renames, c.renames, merged_until, sales,"
        " (SELECT new_path FROM it.renamed_categories)"
        " FROM it.import_jobs j, it.catalogue c, it.sales"
    )
    (copied,) = shop.sql(query)
    assert copied[0] == state

    shop.copy_back()
    report = check.run(shop.target, print)
    assert report.clean, "\n".join(report.lines())
    file = tmp_path / "shop.backup"
    backup.run(shop.target, file, print, print, credentials=True, files=True)
    shop.sql("DROP SCHEMA lb, s1, s2, it CASCADE")
    database = replace(shop.source, engine=shop.engine)
    restore.restore(database, file, print, os.urandom, 2_000_000)
    assert shop.sql(query) == [copied]
