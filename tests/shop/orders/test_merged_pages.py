"""A long page of orders is read from the shards in shares."""

from random import Random

import msgspec
import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.orders import calls, merged_pages
from cartnet.shop.orders.merged_pages import Page, merge_pages, read_in_shares
from cartnet.shop.orders.search.criteria import OrderPosition
from tests.shop.market import Market

LIMIT = 100


class Shards:
    """Shards with 1,000 orders in all, which count the orders that they return."""

    def __init__(self, weights):
        self.ids = [f"{at:016x}" for at in range(len(weights))]
        owners = Random(1).choices(self.ids, weights, k=1_000)
        positions = [OrderPosition(n // 3, each, n) for n, each in enumerate(owners, 3)]
        self.positions = sorted(positions, reverse=True)
        self.returned = 0

    async def read(self, shard, limit, before):
        found = [
            each
            for each in self.positions
            if each.group_id == shard
            and (before is None or each < OrderPosition.parse(before))
        ]
        orders = [
            {"id": at.order_id, "placed_at": at.placed_at} for at in found[:limit]
        ]
        self.returned += len(orders)
        encoded = [msgspec.Raw(msgspec.json.encode(each)) for each in orders]
        return Page(encoded, str(found[limit - 1]) if len(found) > limit else None)

    def merge(self, reading):
        return merge_pages(Deferred.fromCoroutine(reading).result, LIMIT)

    def page_in_shares(self, before):
        return self.merge(read_in_shares(self.read, self.ids, LIMIT, before))

    def page_of_whole_pages(self, before):
        async def read_all():
            return [await self.read(each, LIMIT, before) for each in self.ids]

        return self.merge(read_all())


@pytest.mark.parametrize("weights", [(1,), (1, 1), (1, 0), (20, 5, 1)])
def test_shares_give_the_same_pages(weights):
    shards = Shards(weights)
    for before in [None, *map(str, shards.positions[::50])]:
        assert shards.page_in_shares(before) == shards.page_of_whole_pages(before)


def test_similar_shards_return_few_orders_in_vain():
    shards = Shards((1, 1))
    shards.page_in_shares(None)
    assert shards.returned < 1.5 * LIMIT


def test_a_page_that_is_full_of_bytes_is_not_extended(monkeypatch):
    monkeypatch.setattr(merged_pages, "ORDERS_PAGE_BYTES_MAX", 1_000)
    shards = Shards((1, 1))
    shards.page_in_shares(None)
    assert shards.returned == LIMIT


def test_find_orders_returns_the_same_pages_in_shares(monkeypatch):
    market = Market()
    ada, bob = market.log_in("s1", "ada"), market.log_in("s2", "bob")
    for buyer in (ada, bob, bob, ada, ada, ada, ada):
        market.order(buyer)
        market.run(1)

    def read_pages():
        first = market.ask("find_orders", market.operator, limit=4)
        rest = market.ask("find_orders", market.operator, limit=4, before=first["next"])
        return first, rest

    whole = read_pages()
    monkeypatch.setattr(calls, "ORDERS_PER_PAGE_DEFAULT", 1)
    assert read_pages() == whole
    assert [len(page["orders"]) for page in whole] == [4, 3]
    market.stop()
