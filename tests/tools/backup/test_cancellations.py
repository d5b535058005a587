"""A restore restocks a cancelled order exactly if its cancellation did."""

import pytest

from cartnet.shop.checkout.results import RestockBegun
from cartnet.shop.orders.commands import AssignOffsets
from tests.tools.backup.history import STOCK, History, stock
from tests.tools.backup.reconciliation import restored, rows, uses


def sell(*, card: bool = False) -> tuple[History, str]:
    """Return a shop, and its paid order of 3 x A with the code TEN."""
    trade = History()
    trade.put_code("TEN")
    return trade, trade.pay(trade.buy({"A": 3}, "TEN", card=card), card=card)


@pytest.mark.parametrize("card", [False, True])
@pytest.mark.parametrize("has_allocation", [False, True])
def test_units_that_were_not_restocked_stay_out(
    card: bool, has_allocation: bool
) -> None:
    trade, order = sell(card=card)
    allocated = trade.now
    trade.cancel(order, restock=False)

    with trade.copy(it=allocated if has_allocation else 1) as shop:
        assert "restock" not in restored(shop)
        assert (stock(shop)["A"], uses(shop)) == (STOCK - 3, {"TEN": 1})


def test_units_that_were_refunded_without_restocking_stay_out() -> None:
    trade, order = sell()
    trade.refund(order, {"A": 1}, restock=False)
    trade.restock(trade.cancel(order))

    with trade.copy(it=1) as shop:
        restored(shop)
        assert stock(shop)["A"] == STOCK - 1


def test_goods_of_an_undone_exchange_stay_out() -> None:
    trade, order = sell()
    trade.ship(order)
    free = trade.exchange(order, "A", 1, "C")
    trade.cancel(free.id, restock=False)

    with trade.copy(it=1) as shop:
        restored(shop)
        assert (stock(shop)["A"], stock(shop)["C"]) == (STOCK - 2, STOCK - 1)


@pytest.mark.parametrize("is_in_feed", [False, True])
def test_lost_restock_is_repeated(is_in_feed: bool) -> None:
    trade, order = sell()
    begun = trade.cancel(order)
    if is_in_feed:
        with trade.copy() as shop:
            [(last,)] = rows(shop.groups["s1"], "SELECT MAX(number) FROM order_events")
        trade.inventory(AssignOffsets("id-of-s1", last))
    cancelled = trade.now
    trade.restock(begun)

    with trade.copy(it=cancelled) as shop:
        assert "has a cancellation: it is restocked again" in restored(shop)
        assert (stock(shop)["A"], uses(shop)) == (STOCK, {})


@pytest.mark.parametrize("card", [False, True])
def test_shard_overrules_the_restock_of_a_cancellation_that_it_lost(card: bool) -> None:
    """Staff have since cancelled the order again, this time without restocking."""
    trade, order = sell(card=card)
    trade.return_stock(RestockBegun(order, int(order.rpartition("-")[2])))
    trade.cancel(order, restock=False)

    with trade.copy() as shop:
        assert "has lost its cancellation" in restored(shop)
        assert (stock(shop)["A"], uses(shop)) == (STOCK - 3, {"TEN": 1})
