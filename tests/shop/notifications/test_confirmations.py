"""Staff send an order's confirmation, or its request to pay, again."""

from itertools import count

import pytest

from cartnet.base.limits import RESENDS_MAX
from cartnet.config.notifications import CUSTOMERS
from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from tests.shop.books.bookshop import Bookshop
from tests.shop.notifications.samples import latest
from tests.shop.refusals import code_of, reason_of
from tests.shop.staff_orders.entries import CASH_SALE, MUG, PHONE_ORDER, enter, token

KEYS = count()


@pytest.fixture
def shop():
    shop = Bookshop(shop=ShopConfig(url="https://shop.example"), receivers=(CUSTOMERS,))
    yield shop
    shop.stop()


def resend(shop, order, session=None, **args):
    args.setdefault("key", f"resend-{next(KEYS)}")
    session = session or shop.operator
    return shop.ask("resend_confirmation", session, order=order["id"], **args)


def mail_about(shop, order):
    return customer_mail(shop.settings, latest(shop, order))


def kinds(order):
    return [change["what"] for change in order["changes"]]


def test_confirmation_goes_to_the_present_address(shop):
    order = shop.pay(shop.buy())
    first = mail_about(shop, order)
    shop.staff("correct_order", order=order["id"], contact={"email": "a@example.org"})

    resend(shop, order)

    mail = mail_about(shop, order)
    assert (mail.to, mail.title) == ("a@example.org", first.title)
    assert f"?key={latest(shop, order).access_key}" in mail.text
    for text in ("It is not a new order.", "received your payment", "Hauptstr. 1"):
        assert text in mail.text


def test_unpaid_order_gets_its_request_to_pay(shop):
    order = shop.buy()
    first = mail_about(shop, order)

    resend(shop, order)

    mail = mail_about(shop, order)
    assert (mail.title, mail.text) == (first.title, first.text)
    assert "IBAN" in mail.text


def test_confirmation_still_has_the_total_after_a_refund(shop):
    order = shop.pay(shop.buy(units={"mug": 1}))
    shop.refund(order, lines=[MUG])

    resend(shop, order)

    assert "€24.80  Total" in mail_about(shop, order).text


def test_confirmation_lists_each_refund(shop):
    order = shop.pay(shop.buy(units={"mug": 3}))
    paid = shop.refund(order, lines=[MUG])["refunds"][0]
    shop.staff("confirm_refund", order=order["id"], refund=paid["id"])
    shop.refund(order, lines=[{**MUG, "quantity": 2}])

    resend(shop, order)

    text = mail_about(shop, order).text
    assert "We have refunded €19.90 to you." in text
    assert "We will refund €39.80 to you." in text


def test_order_that_was_entered_without_a_mail_gets_one(shop):
    order = enter(shop, PHONE_ORDER, notify=False)

    resend(shop, order)

    assert mail_about(shop, order).title.startswith("Please pay")


def test_owner_gets_no_mail(shop):
    order = shop.buy()
    for step in (lambda _: None, shop.pay):
        step(order)
        resend(shop, order)
        assert owner_mail(shop.settings, "o@example.org", latest(shop, order)) is None


def test_customer_sees_it_in_the_history(shop):
    order = shop.buy()

    resend(shop, order)

    (change,) = shop.ask("get_order", shop.ada, order=order["id"])["changes"]
    assert (change["what"], change["by"]) == ("confirmation_resent", "staff")


def test_response_lacks_the_private_link(shop):
    assert "access_key" not in resend(shop, shop.buy())


def test_retry_sends_no_second_mail(shop):
    order = shop.buy()
    resend(shop, order, key="once")

    assert kinds(resend(shop, order, key="once")) == ["confirmation_resent"]


def test_key_is_needed(shop):
    assert code_of(resend, shop, shop.buy(), key=None) == "bad_request"


def test_right_is_needed(shop):
    order = shop.buy()

    for session in (shop.ada, token(shop, "bank", "payments")):
        assert code_of(resend, shop, order, session) == "forbidden"
    assert kinds(resend(shop, order, token(shop, "desk", "orders")))


def test_sixth_call_is_refused(shop):
    order = shop.buy()
    for _ in range(RESENDS_MAX):
        resend(shop, order)

    assert code_of(resend, shop, order) == "too_large"


def test_unknown_order_is_refused(shop):
    assert code_of(resend, shop, {"id": shop.buy()["id"] + "0"}) == "not_found"


def test_cancelled_order_is_refused(shop):
    order = shop.staff("cancel_order", order=shop.buy()["id"])

    assert reason_of(resend, shop, order) == "cancelled"


def test_erased_order_is_refused(shop):
    order = enter(shop, CASH_SALE, contact={"email": "eve@example.com"})
    shop.documents(order)
    shop.staff("erase_order", order=order["id"])

    assert reason_of(resend, shop, order) == "erased"


def test_order_without_an_email_address_is_refused(shop):
    assert reason_of(resend, shop, enter(shop, CASH_SALE)) == "no_email"


@pytest.mark.parametrize(
    ("receivers", "reason"), [((), "mail_off"), ((CUSTOMERS,), "no_email")]
)
def test_shop_needs_a_mail_server_but_no_url(receivers, reason):
    shop = Bookshop(receivers=receivers)

    assert reason_of(resend, shop, enter(shop, CASH_SALE)) == reason

    shop.stop()
