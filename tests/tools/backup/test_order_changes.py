"""A restore moves the stock of each swap and exchange exactly once."""

from functools import partial
from itertools import product
from random import Random

import pytest

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue.commands import PutItem, SetStock
from cartnet.shop.checkout import messages
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.orders import rules as order_rules
from cartnet.shop.orders.results import Order
from cartnet.shop.swaps.commands import SwapBegun, Swapped, SwappedItem
from cartnet.tools.backup import backup
from cartnet.tools.backup.dropped import find_losses
from cartnet.tools.backup.reconcile import after_recovery
from tests.shop.log_fixture import START
from tests.tools.backup.history import STOCK, History, stock
from tests.tools.backup.reconciliation import (
    assert_clean,
    assert_follows_the_shards,
    copied,
    restored,
    uses,
)
from tests.verification.offline.cluster_files import ClusterFiles, topology
from tests.verification.offline.trade import Trade

pytestmark = pytest.mark.standard


def sold(shop):
    return {item: STOCK - left for item, left in stock(shop).items() if left != STOCK}


def lines(shop, order):
    found = order_rules.find(shop.groups["s1"].objects, None, order)
    return {line.item: line.quantity for line in found.lines}


def trading(*, card=False):
    """Return a shop, and its paid order of 3 x A with the code TEN."""
    history = History()
    history.put_code("TEN")
    return history, history.pay(history.buy({"A": 3}, "TEN", card=card), card=card)


def carry_on(history, shop):
    """Make the history's next commands change a copy instead."""
    history.groups = {name: copy.apply for name, copy in shop.groups.items()}
    history.inventory = shop.inventory.apply


def check_restore(shop, reconcile=restored):
    reconcile(shop)
    assert_follows_the_shards(shop)


def swap_twice_and_cancel(history, order):
    history.swap(order, "A", 2, "C")
    history.swap(order, "C", 1, "A")
    history.restock(history.cancel(order))


def swap_and_refund(history, order):
    history.swap(order, "A", 2, "C")
    history.restock(history.refund(order, {"C": 1}))
    history.restock(history.cancel(order))


def swap_exchange_and_cancel(history, order):
    history.swap(order, "A", 3, "C")
    history.ship(order)
    history.exchange(order, "C", 2, "A")
    history.restock(history.cancel(order))


def exchange_and_refund(history, order):
    history.ship(order)
    history.exchange(order, "A", 1, "C")
    history.restock(history.refund(order, {"A": 1}))
    history.exchange(order, "A", 1, "A")
    history.restock(history.refund(order, {"A": 2}))


@pytest.mark.full
@pytest.mark.parametrize("card", [False, True])
@pytest.mark.parametrize(
    "story",
    [
        swap_twice_and_cancel,
        swap_and_refund,
        swap_exchange_and_cancel,
        exchange_and_refund,
    ],
)
def test_each_group_is_cut_between_any_two_steps(story, card):
    history, order = trading(card=card)
    story(history, order)

    for shard, inventory in product(range(history.now + 1), repeat=2):
        for reconcile in (restored, copied) if shard <= inventory else (restored,):
            with history.copy(s1=shard, it=inventory) as shop:
                check_restore(shop, reconcile)


@pytest.mark.parametrize("is_decided", [False, True])
def test_pending_swap_is_finished(is_decided):
    history, order = trading()
    begun = history.begin_swap(order, "A", 1, "C")
    if is_decided:
        history.move_stock(begun)

    with history.copy() as shop:
        assert copied(shop) == ""
        assert sold(shop) == lines(shop, order) == {"A": 2, "C": 1}


def test_pending_swap_keeps_its_refusal():
    history, order = trading()
    history.inventory(SetStock("C", 0))
    history.move_stock(history.begin_swap(order, "A", 1, "C"))
    history.inventory(SetStock("C", STOCK))

    with history.copy() as shop:
        copied(shop)
        assert sold(shop) == lines(shop, order) == {"A": 3}
        assert shop.inventory.count("stock_swaps") == 0


def test_swap_that_only_the_inventory_has_is_undone():
    history, order = trading()
    before = history.now
    history.swap(order, "A", 1, "C")

    with history.copy(s1=before) as shop:
        assert "3 x A) has lost the swap of 1 x A for 1 x C" in restored(shop)
        assert (sold(shop), uses(shop)) == ({"A": 3}, {"TEN": 1})


