"""Tests that ``cartnet check`` finds wrong totals, refunds, codes and restocks."""

from pathlib import Path
from typing import override

import pytest

from tests.verification.offline.check_case import CheckCase
from tests.verification.offline.trade import write_trade_files

FIRST_ORDER = "(SELECT MIN(order_index) FROM refunds)"
"""The order whose only refund is of 1 x A."""

FIRST_REFUND = "(SELECT MIN(refund) FROM refunds)"
FIRST_RESTOCK = "(SELECT MIN(refund) FROM partial_returns)"


@pytest.mark.full
class MoneyFilesTests(CheckCase):
    """Each test damages the files of a shop with settings, codes and refunds."""

    @override
    @classmethod
    def make_files(cls, data: Path) -> None:
        write_trade_files(data)

    def edit_orders(self, change: str) -> None:
        """Make the same change to the newer orders and to their allocations."""
        for group, table in (("it", "takings"), ("s1", "orders")):
            self.edit_group(
                group, f"UPDATE {table} SET {change} WHERE breakdown IS NOT NULL"
            )

    def test_clean(self) -> None:
        """The files are clean, even with a refund's restock outstanding."""
        self.assertEqual(self.problems(self.check()), {})

    def test_parts(self) -> None:
        self.edit_orders("breakdown = json_set(breakdown, '$.lines[0][0]', 1)")
        self.assert_violated("S8", "but its parts add up to", alone=False)

    def test_discount(self) -> None:
        self.edit_orders("breakdown = json_set(breakdown, '$.lines[0][2]', 1)")
        self.assert_violated("S8", "discount, shipping and tax come to", alone=False)

    def test_taxes(self) -> None:
        self.edit_orders("breakdown = json_set(breakdown, '$.taxes[0].net', 1)")
        self.assert_violated("S8", "has taxes that do not add up", alone=False)

    def test_unreadable_breakdown(self) -> None:
        self.edit_orders("breakdown = '{'")
        self.assert_violated("S8", "of s1 cannot be read", alone=False)

    def test_breakdown_differs_from_allocation(self) -> None:
        self.edit_group(
            "s1",
            "UPDATE orders SET breakdown = replace(breakdown, 'Express', 'Post')"
            f" WHERE log_index = {FIRST_ORDER}",
        )
        self.assert_violated("S8", "has a different total", "or breakdown")

    def test_code_count(self) -> None:
        self.edit_group("it", "UPDATE discounts SET used = 3")
        self.assert_violated("S8", "TEN counts 3 uses, but is held by 2 orders")

    def test_code_not_held(self) -> None:
        """A use is missed even if the count was lowered with it."""
        self.edit_group(
            "it",
            "UPDATE takings SET discount_code = NULL WHERE restocked_units = 1",
            "UPDATE discounts SET used = 1",
        )
        self.assert_violated("S8", "holds a use of no code, but should hold TEN")

    def test_refund_exceeds_charge(self) -> None:
        self.edit_group(
            "s1",
            "UPDATE refunds SET credit = json_set(credit, '$.amount', 9999),"
            f" amount = 9999 WHERE refund = {FIRST_REFUND}",
        )
        self.assert_violated("S8", "has refunds of 9999, which exceed its total")

    def test_refund_differs_from_credit_note(self) -> None:
        self.edit_group(
            "s1", f"UPDATE refunds SET amount = 1 WHERE refund = {FIRST_REFUND}"
        )
        self.assert_violated("S8", "amount differs from its credit note")

    def test_refund_exceeds_units(self) -> None:
        self.edit_group(
            "s1",
            "UPDATE refunds SET credit = json_set(credit, '$.lines[0].quantity', 3)"
            " WHERE restock = 'pending'",
        )
        self.assert_violated("S8", "has more units of B refunded than ordered")

    def test_refund_count(self) -> None:
        self.edit_group("s1", "DELETE FROM refunds WHERE restock = 'pending'")
        self.assert_violated("S8", "has a refund count that differs from its refunds")

    def test_refund_without_order(self) -> None:
        self.edit_group(
            "s1", "UPDATE refunds SET order_index = 999 WHERE restock = 'pending'"
        )
        self.assert_violated("S8", "order 999 of s1 has refunds, but", alone=False)

    def test_remainder_not_refunded(self) -> None:
        self.edit_group(
            "s1",
            "UPDATE refunds SET amount = 1, credit = json_set(credit, '$.amount', 1)",
        )
        self.assert_violated("S8", "is cancelled, but only 2 of", alone=False)

    def test_due_flag_missing(self) -> None:
        self.edit_group("s1", "UPDATE payments SET due = 0")
        self.assert_violated("S8", "has its whole payment not marked as due")

    def test_due_flag_after_refund(self) -> None:
        """A client of an earlier release would refund such a payment twice."""
        self.edit_group("s1", "UPDATE refunds SET status = 'done'")
        self.assert_violated("S8", "has its whole payment marked as due, though 0 of")

    def test_session_without_order(self) -> None:
        self.edit_group("s1", "UPDATE payment_sessions SET log_index = 999")
        self.assert_violated("S8", "order 999 of s1 has a payment session, but")

    def test_stock_not_returned(self) -> None:
        self.edit_group("it", "UPDATE items SET stock = stock - 1 WHERE item = 'A'")
        self.assert_violated("S7", "item A: initial stock 100", "are sold")

    def test_restock_exceeds_allocation(self) -> None:
        self.edit_group(
            "it",
            "UPDATE partial_return_lines SET quantity = 4"
            f" WHERE refund = {FIRST_RESTOCK}",
        )
        problems = self.problems(self.check())
        self.assertIn("more units restocked than allocated", " ".join(problems["S7"]))
        self.assertIn("restocked other lines than those of", " ".join(problems["S8"]))

    def test_restocked_twice(self) -> None:
        self.edit_group(
            "it",
            "INSERT INTO returns SELECT group_id, order_index, 1000 FROM takings"
            " WHERE restocked_units = 5",
        )
        self.assert_violated("S7", "both in full and in part", alone=False)

    def test_restocked_units(self) -> None:
        self.edit_group(
            "it", "UPDATE takings SET restocked_units = 2 WHERE restocked_units = 1"
        )
        self.assert_violated("S7", "has a count of restocked units that differs")

    def test_restock_missing(self) -> None:
        self.edit_group(
            "it", f"DELETE FROM partial_returns WHERE refund = {FIRST_RESTOCK}"
        )
        problems = self.problems(self.check())
        self.assertIn("lines of a restock that does not", " ".join(problems["S7"]))
        self.assertIn("is restocked, but it has no such", " ".join(problems["S8"]))

    def test_restock_without_refund(self) -> None:
        self.edit_group(
            "s1", f"UPDATE refunds SET restock = NULL WHERE refund = {FIRST_REFUND}"
        )
        self.assert_violated("S8", "it has restocked refund", "s1 has no such restock")
