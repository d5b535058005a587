"""After a recovery loses data, a backup and restore make the groups agree again."""

import os
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import STOCK_MAX
from cartnet.config.configuration import Configuration
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.commands import AssignShard
from cartnet.shop.catalogue import import_jobs, rules, view
from cartnet.shop.catalogue.commands import PutItem, SetStock
from cartnet.shop.checkout.commands import FinishCheckout, FinishRestock
from cartnet.shop.orders.commands import AssignOffsets, CancelOrder
from cartnet.tools.backup import backup
from cartnet.tools.backup.recovery import recover
from cartnet.tools.backup.restore import restore
from cartnet.verification.offline import check
from tests.replication.storage.doubles import sqlite
from tests.verification.offline.cluster_files import ClusterFiles, done, topology

pytestmark = pytest.mark.full

NOW = 2_000


def quiet(line: str) -> None:
    """Ignore a command's progress."""


class LossCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.shop = Configuration(topology(), data=Path(self.mktemp()))
        self.shop.data.mkdir()
        self.files = ClusterFiles(self.shop.data)
        self.groups = self.files.groups
        for group in self.groups.values():
            group.append(b'{"upgrade":6}')

    def fall_behind(self, name: str) -> None:
        done(self.groups[topology().group_of(name).name].storages.pop(name).close())

    def recover(self, name: str) -> None:
        self.files.close()
        group = topology().group_of(name)
        for other in {*group.names} - {name}:
            (self.shop.data / f"{other}.db").unlink()
        report_lines = recover.run(
            self.shop, group, None, lambda: True, quiet, 1000 * NOW
        )
        self.assertIn("run cartnet check", list(report_lines)[-1])

    def settle(self, finding: str) -> str:
        self.assertRegex(
            "\n".join(check.run(self.shop, quiet).lines()), f"wrong: .*{finding}"
        )
        file = self.shop.data / "shop.backup"
        backup.run(self.shop, file, quiet, quiet, credentials=True, files=True)
        self.shop = replace(self.shop, data=self.shop.data / "settled")
        report_lines = restore(self.shop, file, quiet, os.urandom, NOW)
        report = check.run(self.shop, quiet)
        self.assertTrue(report.clean, "\n".join(report.lines()))
        return report_lines

    def value(self, name: str, query: str) -> Any:
        with closing(sqlite.connect(self.shop.data / f"{name}.db")) as file:
            return file.execute(query).fetchone()[0]


class LossTests(LossCase):
    def test_shard(self) -> None:
        """A lost order's stock is returned, and its id is never reused."""
        self.files.add("ann", "s1", "C", None, behind=("s1r0",))
        self.fall_behind("s1r0")
        lost = self.files.checkout("ann", "s1", None)
        self.groups["it"].propose(AssignOffsets("id-of-s1", 1))
        self.recover("s1r0")

        index = self.value("s1r0", "SELECT commit_index FROM hard_state")
        self.assertGreater(index, self.groups["s1"].index)
        self.assertIn(
            f"{lost} (2 x C, 2 x B, 2 x A) is lost", self.settle("no such order")
        )
        self.assertEqual(
            self.value("it0", "SELECT stock FROM items WHERE item = 'C'"), 100
        )
        self.assertEqual(self.value("s1r0", "SELECT item FROM cart_lines"), "C")

    def test_inventory(self) -> None:
        """Orders are kept even if oversold, and no number or feed offset is reused."""
        self.groups["it"].propose(SetStock("A", 1))
        self.fall_behind("it0")
        self.groups["it"].propose(SetStock("A", 9))
        self.groups["it"].propose(PutItem(None, None, "D", "New", 5, 9))
        cancelled = self.files.checkout("ann", "s1", None)
        self.groups["s1"].propose(CancelOrder(None, None, cancelled, by="eve"))
        self.files.add("ann", "s1", "D", None)
        stands = self.files.checkout("ann", "s1", None)
        self.recover("it0")

        lost_seconds = NOW - self.value("it0", "SELECT log_time FROM machine")
        self.assertEqual(
            self.value("it0", "SELECT numbers FROM order_counts"),
            1_000 + lost_seconds * 100_000 // 86_400,
        )
        self.assertGreater(self.value("it0", "SELECT places FROM order_counts"), 3)
        # The group keeps its id, or it could not fence its former members.
        self.assertEqual(self.value("it0", "SELECT group_id FROM machine"), "id-of-it")
        report_lines = self.settle("has no allocation")
        self.assertRegex(report_lines, f"{cancelled} .* is cancelled")
        self.assertRegex(
            report_lines, f"{stands} .* is kept.*short by 2 x D; .* short by 1 x A"
        )
        stock = self.value("it0", "SELECT stock FROM items WHERE item = 'B'")
        self.assertEqual(stock, 70 - 7 * 2)

    def lose_restock(self, by: str | None) -> tuple[str, int]:
        """Recover an inventory that lacks a cancellation, and restore the shop.

        Return the report, and the units that have come back into stock.
        """
        shard, stock = self.groups["s1"], "SELECT stock FROM items WHERE item = 'B'"
        begun = self.files.begin("ann", "s1", None)
        decision = self.files.take("s1", begun)
        shard.propose(FinishCheckout(begun.order, decision, payment_seconds=900))
        self.fall_behind("it0")
        shard.propose(CancelOrder("session-of-ann", None, begun.order, by=by))
        shard.propose(FinishRestock(begun.order))
        self.files.checkout("ann", "s1", None)
        self.recover("it0")
        # That order and Cat's pending one each take two units.
        before = self.value("it0", stock) - 2 * 2
        return self.settle("has no allocation"), self.value("it0", stock) - before

    def test_lost_restock_of_a_customers_cancellation_is_repeated(self) -> None:
        report, units = self.lose_restock(None)

        self.assertIn("has a cancellation: it is restocked again", report)
        self.assertEqual(units, 2)

    def test_lost_restock_of_staffs_old_cancellation_is_reported(self) -> None:
        report, units = self.lose_restock("eve")

        self.assertIn("may have lost its restock", report)
        self.assertEqual(units, 0)

    def test_directory(self) -> None:
        self.fall_behind("lb0")
        self.groups["lb"].propose(AssignShard("dan", "s2"))
        self.files.register("dan", "s2")
        self.recover("lb0")

        self.assertIn(
            "4 users", self.settle("dan is on s2, but is missing from the directory")
        )


