"""Tests for the check that stock is conserved."""

from random import Random
from typing import Any

from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.shop.catalogue import stock_ledger
from cartnet.shop.catalogue.commands import (
    ChangeStock,
    CommitImport,
    ContinueImport,
    PutItem,
    RemoveItem,
    ResetInventory,
    SetStock,
)
from cartnet.shop.checkout.commands import AllocateStock, RequestedLine, Restock
from cartnet.shop.pricing.results import Choice, ReturnedUnits
from cartnet.shop.swaps.commands import RequestedSwap, SwapStock
from tests.shop.catalogue.import_steps import (
    shut_out_older_releases,
    sqlite_steps,
    stage,
)
from tests.shop.log_fixture import inventory

REBUILT = stock_ledger.LEDGER_REBUILD_SECONDS + 1
"""A time at which the ledger reads all sales again."""


class StockLedgerTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.group = inventory()
        self.orders = 0
        self.auditor = stock_ledger.StockAuditor()

    def take(self, *lines: tuple[str, int]) -> None:
        self.orders += 1
        bought = tuple(RequestedLine(item, quantity) for item, quantity in lines)
        self.group.do(AllocateStock("s1", self.orders, bought, None, 0))

    def balance(self, now: float = 0.0) -> stock_ledger.Balance:
        async def read(step: stock_ledger.Step) -> stock_ledger.StockLedger:
            return self.group.read(step)

        checking = Deferred.fromCoroutine(self.auditor.check(read, now))
        balance: stock_ledger.Balance = self.successResultOf(checking)
        return balance

    def use_steps(self, rows: int, steps_max: int) -> None:
        self.patch(stock_ledger, "LEDGER_STEP_ROWS", rows)
        self.patch(stock_ledger, "LEDGER_STEPS_MAX", steps_max)

    def import_items(self, count: int) -> None:
        """Commit an import job, and merge its first 200 items."""
        stage(shut_out_older_releases(self.group), count)
        self.group.do(CommitImport(None, None, "b", count))
        self.group.do(ContinueImport())

    def corrupt(self, sql: str) -> None:
        """Corrupt the tables with SQL, in a way that no command could."""
        self.group.replica.cursor.execute(sql)

    def test_new_inventory_is_conserved(self) -> None:
        self.assertEqual(self.balance(), stock_ledger.Balance(True, 3, 1))

    def test_random_history_is_conserved(self) -> None:
        """Changes between the steps of a sweep cause no false alarm."""
        self.use_steps(2, 3)
        random = Random(7)
        commands: list[Any] = [
            lambda item: SetStock(item, random.randrange(50)),
            lambda item: ChangeStock(None, None, item, random.randrange(-5, 6)),
            lambda item: PutItem(None, None, item, item, 1, random.randrange(50)),
            lambda item: RemoveItem(None, None, item),
            lambda item: ResetInventory(None, None),
        ]
        for at in range(300):
            if at % 3:
                self.take(("A", random.randrange(1, 9)), ("D", random.randrange(1, 4)))
                self.take((random.choice("BC"), 1))
            else:
                self.group.do(random.choice(commands)(random.choice("ABCDE")))
            if at % 5 == 0:
                self.group.do(Restock("s1", random.randrange(self.orders + 1)))
            self.assertIsNot(self.balance(now=at).conserved, False)
        self.assertTrue(self.balance().conserved)
        self.assertGreater(self.balance().revision, self.group.index // 2)

    def test_restocks_are_counted(self) -> None:
        """Whole and partial restocks count once, and old ones are read again."""
        self.take(("A", 3), ("B", 1))
        self.take(("A", 2))
        self.balance()
        one = (RequestedLine("A", 1),)
        for restock in (
            Restock("s1", 1, 5, one),
            Restock("s1", 2),
            Restock("s1", 1, 6, one),
            Restock("s1", 1, 5, one),
        ):
            self.group.do(restock)
            self.assertTrue(self.balance().conserved)

        self.corrupt("DELETE FROM partial_return_lines WHERE refund = 5")
        self.assertIs(self.balance(REBUILT).conserved, False)

    def test_swaps_and_exchanges_are_counted(self) -> None:
        """They count once, also after their orders are restocked."""
        self.take(("A", 3))
        self.take(("A", 2))
        swaps = (RequestedSwap("A", 2, "C"),)
        returned = Choice(restock=ReturnedUnits(1, (("C", 1),)))
        for command in (
            SwapStock("s1", 1, 5, swaps, any_price=True),
            SwapStock("s1", 2, 6, swaps, any_price=True),
            AllocateStock("s1", 7, (RequestedLine("B", 1),), None, 0, choice=returned),
            Restock("s1", 2, 8, (RequestedLine("C", 1),)),
            Restock("s1", 1),
        ):
            revision = self.balance().revision
            self.group.do(command)
            self.assertTrue(self.balance().conserved)
            self.assertGreater(self.balance().revision, revision)

        self.assertTrue(self.balance(REBUILT).conserved)
        self.corrupt("DELETE FROM swap_lines WHERE swap = 6")
        self.assertIs(self.balance(2 * REBUILT).conserved, False)

    def test_mismatch_persists_until_corrected(self) -> None:
        """An inconsistent item stays flagged until it is corrected."""
        self.take(("A", 2))
        self.corrupt("UPDATE items SET stock = stock - 1 WHERE item = 'A'")
        self.assertIs(self.balance().conserved, False)

        self.take(("B", 1))

        self.assertIs(self.balance().conserved, False)
        self.corrupt("UPDATE items SET stock = stock + 1 WHERE item = 'A'")
        self.assertTrue(self.balance().conserved)

    def test_corruption_is_detected(self) -> None:
        """Unexplained changes of stock, and lost sales, are detected."""
        for damage in (
            "UPDATE items SET stock = stock - 1 WHERE item = 'A'",
            "UPDATE items SET stock = stock + 1 WHERE item = 'B'",
            "DELETE FROM taking_lines WHERE item = 'A'",
            "DELETE FROM items WHERE item = 'A'",
            "UPDATE items SET stock = stock + (item = 'B') - (item = 'C')",
            "UPDATE items SET stock = -1, initial_stock = -1 WHERE item = 'C'",
        ):
            self.setUp()
            self.take(("A", 2))
            self.assertTrue(self.balance().conserved)

            self.corrupt(damage)

            self.assertIs(self.balance(REBUILT).conserved, False, damage)

    def test_sale_without_stock_change_is_detected(self) -> None:
        """It is detected even if the running sweep has passed the item."""
        self.use_steps(2, 2)
        self.balance()
        self.balance()
        self.take(("A", 2))
        self.corrupt("UPDATE items SET stock = stock + 2 WHERE item = 'A'")

        verdicts = [self.balance().conserved for _ in range(3)]

        self.assertEqual(verdicts, [True, True, False])

    def test_merged_item_is_checked(self) -> None:
        """Merging gives an item no new revision."""
        self.balance()
        self.import_items(300)
        self.take(("i000001", 2), ("i000299", 1))
        self.assertEqual(
            self.balance(), stock_ledger.Balance(True, 204, self.group.index)
        )

        self.corrupt("UPDATE items SET stock = 8 WHERE item = 'i000100'")

        self.assertIs(self.balance().conserved, False)

    def test_work_is_bounded(self) -> None:
        """A check does a fraction of a sweep, whose result is unknown until it ends."""
        self.import_items(200)
        whole = sqlite_steps(self.group, self.balance)
        self.auditor = stock_ledger.StockAuditor()
        self.use_steps(10, 2)
        verdicts: list[bool | None] = []

        for _ in range(11):
            work = sqlite_steps(
                self.group, lambda: verdicts.append(self.balance().conserved)
            )
            self.assertLess(work, whole / 4)

        self.assertEqual(verdicts, [*10 * [None], True])

    def test_removed_items_count(self) -> None:
        """The sales of a removed item are still accounted for."""
        self.take(("A", 2))
        self.group.do(RemoveItem(None, None, "A"))

        self.assertEqual(self.balance(), stock_ledger.Balance(True, 3, 3))
