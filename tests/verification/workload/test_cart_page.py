"""Tests for the workload's cart subscription."""

from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.workload import stale_reads
from cartnet.verification.workload.cart_page import CartPage
from cartnet.verification.workload.findings import GuaranteeViolation, Tally
from cartnet.verification.workload.history import OperationHistory


class FakeGroup:
    """A shard that sends scripted events of one cart."""

    def watch(self, call: str, resume: Any, on_event: Any, *, session: str) -> None:
        assert (call, session) == ("watch_cart", "s1.secret")
        self.on_event = on_event

    def send(self, event: dict[str, Any]) -> None:
        self.on_event(msgspec.Raw(msgspec.json.encode(event)))


class PageTests(SynchronousTestCase):
    """Tests that cart events are recorded and compared with other reads."""

    def setUp(self) -> None:
        self.history, self.tally = OperationHistory(), Tally()
        self.page = CartPage("ann", self.history, self.tally)
        self.shard = FakeGroup()
        self.page.subscribe(self.shard, "s1.secret")  # type: ignore[arg-type] # a fake

    def show(self, version: int, quantity: int) -> None:
        items = [{"item": "A", "quantity": quantity}]
        self.shard.send({"version": version, "items": items})

    def read(self, version: int, quantity: int) -> None:
        operation = self.history.begin("ann", "get_cart", {}, None, "ann.0")
        items = [{"item": "A", "quantity": quantity}]
        operation.response = {"version": version, "items": items}
        self.history.end(operation, "ok")

    def test_shown(self) -> None:
        """The page keeps the last cart received, and ignores a keep-alive event."""
        self.show(1, 2)
        self.show(2, 5)
        self.shard.send({})
        self.read(2, 5)

        stale_reads.check(self.history, self.tally)

        self.assertEqual(self.page.seen, (2, [("A", 5)]))

    def test_another_cart(self) -> None:
        """An event that differs from a read of the same version is a violation."""
        self.show(1, 2)
        self.read(1, 3)

        with self.assertRaisesRegex(GuaranteeViolation, "a state that existed"):
            stale_reads.check(self.history, self.tally)
