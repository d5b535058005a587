"""Random shops with sales, rules for codes and tax tables, against the price model."""

from collections import Counter

import pytest

from cartnet.verification import price_model
from tests.shop.worked.modelled_shop import (
    ITEMS,
    SEEDS,
    ModelledShop,
    assert_figures,
    refund_units,
)

pytestmark = pytest.mark.standard

DAY = 24 * 3600


@pytest.fixture(params=SEEDS)
def shop(request):
    shop = ModelledShop(request.param)
    yield shop
    shop.stop()


def add_up(documents):
    """Return the invoices less the credit notes, by place and rate."""
    sums = Counter()
    for document in documents:
        sign = -1 if document.get("kind") == "credit_note" else 1
        for each in document["taxes"]:
            for part in ("net", "tax"):
                sums[document.get("tax_place"), each["rate"], part] += sign * each[part]
    return sums


@pytest.mark.parametrize("by_staff", [False, True])
def test_invoices_and_refunds_add_up_to_the_cent(shop, by_staff):
    random, sold = shop.random, []
    while len(sold) < 12:
        shop.edit(random.choice(ITEMS))
        shop.add_sale(unit_seconds=1)
        if sale := shop.sell_for_money(by_staff):
            sold.append(sale)
            # Invoices and refunds must keep the rates at which the order was sold.
            shop.change_terms()

    books = []
    for order, model in sold:
        if random.random() < 0.3:
            shop.documents(order)
            shop.staff(
                "issue_invoice", order=order["id"], replace=True, key=order["id"]
            )
        left = model.total - refund_units(shop, order, model)
        if goodwill := random.choice((0, left // 3)):
            shop.refund(order, amount=goodwill)
            left -= goodwill
        if left and random.random() < 0.5:
            cancelled = shop.staff("cancel_order", order=order["id"], returned=True)
            assert sum(each["amount"] for each in cancelled["refunds"]) == model.total
            left = 0
        documents = shop.documents(order)
        for each in documents:
            assert each.get("tax_place") == model.tax_place
            assert abs(add_up([each]).total()) == each["total"]
            if each["kind"] == "invoice":
                assert_figures(each, model)
        balance = add_up(documents)
        assert balance.total() == left
        assert min(balance.values()) >= 0
        books += documents

    split = shop.staff("get_tax_report", by_place=True)["rows"]
    unsplit = shop.staff("get_tax_report")["rows"]
    assert add_up({**row, "taxes": [row]} for row in split) == add_up(books)
    assert add_up([{"taxes": unsplit}]) == add_up([{"taxes": split}])


def test_prior_prices_are_the_lowest_of_thirty_days(shop):
    random, compared = shop.random, 0
    for _ in range(30):
        shop.edit(random.choice(ITEMS))
        if random.random() < 0.4:
            shop.add_sale(unit_seconds=5 * DAY)
        shop.skip(random.choice((1, 3, 10, 15, 29, 30)) * DAY)

        now = shop.next_second()
        for item in shop.ask("get_items", ids=ITEMS)["items"]:
            model, prior = shop.on_sale(item["id"], now), None
            if price_model.is_reduced(model):
                prior = price_model.prior_price(shop.edits[item["id"]], shop.sales, now)
                compared += prior is not None
                prior = model["price"] if prior is None else prior
            assert (item["price"], item.get("prior_price")) == (model["price"], prior)
    assert compared


def test_compare_at_price_in_a_second_edit(shop):
    shop.edit("tea", price=900, compare_at_price=0, hidden=False)
    for price, seconds, prior in [(800, DAY // 2, 900), (700, 2 * DAY, 700)]:
        shop.skip(31 * DAY)
        shop.edit("tea", price=price, compare_at_price=0)
        shop.skip(seconds)
        shop.edit("tea", price=price, compare_at_price=900)

        now = shop.next_second()
        (item,) = shop.ask("get_items", ids=["tea"])["items"]
        assert item["prior_price"] == prior
        assert price_model.prior_price(shop.edits["tea"], shop.sales, now) == prior


def test_prior_prices_stay_low_enough_when_a_long_history_is_merged(shop):
    for _ in range(50):
        shop.edit("tea", price=shop.random.randrange(1, 20_000))
        shop.add_sale(unit_seconds=DAY // 3)
        shop.skip(DAY)

        now = shop.next_second()
        (item,) = shop.ask("get_items", ids=["tea"])["items"]
        lowest = price_model.prior_price(shop.edits["tea"], shop.sales, now)
        if lowest is not None and price_model.is_reduced(item):
            assert item["prior_price"] <= lowest
