"""Tests that ``cartnet check`` finds inconsistent orders, payments and events."""

from pathlib import Path
from typing import Any, override

import msgspec
import pytest

from cartnet.base import versions
from cartnet.replication.raft.messages import Upgrade
from cartnet.shop.checkout.commands import (
    AllocateStock,
    FinishCheckout,
    FinishRestock,
    Restock,
)
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.orders.commands import (
    AssignOffsets,
    CancelOrder,
    ConfirmPayment,
    MarkOrder,
)
from tests.verification.offline.check_case import CheckCase
from tests.verification.offline.cluster_files import ClusterFiles

PAYMENT_SECONDS = 600


class FulfilmentFiles(ClusterFiles):
    """A cluster whose orders use numbers, shipping, tax and payments.

    Ann has four more orders: one unpaid, one paid and shipped, one cancelled with a
    refund due, and one cancelled but not yet restocked.
    """

    has_terms = False

    def __init__(self, data: Path) -> None:
        super().__init__(data)
        upgrade = msgspec.json.encode(Upgrade(versions.V4))
        for group in self.groups.values():
            group.append(upgrade)
        self.shard = self.groups["s1"]
        self.has_terms = True
        self.buy()
        shipped = self.buy()
        self.pay(shipped)
        self.shard.propose(
            MarkOrder(None, None, shipped, "shipped", "T1", None, "boss")
        )
        cancelled = self.buy()
        self.pay(cancelled)
        self.cancel(cancelled)
        late = self.buy()
        self.shard.propose(CancelOrder(None, None, late, by="boss"))
        # The feed is one event behind.
        events = AssignOffsets("id-of-s1", 8)
        self.groups["it"].propose(events)

    @override
    def take(self, shard: str, begun: CheckoutBegun) -> Any:
        take = AllocateStock(f"id-of-{shard}", begun.index, begun.lines, None, 0)
        if self.has_terms:
            take = msgspec.structs.replace(take, numbered=True, shipping=40, tax=1900)
        return self.groups["it"].propose(take)

    def buy(self) -> str:
        begun = self.begin("ann", "s1", None)
        decision = self.take("s1", begun)
        finish = FinishCheckout(begun.order, decision, PAYMENT_SECONDS)
        order_id: str = self.shard.propose(finish).id
        return order_id

    def pay(self, order: str) -> None:
        total = 2 * 100 + 2 * 250 + 40
        paid = ConfirmPayment(None, None, order, total, order, "boss")
        assert self.shard.propose(paid).status == "placed"

    def cancel(self, order: str) -> None:
        begun = self.shard.propose(CancelOrder(None, None, order, by="boss"))
        assert isinstance(begun, RestockBegun)
        self.groups["it"].propose(Restock("id-of-s1", begun.index))
        self.shard.propose(FinishRestock(order))


