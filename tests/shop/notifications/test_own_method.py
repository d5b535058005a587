"""Mails about a payment method of the owner's own, such as Venmo."""

import email
import email.policy

import pytest
from msgspec.structs import replace

from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.notifications.sending.mail import _encode
from cartnet.shop.settings.entries import PaymentMethod
from cartnet.shop.settings.own_method import is_own_method
from tests.shop.notifications.samples import ORDER, Document, shop

LINK = "https://paypal.me/hudson"


def unpaid(name, instructions):
    method = PaymentMethod("bank_transfer", name=name, instructions=instructions)
    return replace(ORDER, status="unpaid", pay_by=1, payment_method=method)


def html_of(message):
    raw = _encode(message, None, "shop@example.org", message.to, "1")
    mail = email.message_from_bytes(raw, policy=email.policy.default)
    return Document(mail.get_body(("html",)).get_content())


@pytest.mark.parametrize(
    ("name", "instructions", "is_own"),
    [
        ("Venmo", "@hudson", True),
        ("Twint", "Send it to +41 79 123 45 67", True),
        (None, "Routing 021000021, account 123456789", False),
        ("Vorkasse", "IBAN: DE02 1203 0000 0000 2020 51 BIC BYLADEM1001", False),
        ("Vooraf", "nl91abna0417164300", False),
    ],
)
def test_own_method_has_a_name_and_no_iban(name, instructions, is_own):
    assert is_own_method(unpaid(name, instructions).payment_method) is is_own


@pytest.mark.parametrize("instructions", ["Send it to @hudson.", f"Use {LINK}."])
def test_no_mail_speaks_of_a_bank(instructions):
    order = unpaid("PayPal", instructions)

    request = customer_mail(shop(), order)
    notice = owner_mail(shop(), "owner@example.org", order)

    assert " via PayPal\n" in request.text
    assert instructions in request.text
    assert "When the payment has arrived" in notice.text
    for word in ("bank", "transfer", "account"):
        assert word not in (request.text + notice.text).lower()


def test_only_https_addresses_become_links():
    text = f"<b>Pay</b> at ({LINK}), not at http://plain.example or www.bare.example."

    html = html_of(customer_mail(shop(), unpaid("PayPal", text)))

    assert [url for url in html.urls if "shop.example" not in url] == [LINK]
    assert text in html.text


def test_named_transfer_to_an_account_without_an_iban_keeps_its_details():
    details = "Routing 021000021, account 123456789"

    text = customer_mail(shop(), unpaid("ACH", details)).text

    assert f" via ACH\n\n    {details}\n\n    Use “order" in text
