"""Searches give the same results with any state of the index, at a bounded cost."""

import pytest

from cartnet.shop.order_index import indexer
from cartnet.shop.orders.search import conditions, finder, slices
from cartnet.shop.orders.search.criteria import OrderFilter
from tests.shop.log_fixture import shard
from tests.shop.order_index.history import LOOKUPS, SLICES, add_orders
from tests.shop.order_index.indexed_shop import IndexedShop


@pytest.fixture
def shop():
    shop = IndexedShop()
    yield shop
    shop.stop()


def set_slices(monkeypatch, size):
    monkeypatch.setattr(slices, "SLICE_ORDERS_MAX", size)
    monkeypatch.setattr(slices, "SCANNED_ORDERS_MAX", size + 1)


def pages(market, **filters):
    """Return the order numbers on each page of a search."""
    found, before = [], {}
    while True:
        page = market.ask("find_orders", market.operator, **filters, **before)
        found.append([order["number"] for order in page["orders"]])
        if page["next"] is None:
            return found
        before = {"before": page["next"]}


@pytest.mark.standard
@pytest.mark.parametrize("size", [1, 1000])
def test_same_results_before_during_and_after_indexing(shop, monkeypatch, size):
    set_slices(monkeypatch, size)
    monkeypatch.setattr(indexer, "BATCH_ORDERS_MAX", 1)
    emails = ["Zoë@x.org", "zoe@x.org", "ZOË@x.org", "a.zoë@x.org", "b@x.org"]
    orders = [shop.sell(each, shop.ada) for each in emails]
    orders.append(shop.sell("zoë@x.org", shop.bob, "book"))
    shop.pay(orders[1])
    (invoice,) = shop.documents(orders[1])
    for tracking in ("Ä-old", "new"):
        shop.staff("ship_order", order=orders[1]["id"], tracking=tracking)
    shop.staff("cancel_order", order=orders[2]["id"])
    exact = {
        "zoë@X.org": [6, 3, 1],
        "zoe@x.org": [2],
        "zoë@x": [],
        "ada": [],
        "Lovelace": [],
        " MUG ": [5, 4, 3, 2, 1],
        "mu": [],
        "Ä-OLD": [2],
        "a-old": [],
        "Bank": [2],
        invoice["number"]: [2],
        orders[3]["id"]: [4],
        orders[4]["id"].replace("-", "\N{FULLWIDTH HYPHEN-MINUS}"): [5],
        "#5": [5],
        "Order 5": [5],
        " ": [],
    }
    searches = [({"text": text, "exact": True}, found) for text, found in exact.items()]
    searches += [
        ({"buyer": "ZOË@x.org"}, [6, 3, 1]),
        ({"buyer": "zoë@x.org", "status": "cancelled"}, [3]),
        ({"buyer": "zoë@x.org", "text": "book", "exact": True}, [6]),
        ({"buyer": "zoë@x.org", "text": "ada"}, [6, 3, 1]),
        ({"text": "zoe@"}, [6, 4, 3, 2, 1]),
        ({"text": "mug", "status": "unpaid"}, [5, 4, 1]),
        ({"text": "Ä-old"}, [2]),
    ]
    for batches in (2, 3, 0):
        for filters, numbers in searches:
            (found,) = pages(shop, **filters)
            assert sorted(found, reverse=True) == numbers, filters
        for text in exact:
            listed = shop.staff("page_orders", text=text)["numbers"]
            assert listed == sorted(pages(shop, text=text)[0]), text
        for _ in range(batches):
            shop.index()
    assert shop.waiting() == 0


def test_corrected_address_is_found_at_once(shop):
    order = shop.sell("old@x.org")
    shop.index()
    shop.staff("correct_order", order=order["id"], contact={"email": "new@x.org"})
    assert pages(shop, buyer="old@x.org") == [[]]
    assert pages(shop, buyer="new@x.org") == [[1]]


@pytest.mark.parametrize("filters", [{"text": "own@"}, {"buyer": "own@x.org"}])
def test_slices_do_not_shorten_pages(shop, monkeypatch, filters):
    set_slices(monkeypatch, 1)
    for name in ("other", "own", "other", "other", "own", "own", "other", "own"):
        shop.sell(f"{name}@x.org", shop.ada)
    assert pages(shop, limit=2, **filters) == [[8, 6], [5, 2]]
    for _ in range(2):
        shop.index()
    assert pages(shop, limit=2, **filters) == [[8, 6], [5, 2]]


def test_guest_is_exported_and_erased_across_slices(shop, monkeypatch):
    set_slices(monkeypatch, 1)
    for position in range(6):
        order = shop.sell("Own@x.org" if position % 3 else "other@x.org")
        shop.staff("cancel_order", order=order["id"])
        if position == 3:
            shop.index()

    assert len(shop.staff("export_guest", email="own@x.org")["orders"]) == 4
    assert shop.staff("erase_guest", email="own@x.org") == {"erased": 4}
    assert set(shop.emails()) == {None, "other@x.org"}


def test_steps_of_a_read_do_not_grow_with_the_shop(monkeypatch):
    set_slices(monkeypatch, 20)
    group, steps, counts = shard(), [], []
    cursor = group.replica.cursor
    cursor.connection.set_progress_handler(lambda: steps.append(1), 1)

    def find(filters):
        steps.clear()
        page = group.read(lambda t: finder.find(t, OrderFilter(**filters), now=0))
        counts[-1].append(len(steps))
        return [order.number for order in page.orders], page.is_partial

    for numbers in ((1, 100), (101, 1000)):
        for statement in add_orders(*numbers):
            cursor.execute(statement)
        counts.append([])
        for filters, found in LOOKUPS:
            assert find(filters) == (found, False), filters
        for filters in SLICES:
            find(filters)

    for small, large in zip(*counts, strict=True):
        assert large < 1.2 * small, counts


@pytest.mark.parametrize(
    "filters",
    [
        {"text": "rr7"},
        {"text": "rr7", "exact": True},
        {"buyer": "buyer3@example.org"},
        {"text": "example", "numbers": (6, 7)},
    ],
)
def test_scan_returns_only_likely_matches(monkeypatch, filters):
    """Fetching every order by its key is so slow that a large shop would time out."""
    group, fetched, among = shard(), set(), conditions.among
    for module in (conditions, finder):
        monkeypatch.setattr(
            module, "among", lambda c, keys: fetched.update(keys) or among(c, keys)
        )
    for statement in [*add_orders(1, 50), "UPDATE orders SET lookup_revision = 0"]:
        group.replica.cursor.execute(statement)
    if "numbers" in filters:
        group.replica.cursor.execute("UPDATE orders SET lookup_revision = 1")

    page = group.read(lambda t: finder.find(t, OrderFilter(**filters), now=0))

    assert page.orders[0].number == 7
    assert len(fetched) == len(page.orders)
