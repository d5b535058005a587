"""The check of customers' calls against the logs."""

from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.simulator.checks import operations
from cartnet.verification.simulator.checks.inventory_model import InventoryBook
from cartnet.verification.simulator.checks.order_model import Bought, OrderBook
from cartnet.verification.simulator.checks.shard_model import ShardBook
from cartnet.verification.workload.findings import Incorrect, Tally
from cartnet.verification.workload.history import History


class UnheardTests(SynchronousTestCase):
    """Ann's order was placed, but she never got the reply to her checkout."""

    def setUp(self) -> None:
        self.shard = ShardBook()
        bought = Bought(200, [("A", 2, 100)])
        order = OrderBook("ann", "k", [("A", 2)], bought)
        self.shard.orders.begin("g-6", order)
        self.shard.keys["ann", "k"] = "checkout"
        self.history = History()

    def asked(self, expected_total: int | None) -> None:
        args = {"expected_total": expected_total}
        self.history.begin("ann", "checkout", args, "k")

    def check(self) -> list[str]:
        inventory, shards = InventoryBook(), {"s1": self.shard}
        found = operations.check(self.history, Tally(), shards, inventory)
        return [str(each.told) for each in found]

    def test_right(self) -> None:
        """An order may be placed at the expected total, or if none was expected."""
        for expected in (200, None):
            self.history.operations.clear()
            self.asked(expected)

            self.assertEqual(self.check(), ["unheard order g-6"])

    def test_another_total(self) -> None:
        """An order at a total other than the expected one is detected (O3)."""
        self.asked(150)

        self.assertRaisesRegex(Incorrect, "O3 .* taken at 200", self.check)

    def test_not_asked_for(self) -> None:
        """An order that nobody requested is detected (O1)."""
        self.assertRaisesRegex(Incorrect, "O1 S10", self.check)
