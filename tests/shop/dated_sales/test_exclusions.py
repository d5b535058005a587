"""An exclusion ends a sale for some items, and leaves the others alone."""

import pytest

from cartnet.shop.catalogue import view
from cartnet.shop.machines import owner_notices
from cartnet.shop.sales import rules as sales
from tests.shop.dated_sales.shop import DAY


@pytest.mark.parametrize(
    "exclusion",
    [
        {"excluded_categories": (" Men",)},
        {"excluded_categories": ("Gifts",)},
        {"excluded_groups": ("hats",)},
        {"excluded_items": ("hat",)},
    ],
)
def test_other_items_keep_their_reduction_and_their_prior_price(shop, exclusion):
    shop.edit(group="hats", extra_categories=("Gifts > Small",))
    shop.show_prior_prices()
    shop.sale()
    shop.wait(DAY)
    shop.sale(**exclusion)
    assert shop.read(view.reloaded_at) == shop.index
    assert shop.prices() == (1000, None, None)
    assert (shop.item("A").price, shop.item("A").prior_price) == (80, 100)


def test_excluded_item_falls_to_the_next_sale(shop):
    shop.sale(items=("hat",), excluded_items=("hat",))
    shop.sale("small", "5")
    assert shop.item().price == 950


@pytest.mark.parametrize(("days", "prior"), [(29, 800), (30, 1000)])
def test_sale_price_counts_until_the_exclusion(shop, days, prior):
    shop.show_prior_prices()
    shop.sale()
    shop.wait(DAY)
    shop.sale(excluded_items=("hat",))
    shop.wait(days * DAY)
    shop.sale(excluded_items=("A", "hat"), excluded_categories=("Men",))
    shop.sale("half", "50")
    assert shop.item().prior_price == prior


def test_item_that_was_always_excluded_never_had_the_sale_price(shop):
    shop.show_prior_prices()
    shop.sale(start=DAY, excluded_items=("hat",))
    shop.wait(2 * DAY)
    shop.sale("half", "50")
    assert shop.item().prior_price == 1000


def test_item_created_after_its_exclusion_never_had_the_sale_price(shop):
    shop.show_prior_prices()
    shop.sale()
    shop.wait(DAY)
    shop.sale(excluded_categories=("Vouchers",))
    shop.put("voucher", 1000, category="Vouchers")
    shop.wait(DAY)
    shop.sale("half", "50")
    assert shop.item("voucher").prior_price == 1000


def test_only_a_scheduled_sale_can_lose_an_exclusion(shop):
    shop.sale(start=5, excluded_items=("hat", "A"), excluded_groups=("hats",))
    shop.sale(start=5, excluded_items=("A",))
    shop.wait(5)
    assert (shop.item().price, shop.item("A").price) == (800, 100)
    for lost in ({"excluded_items": ("B",)}, {"excluded_groups": ()}):
        assert "stay excluded" in shop.sale(**lost).message
    assert shop.sale(percent="30", excluded_items=("A", "B")).code == "conflict"
    shop.sale(excluded_items=("B", "A"))
    listed = shop.sale(end=5)
    assert (listed.excluded_groups, listed.excluded_items) == (("hats",), ("A", "B"))
    shop.wait(5)
    assert shop.sale(end=0, excluded_items=("B", "A")).state == "ended"
    assert shop.sale(end=0, excluded_items=("A", "B", "C")).code == "conflict"


def test_exclusions_have_their_own_limit_and_need_room(shop, monkeypatch):
    ids = tuple(map(str, range(200)))
    shop.sale(items=ids)
    assert shop.sale(excluded_items=ids, excluded_groups=("a",)).code == "too_large"
    assert shop.sale(excluded_items=ids[1:]).state == "running"
    monkeypatch.setattr(sales, "SALES_BYTES_MAX", 100)
    assert shop.sale(excluded_items=ids).code == "too_large"


def test_sale_price_written_after_an_exclusion_is_ignored_and_reported(shop):
    shop.show_prior_prices()
    shop.sale()
    shop.wait(DAY)
    shop.sale(excluded_items=("hat",))
    shop.edit(price=800)
    notices = shop.read(lambda tables: owner_notices.oldest(tables, 9))
    assert shop.prices() == (1000, None, None)
    assert "sale_price_ignored" in [each.kind for each in notices]
