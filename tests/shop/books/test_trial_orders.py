"""An order through a trial link stays out of the books, unless real money arrives."""

import msgspec
import pytest

from cartnet.config.shop import ShopConfig
from cartnet.shop.documents.pdf.content import content_of
from cartnet.shop.documents.results import Document
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Order
from cartnet.shop.settings.cache import SettingsCache
from tests.shop.books.bookshop import Bookshop

MUG = [{"item": "mug", "quantity": 1}]


@pytest.fixture
def shop(true_wall_clock):
    shop = Bookshop()
    shop.change_settings(closed=True)
    yield shop
    shop.stop()


def place_trial(shop, **args):
    return shop.buy(trial=shop.staff("create_trial_link")["trial"], **args)


def numbers(shop, order):
    return [each["number"] for each in shop.documents(order)]


def revenue(shop):
    sales = shop.staff("get_overview", days=1)["sales"]
    return sum(day["amount"] for each in sales for day in each["days"])


def pay_as_provider(shop, order):
    token = shop.staff("create_token", name="psp", rights=["payments"])["token"]
    args = {"order": order["id"], "amount": order["total"], "reference": "psp"}
    return shop.ask("confirm_payment", token, **args)


def test_it_is_paid_shipped_and_refunded_outside_the_books(shop):
    order = place_trial(shop)
    assert order["test"]
    assert shop.pay(order)["test"]
    assert shop.staff("get_order", order=order["id"])["shipping_holds"] == []
    shop.staff("ship_order", order=order["id"], key="ship")
    shop.refund(order, lines=MUG)

    assert numbers(shop, order) == ["TEST-1", "TEST-2"]
    assert all(each["test"] for each in shop.journal())
    assert revenue(shop) == 0
    assert shop.staff("get_takings", days=1) == {"methods": [], "best_sellers": []}

    shop.change_settings(closed=False)
    real = shop.pay(shop.buy())
    assert numbers(shop, real) == ["INV-1"]
    assert revenue(shop) == real["total"]


def test_its_mails_and_its_invoice_say_so(shop):
    paid = shop.pay(place_trial(shop))
    order, settings = msgspec.convert(paid, Order), SettingsCache(ShopConfig())
    assert "This is a test order." in customer_mail(settings, order).blocks
    assert "Test order" in owner_mail(settings, "owner@example.com", order).blocks[0]
    (invoice,) = msgspec.convert(shop.documents(paid), list[Document])
    assert content_of(invoice).stamp == "This is a test order."


@pytest.mark.parametrize("methods", [[], [{"id": "on_delivery"}]])
def test_it_needs_no_payment_to_be_a_test(shop, methods):
    shop.change_settings(payment_methods=methods)
    order = place_trial(shop)
    shop.staff("ship_order", order=order["id"], key="ship")
    assert numbers(shop, order) == ["TEST-1"]
    assert revenue(shop) == 0


def test_a_guessed_secret_makes_no_test_order(shop):
    shop.change_settings(closed=False)
    shop.staff("create_trial_link")
    assert "test" not in shop.buy(trial="guessed")


def test_an_outside_provider_makes_it_real(shop):
    shop.change_settings(payment_methods=[{"id": "outside"}])
    order = place_trial(shop)
    shop.staff("issue_invoice", order=order["id"])

    assert "test" not in pay_as_provider(shop, order)
    assert numbers(shop, order) == ["TEST-1", "TEST-2", "INV-1"]
    assert revenue(shop) == order["total"]
    shop.refund(order, lines=MUG)
    assert numbers(shop, order)[3:] == ["INV-2"]


def test_marking_it_as_paid_by_hand_does_not(shop):
    shop.change_settings(payment_methods=[{"id": "outside"}])
    assert numbers(shop, shop.pay(place_trial(shop))) == ["TEST-1"]


def test_only_orders_that_follow_from_it_are_tests(shop):
    def enter(key, **args):
        return shop.staff("create_order", key=key, **args)

    order = shop.pay(place_trial(shop))
    sale = {"lines": MUG, "shipping_method": "pickup", "expected_total": 1990}
    sale["copied_from"] = order["id"]
    assert enter("addition", ships_with=order["id"], **sale)["test"]
    assert "test" not in enter("copy", **sale)

    shop.staff("cancel_order", order=order["id"])
    copy = shop.staff("get_order_copy", order=order["id"])
    successor = enter("new", **copy["arguments"])
    assert numbers(shop, successor) == ["TEST-3"]


def test_an_exchange_for_it_is_a_test(shop):
    order = shop.pay(place_trial(shop))
    shop.staff("ship_order", order=order["id"], key="ship")
    quote = shop.staff("quote_exchange", order=order["id"], returned=MUG, lines=MUG)
    exchange = shop.staff("create_order", key="exchange", **quote["arguments"])
    shop.staff("ship_order", order=exchange["id"], key="ship again")
    assert numbers(shop, exchange) == ["TEST-2"]
