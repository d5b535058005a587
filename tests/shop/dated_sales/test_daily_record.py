"""Prior prices agree with the notes of a customer who looks at an item every day."""

from random import Random
from typing import NamedTuple

import pytest

from cartnet.shop.catalogue import price_history
from cartnet.shop.catalogue.commands import RemoveItem, StagedItem
from cartnet.shop.sales import rules as sales
from tests import cases
from tests.shop.dated_sales.shop import DAY

pytestmark = pytest.mark.standard


class Offer(NamedTuple):
    price: int
    is_reduced: bool


def lowest_before_reduction(days):
    """Return today's prior price, given each day's offer or None."""
    seen = [day for day, offer in enumerate(days) if offer]
    while days[seen[-1]] == days[-1]:
        began = seen.pop()
    if days[seen[-1]].price == days[-1].price != days[seen[-2]].price:
        began = seen[-1]  # The mark was missing only on the price's first day.
    prices = [offer.price for offer in days[began - 30 : began] if offer]
    return min(prices, default=days[-1].price)


def compare(shop, seed):
    """Yield the item and the expected prior price on each day of a reduction."""
    random, days = Random(seed), [Offer(1000, False)] * 30
    pace = random.choice([12, 25, 60])
    shop.show_prior_prices()
    for _ in range(300):
        change_something(shop, random, random.randrange(pace))
        item = shop.item()
        if item is None or item.hidden:
            days.append(None)
        else:
            days.append(Offer(item.price, (item.compare_at_price or 0) > item.price))
            assert (item.prior_price is not None) == days[-1].is_reduced
            if days[-1].is_reduced:
                yield item, lowest_before_reduction(days)
        shop.wait(DAY)


def change_something(shop, random, kind):
    row = shop.row()
    # The sales turn these prices into each other.
    price = random.choice([640, 800, 1000, row.price, row.price])
    category = random.choice(["Men", "Old"])
    fields = {"category": category, "compare_at_price": random.choice([0, 1500])}
    fields = {name: each for name, each in fields.items() if random.random() < 0.6}
    fields["hidden"] = random.random() < 0.2
    listed = shop.read(sales.list_all).sales
    unended = [each for each in listed if each.state != "ended"]
    match kind:
        case 0 | 1:
            shop.put("hat", price, **fields)
        case 2:
            shop.merge()
            assert shop.row() == row
            shop.commit_job(StagedItem("hat", "Hat", price, **fields))
        case 3 if random.random() < 0.3:
            shop.do(RemoveItem(None, None, "hat"))
        case 4 if not row.removed:
            shop.edit(hidden=not row.hidden)
        case 5 | 6:
            start, end = sorted(random.sample(range(DAY, 50 * DAY, DAY), 2))
            terms = {"categories": (category,), "exclude_reduced": kind == 6}
            shop.sale(str(shop.index), random.choice(["20", "36"]), start, end, **terms)
        case 7 if unended:
            sale = random.choice(unended)
            times = sale.starts_at - shop.time, sale.ends_at - shop.time
            paths = (*sale.excluded_categories, category)
            changed = shop.sale(
                sale.sale, sale.percent, *times, excluded_categories=paths
            )
            assert category in changed.excluded_categories


@pytest.mark.parametrize("seed", range(cases(40)))
def test_prior_price_is_exact_while_there_is_room(shop, seed, monkeypatch):
    monkeypatch.setattr(price_history, "PRICE_PERIODS_MAX", 999)
    compared = [(item.prior_price, lowest) for item, lowest in compare(shop, seed)]
    assert compared
    assert [pair for pair in compared if pair[0] != pair[1]] == []


@pytest.mark.parametrize("seed", range(cases(20)))
def test_merging_prices_never_raises_the_prior_price(shop, seed, monkeypatch):
    monkeypatch.setattr(price_history, "PRICE_PERIODS_MAX", 4)
    for item, lowest in compare(shop, seed):
        assert item.prior_price <= lowest


@pytest.mark.parametrize("seed", range(cases(20)))
def test_dropping_sales_announces_no_false_reduction(shop, seed, monkeypatch):
    monkeypatch.setattr(sales, "SALES_MAX", 3)
    for item, lowest in compare(shop, seed):
        assert item.prior_price <= max(lowest, item.price)
