"""An item's own sale has an exact price, and starts and ends by itself."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.api.decoder import ArgumentDecoder
from cartnet.shop.catalogue import commands, rules, size
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import ItemChange, ScheduledSale
from cartnet.shop.catalogue.sale_periods import SalePeriods
from cartnet.shop.catalogue.sale_prices import is_reduced
from cartnet.shop.machines import owner_notices
from cartnet.shop.pricing.order_prices import at_order_prices
from cartnet.shop.pricing.results import Choice, StaffChoice
from cartnet.shop.sales import item_sales
from cartnet.shop.sales.commands import AdvanceItemSales
from tests.shop.dated_sales.shop import DAY, HatShop

REGULAR, REDUCED = (1000, None, None), (333, 1000, 1000)


def sale(shop: HatShop, start=None, end=None, price=333) -> ScheduledSale:
    """Return a sale whose times are in seconds from now."""
    times = [None if each is None else shop.time + each for each in (start, end)]
    return ScheduledSale(price, *times)


def is_due(shop: HatShop) -> bool:
    return shop.read(lambda tables: item_sales.is_due(tables, shop.time))


def wait(shop: HatShop, seconds: int) -> None:
    shop.wait(seconds)
    while is_due(shop):
        shop.do(AdvanceItemSales())


def test_sale_starts_and_ends_on_the_second(shop: HatShop) -> None:
    shop.edit(scheduled_sale=sale(shop, 100, 200))
    for seconds, prices in (99, REGULAR), (1, REDUCED), (99, REDUCED), (1, REGULAR):
        before, shown = shop.read(rules.items).revision, shop.prices()
        wait(shop, seconds)
        assert shop.prices() == prices
        changed = shop.read(lambda t, since=before: rules.changes(t, since)).items
        assert [each.price for each in changed] == [prices[0]] * (prices != shown)
    assert shop.row().sale_price is None


def test_past_dates_apply_with_the_change(shop: HatShop) -> None:
    shop.edit(scheduled_sale=sale(shop, -10, 10))
    assert (shop.prices(), is_due(shop)) == (REDUCED, False)
    shop.edit(scheduled_sale=sale(shop, -10, 0))
    assert (shop.prices(), shop.row().sale_price) == (REGULAR, None)


def test_sale_that_was_missed_leaves_no_trace(shop: HatShop) -> None:
    before = shop.row()
    shop.edit(scheduled_sale=sale(shop, 100, 200))
    wait(shop, 300)
    assert shop.prices() == REGULAR
    assert shop.row().price_history == before.price_history


@pytest.mark.parametrize("start", [None, 100])
@pytest.mark.parametrize(
    ("change", "price"),
    [
        ({"price": 900}, 900),
        ({"regular_price": 333}, 333),
        ({"scheduled_sale": ScheduledSale()}, 1000),
    ],
)
def test_new_price_cancels_the_sale(shop: HatShop, start, change, price) -> None:
    shop.edit(scheduled_sale=sale(shop, start, 200))
    shop.edit(**change)
    for _ in range(3):
        assert shop.prices() == (price, None, None)
        wait(shop, 100)


def test_write_back_keeps_the_sale_and_its_end(shop: HatShop) -> None:
    shop.edit(scheduled_sale=sale(shop, None, 200))
    shop.put("hat", 333, compare_at_price=1000)
    shop.put("hat", 1000, brand="Acme")
    assert shop.prices() == REDUCED
    wait(shop, 200)
    assert shop.prices() == REGULAR


@pytest.mark.parametrize("is_cancelled", [False, True])
def test_late_write_back_of_a_whole_item_is_ignored(
    shop: HatShop, is_cancelled
) -> None:
    shop.edit(scheduled_sale=sale(shop, None, 200))
    if is_cancelled:
        shop.edit(scheduled_sale=ScheduledSale())
    wait(shop, 300)
    shop.put("hat", 333, regular_price=1000, compare_at_price=1000)
    assert shop.prices() == REGULAR


@pytest.mark.parametrize(
    ("seconds", "price", "count"), [(300, 333, 1), (300, 334, 0), (2 * DAY, 333, 0)]
)
def test_sale_price_soon_after_the_end_is_ignored_and_reported(
    shop: HatShop, seconds, price, count
) -> None:
    shop.edit(scheduled_sale=sale(shop, None, 200))
    wait(shop, 200)
    wait(shop, seconds)
    shop.edit(price=price)
    notices = shop.read(lambda tables: owner_notices.oldest(tables, 9))
    assert shop.prices() == (1000 if count else price, None, None)
    assert [each.kind for each in notices].count("sale_price_ignored") == count


def test_price_that_staff_set_in_an_order_is_no_reduction(shop: HatShop) -> None:
    shop.edit(scheduled_sale=sale(shop))
    lines, choice = (
        [(shop.row(), 1)],
        Choice(staff=StaffChoice((900,), None, False, None, False)),
    )
    ((item, _),) = shop.read(lambda t: at_order_prices(t, shop.time, lines, choice))
    assert (item.price, is_reduced(item)) == (900, False)


def test_lowest_price_applies_and_sales_do_not_add_up(shop: HatShop) -> None:
    shop.edit(scheduled_sale=sale(shop, price=700))
    shop.sale("small", "20")
    assert shop.item().price == 700
    shop.sale("unless reduced", "90", exclude_reduced=True)
    assert shop.item().price == 700
    shop.sale("large", "50")
    assert shop.item().price == 500


def test_sale_never_raises_the_price(shop: HatShop) -> None:
    shop.edit(scheduled_sale=sale(shop, price=1200))
    assert shop.prices() == REGULAR


def test_sale_counts_towards_prior_prices(shop: HatShop) -> None:
    shop.show_prior_prices()
    shop.edit(scheduled_sale=sale(shop, 40 * DAY, 42 * DAY))
    wait(shop, 40 * DAY)
    assert shop.item().prior_price == 1000
    shop.sale("during", "10", end=DAY)
    wait(shop, DAY)
    assert (shop.item().price, shop.item().prior_price) == (333, 1000)
    wait(shop, DAY)
    shop.sale("soon", "10", start=10 * DAY, end=11 * DAY)
    wait(shop, 10 * DAY)
    assert (shop.item().price, shop.item().prior_price) == (900, 333)
    shop.sale("later", "10", start=40 * DAY)
    wait(shop, 40 * DAY)
    assert shop.item().prior_price == 1000


def test_dating_a_reduction_keeps_its_prior_price(shop: HatShop) -> None:
    shop.show_prior_prices()
    wait(shop, 40 * DAY)
    shop.edit(price=333, compare_at_price=1000)
    wait(shop, 5 * DAY)
    shop.edit(price=1000, compare_at_price=0, scheduled_sale=sale(shop, -DAY, DAY))
    assert (shop.item().price, shop.item().prior_price) == (333, 1000)


def test_period_reaches_to_the_end_of_a_deeper_sale(shop: HatShop) -> None:
    def period():
        row = shop.row()
        return shop.read(lambda tables: SalePeriods(tables, shop.time).find(row))

    shop.edit(scheduled_sale=sale(shop, None, 200))
    assert (period().price, period().ends_at) == (333, shop.time + 200)
    shop.sale("weaker", "10", end=500)
    assert (period().price, period().ends_at) == (333, shop.time + 200)
    shop.sale("deeper", "80", end=100)
    assert (period().price, period().ends_at) == (200, shop.time + 100)


def test_many_sales_take_several_steps(shop: HatShop, monkeypatch) -> None:
    monkeypatch.setattr(item_sales, "STEP_ITEMS", 2)
    for item in "ABC":
        shop.edit(item, scheduled_sale=sale(shop, 10, price=5))
    shop.time += 10
    shop.do(AdvanceItemSales())
    assert [shop.item(each).price for each in "ABC"] == [5, 5, 999]
    wait(shop, 0)
    assert shop.item("C").price == 5


def test_import_job_brings_and_cancels_sales(shop: HatShop) -> None:
    for item in "AB":
        shop.edit(item, scheduled_sale=sale(shop, 10, price=5))
    shop.commit_job(
        StagedItem("A", price=7),
        StagedItem("B", name="Renamed"),
        StagedItem("hat", scheduled_sale=sale(shop, -5, 20)),
    )
    assert shop.prices() == REDUCED
    wait(shop, 10)
    shop.merge()
    wait(shop, 10)
    assert [shop.item(each).price for each in ("A", "B", "hat")] == [7, 5, 1000]
    assert shop.item("B").name == "Renamed"
    rows = [shop.row(each) for each in ("A", "B", "C", "hat")]
    assert shop.read(size.current).length == sum(map(size.length_of, rows))


def test_removal_and_reset_drop_the_sale(shop: HatShop) -> None:
    for item in "A", "hat":
        shop.edit(item, scheduled_sale=sale(shop, 10, price=5))
    shop.do(commands.ResetInventory(None, None))
    shop.put("hat", 1000)
    wait(shop, 10)
    assert (shop.item("A").price, shop.prices()) == (100, REGULAR)


def test_a_sale_that_ends_before_its_start_is_refused_with_that_reason() -> None:
    dates = b'{"price": 5, "starts_at": 486, "ends_at": 299}'
    line = b'{"item": "hat", "scheduled_sale": %s}' % dates
    with pytest.raises(ApiError, match="ends_at must be later than") as refusal:
        ArgumentDecoder("change_item", ItemChange, None).decode(line, trusted=False)
    assert refusal.value.details == {"field": "scheduled_sale"}
