"""A restore keeps a pre-order's date, hold and text."""

import pytest

from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.catalogue.commands import ChangeItems, SharedChange
from cartnet.shop.catalogue.details import TextField
from cartnet.shop.checkout.reconciliation import reallocate
from cartnet.shop.orders import rules as orders
from cartnet.tools.backup.pending_orders import settle_orders
from tests.shop.preorders.workshop import DATE
from tests.tools.backup.history import History
from tests.verification.offline.trade import TERMS


def change(trade, **fields):
    trade.inventory(ChangeItems(None, None, (SharedChange(ids=("A",), **fields),)))


@pytest.mark.parametrize("state", ["undecided", "decided", "allocation lost"])
def test_order_still_waits(state):
    trade = History()
    change(trade, preorder_date=DATE, text_field=TextField("Name", required=True))
    trade.groups["s1"](AddToCart("session-of-ann", None, "A", 1, text="Ann"))
    begun = trade.begin("s1", "ann", {})
    moment = trade.now
    if state == "decided":
        trade.allocate(begun)
        change(trade, preorder_date="")
        moment = trade.now
    elif state == "allocation lost":
        trade.finish(begun, trade.allocate(begun))

    with trade.copy(it=moment) as shop:
        shard = shop.groups["s1"]
        if state == "allocation lost":
            row = orders.by_id(shard.objects, begun.order)
            reallocate(shop.inventory, shard, "id-of-s1", row)
        settle_orders(shop, TERMS)
        [line] = orders.find(shard.objects, None, begun.order).lines
        assert (line.waiting, line.texts[0].text) == (True, "Ann")
        assert shop.inventory.column("SELECT preorder_date FROM taking_lines") == {DATE}
