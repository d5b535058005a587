"""Takings by payment method, and the best sellers."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.overview import routes, takings
from tests.shop.books.bookshop import Bookshop
from tests.shop.staff_orders.entries import CASH_SALE, MUG, enter

pytestmark = pytest.mark.standard

DAY = 24 * 3600


@pytest.fixture
def shop(true_wall_clock):
    shop = Bookshop()
    yield shop
    shop.stop()


def money(shop, **args):
    """Return each method's payments and refunds: today's, then the period's."""
    fields = "received_today", "refunded_today", "received", "refunded"
    methods = shop.staff("get_takings", **args)["methods"]
    return {each["method"]: tuple(each[name] for name in fields) for each in methods}


def sold(shop):
    best = shop.staff("get_takings")["best_sellers"]
    return [(each["name"], each["units"]) for each in best]


@pytest.mark.parametrize("limit", ["EVENTS_PER_PART", "LINES_PER_PART"])
@pytest.mark.parametrize("size", [1, 3, 500])
def test_money_counts_on_the_day_it_changes_hands(shop, monkeypatch, limit, size):
    monkeypatch.setattr(takings, limit, size)
    returned, reduced, still_due = [enter(shop, CASH_SALE) for _ in range(3)]
    online = shop.buy(shop.bob, {"mug": 1})
    refund = shop.refund(reduced, amount=100)["refunds"][0]["id"]
    assert money(shop) == {"cash": (5970, 0, 5970, 0)}

    shop.skip(DAY)
    shop.pay(online)
    for method in ("cash", "card", "transfer"):
        enter(shop, CASH_SALE, paid={"by": method})
    for order in (returned, still_due):
        shop.staff("cancel_order", order=order["id"], returned=True)
    shop.staff("confirm_refund", order=returned["id"])
    shop.staff("confirm_refund", order=reduced["id"], refund=refund)
    shop.refund(reduced, amount=7)

    assert money(shop) == {
        "cash": (1990, 2090, 7960, 2090),
        "card": (1990, 0, 1990, 0),
        "bank_transfer": (4470, 0, 4470, 0),
    }
    assert money(shop, days=1)["cash"] == (1990, 2090, 1990, 2090)
    assert sold(shop) == [("Mug", 5)]


def test_a_moved_payment_counts_once(shop):
    order = shop.buy(units={"mug": 1})
    shop.staff("cancel_order", order=order["id"], returned=True)
    shop.pay(order)
    shop.skip(DAY)
    enter(shop, shop.staff("get_order_copy", order=order["id"])["arguments"])

    assert money(shop) == {"bank_transfer": (0, 0, 2480, 0)}
    assert sold(shop) == [("Mug", 1)]


def test_moving_yesterdays_cash_leaves_todays_alone(shop):
    mistake, right, replaced = [enter(shop, CASH_SALE) for _ in range(3)]
    shop.skip(DAY)
    for order in (mistake, replaced):
        shop.staff("cancel_order", order=order["id"], returned=True)
    shop.staff("move_payment", order=mistake["id"], to=right["number"])
    draft = shop.staff("get_order_copy", order=replaced["id"])
    enter(shop, draft["arguments"], paid={"by": "other"})

    assert money(shop) == {"cash": (0, 0, 3980, 0)}


def test_best_sellers_are_paid_and_kept(shop, monkeypatch):
    shop.buy(units={"mug": 50})
    shop.pay(shop.buy(shop.bob, {"book": 1}))
    shop.refund(shop.pay(shop.buy()), lines=[{"item": "mug", "quantity": 2}])
    sale = enter(shop, CASH_SALE)
    quote = shop.staff("quote_exchange", order=sale["id"], returned=[MUG], lines=[MUG])
    enter(shop, quote["arguments"])

    assert sold(shop) == [("Book", 3), ("Mug", 2)]
    monkeypatch.setattr(routes, "BEST_SELLERS_MAX", 1)
    assert sold(shop) == [("Book", 3)]


def test_currencies_stay_apart(shop):
    enter(shop, CASH_SALE)
    shop.change_settings(currency="CHF")
    enter(shop, CASH_SALE)

    methods = shop.staff("get_takings")["methods"]
    assert [each["currency"] for each in methods] == ["CHF", "EUR"]


def test_customers_are_refused(shop):
    with pytest.raises(ApiError) as refusal:
        shop.ask("get_takings", shop.ada)
    assert refusal.value.code == "forbidden"
