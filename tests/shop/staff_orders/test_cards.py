"""The buyer of an order that staff entered pays it by card, from its private link."""

from unittest.mock import Mock

import pytest

from tests.fake_stripe.server import FakeStripe
from tests.shop.books.bookshop import Bookshop
from tests.shop.payments.card_shop import CardShop
from tests.shop.refusals import refusal
from tests.shop.staff_orders.entries import enter, link

ORDER = {"lines": [{"item": "A", "quantity": 1}], "contact": {"email": "e@example.com"}}


@pytest.fixture
def shop(request):
    """A shop that sends mail, unless the test's parameter is false."""
    mail_link = Mock() if getattr(request, "param", True) else None
    with FakeStripe() as stripe:
        shop = CardShop(stripe, mail_link=mail_link)
        yield shop
        shop.stop()


@pytest.mark.standard
def test_buyer_pays_without_a_session(shop):
    order = enter(shop, ORDER)

    shop.account.pay(shop.ask("start_payment", **link(shop, order))["url"])
    shop.deliver()

    paid = shop.get(order["id"])
    assert (paid["status"], paid["payment"]["provider"]) == ("placed", "stripe")


def test_buyer_has_a_day_to_pay_an_outside_provider():
    shop = Bookshop()
    shop.change_settings(payment_methods=[{"id": "outside"}])
    sale = {"lines": [{"item": "mug", "quantity": 1}], "shipping_method": "pickup"}
    phoned = shop.staff("create_order", key="k", expected_total=1990, **sale)
    times = [each["pay_by"] - each["placed_at"] for each in (phoned, shop.buy())]
    shop.stop()
    assert times == [24 * 3600, 30 * 60]


@pytest.mark.standard
def test_buyer_has_a_day_to_pay(shop):
    first = enter(shop, ORDER)
    assert first["pay_by"] - first["placed_at"] == 24 * 3600
    addition = enter(shop, ORDER, copied_from=first["id"], ships_with=first["id"])

    shop.account.pay(shop.ask("start_payment", **link(shop, addition))["url"])
    shop.deliver()

    assert addition["pay_by"] - addition["placed_at"] == 24 * 3600
    assert shop.get(addition["id"])["status"] == "placed"


@pytest.mark.parametrize(
    ("shop", "changes"),
    [(True, {"contact": None}), (True, {"notify": False}), (False, {})],
    indirect=["shop"],
)
def test_card_payment_needs_the_mail(shop, changes):
    args, refused = ORDER | changes, ("bad_request", "contact.email")

    assert refusal(enter, shop, args) == refused
    assert (
        refusal(shop.staff, "quote_order", payment_method="stripe", **args) == refused
    )
    assert shop.staff("quote_order", **args)["total"] == 1000
    assert enter(shop, args, paid={"by": "cash"}, expected_total=1000)["payment"]


def test_card_payment_is_quoted(shop):
    assert shop.staff("quote_order", payment_method="stripe", **ORDER)["total"] == 1000


def test_card_terminal_is_not_stripe(shop):
    order = enter(shop, ORDER, paid={"by": "card"}, expected_total=1000)

    shop.refund(order["id"], 100)
    shop.run(3)

    assert shop.refunds(order["id"]) == [(100, "due")]
    assert shop.account.events == []
