"""The check of customers' calls against the logs."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.simulator.checks import operations
from cartnet.verification.simulator.checks.inventory_model import InventoryModel
from cartnet.verification.simulator.checks.order_model import OrderModel, Purchase
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.workload.findings import GuaranteeViolation, Tally
from cartnet.verification.workload.history import OperationHistory


class LostReplyTests(SynchronousTestCase):
    """Ann's order was placed, but she never got the reply to her checkout."""

    def setUp(self) -> None:
        self.shard = ShardModel()
        bought = Purchase(200, [("A", 2, 100)])
        order = OrderModel("ann", "k", [("A", 2)], purchase=bought)
        self.shard.orders.begin("g-6", order)
        self.shard.keys["ann", "k"] = "checkout"
        self.history = OperationHistory()
        self.inventory = InventoryModel()

    def record_checkout(self, expected_total: int | None) -> None:
        args = {"expected_total": expected_total}
        self.history.begin("ann", "checkout", args, "k")

    def check(self) -> list[str]:
        shards = {"s1": self.shard}
        found = operations.check(self.history, Tally(), shards, self.inventory)
        return [str(each.description) for each in found]

    def test_expected_order_passes(self) -> None:
        """An order may be placed at the expected total, or if none was expected."""
        for expected in (200, None):
            self.history.operations.clear()
            self.record_checkout(expected)

            self.assertEqual(self.check(), ["unacknowledged order g-6"])

    def test_pending_order_with_stock(self) -> None:
        """Reads show an order's allocation before its shard has placed it."""
        order = self.shard.orders.known["g-6"]
        self.inventory.allocations["g", 6], order.purchase = order.purchase, None
        self.record_checkout(200)

        self.assertEqual(self.check(), ["unacknowledged order g-6"])

    def test_two_orders_of_one_call(self) -> None:
        self.shard.orders.begin("h-6", self.shard.orders.known["g-6"])
        self.record_checkout(200)

        self.assertRaisesRegex(GuaranteeViolation, "O1 S10 .* h-6", self.check)

    def test_another_total(self) -> None:
        """An order at a total other than the expected one is detected (O3)."""
        self.record_checkout(150)

        self.assertRaisesRegex(GuaranteeViolation, "O3 .* total was 200", self.check)

    def test_unrequested_order(self) -> None:
        """An order that nobody requested is detected (O1)."""
        self.assertRaisesRegex(GuaranteeViolation, "O1 S10", self.check)
