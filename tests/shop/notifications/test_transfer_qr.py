"""The EPC QR code of a transfer, read by zbarimg from the mail and from the API."""

import email
import email.policy
import subprocess

import pytest
from msgspec.structs import replace
from PIL import Image, ImageOps

from cartnet.base.errors import ApiError
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.mail_logo import Logo
from cartnet.shop.notifications.sending.mail import _encode
from cartnet.shop.payments.transfer_qr import transfer_code
from cartnet.shop.settings.entries import PaymentMethod
from tests.shop.market import Market
from tests.shop.notifications.samples import ORDER, Document, latest, shop
from tests.shop.pictures.photos import encode

IBAN, HOLDER = "DE02120300000000202051", "Jörg Weiß & Töchter"
DETAILS = f"{HOLDER}\nIBAN DE02 1203 0000 0000 2020 51"


def scan(png):
    command = ["zbarimg", "--quiet", "--raw", "--nodbus", "--oneshot", "-Sbinary"]
    return subprocess.check_output([*command, "png:-"], input=png).decode()


def scan_mail(message, logo=None):
    raw = _encode(message, logo, "shop@example.org", message.to, "1")
    mail = email.message_from_bytes(raw, policy=email.policy.default)
    urls = Document(mail.get_body(("html",)).get_content()).urls
    parts = {part["Content-ID"]: part for part in mail.walk()}
    shown = [parts[f"<{url[4:]}>"] for url in urls if url.startswith("cid:")]
    assert len(shown) == (2 if logo else 1)
    return scan(shown[-1].get_content())


def transfer(iban=IBAN, holder=HOLDER, **changes):
    """Return a shop, and an order that awaits a transfer to its account."""
    method = PaymentMethod("bank_transfer", instructions=f"{holder}\n{iban}")
    unpaid = replace(ORDER, status="unpaid", pay_by=1, payment_method=method)
    order = replace(unpaid, **{"currency": "EUR", "decimals": 2, **changes})
    return shop(iban=iban, account_holder=holder), order


@pytest.fixture
def market():
    market = Market()
    market.change_settings(
        currency="EUR",
        language="de",
        iban=IBAN,
        account_holder=HOLDER,
        payment_methods=[{"id": "bank_transfer", "instructions": DETAILS}],
    )
    yield market
    market.stop()


@pytest.mark.full
def test_mail_and_page_have_the_same_code_until_the_order_is_paid(market):
    market.ask("change_item", market.operator, item="A", price=123_450)
    session = market.log_in("s1", "ann")
    order = market.order(session, contact={"email": "ann@example.org"})
    link = {"order": order["id"], "access_key": order["access_key"]}
    expected = f"BCD\n002\n1\nSCT\n\n{HOLDER}\n{IBAN}\nEUR1234.50\n\n\nBestellung 1"

    mail = customer_mail(market.settings, latest(market, order))
    assert scan_mail(mail, Logo(b"logo", 1, 1)) == expected
    for text in (*DETAILS.split("\n"), "1.234,50", "„Bestellung 1“"):
        assert text in mail.text
        assert text in Document(mail.html()).text

    rows = market.ask("get_transfer_qr", **link)["transfer_qr"]
    pixels = bytes(255 * (each == "0") for each in "".join(rows))
    picture = ImageOps.expand(Image.frombytes("L", (len(rows),) * 2, pixels), 4, 255)
    assert scan(encode(ImageOps.scale(picture, 4, 0), "PNG")) == expected
    with pytest.raises(ApiError, match="no such order"):
        market.ask("get_transfer_qr", market.log_in("s1", "bob"), order=order["id"])

    payment = {"order": order["id"], "reference": "r", "amount": order["total"]}
    market.ask("confirm_payment", market.operator, **payment)
    assert market.ask("get_transfer_qr", **link) == {"transfer_qr": None}


@pytest.mark.full
@pytest.mark.parametrize(
    ("changes", "name", "amount"),
    [
        ({"total": 1}, HOLDER, "0.01"),
        ({"total": 99_999_999_999}, HOLDER, "999999999.99"),
        ({"total": 100, "decimals": 0}, HOLDER, "100.00"),
        ({"total": 1_230, "decimals": 3}, HOLDER, "1.23"),
        ({"holder": "Ann\u2028Lee"}, "Ann Lee", "18.90"),
        ({"holder": "陶" * 70}, "陶" * 70, "18.90"),
    ],
)
def test_amounts_and_names(changes, name, amount):
    fields = scan_mail(customer_mail(*transfer(**changes))).split("\n")
    assert fields[5:] == [name, IBAN, f"EUR{amount}", "", "", "order 12"]


@pytest.mark.parametrize(
    "changes",
    [
        {"currency": "CHF"},
        {"total": 100_000_000_000},
        {"total": 1_235, "decimals": 3},
        {"holder": None},
        {"iban": None},
        {"iban": "CH9300762011623852957"},
        {"payment_method": PaymentMethod("bank_transfer", None, f"Ann\n{IBAN}")},
        {"payment_method": PaymentMethod("bank_transfer", None, f"{HOLDER}\nNL91")},
    ],
)
def test_details_stand_alone_if_no_exact_code_is_possible(changes):
    html = Document(customer_mail(*transfer(**changes)).html())
    assert "to this account" in html.text
    assert "img" not in html.tags


def test_a_code_has_at_most_331_bytes():
    cache, order = transfer(holder="\U00020bb7" * 68 + "a")
    assert transfer_code(cache.current, order).designator == "13-M"
    assert transfer_code(cache.current, replace(order, number=123)) is None


@pytest.mark.parametrize("holder", ["Somebody else", DETAILS, "x" * 71])
def test_holder_is_one_short_line_of_the_bank_details(market, holder):
    with pytest.raises(ApiError, match="account_holder"):
        market.change_settings(account_holder=holder)
