"""A restore never lets an order on invoice expire, and names one that it drops."""

import pytest
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import StaffEntry
from cartnet.shop.orders.state import is_owed_on_invoice
from cartnet.shop.orders.tables import HoldRow
from cartnet.shop.pricing.results import Choice, StaffChoice
from cartnet.tools.backup import backup
from cartnet.tools.backup.dropped import find_losses
from cartnet.tools.backup.reconcile import after_restore
from tests.shop.log_fixture import START
from tests.shop.staff_orders.entries import begin_cash_sale
from tests.tools.backup.history import STOCK, History, stock
from tests.verification.offline.cluster_files import ClusterFiles, topology
from tests.verification.offline.trade import TERMS, Trade

HANDOVER = replace(
    begin_cash_sale("k"),
    choice=Choice(
        staff=StaffChoice((500,), None, False, "Handed over", False), on_invoice=True
    ),
    entry=StaffEntry("operator", handed_over=True, invoice_days=14),
)


@pytest.mark.parametrize("is_decided", [False, True])
def test_pending_handover_is_placed_on_invoice(is_decided):
    history = History()
    begun = history.groups["s2"](HANDOVER)
    if is_decided:
        history.allocate(begun)

    with history.copy() as shop:
        after_restore(shop, TERMS, now=START, made_at=START, feed_name="new")

        tables = shop.groups["s2"].objects
        order = orders.find(tables, None, begun.order)
        assert is_owed_on_invoice(order)
        assert (order.due_at, len(order.documents)) == (START + 14 * 86_400, 1)
        assert tables.select(HoldRow, "TRUE") == []
        assert stock(shop)["A"] == STOCK - 1


@pytest.mark.full
def test_dropped_order_is_listed_with_its_term(tmp_path):
    for name in ("kept", "latest"):
        shop = Configuration(topology(), data=tmp_path / f"data of {name}")
        shop.data.mkdir()
        files = ClusterFiles(shop.data)
        for group in files.groups.values():
            group.append(b'{"upgrade":%d}' % versions.NEWEST)
        trade = Trade({name: each.propose for name, each in files.groups.items()})
        trade.open_shop()
        if name == "latest":
            begun = trade.groups["s2"](HANDOVER)
            trade.finish(begun, trade.allocate(begun))
        files.close()
        backup.run(shop, tmp_path / name, print, print, credentials=True, files=True)

    losses = find_losses(tmp_path / "kept", tmp_path / "latest")

    texts = {loss.kind: loss.text for loss in losses}
    assert texts.keys() == {"order", "shipment"}
    assert texts["order"].endswith("on invoice with 14 days to pay")
