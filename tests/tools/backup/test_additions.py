"""A restore keeps an addition with its original, and takes its stock once."""

from itertools import product

import pytest

from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.holds.linked import find_partners
from tests.tools.backup.history import History
from tests.tools.backup.reconciliation import assert_follows_the_shards, restored


def partners(shop, order):
    tables = shop.groups["s1"].objects
    found = find_partners(tables, orders.by_id(tables, order))
    return [each.order_id for each in found]


@pytest.mark.standard
def test_pending_addition_is_finished_and_ships_with_its_original():
    history = History()
    original = history.pay(history.buy({"A": 1}))
    begun = history.now + 1
    addition = history.add_to(original, "B").id

    with history.copy(s1=begun, it=begun) as shop:
        restored(shop)

        assert partners(shop, original) == [addition]


@pytest.mark.full
def test_stock_adds_up_wherever_a_swapped_addition_is_cut():
    history = History()
    original = history.pay(history.buy({"A": 1}))
    start = history.now
    history.swap(history.add_to(original, "B").id, "B", 1, "C")
    history.swap(original, "A", 1, "B")

    for shard, inventory in product(range(start, history.now + 1), repeat=2):
        with history.copy(s1=shard, it=inventory) as shop:
            restored(shop)
            assert_follows_the_shards(shop)
