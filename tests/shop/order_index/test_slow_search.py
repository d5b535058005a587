"""A search that has run out of time continues when it is repeated."""

from functools import partial

import pytest
from twisted.internet.task import deferLater

from cartnet.base.errors import ApiError
from cartnet.shop.order_lists import queries
from cartnet.shop.orders.search import slices
from tests.shop.market import TIMEOUT
from tests.shop.order_index.indexed_shop import IndexedShop

pytestmark = pytest.mark.standard

READS_PER_ATTEMPT = 5
ORDERS = 14


class SlowShop(IndexedShop):
    """Has 9 orders in one shard and 5 in the other. Orders 1 and 9 match."""

    def __init__(self, call, monkeypatch):
        super().__init__()
        self._call, self._monkeypatch = call, monkeypatch
        self.slices_read = 0
        names = ["own", *["other"] * 7, "own"]
        self.orders = [self.sell(f"{name}@x.org", self.ada) for name in names]
        for _ in range(ORDERS - len(names)):
            self.sell("other@x.org", self.bob, "book")

    def _count(self, read_slice, *args, **options):
        self.slices_read += 1
        return read_slice(*args, **options)

    def attempt(self, text="own@"):
        """Search once. Return the orders' numbers, or None if the time runs out."""
        seconds = TIMEOUT / (READS_PER_ATTEMPT + 0.9)
        with self._monkeypatch.context() as patch:
            for module, name in ((slices, "read"), (queries, "scan_keys")):
                patch.setattr(module, name, partial(self._count, getattr(module, name)))
            for store in map(self.store, self.shards):
                slow_read = partial(deferLater, self.clock, seconds, store.read)
                patch.setattr(store, "read", slow_read)
            try:
                page = self.staff(self._call, text=text)
            except ApiError as error:
                if error.code != "unavailable":
                    raise
                return None
        if self._call == "page_orders":
            return page["numbers"]
        return sorted(order["number"] for order in page["orders"])

    def search(self):
        for _ in range(5):
            if (numbers := self.attempt()) is not None:
                return numbers
        raise AssertionError(f"There is no result after {self.slices_read} slices.")


@pytest.fixture(params=["find_orders", "page_orders"])
def shop(request, monkeypatch):
    monkeypatch.setattr(slices, "SCANNED_ORDERS_MAX", 1)
    monkeypatch.setattr(queries, "ORDERS_PER_READ", 1)
    shop = SlowShop(request.param, monkeypatch)
    assert shop.attempt() is None
    yield shop
    shop.stop()


def test_each_order_is_examined_once(shop):
    shop.pay(shop.orders[4])
    assert shop.search() == [1, 9]
    # Each attempt may also read an empty slice at the end of a shard.
    assert ORDERS <= shop.slices_read <= ORDERS + 4


def test_new_order_is_found(shop):
    shop.sell("own@x.org", shop.ada, "book")
    assert shop.search() == [1, 9, 15]


@pytest.mark.parametrize(
    ("corrected", "email", "expected"),
    [((2, 8), "own@x.org", [1, 2, 8, 9]), ((1, 9), "other@x.org", [])],
)
def test_corrections_are_noticed(shop, corrected, email, expected):
    for number in corrected:
        order = shop.orders[number - 1]["id"]
        shop.staff("correct_order", order=order, contact={"email": email})
    assert shop.search() == expected


def test_erased_customer_is_not_found(shop):
    for order in shop.orders:
        shop.staff("cancel_order", order=order["id"])
    shop.clock.advance(120)
    assert shop.search() == [1, 9]
    shop.ask("delete_account", shop.ada, password="correct horse")
    assert shop.search() == []


def test_search_is_forgotten_after_a_minute(shop):
    assert shop.search() == shop.attempt()
    shop.clock.advance(60)
    assert shop.attempt() is None


def test_repeated_search_is_kept_for_ten_minutes(shop):
    started_at = shop.clock.seconds()
    shop.search()
    for seconds in range(50, 600, 50):
        shop.clock.advance(started_at + seconds - shop.clock.seconds())
        assert shop.attempt() == [1, 9]
    shop.clock.advance(50)
    assert shop.attempt() is None


def test_only_the_latest_searches_are_kept(shop):
    shop.search()
    for number in range(8):
        shop.attempt(f"missing{number}")
    assert shop.attempt() is None
