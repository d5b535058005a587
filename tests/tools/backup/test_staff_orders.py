"""A restore completes an order that staff had begun, and lets a retry find it."""

from __future__ import annotations

import pytest

from cartnet.shop.accounts import directory
from cartnet.shop.orders import rules as orders
from cartnet.tools.backup.reconcile import after_restore
from tests.shop.log_fixture import START
from tests.shop.staff_orders.entries import begin_cash_sale
from tests.tools.backup.history import STOCK, History, stock
from tests.verification.offline.trade import TERMS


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
