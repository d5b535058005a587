"""Tests for the checks on order totals and order lists."""

from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.workload import orders
from cartnet.verification.workload.findings import GuaranteeViolation, Tally
from cartnet.verification.workload.history import OperationHistory


def order(number: int, **changed: Any) -> dict[str, Any]:
    placed = {"id": f"s-{number}", "status": "placed", "total": number, "lines": []}
    return placed | changed


PENDING = order(3, status="pending", total=None)


class OrdersTests(SynchronousTestCase):
    """Each test checks one user's sequential checkouts and order lists."""

    def setUp(self) -> None:
        self.history = OperationHistory()
        for number in (1, 2):
            self.record("checkout", order(number))

    def record(
        self, call: str, response: Any, *, stale: bool = False, **args: Any
    ) -> None:
        operation = self.history.begin("ann", call, args, None)
        operation.response, operation.stale = response, stale
        self.history.end(operation, "ok")

    def listed(self, *found: dict[str, Any], stale: bool = False) -> None:
        self.record("list_orders", {"orders": [*found], "next": None}, stale=stale)

    def check(self) -> None:
        orders.check(self.history, Tally())

    def assert_violation(self, pattern: str) -> None:
        self.assertRaisesRegex(GuaranteeViolation, pattern, self.check)

    def test_valid_lists(self) -> None:
        """A pending order may disappear, and a stale list may lack recent orders."""
        self.listed(PENDING, order(2), order(1))
        self.listed(order(2), order(1))
        self.listed(order(1), stale=True)

        self.check()

    def test_lost(self) -> None:
        """An acknowledged order must appear in every later list."""
        self.listed(order(1))

        self.assert_violation("lacks .*s-2")

    def test_not_listed_again(self) -> None:
        """An order in one list must be in the next, even if unacknowledged."""
        self.listed(order(3), order(2), order(1))
        self.listed(order(2), order(1))

        self.assert_violation("lacks .*s-3")

    def test_oldest_first(self) -> None:
        """A list must have the newest order first."""
        self.listed(order(1), order(2), stale=True)

        self.assert_violation("begins with the newest")

    def test_twice(self) -> None:
        """A list must not contain an order twice."""
        self.listed(order(2), order(2), order(1))

        self.assert_violation("each order once")

    def test_changed(self) -> None:
        """A placed order must not change, even in a stale list."""
        self.listed(order(1, total=7), stale=True)

        self.assert_violation("never change")

    def test_total(self) -> None:
        """An order's total must equal ``expected_total``, if that was given (O3)."""
        checkout = self.history.begin("ann", "checkout", {"expected_total": 5}, None)
        orders.check_total(self.history.operations[0], 6, Tally())
        orders.check_total(checkout, 5, Tally())

        with self.assertRaisesRegex(GuaranteeViolation, "O3 .* the total was 6"):
            orders.check_total(checkout, 6, Tally())
