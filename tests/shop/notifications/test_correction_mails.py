"""The mails about corrections and further parcels. A staff note has none."""

import pytest

from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.notifications.samples import latest


@pytest.fixture
def shop():
    shop = Bookshop(shop=ShopConfig(url="https://shop.example"))
    yield shop
    shop.stop()


def test_corrected_address_gets_the_new_link_and_how_to_pay(shop):
    order = shop.buy(billing_address={**ADDRESS, "name": "Accounts"}, vat_id="DE1234")

    shop.staff("correct_order", order=order["id"], contact={"email": "a@example.org"})

    corrected = latest(shop, order)
    mail = customer_mail(shop.settings, corrected)
    assert mail.to == "a@example.org"
    assert f"?key={corrected.access_key}" in mail.text
    assert corrected.access_key != order["access_key"]
    for text in ("IBAN", "Hauptstr", "Billing address:\nAccounts", "VAT ID:\nDE1234"):
        assert text in mail.text
    assert "more time" not in mail.text
    assert owner_mail(shop.settings, "owner@example.org", corrected) is None


def test_note_is_never_mailed(shop):
    order = shop.buy()
    for step in (shop.pay, lambda _: shop.staff("cancel_order", order=order["id"])):
        shop.staff("note_order", order=order["id"], internal_note="Fraud?")
        assert customer_mail(shop.settings, latest(shop, order)) is None
        assert owner_mail(shop.settings, "o@example.org", latest(shop, order)) is None
        step(order)
        assert "Fraud" not in customer_mail(shop.settings, latest(shop, order)).text


def test_mail_about_another_parcel_has_every_number(shop):
    order = shop.pay(shop.buy())
    for tracking in ("A1", "B2", "C3"):
        parcel = {"delivery": "shipped", "tracking": tracking, "another_parcel": True}
        shop.staff("mark_order", order=order["id"], **parcel)
        mail = customer_mail(shop.settings, latest(shop, order))
        assert mail.title.startswith("Another parcel") == (tracking != "A1")

    assert "Your tracking number is C3\n\nEarlier parcels:\nA1\nB2" in mail.text