def test_swap_that_the_inventory_lacks_is_applied():
    history, order = trading()
    history.inventory(SetStock("C", 1))
    before = history.now
    history.inventory(SetStock("C", 2))
    history.swap(order, "A", 2, "C")

    with history.copy(it=before) as shop:
        assert restored(shop).endswith(
            "has a swap of 2 x A for 2 x C: it is applied to the stock;"
            " the stock was short by 1 x C"
        )
        assert (stock(shop)["A"], stock(shop)["C"]) == (STOCK - 1, 0)


def test_refusal_yields_to_a_swap_that_the_shard_has_made():
    """The inventory was recovered without its refusal, and then decided anew."""
    history, order = trading()
    history.inventory(SetStock("C", 0))
    begun = history.begin_swap(order, "A", 1, "C")
    history.move_stock(begun)
    history.inventory(SetStock("C", STOCK))
    history.finish_swap(begun, Swapped((SwappedItem("C", "Item C"),)))

    with history.copy() as shop:
        restored(shop)
        assert sold(shop) == {"A": 2, "C": 1}


def test_lost_swap_of_a_restocked_order_moves_no_stock():
    history, order = trading()
    before = history.now
    swap_twice_and_cancel(history, order)

    with history.copy(s1=before) as shop:
        assert "is cancelled again" in restored(shop)
        assert (sold(shop), lines(shop, order)) == ({}, {"A": 3})


def test_lost_cancellation_takes_the_new_items_again():
    """A recovered shard lacked the cancellation, and accepted a card payment."""
    history = History()
    order = history.buy({"A": 3}, card=True)
    history.swap(order.id, "A", 2, "C")
    before = history.now
    history.restock(history.cancel(order.id))

    with history.copy(s1=before) as shop:
        carry_on(history, shop)
        history.pay(order, card=True)

        assert "(number 1: 1 x A, 2 x C) has lost its cancellation" in restored(shop)
        assert sold(shop) == {"A": 1, "C": 2}


@pytest.mark.parametrize("has_order", [False, True])
def test_new_item_that_the_catalogue_has_lost(has_order):
    history, order = trading()
    before = history.now if has_order else 0
    history.inventory(PutItem(None, None, "L", "Large", 100, 5))
    history.swap(order, "A", 3, "L")

    with history.copy(it=before) as shop:
        assert "the stock was short by 3 x L" in restored(shop)
        assert sold(shop) == {}


def test_lost_order_returns_its_swapped_units():
    history, order = trading()
    swap_exchange_and_cancel(history, order)

    with history.copy(s1=0, it=history.now - 3) as shop:
        restored(shop)
        assert sold(shop) == {}
        for table in ("stock_swaps", "swap_lines", "exchange_restock_lines"):
            assert shop.inventory.count(table) == 0


def test_lost_exchange_is_taken_from_stock_again():
    history, order = trading()
    history.ship(order)
    before = history.now
    history.exchange(order, "A", 2, "C")

    with history.copy(s1=before) as shop:
        assert "has lost an exchange: 2 x A is taken from stock" in restored(shop)
        assert sold(shop) == {"A": 3}


def test_exchange_that_the_inventory_lacks_is_restocked():
    history, order = trading()
    history.ship(order)
    before = history.now
    history.exchange(order, "A", 2, "C")

    with history.copy(it=before) as shop:
        assert "has an exchange: 2 x A is restocked again" in restored(shop)
        assert sold(shop) == {"A": 1, "C": 2}

        carry_on(history, shop)
        history.restock(history.cancel(order))
        assert sold(shop) == {"C": 2}


def test_consistent_shop_is_left_alone():
    history, order = trading()
    swap_exchange_and_cancel(history, order)

    with history.copy() as shop:
        assert restored(shop) == ""
        assert shop.inventory.count("exchange_restocks") == 2


@pytest.mark.parametrize("stock_of_c", [0, STOCK])
def test_copy_can_use_the_id_of_a_lost_swap_again(stock_of_c):
    history, order = trading()
    history.inventory(SetStock("C", stock_of_c))
    before = history.now
    lost = history.begin_swap(order, "A", 1, "C")
    history.move_stock(lost)
    history.inventory(SetStock("C", max(0, stock_of_c - 1) or STOCK))

    with history.copy(s1=before) as shop:
        copied(shop)
        carry_on(history, shop)
        shop.groups["s1"].index = lost.swap - 1
        history.swap(order, "A", 2, "C")

        assert sold(shop) == lines(shop, order) == {"A": 1, "C": 2}


