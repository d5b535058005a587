"""Tests for the check that stock is conserved."""

from __future__ import annotations

from random import Random
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.shop.catalogue import stock_ledger
from cartnet.shop.catalogue.commands import (
    ChangeStock,
    PutItem,
    RemoveItem,
    ResetInventory,
    SetStock,
)
from cartnet.shop.checkout.commands import AllocateStock, RequestedLine, Restock
from tests.shop.log_fixture import inventory


class StockLedgerTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.group = inventory()
        self.orders = 0

    def take(self, *lines: tuple[str, int]) -> None:
        self.orders += 1
        bought = tuple(RequestedLine(item, quantity) for item, quantity in lines)
        self.group.do(AllocateStock("s1", self.orders, bought, None, 0))

    def check(
        self, before: stock_ledger.StockLedger | None = None
    ) -> stock_ledger.StockLedger:
        return self.group.read(
            lambda c: stock_ledger.update(c, before or stock_ledger.StockLedger())
        )

    def balance(self) -> stock_ledger.Balance:
        return self.check().balance

    def corrupt(self, sql: str) -> None:
        """Corrupt the tables with SQL, in a way that no command could."""
        self.group.replica.cursor.execute(sql)

    def test_new_inventory_is_conserved(self) -> None:
        self.assertEqual(self.balance(), stock_ledger.Balance(True, 3, 1))

    def test_random_history_is_conserved(self) -> None:
        """Random commands conserve stock, by both incremental and full checks."""
        random = Random(7)
        ledger = stock_ledger.StockLedger()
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
            ledger = self.check(ledger)
            self.assertTrue(ledger.balance.conserved)
        self.assertEqual(ledger, self.check())
        self.assertTrue(ledger.sold)

    def test_restocks_are_counted(self) -> None:
        """Whole and partial restocks count once, in incremental and full checks."""
        self.take(("A", 3), ("B", 1))
        self.take(("A", 2))
        ledger = self.check()
        one = (RequestedLine("A", 1),)
        for restock in (
            Restock("s1", 1, 5, one),
            Restock("s1", 2),
            Restock("s1", 1, 6, one),
            Restock("s1", 1, 5, one),
        ):
            self.group.do(restock)
            ledger = self.check(ledger)
            self.assertTrue(ledger.balance.conserved)
        self.assertEqual(dict(ledger.sold), {"A": 1, "B": 1})
        self.assertEqual(ledger, self.check())

        self.corrupt("DELETE FROM partial_return_lines WHERE refund = 6")
        self.assertEqual(self.check().wrong, {"A"})

    def test_mismatch_persists_until_corrected(self) -> None:
        """An inconsistent item stays flagged until it is corrected."""
        self.take(("A", 2))
        self.corrupt("UPDATE items SET stock = stock - 1 WHERE item = 'A'")
        ledger = self.check()
        self.assertEqual(ledger.wrong, {"A"})

        self.take(("B", 1))
        ledger = self.check(ledger)

        self.assertEqual(ledger.wrong, {"A"})
        self.corrupt(
            "UPDATE items SET stock = stock + 1, revision = 99 WHERE item = 'A'"
        )
        self.assertTrue(self.check(ledger).balance.conserved)

    def test_corruption_is_detected(self) -> None:
        """Unexplained changes of stock, and lost sales, are detected."""
        for damage in (
            "UPDATE items SET stock = stock - 1 WHERE item = 'A'",
            "UPDATE items SET stock = stock + 1 WHERE item = 'B'",
            "DELETE FROM taking_lines WHERE item = 'A'",
            "DELETE FROM items WHERE item = 'A'",
        ):
            self.setUp()
            self.take(("A", 2))
            self.assertTrue(self.balance().conserved)

            self.corrupt(damage)

            self.assertFalse(self.balance().conserved, damage)

    def test_sale_without_stock_change_is_detected(self) -> None:
        """A sale that does not reduce the stock is detected, even incrementally."""
        ledger = self.check()
        revision = ledger.revision
        self.take(("A", 2))
        as_before = f"stock = stock + 2, revision = {revision}"
        self.corrupt(f"UPDATE items SET {as_before} WHERE item = 'A'")
        self.assertEqual(self.check(ledger).wrong, {"A"})

    def test_removed_items_count(self) -> None:
        """The sales of a removed item are still accounted for."""
        self.take(("A", 2))
        self.group.do(RemoveItem(None, None, "A"))

        self.assertEqual(self.balance(), stock_ledger.Balance(True, 3, 3))
