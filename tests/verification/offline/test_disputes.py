"""Tests that ``cartnet check`` finds disputed money that is also due."""

from pathlib import Path
from typing import override

import msgspec
import pytest

from cartnet.base import versions
from cartnet.replication.raft.messages import Upgrade
from cartnet.shop.refunds.commands import UpdateDispute
from tests.verification.offline.check_case import CheckCase
from tests.verification.offline.cluster_files import ClusterFiles
from tests.verification.offline.trade import Trade

pytestmark = pytest.mark.full


class DisputeFilesTests(CheckCase):
    """The files have a cancelled order whose lost dispute has settled its refund."""

    @override
    @classmethod
    def make_files(cls, data: Path) -> None:
        files = ClusterFiles(data)
        for group in files.groups.values():
            group.append(msgspec.json.encode(Upgrade(versions.V8)))
        trade = Trade({name: group.propose for name, group in files.groups.items()})
        trade.open_shop()
        order = trade.buy({"A": 1}, card=True)
        trade.restock(trade.cancel(trade.pay(order, card=True)))
        trade.groups["s1"](UpdateDispute(order.id, "du_1", order.total, "lost"))
        files.close()

    def test_clean(self) -> None:
        report = self.check()
        self.assertEqual(self.problems(report), {})
        self.assertEqual(report["P7"].summary, "1 disputed order")

    def test_lost_money_is_due(self) -> None:
        self.edit_group("s1", "UPDATE refunds SET status = 'due', failure = NULL")
        self.assert_violated("P7", "has a refund due, though", alone=False)

    def test_refund_settled_by_no_dispute(self) -> None:
        self.edit_group("s1", "DELETE FROM disputes")
        self.assert_violated("P7", "settled by disputes, but lost only 0")
