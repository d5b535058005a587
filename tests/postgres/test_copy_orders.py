"""Payments, cancellations and the order feed survive a copy in both directions."""

from __future__ import annotations

from dataclasses import replace

import msgspec
import pytest

from cartnet.base import versions
from cartnet.config.shop import ShopConfig, Terms
from cartnet.replication.raft.messages import Upgrade
from cartnet.shop.checkout import messages
from cartnet.shop.checkout.commands import FinishRestock
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.orders.commands import AssignOffsets, CancelOrder
from tests.postgres.copied_shop import CopiedShop

HOUR = 3_600


class OrderDriver:
    """Drives a shop's orders through numbering, payment, shipping and cancellation."""

    def __init__(self, shop: CopiedShop) -> None:
        self.shop, self.files = shop, shop.files
        for group in self.files.groups.values():
            group.append(msgspec.json.encode(Upgrade(versions.NEWEST)))

    def order(self, user: str, shard: str, seconds: int = 0) -> CheckoutBegun:
        """Order two of A and two of B, with payment due within ``seconds``."""
        terms, begun = Terms(seconds), self.files.begin(user, shard, None)
        taking = messages.allocate_command(f"id-of-{shard}", begun, 0, terms)
        decision = self.files.groups["it"].propose(taking)
        finishing = messages.finish_command(begun, decision, terms)
        self.files.groups[shard].propose(finishing)
        return begun

    def cancel(self, shard: str, begun: CheckoutBegun, steps: int) -> None:
        """Run the first ``steps`` of a cancellation: begin, restock and finish."""
        log = self.files.groups[shard]
        command = CancelOrder(None, None, begun.order, by="operator")
        returning = log.propose(command)
        assert isinstance(returning, RestockBegun)
        if steps > 1:
            self.files.groups["it"].propose(messages.restock_command(returning))
        if steps > 2:
            log.propose(FinishRestock(begun.order))

    def report(self, shard: str, events: int) -> None:
        command = AssignOffsets(f"id-of-{shard}", events)
        self.files.groups["it"].propose(command)

    def stock(self) -> int:
        """Return the remaining stock of A, which started at 100."""
        ((stock,),) = self.shop.sql("SELECT stock FROM it.items WHERE item = 'A'")
        return int(stock)

    def feed(self) -> list[tuple[str, int]]:
        """Return the feed as (shard, event) pairs, and check that it is complete."""
        rows = self.shop.sql("SELECT * FROM it.places ORDER BY place")
        found = []
        for place, shard, event, count in rows:
            assert place == len(found) + count
            found += [(shard, event - count + n) for n in range(1, count + 1)]
        events = self.shop.sql(
            "SELECT 'id-of-s1', number FROM s1.order_events"
            " UNION ALL SELECT 'id-of-s2', number FROM s2.order_events"
        )
        assert sorted(found) == sorted(events)
        assert self.shop.sql("SELECT places FROM it.order_counts") == [(len(found),)]
        return found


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
