"""Tests that ``cartnet check`` finds a replaced order's payment being used twice."""

from pathlib import Path
from typing import override

import msgspec
import pytest

from cartnet.base import versions
from cartnet.replication.raft.messages import Upgrade
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.orders.results import StaffEntry
from cartnet.shop.pricing.results import Choice, StaffDiscount
from cartnet.shop.staff_orders.machine import BeginFollowUp
from tests.verification.offline.check_case import CheckCase
from tests.verification.offline.cluster_files import ClusterFiles
from tests.verification.offline.trade import Trade


@pytest.mark.full
class SuccessorFilesTests(CheckCase):
    """A successor exceeds its code's limit, and its payment has yet to move."""

    @override
    @classmethod
    def make_files(cls, data: Path) -> None:
        files = ClusterFiles(data)
        for group in files.groups.values():
            group.append(msgspec.json.encode(Upgrade(versions.V11)))
        trade = Trade({name: group.propose for name, group in files.groups.items()})
        trade.open_shop()
        trade.put_code("TEN", uses=1)
        order = trade.buy({"A": 1}, "TEN")
        trade.cancel(trade.pay(order), restock=False)
        discount = StaffDiscount((order.discount,))
        command = BeginFollowUp(
            session=None,
            key="copy",
            expected_total=order.total,
            currency="EUR",
            decimals=2,
            choice=Choice("DE", None, "express", staff_discount=discount),
            username="~copy",
            lines=(RequestedLine("A", 1),),
            entry=StaffEntry("boss", "transfer", copied_from=order.id, replaces=True),
            arguments="hash",
        )
        begun = trade.groups["s1"](command)
        assert trade.finish(begun, trade.allocate(begun)).discount_code == "TEN"
        files.close()

    def plant_event(self, what: str) -> None:
        change = f"SET what = '{what}', note = '999' WHERE what = 'cancelled'"
        self.edit_group("s1", f"UPDATE order_events {change}")

    def test_clean(self) -> None:
        self.assertEqual(self.problems(self.check()), {})

    def test_refunded(self) -> None:
        self.plant_event("refunded")
        self.assert_violated("S8", "both refunded and moved")

    def test_moved_elsewhere(self) -> None:
        self.plant_event("refund_moved")
        self.assert_violated("S8", "went elsewhere")

    def test_second_successor(self) -> None:
        self.edit_group(
            "s1",
            "UPDATE orders SET (copied_from, staff_entry) = (SELECT copied_from,"
            " staff_entry FROM orders WHERE is_follow_up) WHERE status IS NULL",
        )
        self.assert_violated("S8", "several uncancelled successors", alone=False)
