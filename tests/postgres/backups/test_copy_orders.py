"""Payments, cancellations and the order feed survive a copy in both directions."""

from dataclasses import replace

import pytest

from cartnet.base import versions
from cartnet.config.shop import ShopConfig, Terms
from cartnet.shop.catalogue.commands import PutItem
from tests.postgres.copied_orders import OrderDriver
from tests.postgres.copied_shop import CopiedShop
from tests.verification.offline.trade import Trade

HOUR = 3_600


@pytest.fixture
def handled(shop: CopiedShop) -> OrderDriver:
    return OrderDriver(shop)


def test_order_state_survives_a_round_trip(handled: OrderDriver) -> None:
    """Holds, order numbers and feed offsets survive, and restocking happens once."""
    shop = handled.shop
    unpaid = handled.order("ann", "s1", HOUR)
    for steps, (user, shard) in enumerate((("bob", "s2"), ("ann", "s1")) * 2, 1):
        begun = handled.order(user, shard)
        if steps < 4:
            handled.cancel(shard, begun, steps)
    handled.report("s1", 2)
    handled.report("s2", 1)
    shop.files.close()
    shop.source = replace(shop.source, shop=ShopConfig(terms=Terms(HOUR, shipping=300)))

    shop.copy()

    assert handled.stock() == 100 - 2 * (6 + 1 + 1 + 1), "the first ones, and Cat's"
    assert handled.feed()[:3] == [("id-of-s1", 1), ("id-of-s1", 2), ("id-of-s2", 1)]
    holds = shop.sql("SELECT log_index FROM s1.holds ORDER BY ends_at")
    assert holds[0] == (unpaid.index,)
    (cats,) = shop.sql(
        "SELECT log_index, status, shipping, number FROM s1.orders"
        " WHERE username = 'cat'"
    )
    assert cats == (holds[1][0], "unpaid", 300, 6)
    assert not shop.sql("SELECT 1 FROM s2.holds")
    assert shop.sql("SELECT nextval('it.order_number')") == [(7,)]
    before = {
        name: shop.sql(f"SELECT * FROM {name} ORDER BY 1, 2")
        for name in ("s1.holds", "s2.order_events", "it.places", "it.returns")
    }

    shop.copy_back()

    shop.source = shop.target
    shop.sql("DROP SCHEMA lb, s1, s2, it CASCADE")
    shop.copy()
    for name, rows in before.items():
        assert shop.sql(f"SELECT * FROM {name} ORDER BY 1, 2") == rows


def test_orders_changed_during_the_copy_are_reconciled(handled: OrderDriver) -> None:
    """The inventory's copy may be newer than the shards' copies of a running shop.

    An order that it has restocked is cancelled in the copy. Events that the shards'
    copies lack are dropped from the feed, and the later ones are renumbered.
    """
    shop = handled.shop
    first, unpaid = handled.order("ann", "s1"), handled.order("bob", "s2", HOUR)
    handled.report("s1", 1)

    def keep_shopping() -> None:
        handled.cancel("s1", first, 3)
        handled.cancel("s2", unpaid, 2)
        later = handled.order("ann", "s1")
        handled.report("s1", 3)
        handled.cancel("s1", later, 2)
        handled.report("s2", 2)

    shop.on_step["copying it0"] = keep_shopping

    shop.copy()

    assert handled.stock() == 100 - 2 * (6 + 1), "the first ones, and Cat's"
    status = "SELECT status FROM {}.orders WHERE log_index = {}"
    assert shop.sql(status.format("s1", first.index)) == [("cancelled",)]
    assert shop.sql(status.format("s2", unpaid.index)) == [("cancelled",)]
    assert handled.feed()[0] == ("id-of-s1", 1)
    shop.copy_back()
    shop.files.close()


def test_swaps_and_exchanges_survive_a_round_trip(shop: CopiedShop) -> None:
    """A pending swap is finished once, whether or not its stock had moved."""
    for group in shop.files.groups.values():
        group.append(b'{"upgrade":%d}' % versions.NEWEST)
    trade = Trade({name: group.propose for name, group in shop.files.groups.items()})
    trade.open_shop()
    trade.inventory(PutItem(None, None, "M", "Medium", 100, 20))
    trade.inventory(PutItem(None, None, "L", "Large", 100, 20))
    waiting, decided, exchanged = [trade.pay(trade.buy({"M": 3})) for _ in range(3)]
    trade.begin_swap(waiting, "M", 1, "L")
    trade.move_stock(trade.begin_swap(decided, "M", 2, "L"))
    trade.ship(exchanged)
    trade.begin_exchange(exchanged, "M", 1, "L")
    shop.files.close()

    shop.copy()

    assert shop.sql("SELECT state FROM s1.order_swaps") == [("done",), ("done",)]
    stock = dict(shop.sql("SELECT item, stock FROM it.items"))
    assert (stock["M"], stock["L"]) == (20 - 5, 20 - 4)
    shop.copy_back()


def test_unfinished_step_survives_a_round_trip(shop: CopiedShop) -> None:
    for group in shop.files.groups.values():
        group.append(b'{"upgrade":%d}' % versions.NEWEST)
    trade = Trade({name: group.propose for name, group in shop.files.groups.items()})
    trade.open_shop()
    trade.leave_step(trade.pay(trade.buy({"B": 1})), "packed")
    shop.files.close()
    shop.copy()
    [step] = shop.sql("SELECT * FROM s1.order_steps")

    shop.copy_back()

    shop.source = shop.target
    shop.sql("DROP SCHEMA lb, s1, s2, it CASCADE")
    shop.copy()
    assert shop.sql("SELECT * FROM s1.order_steps") == [step]
