"""For prior prices, an item that waits for its opening is not offered."""

from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import ScheduledSale
from cartnet.shop.sales.commands import AdvanceItemSales
from tests.shop.dated_sales.shop import DAY, HatShop


def wait(shop: HatShop, seconds: int) -> None:
    shop.wait(seconds)
    shop.do(AdvanceItemSales())


def test_the_price_of_a_new_waiting_item_is_no_prior_price(shop: HatShop) -> None:
    shop.show_prior_prices()
    opening = shop.time + DAY
    sale = ScheduledSale(600, opening)
    shop.put("vase", 1000, available_from=opening, scheduled_sale=sale)

    wait(shop, DAY)

    vase = shop.item("vase")
    assert (vase.available_from, vase.price, vase.former_price) == (None, 600, None)


def test_a_price_that_nobody_could_pay_lowers_no_prior_price(shop: HatShop) -> None:
    shop.show_prior_prices()
    wait(shop, DAY)
    shop.edit(price=1, available_from=shop.time + 2 * DAY)
    wait(shop, DAY)
    shop.edit(price=800, compare_at_price=1000)
    assert shop.item().prior_price == 1000

    wait(shop, DAY)

    assert (shop.item().available_from, shop.item().prior_price) == (None, 1000)


def test_a_long_wait_outlasts_the_prior_price(shop: HatShop) -> None:
    shop.show_prior_prices()
    wait(shop, DAY)
    shop.edit(price=800, compare_at_price=1000, available_from=shop.time + 31 * DAY)
    assert shop.item().former_price == 1000

    wait(shop, 31 * DAY)

    assert shop.item().former_price is None


def test_postponing_changes_no_history(shop: HatShop) -> None:
    shop.edit(available_from=shop.time + DAY)
    history = shop.row().price_history
    wait(shop, 100)

    shop.edit(available_from=shop.time + DAY)

    assert shop.row().price_history == history


def test_an_import_withholds_its_items_from_its_commit(shop: HatShop) -> None:
    shop.show_prior_prices()
    wait(shop, DAY)
    shop.commit_job(StagedItem("hat", price=1, available_from=shop.time + DAY))
    wait(shop, 100)
    shop.merge()

    shop.edit(price=800, compare_at_price=1000, available_from=0)

    assert shop.item().prior_price == 1000
