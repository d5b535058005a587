"""Numbered pages of two shards' orders, compared with a sorted list."""

from functools import partial
from random import Random
from typing import get_args

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.order_lists import queries, routes
from cartnet.shop.order_lists.calls import Sort
from cartnet.shop.orders.statuses import Status
from tests.shop.books.bookshop import Bookshop
from tests.shop.order_lists.histories import checked_status, random_changes


@pytest.fixture
def shop():
    shop = Bookshop()
    yield shop
    shop.stop()


@pytest.mark.standard
def test_random_pages_are_slices_of_the_sorted_list(shop, monkeypatch):
    monkeypatch.setattr(routes, "_STRIDE_MIN", 2)
    monkeypatch.setattr(queries, "_SORTED_MAX", 30)
    random, orders, times = Random(1), [], {}
    for _ in range(60):
        order = shop.pay(shop.buy(random.choice([shop.ada, shop.ada, shop.bob])))
        orders.append(order)
        older = random.choice(orders)["id"]
        for each in order, shop.staff("note_order", order=older, internal_note="x"):
            changes = [change["at"] for change in each["changes"]]
            times[each["number"]] = [each["placed_at"], *changes]
        shop.clock.advance(random.choice([0, 2]))

    for _ in range(200):
        since = times[1][0] + random.choice([0, random.randrange(60)])
        until = since + random.choice([1000, random.randrange(60)])
        sort, descending = random.choice(get_args(Sort)), random.random() < 0.5
        offset, keys = random.randrange(65), {}
        for number, own in times.items():
            if number != 7 and (inside := [at for at in own if since <= at < until]):
                value = {"placed_at": own[0], "modified_at": inside[-1]}.get(sort, 0)
                keys[number] = value, number
        listed = sorted(keys, key=keys.get, reverse=descending)

        assert shop.staff(
            "page_orders",
            modified_since=since,
            modified_until=until,
            exclude=[7],
            sort=sort,
            descending=descending,
            offset=offset,
            limit=5,
        ) == {"total": len(listed), "numbers": listed[offset : offset + 5]}


@pytest.mark.standard
def test_sql_and_python_agree_on_statuses():
    shop, random, seen = Bookshop(has_stripe=True), Random(2), set()
    group = shop.groups["s1"]
    for count in range(40):
        if count == 10:
            shop.change_settings(payment_methods=[{"id": "stripe"}])
        order = shop.buy()
        for command in random_changes(random, order["id"], order["total"]):
            shop.wait(group.members["s1r0"].propose(command))
            seen.add(group.query(partial(checked_status, order_id=order["id"])))
    assert seen == set(get_args(Status))
    shop.stop()


@pytest.mark.parametrize("sorted_max", [1, 3])
@pytest.mark.parametrize("sort", get_args(Sort))
def test_few_and_many_open_orders_are_paged_alike(shop, monkeypatch, sort, sorted_max):
    monkeypatch.setattr(queries, "_SORTED_MAX", sorted_max)
    for delivery in ("packed", "shipped", "open", "packed"):
        shop.staff("mark_order", order=shop.pay(shop.buy())["id"], delivery=delivery)
    page = partial(shop.staff, "page_orders", sort=sort, descending=True, offset=1)
    assert page(statuses=["processing"]) == {"total": 3, "numbers": [3, 1]}
    assert page(statuses=["processing", "completed"])["numbers"] == [3, 2, 1]
    assert page(statuses=["pending"]) == {"total": 0, "numbers": []}


def test_silent_shard_fails_the_list(shop):
    shop.buy()
    shop.groups["s2"].elect(None)
    with pytest.raises(ApiError):
        shop.staff("page_orders")
