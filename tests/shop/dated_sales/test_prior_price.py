"""The prior price is the lowest one in the 30 days before a reduction began."""

import json

import pytest
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.replication.storage.apply import migrate
from cartnet.shop.catalogue import price_history, view
from cartnet.shop.catalogue.commands import StagedItem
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


@pytest.mark.parametrize("by_job", [False, True])
def test_price_of_a_draft_does_not_count(by_job):
    shop = HatShop()
    if by_job:
        shop.commit_job(StagedItem("cap", "Cap", 100, hidden=True))
    else:
        shop.put("cap", 100, hidden=True)
    shop.wait(DAY)
    shop.edit("cap", 2000, hidden=False)
    shop.wait(DAY)
    shop.show_prior_prices()
    shop.sale()
    assert shop.item("cap").prior_price == 2000


def test_price_that_nobody_could_pay_is_no_prior_price(shop):
    shop.edit(price=5000, hidden=True)
    shop.wait(40 * DAY)
    shop.edit(price=1000, compare_at_price=5000, hidden=False)
    assert shop.item().prior_price == 1000


@pytest.mark.parametrize("hidden_days", [0, 40])
def test_late_compare_at_price_begins_a_reduction(shop, hidden_days):
    shop.edit(price=800)
    shop.wait(300 * DAY)
    shop.edit(hidden=True)
    shop.wait(hidden_days * DAY)
    shop.edit(compare_at_price=1000, hidden=False)
    assert shop.item().prior_price == 800


@pytest.mark.parametrize("by_job", [False, True])
@pytest.mark.parametrize(("seconds", "prior"), [(2, 1000), (DAY, 1000), (DAY + 2, 800)])
def test_compare_at_price_may_follow_within_a_day(shop, seconds, prior, by_job):
    """An edit in between neither ends that day nor prolongs it."""
    shop.edit(price=800)
    shop.wait(seconds // 2)
    shop.edit(category="Outlet")
    shop.wait(seconds // 2)
    if by_job:
        shop.commit_job(StagedItem("hat", compare_at_price=1000))
    else:
        shop.edit(compare_at_price=1000)
    assert shop.item().prior_price == prior
    shop.wait(50 * DAY)
    shop.merge()
    shop.edit(category="Hats")
    assert shop.item().prior_price == prior


def test_upgrade_does_not_change_the_history_of_a_committed_import():
    shop = HatShop(versions.V10)
    shop.show_prior_prices()
    items = "hat", "B", "C"
    for item in items:
        shop.edit(item, 80)
    shop.wait(5)
    shop.edit(compare_at_price=1000)
    shop.commit_job(StagedItem("B", compare_at_price=1000))
    migrate(shop.replica._tables, versions.V11)
    shop.replica._tables.flush()
    shop.merge()
    shop.edit("C", compare_at_price=1000)
    assert [shop.item(each).prior_price for each in items] == [80, 80, 999]


def test_end_of_the_deeper_sale_begins_a_reduction(shop):
    shop.sale()
    shop.sale("deep", "50", start=DAY, end=2 * DAY)
    shop.wait(100 * DAY)
    assert (shop.item().price, shop.item().prior_price) == (800, 500)


def test_unnoticed_sale_makes_subscribers_reload_the_prior_prices(shop):
    shop.edit(price=800, compare_at_price=1000)
    shop.sale(start=1, end=2)
    shop.wait(3)
    assert (shop.item().prior_price, shop.read(view.reloaded_at)) == (640, shop.index)


def test_showing_an_item_again_continues_its_reduction(shop):
    shop.edit(price=1100)
    shop.wait(DAY)
    shop.sale()
    for days in [1, 40] * 20:
        shop.wait(DAY)
        shop.edit(price=1, hidden=True)
        shop.wait(days * DAY)
        shop.edit(price=1100, hidden=False)
        assert (shop.item().price, shop.item().prior_price) == (880, 1000)


def test_dropping_an_old_sale_revives_no_reduction(shop, monkeypatch):
    monkeypatch.setattr(sales, "SALES_MAX", 1)
    shop.edit(price=800, compare_at_price=1000)
    shop.sale(start=DAY, end=2 * DAY)
    shop.wait(40 * DAY)
    assert shop.item().prior_price == 640
    shop.sale("later", start=DAY)
    assert (shop.item().prior_price, shop.read(view.reloaded_at)) == (800, shop.index)


def upgrade(shop):
    migrate(shop.replica._tables, versions.V10)
    shop.replica._tables.flush()
    assert shop.read(lambda tables: sales.is_due(tables, shop.time))
    shop.wait(0)
    assert not shop.read(lambda tables: sales.is_due(tables, shop.time))


def test_reductions_of_version_9_continue():
    shop = HatShop(versions.V9)
    shop.show_prior_prices()
    shop.edit(price=800, compare_at_price=1000)
    shop.sale(items=("A", "B"))
    shop.sale("deep", "50", end=DAY, items=("B",))
    shop.wait(50 * DAY)
    shop.edit(category="Hats")
    shop.edit("A", category="Hats")
    items = "hat", "A", "B"
    assert [shop.item(each).prior_price for each in items] == [1000, 100, 250]
    upgrade(shop)
    assert shop.read(view.reloaded_at) == shop.index
    assert [shop.item(each).prior_price for each in items] == [1000, 100, 125]


@pytest.mark.parametrize(("days", "prior"), [(28, 700), (29, 2000)])
def test_time_hidden_counts_until_the_upgrade(days, prior):
    shop = HatShop(versions.V9)
    shop.show_prior_prices()
    shop.edit(price=700)
    shop.wait(40 * DAY)
    shop.edit(hidden=True)
    shop.wait(DAY)
    upgrade(shop)
    shop.wait(days * DAY)
    shop.edit(price=2000, hidden=False)
    shop.wait(DAY)
    shop.sale()
    assert shop.item().prior_price == prior
