"""A restore completes an order that staff had begun, and lets a retry find it."""

import pytest

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.shop.accounts import directory
from cartnet.shop.orders import rules as orders
from cartnet.tools.backup import backup
from cartnet.tools.backup.dropped import find_losses
from cartnet.tools.backup.dropped_report import describe_losses
from cartnet.tools.backup.reconcile import after_restore
from tests.shop.log_fixture import START
from tests.shop.staff_orders.entries import begin_cash_sale
from tests.tools.backup.history import STOCK, History, stock
from tests.verification.offline.cluster_files import ClusterFiles, topology
from tests.verification.offline.trade import TERMS, Trade


@pytest.mark.parametrize("is_decided", [False, True])
def test_pending_cash_sale(is_decided):
    history, command = History(), begin_cash_sale("k")
    begun = history.groups["s2"](command)
    if is_decided:
        history.allocate(begun)

    with history.copy() as shop:
        after_restore(shop, TERMS, now=START, made_at=START, feed_name="new")

        shard = shop.groups["s2"]
        order = orders.find(shard.objects, None, begun.order)
        assert (order.status, order.delivery) == ("placed", "shipped")
        assert (order.payment.amount, len(order.documents)) == (order.total, 1)
        assert stock(shop)["A"] == STOCK - 1
        assert directory.locate(shop.directory.objects, command.username) == "s2"
        assert shard.apply(command) == order


@pytest.mark.full
def test_dropped_cash_sale_is_listed_with_its_payment(tmp_path):
    for name in ("kept", "latest"):
        shop = Configuration(topology(), data=tmp_path / f"data of {name}")
        shop.data.mkdir()
        files = ClusterFiles(shop.data)
        for group in files.groups.values():
            group.append(b'{"upgrade":%d}' % versions.NEWEST)
        if name == "latest":
            trade = Trade({name: each.propose for name, each in files.groups.items()})
            begun = trade.groups["s2"](begin_cash_sale("k"))
            trade.finish(begun, trade.allocate(begun))
        files.close()
        backup.run(shop, tmp_path / name, print, print, credentials=True, files=True)

    losses = describe_losses(find_losses(tmp_path / "kept", tmp_path / "latest"))

    assert "drops 1 order, 1 payment and" in losses[0]
    assert losses[2].endswith("5.00, cash")