@pytest.mark.full
class OrderFilesTests(CheckCase):
    """Each test corrupts the data of unpaid, paid, shipped or cancelled orders."""

    @override
    @classmethod
    def make_files(cls, data: Path) -> None:
        FulfilmentFiles(data).close()

    def order(self, status: str) -> str:
        """Return an SQL subquery that selects an order with the given status."""
        return f"(SELECT log_index FROM orders WHERE status = '{status}' LIMIT 1)"

    def test_clean(self) -> None:
        """The files are clean, even with a restock and a feed event outstanding."""
        self.assertEqual(self.problems(self.check()), {})

    def test_restocked_twice(self) -> None:
        """Stock that was restocked twice is reported."""
        self.edit_group("it", "UPDATE items SET stock = stock + 2 WHERE item = 'A'")
        self.assert_violated("S7", "item A: initial stock 100", "are sold")

    def test_restock_without_cancellation(self) -> None:
        """A restock of an order that is not cancelled is reported."""
        index = self.row("s1r1", f"SELECT {self.order('unpaid')}")[0]
        self.edit_group("it", f"INSERT INTO returns VALUES ('id-of-s1', {index}, 1000)")
        self.assert_violated(
            "S8",
            f"order {index} of s1 is not cancelled, but it has restocked it",
            alone=False,
        )

    def test_restock_without_allocation(self) -> None:
        """A restock of an order that was never allocated is reported."""
        self.edit_group("it", "INSERT INTO returns VALUES ('id-of-s1', 999, 1000)")
        self.assert_violated("S8", "id-of-s1-999 was restocked, but never", alone=False)

    def test_total(self) -> None:
        """A total that is not the sum of lines and shipping is reported."""
        self.edit_group("it", "UPDATE takings SET shipping = 30 WHERE shipping = 40")
        self.edit_group("s1", "UPDATE orders SET shipping = 30 WHERE shipping = 40")
        self.assert_violated(
            "S8", "is not the sum of its lines and shipping", alone=False
        )

    def test_numbers(self) -> None:
        """Two orders with the same number are reported."""
        for group, table in (("it", "takings"), ("s1", "orders")):
            self.edit_group(group, f"UPDATE {table} SET number = 1 WHERE number = 2")
        self.assert_violated("S8", "2 orders have the number 1")

    def test_other_terms(self) -> None:
        """An order whose number differs from its allocation's is reported."""
        self.edit_group("s1", "UPDATE orders SET number = 9 WHERE number = 2")
        self.assert_violated("S8", "has a different total, time, number")

    def test_not_held(self) -> None:
        """An unpaid order without a stock hold is reported."""
        self.edit_group("s1", "DELETE FROM holds WHERE ends_at > 0")
        self.assert_violated("S8", "is unpaid, but has no stock hold")

    def test_hold_on_paid_order(self) -> None:
        """A paid order that still has a stock hold is reported."""
        self.edit_group(
            "s1",
            "INSERT INTO holds SELECT log_index, 2000 FROM orders"
            " WHERE delivery = 'shipped'",
        )
        self.assert_violated("S8", "holds stock, though it is neither unpaid nor")

    def test_paid_too_little(self) -> None:
        """A payment that differs from the order's total is reported."""
        self.edit_group(
            "s1",
            "UPDATE payments SET amount = 1 WHERE due = 0",
        )
        self.assert_violated("S8", "has a payment that differs from its total")

    def test_payment_due(self) -> None:
        """A paid and cancelled order that is neither refunded nor due a refund is
        reported.
        """
        self.edit_group("s1", "UPDATE payments SET due = 0")
        self.assert_violated("S8", "is neither refunded nor due a refund")

    def test_refund_without_cancellation(self) -> None:
        """A refund due for an order that is not cancelled is reported."""
        self.edit_group("s1", "UPDATE payments SET due = 1")
        self.assert_violated("S8", "has a refund due, though it is not cancelled")

    def test_status(self) -> None:
        """An order that differs from its last event is reported."""
        self.edit_group("s1", "UPDATE orders SET tracking = 'T2' WHERE tracking = 'T1'")
        self.assert_violated("S8", "differs from its last event")

    def test_event_gone(self) -> None:
        """A missing event is reported."""
        self.edit_group("s1", "DELETE FROM order_events WHERE what = 'shipped'")
        self.assert_violated("S8", "numbered 1 to 8, but the shard has 7", alone=False)
        self.assert_violated("S8", "has a change count that differs", alone=False)

    def test_event_without_order(self) -> None:
        """An event of a missing order is reported."""
        self.edit_group(
            "s1", "UPDATE order_events SET order_index = 999 WHERE what = 'unpaid'"
        )
        self.assert_violated("S8", "order 999 of s1 has events, but does not exist")

    def test_event_twice_in_feed(self) -> None:
        """An event that appears twice in the feed is reported."""
        self.edit_group("it", "INSERT INTO places VALUES (9, 'id-of-s1', 8, 1)")
        self.assert_violated("S8", "continues at offset 9 with event 8 of id-of-s1")

    def test_event_that_is_published_late(self) -> None:
        """A feed from PostgreSQL may have a shard's events out of sequence."""
        self.edit_group(
            "it",
            "DELETE FROM places",
            "INSERT INTO places VALUES (6, 'id-of-s1', 6, 6), (7, 'id-of-s1', 8, 1),"
            " (8, 'id-of-s1', 7, 1)",
        )
        self.assertEqual(self.problems(self.check()), {})

    def test_events_missing_from_feed(self) -> None:
        """Events that are missing from the feed are reported."""
        self.edit_group("it", "DELETE FROM places")
        self.assert_violated("S8", "8 events of id-of-s1 should be in the feed")

    def test_feed_ahead_of_shard(self) -> None:
        """A feed with more events than the shard has is reported."""
        self.edit_group(
            "it",
            "INSERT INTO places VALUES (13, 'id-of-s1', 13, 5)",
            "UPDATE finished_orders SET events = 13 WHERE group_id = 'id-of-s1'",
        )
        self.assert_violated("S8", "s1: the feed has 13 events", "the shard has only 9")
