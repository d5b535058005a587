"""A cached list of sort keys equals the result of a plain query, amid writes."""

from functools import partial
from itertools import product
from random import Random
from typing import get_args

import pytest
from twisted.internet.defer import gatherResults

from cartnet.shop.order_lists import calls, key_cache, queries
from tests.shop.books.bookshop import Bookshop
from tests.shop.order_lists.histories import random_changes

DEEP = {"count": 100, "after": (0, 0)}


@pytest.fixture
def shop(monkeypatch):
    monkeypatch.setattr(queries, "ORDERS_PER_READ", 3)
    shop = Bookshop(has_stripe=True)
    yield shop
    shop.stop()


@pytest.fixture
def examined(monkeypatch):
    """Collect the number of orders that each read of keys examines."""
    counts, select_keys = [], queries._select_keys

    def observe(tables, args, scope):
        query = f"SELECT 1 FROM orders WHERE {scope.condition()}"
        tables.cursor.execute(query, scope.bounds)
        counts.append(len(tables.cursor.fetchall()))
        return select_keys(tables, args, scope)

    monkeypatch.setattr(queries, "_select_keys", observe)
    return counts


def request_keys(shop, **args):
    return shop.clients["s1"].call("list_order_keys", args, resend=True)


def checked_keys(shop, **args):
    """Return the shard's response, having compared it with a plain query's result."""
    served = shop.wait(request_keys(shop, **args))
    query = partial(queries.list_keys, args=calls.OrderKeysArgs(**args))
    expected = shop.groups["s1"].query(query)
    assert calls.LIST_ORDER_KEYS.decode_response(served) == expected, args
    return expected


@pytest.mark.standard
def test_cached_lists_follow_every_kind_of_change(shop, monkeypatch):
    monkeypatch.setattr(key_cache, "_LISTS_MAX", 100)
    random, log, waiting = Random(1), shop.groups["s1"].members["s1r0"], []
    start = log.now()
    filters = (
        {"statuses": ("processing", "pending")},
        {"statuses": ("on-hold", "refunded"), "modified_since": start + 40},
        {"modified_until": start + 200, "exclude": (2,), "descending": True},
    )
    shop.change_settings(payment_methods=[{"id": "stripe"}])
    for step in range(100):
        if step % 10 == 0:
            order = shop.buy()
            waiting.append(random_changes(random, order["id"], order["total"]))
        for changes in filter(None, waiting):
            if random.random() < 0.4:
                shop.wait(log.propose(changes.pop(0)))
        shop.clock.advance(random.choice([0, 0, 1, 15]))
        for args, sort in product(filters, get_args(calls.Sort)):
            part = {"sort": sort, "count": random.randrange(12), **args}
            if keys := checked_keys(shop, stride=2, **part).keys:
                checked_keys(shop, after=random.choice(keys), **part)
            checked_keys(shop, **part)


def test_later_page_reads_only_the_orders_that_changed(shop, examined, monkeypatch):
    # Keep the plain query, which checks each response, out of the count.
    monkeypatch.setattr(queries, "_SORTED_MAX", 0)
    orders = [shop.buy() for _ in range(7)]
    assert checked_keys(shop, statuses=("on-hold",), **DEEP).total == 7
    assert examined == [3, 3, 1]

    examined.clear()
    shop.pay(orders[1])
    for _ in range(2):
        assert checked_keys(shop, statuses=("on-hold",), **DEEP).total == 6
    assert sum(examined) == 1


def test_concurrent_pages_fill_a_list_once(shop, examined):
    for _ in range(4):
        shop.buy()
    first, second = shop.wait(gatherResults([request_keys(shop, **DEEP) for _ in "12"]))
    assert (bytes(first), sum(examined)) == (bytes(second), 4)


def test_oldest_lists_are_forgotten(shop, examined):
    shop.buy()
    for since in (1, 2, 3, 4, 1, 5, 1):
        checked_keys(shop, since=since, **DEEP)
    assert sum(examined) == 5
    checked_keys(shop, since=2, **DEEP)
    assert sum(examined) == 6
    shop.clock.advance(600)
    checked_keys(shop, since=2, **DEEP)
    assert sum(examined) == 7


def test_search_does_not_remember_an_erased_customer(shop, examined):
    for _ in range(4):
        shop.staff("cancel_order", order=shop.buy()["id"])
    assert checked_keys(shop, text="lovelace", count=2).total == 4
    assert examined == [3, 1]
    shop.ask("delete_account", shop.ada, password="correct horse")
    assert checked_keys(shop, text="lovelace", count=2).total == 0
