"""A payment method can be limited to some shipping methods."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from tests.shop.books.bookshop import ADDRESS, GERMANY, Bookshop
from tests.shop.notifications.samples import latest

pytestmark = pytest.mark.standard

PARCEL, PICKUP = GERMANY["shipping_methods"]
[TRANSFER] = GERMANY["payment_methods"]
ANYWHERE = {"id": "on_delivery"}
CASH = ANYWHERE | {"shipping_methods": ["pickup"]}


@pytest.fixture
def shop():
    shop = Bookshop()
    shop.change_settings(payment_methods=[CASH, TRANSFER])
    shop.ask("add_to_cart", shop.ada, item="mug", quantity=1)
    yield shop
    shop.stop()


def offered(shop, **choice):
    quote = shop.ask("quote", shop.ada, **choice)
    return [each["id"] for each in quote["payment_methods"]]


def check_out(shop, **choice):
    contact = {"email": "ada@example.org"}
    return shop.ask("checkout", shop.ada, address=ADDRESS, contact=contact, **choice)


def assert_declined(shop, **choice):
    with pytest.raises(ApiError, match="not available for this order") as error:
        check_out(shop, **choice)
    assert error.value.details["reason"] == "payment_method_unavailable"


def test_quote_lists_the_methods_for_its_shipping(shop):
    assert offered(shop, shipping_method="pickup") == ["on_delivery", "bank_transfer"]
    assert offered(shop, address=ADDRESS) == offered(shop) == ["bank_transfer"]


def test_checkout_enforces_the_limit(shop):
    assert_declined(shop, payment_method="on_delivery")
    assert_declined(shop, payment_method="on_delivery", shipping_method="parcel")
    order = check_out(shop, payment_method="on_delivery", shipping_method="pickup")
    assert (order["status"], order["payment_method"]) == ("placed", ANYWHERE)


@pytest.mark.parametrize("limited", ["on_delivery", "outside"])
def test_default_is_a_method_that_fits(shop, limited):
    shop.change_settings(payment_methods=[CASH | {"id": limited}, TRANSFER])
    assert check_out(shop)["payment_method"]["id"] == "bank_transfer"


def test_order_that_no_method_fits_is_declined_unless_it_is_free(shop):
    shop.change_settings(payment_methods=[CASH])
    assert_declined(shop)
    shop.change_settings(shipping_methods=[PARCEL | {"price": 0}, PICKUP])
    shop.staff("change_item", item="mug", price=0)
    assert check_out(shop)["status"] == "placed"


def test_order_without_shipping_gets_only_unlimited_methods(shop):
    shop.staff("change_item", item="mug", requires_shipping=False)
    assert offered(shop, address=ADDRESS) == ["bank_transfer"]
    assert_declined(shop, payment_method="on_delivery", shipping_method="pickup")


@pytest.mark.parametrize("nothing", [[], None])
def test_limit_is_kept_if_omitted_and_can_be_removed(shop, nothing):
    renamed = [PARCEL, PICKUP | {"name": "At the till"}]
    shop.change_settings(payment_methods=[TRANSFER, ANYWHERE], shipping_methods=renamed)
    assert shop.staff("get_settings")["payment_methods"] == [TRANSFER, CASH]
    shop.change_settings(payment_methods=[ANYWHERE | {"shipping_methods": nothing}])
    assert shop.staff("get_settings")["payment_methods"] == [ANYWHERE]


@pytest.mark.parametrize(
    "changes",
    [
        {"shipping_methods": [PARCEL]},
        {"shipping_methods": None},
        {"shipping_methods": [PARCEL, PICKUP | {"id": "till"}]},
        {"payment_methods": [ANYWHERE | {"shipping_methods": ["Pickup"]}]},
    ],
)
def test_limit_names_only_existing_shipping_methods(shop, changes):
    with pytest.raises(ApiError, match=r"(?i)pickup") as error:
        shop.change_settings(**changes)
    assert error.value.details["field"] == "payment_methods.0.shipping_methods"


def mail_after(shop, call, order, **args):
    shop.staff(call, order=order["id"], **args)
    return customer_mail(shop.settings, latest(shop, order)).text


@pytest.mark.parametrize(
    ("language", "request_"),
    [
        ("en", "Please pay €24.80 when you receive your order."),
        ("de", "Bitte zahlen Sie 24,80\xa0€ bei Erhalt Ihrer Bestellung."),
        ("es", "Deberá pagar 24,80\xa0€ al recibir su pedido."),
        ("fr", "Veuillez régler 24,80\xa0€ à la réception de votre commande."),
    ],
)
def test_shipping_mail_says_what_is_due(shop, language, request_):
    method = ANYWHERE | {"shipping_methods": [], "instructions": "Cash only."}
    shop.change_settings(payment_methods=[method], language=language)
    text = mail_after(shop, "ship_order", check_out(shop), tracking="A1")
    assert request_ in text
    assert "Cash only." in text


def test_further_parcel_does_not_ask_for_a_second_payment(shop):
    shop.change_settings(payment_methods=[ANYWHERE | {"shipping_methods": []}])
    order = check_out(shop)
    mail_after(shop, "ship_order", order, tracking="A1")
    assert "already paid" in mail_after(shop, "ship_order", order, tracking="A2")
    shop.pay(order)
    assert "pay" not in mail_after(shop, "ship_order", order, tracking="A3")


def test_pickup_mail_says_what_is_due(shop):
    order = check_out(shop, shipping_method="pickup")
    assert "pay €19.90" in mail_after(shop, "mark_order", order, delivery="packed")