@pytest.mark.full
class ImportTests(LossCase):
    """The loss happens while an import job runs."""

    def setUp(self) -> None:
        super().setUp()
        self.files.shut_out_older_releases()

    def inventory(self) -> Tables:
        """Return the tables of the inventory's first replica. Changes are discarded."""
        file = sqlite.connect(self.shop.data / "it0.db")
        self.addCleanup(file.close)
        return Tables(file.cursor())

    def stock(self, tables: Tables) -> dict[str, int]:
        rows = view.get_many(tables, ["B", "C", "y", "z"])
        return {row.item: row.stock for row in rows}

    def test_lost_allocation_during_merge(self) -> None:
        """A kept order takes its units from the imported stock, for good."""
        self.files.begin_merge(replace=True)
        self.fall_behind("it0")
        self.files.add("ann", "s1", "y", None)
        self.files.add("ann", "s1", "z", None)
        self.files.checkout("ann", "s1", None)
        self.recover("it0")

        report_lines = self.settle("has no allocation")

        self.assertIn("3 users, 302 items, 8 orders", report_lines)
        self.assertNotIn("short by", report_lines)
        tables = self.inventory()
        # The restore also places Cat's pending order, which has 2 x B.
        expected = {"B": 6, "y": 7, "z": STOCK_MAX}
        self.assertEqual(self.stock(tables), expected)
        import_jobs.step(tables, 0, NOW)
        self.assertEqual(import_jobs.status(tables, "job").state, "done")
        self.assertEqual(self.stock(tables), expected)

    def test_lost_order_during_merge(self) -> None:
        """A lost order's units are added to the imported stock."""
        self.fall_behind("s1r0")
        self.files.checkout("ann", "s1", None)
        self.files.begin_merge(replace=False)
        self.recover("s1r0")

        self.assertIn("303 items", self.settle("no such order"))

        self.assertEqual(self.stock(self.inventory())["B"], 10 + 2 - 2)

    def test_staged_items_do_not_count(self) -> None:
        self.files.begin_import(replace=True)
        self.fall_behind("it0")
        self.files.checkout("ann", "s1", None)
        self.recover("it0")

        self.assertIn("3 users, 3 items", self.settle("has no allocation"))

        self.assertEqual(self.stock(self.inventory()), {"B": 54, "C": 100})

    def test_subscribers_reload(self) -> None:
        """A recovery makes them start again, without rewriting any item."""
        self.files.begin_merge(replace=False)
        self.fall_behind("it0")
        lost = self.groups["it"].propose(SetStock("A", 9)).revision
        self.recover("it0")

        event = rules.changes(self.inventory(), lost)

        self.assertTrue(event.full and event.revision > lost)
        self.assertLess(self.value("it0", "SELECT MAX(revision) FROM items"), lost)