class Clerk:
    """Changes orders at random, interleaving the steps of their sagas."""

    def __init__(self, history, random):
        self.history, self.random = history, random
        self.orders, self.running = [], []

    def work(self, steps):
        for _ in range(steps):
            if not self.running or self.random.random() < 0.4:
                self.running.append(self._complete(self._begin()))
            chosen = self.random.choice(self.running)
            if next(chosen, "done") == "done":
                self.running.remove(chosen)

    def _begin(self):
        history, random = self.history, self.random
        if not self.orders or random.random() < 0.12:
            units = {item: random.randint(1, 3) for item in random.choice(["A", "AC"])}
            method = random.choice(["stripe", "bank_transfer"])
            return history.begin("s1", "ann", units, "TEN", method)
        order = random.choice(self.orders[-3:])
        (item, to), quantity = random.sample("AC", 2), random.randint(1, 2)
        swap = partial(history.begin_swap, order.id, item, quantity, to)
        exchange = partial(history.begin_exchange, order.id, item, quantity, to)
        refund = partial(history.refund, order.id, {item: quantity})
        ship, cancel = (
            partial(history.ship, order.id),
            partial(history.cancel, order.id),
        )
        actions = 4 * [swap, exchange] + 2 * [ship] + [refund, cancel]
        return random.choice(actions)()

    def _complete(self, begun):
        history = self.history
        yield
        match begun:
            case CheckoutBegun():
                decision = history.allocate(begun)
                yield
                order = history.finish(begun, decision)
                if isinstance(order, Order) and order.total:
                    history.pay(order, card=order.payment_method.id == "stripe")
                    self.orders.append(order)
            case SwapBegun():
                decision = history.move_stock(begun)
                yield
                history.finish_swap(begun, decision)
            case RestockBegun():
                result = history.inventory(messages.restock_command(begun))
                yield
                if not isinstance(result, CommandRejected):
                    history.finish_restock(begun)


def check_recovered_shop(seed):
    """Cut both groups, keep selling without settling anything, and then restore."""
    random, history = Random(seed), History()
    history.put_code("TEN")
    opened, clerk = history.now, Clerk(history, random)
    clerk.work(150)
    with history.copy() as shop:
        assert_clean(shop, but="S9")
    cuts = [random.randint(opened, history.now) for _ in range(2)]
    with history.copy(s1=cuts[0], it=cuts[1]) as shop:
        after_recovery(shop.inventory, START)
        shop.groups["s1"].index += 1_000
        carry_on(history, shop)
        clerk.running.clear()
        clerk.work(random.choice([0, 80]))
        shop.flush()

        check_restore(shop)
        assert restored(shop) == "", "a second restore has nothing to correct"


@pytest.mark.parametrize("seed", range(2))
def test_random_history(seed):
    check_recovered_shop(seed)


@pytest.mark.full
@pytest.mark.parametrize("seed", range(2, 60))
def test_more_random_histories(seed):
    check_recovered_shop(seed)


@pytest.mark.full
def test_dropped_swaps_are_listed_with_their_units(tmp_path):
    for name in ("kept", "latest"):
        shop = Configuration(topology(), data=tmp_path / f"data of {name}")
        shop.data.mkdir()
        files = ClusterFiles(shop.data)
        for group in files.groups.values():
            group.append(b'{"upgrade":%d}' % versions.NEWEST)
        trade = Trade({name: each.propose for name, each in files.groups.items()})
        trade.open_shop()
        order = trade.buy({"A": 3}).id
        begun = trade.begin_swap(order, "A", 2, "C")
        if name == "latest":
            trade.finish_swap(begun, trade.move_stock(begun))
            trade.swap(order, "C", 1, "A")
        files.close()
        backup.run(shop, tmp_path / name, print, print, credentials=True, files=True)

    losses = find_losses(tmp_path / "kept", tmp_path / "latest")

    assert {(loss.kind, loss.text.partition("), ")[2]) for loss in losses} == {
        ("swap", "2 x A for C, in progress: the restore may finish it"),
        ("swap", "1 x C for A"),
    }
