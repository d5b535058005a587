"""The mails about orders that staff have entered."""

import pytest
from msgspec.structs import replace

from cartnet.shop.notifications import mail_limit
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Change, Paid, StaffEntry
from cartnet.shop.settings.entries import PaymentMethod
from tests.shop.notifications.samples import ORDER, shop

PAID = replace(
    ORDER, payment=Paid("cash", 1_890), staff_entry=StaffEntry("kim", paid_by="cash")
)
UNPAID = replace(
    ORDER,
    status="unpaid",
    pay_by=1_700_003_600,
    access_key="secret",
    payment_method=PaymentMethod("stripe"),
    staff_entry=StaffEntry("kim"),
)


def test_the_confirmation_of_a_paid_order_says_that_it_is_paid():
    mail = customer_mail(shop(), PAID)
    assert mail.title == "Your order 12 is paid and confirmed"
    assert "We have received your payment." in mail.text
    assert "kim" not in mail.text

    free = replace(ORDER, staff_entry=StaffEntry("kim"))
    assert customer_mail(shop(), free).title == "Your order 12"


@pytest.mark.parametrize("order", [PAID, UNPAID])
def test_notify_false_silences_only_the_first_mail(order):
    silent = replace(order, staff_entry=replace(order.staff_entry, notify=False))
    assert customer_mail(shop(), silent) is None

    changes = (Change(1_700_000_100, "kim", "shipped", None),)
    shipped = replace(silent, status="placed", delivery="shipped", changes=changes)
    assert customer_mail(shop(), shipped).title == "Your order 12 is on its way"


@pytest.mark.parametrize("method", ["stripe", "outside"])
def test_the_buyer_gets_the_link_from_which_to_pay(method):
    order = replace(UNPAID, payment_method=PaymentMethod(method))
    mail = customer_mail(shop(), order)
    assert mail.title == "Please pay for your order 12"
    link = "https://shop.example/#/orders/s1-3?key=secret"
    assert f"on your order's page. Pay now: {link}" in " ".join(mail.text.split())
    assert customer_mail(shop(), replace(order, staff_entry=None)) is None


@pytest.mark.parametrize(
    ("language", "words"),
    [
        ("de", "auf der Seite Ihrer Bestellung"),
        ("es", "en la página de su pedido"),
        ("fr", "sur la page de votre commande"),
    ],
)
def test_the_request_to_pay_is_translated(language, words):
    assert words in " ".join(
        customer_mail(shop(language=language), UNPAID).text.split()
    )


def test_the_limit_against_spam_does_not_apply():
    assert not mail_limit.applies_to(UNPAID)
    assert mail_limit.applies_to(replace(UNPAID, staff_entry=None))


def test_the_owner_hears_only_of_orders_that_are_still_to_be_packed():
    assert "Entered by kim" in owner_mail(shop(), "o@example.org", PAID).text
    entry = replace(PAID.staff_entry, handed_over=True)
    assert owner_mail(shop(), "o@example.org", replace(PAID, staff_entry=entry)) is None
