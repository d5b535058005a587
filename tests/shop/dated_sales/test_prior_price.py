"""The prior price is the lowest one in the 30 days before a reduction began."""

from __future__ import annotations

import json
from random import Random

import pytest
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.shop.catalogue import price_history, view
from cartnet.shop.catalogue.commands import RemoveItem, StagedItem
from cartnet.shop.catalogue.sale_prices import Schedule
from cartnet.shop.sales import rules as sales
from tests.shop.dated_sales.shop import DAY, HatShop


@pytest.fixture
def shop(shop):
    shop.show_prior_prices()
    return shop


@pytest.mark.parametrize(("seconds", "prior"), [(30 * DAY - 1, 1000), (30 * DAY, 2000)])
def test_window_ends_where_the_reduction_begins(shop, seconds, prior):
    shop.edit(price=2000)
    shop.wait(seconds)
    assert shop.item().prior_price is None
    shop.sale()
    shop.wait(100 * DAY)
    shop.edit(category="Hats")
    assert shop.item().prior_price == prior


def test_earlier_sale_counts_after_the_item_has_left_its_category(shop):
    shop.sale(percent="30", end=DAY, categories=("Men",))
    shop.wait(2 * DAY)
    shop.edit(price=600, compare_at_price=1000, category="Outlet")
    assert shop.item().prior_price == 700


@pytest.mark.parametrize(
    ("joins", "leaves"),
    [
        ({"group": "hats"}, {"group": "caps"}),
        ({"extra_categories": ("Women",)}, {"extra_categories": ()}),
        ({"group": "hats"}, {"compare_at_price": 1500}),
    ],
)
def test_every_way_of_leaving_a_sale_is_recorded(shop, joins, leaves):
    shop.edit(**joins)
    shop.sale(
        "old", "30", groups=("hats",), categories=("Women",), exclude_reduced=True
    )
    shop.wait(DAY)
    shop.edit(**leaves)
    shop.sale()
    assert (shop.item().price, shop.item().prior_price) == (800, 700)


def test_second_sale_of_equal_percentage_begins_no_reduction(shop):
    shop.sale()
    shop.wait(DAY)
    shop.sale("again")
    assert shop.item().prior_price == 1000


def test_edit_with_an_earlier_time_does_not_move_the_history_back(shop):
    shop.edit(price=500)
    shop.wait(5)
    shop.edit(price=900)
    old, slow = shop.row(), Schedule(shop.time - 10)
    new = price_history.with_history(old, replace(old, price=800), slow)
    assert json.loads(new.price_history)[0] == shop.time


def test_item_without_earlier_prices_announces_no_reduction(shop):
    shop.put("cap", 500, compare_at_price=900)
    assert shop.item("cap").prior_price == 500
    shop.sale()
    shop.wait(1)
    shop.put("scarf", 500)
    assert shop.item("scarf").prior_price == 400


def test_history_survives_a_removal(shop):
    shop.commit_job(StagedItem("A"), replace=True)
    shop.wait(DAY)
    shop.put("hat", 1500, compare_at_price=3000)
    assert shop.item().prior_price == 1000


def test_oldest_prices_merge_to_the_lower_one(shop):
    for price in range(2000, 2040):
        shop.edit(price=price)
        shop.wait(1)
    shop.sale()
    _, periods = json.loads(shop.row().price_history)
    assert (len(periods), shop.item().prior_price) == (16, 1000)


def test_merged_price_expires_although_the_price_changes_daily(shop):
    for price in range(2000, 2090):
        shop.edit(price=price)
        shop.wait(DAY)
    shop.sale()
    assert 2030 <= shop.item().prior_price <= 2060


def test_prices_before_a_lower_one_take_no_room(shop):
    for price in range(990, 950, -1):
        shop.edit(price=price, compare_at_price=1000)
        shop.wait(DAY)
    _, periods = json.loads(shop.row().price_history)
    assert (len(periods), shop.item().prior_price) == (1, 952)


def test_changing_the_setting_makes_subscribers_reload(shop):
    shop.sale()
    shop.show_prior_prices()
    assert shop.read(view.reloaded_at) < shop.index
    shop.show_prior_prices(False)
    assert (shop.read(view.reloaded_at), shop.item().prior_price) == (shop.index, None)


def test_recording_begins_with_the_first_change_of_a_price():
    shop = HatShop()
    shop.edit(brand="Acme")
    assert shop.read(sales.list_all).recorded_since is None
    shop.edit(price=900)
    shop.wait(DAY)
    shop.sale()
    assert shop.read(sales.list_all).recorded_since == shop.time - DAY


def test_version_8_records_nothing():
    shop = HatShop(versions.V8)
    shop.edit(price=900)
    shop.commit_job(StagedItem("hat", price=800))
    assert (shop.row().price_history, shop.replica.rows("sales")) == (None, [])


@pytest.mark.parametrize("seed", range(8))
def test_prior_price_agrees_with_a_daily_record(shop, seed, monkeypatch):
    """It is exact while the history has room, and otherwise never too high."""
    is_exact, random = seed % 2, Random(seed)
    monkeypatch.setattr(price_history, "PRICE_PERIODS_MAX", 999 if is_exact else 3)
    monkeypatch.setattr(sales, "SALES_MAX", 8)
    paid, edited, checked = [1000] * 30, 0, 0
    for day in range(30, 230):
        before = shop.item()
        _change_something(shop, random)
        item = shop.item()
        if (before and before.price) != (item and item.price):
            edited = day
        if item and item.prior_price is not None:
            running = [
                (-int(sale.percent), day - (shop.time - sale.starts_at) // DAY)
                for sale in shop.read(sales.list_all).sales
                if sale.state == "running" and item.category[:3] in sale.categories
            ]
            began = max(edited, min(running, default=(0, 0))[1])
            lowest = min(filter(None, paid[began - 30 : began]), default=item.price)
            assert item.prior_price <= lowest
            assert item.prior_price == lowest or not is_exact
            checked += 1
        paid.append(item and item.price)
        shop.wait(DAY)
    assert checked > 20


def _change_something(shop, random):
    price = random.choice([700, 1000, 1300, shop.row().price])
    category = random.choice(["Men", "Old"])
    fields = {"category": category, "compare_at_price": random.choice([0, 1500])}
    match random.randrange(20):
        case 0 | 1:
            shop.put("hat", price, **fields)
        case 2:
            row = shop.row()
            shop.merge()
            assert shop.row() == row
            shop.commit_job(StagedItem("hat", "Hat", price, **fields))
        case 3 if random.random() < 0.4:
            shop.do(RemoveItem(None, None, "hat"))
        case 4 | 5:
            start, end = sorted(random.sample(range(DAY, 40 * DAY, DAY), 2))
            percent = random.choice(["10", "25", "40"])
            shop.sale(str(shop.index), percent, start, end, categories=(category,))
