"""Tests for the checks on stale reads."""

from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.workload import stale_reads
from cartnet.verification.workload.findings import GuaranteeViolation, Tally
from cartnet.verification.workload.history import Operation, OperationHistory


def inventory_response(
    revision: int, stock: int, *, is_stale: bool = False
) -> dict[str, Any]:
    items = [{"id": "A", "price": 100, "stock": stock}]
    response = {"revision": revision, "items": items}
    return {**response, "stale": True} if is_stale else response


class StaleTests(SynchronousTestCase):
    """Each test checks a sequence of stale and linearizable inventory reads."""

    def setUp(self) -> None:
        self.history = OperationHistory()

    def read(self, response: dict[str, Any]) -> Operation:
        operation = self.history.begin("", "get_inventory", {}, None, "somebody")
        operation.stale = "stale" in response
        operation.response = response
        self.history.end(operation, "ok")
        return operation

    def check(self) -> Tally:
        tally = Tally()
        stale_reads.check(self.history, tally)
        return tally

    def test_old(self) -> None:
        """A stale read may return an earlier revision, and this is counted."""
        self.read(inventory_response(1, 10))
        self.read(inventory_response(2, 9))
        self.read(inventory_response(1, 10, is_stale=True))
        self.read(inventory_response(2, 9))

        self.assertEqual(self.check().reached["a stale read was behind"], 1)

    def test_content_that_never_existed(self) -> None:
        """A stale read that differs from a read of the same revision is a violation."""
        self.read(inventory_response(1, 10))
        self.read(inventory_response(1, 11, is_stale=True))

        self.assertRaisesRegex(GuaranteeViolation, "a state that existed", self.check)

    def test_uncommitted_revision(self) -> None:
        """A stale read of a revision that later reads do not reach is a violation."""
        self.read(inventory_response(5, 7, is_stale=True))
        self.read(inventory_response(4, 8))

        self.assertRaisesRegex(GuaranteeViolation, "never ahead of a later", self.check)

    def test_unmarked(self) -> None:
        """A stale response without the ``stale`` flag is a violation."""
        operation = self.read(inventory_response(1, 10))
        operation.stale = True

        self.assertRaisesRegex(GuaranteeViolation, "flagged as stale", self.check)
