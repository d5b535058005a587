"""The link and headers in a request for a review, and the owner's daily mail."""

import email

import msgspec
import pytest

from cartnet.shop.machines.daily_notices import UNSUBSCRIBED, DailyNoticeRow
from cartnet.shop.notifications.mails.unsubscribes_mail import unsubscribes_mail
from cartnet.shop.notifications.sending.mail import _encode
from cartnet.shop.orders.results import Order
from cartnet.shop.product_reviews.requests.mail import request_mail
from tests.shop.consent.consent_shop import URL, ConsentShop
from tests.shop.notifications.samples import Document

pytestmark = pytest.mark.standard

TOKEN = "t" * 120


@pytest.fixture
def shop(request):
    shop = ConsentShop(url=getattr(request, "param", URL))
    yield shop
    shop.stop()


def write_request(shop, *, token=TOKEN, can_reply=True):
    order = msgspec.convert(shop.sell(), Order)
    return request_mail(
        shop.settings, order, ["Mug"], 1, can_reply=can_reply, unsubscribe_token=token
    )


def headers_of(mail):
    return email.message_from_bytes(_encode(mail, None, "a@shop.example", mail.to, "1"))


def write_daily_mail(shop, addresses):
    rows = [DailyNoticeRow(UNSUBSCRIBED, each, 1) for each in addresses]
    return unsubscribes_mail(None, shop.settings, "owner@shop.example", rows, 1)


def test_text_and_html_have_the_link(shop):
    mail = write_request(shop)

    link = f"{URL}/unsubscribe?token={TOKEN}"
    assert f"Unsubscribe: {link}\n" in mail.text
    assert link in Document(mail.html()).urls


@pytest.mark.parametrize(
    ("shop", "origin", "post"),
    [
        (URL, URL, "List-Unsubscribe=One-Click"),
        ("http://shop.example", "http://shop.example", None),
        (
            "https://bücher.example/",
            "https://xn--bcher-kva.example",
            "List-Unsubscribe=One-Click",
        ),
    ],
    indirect=["shop"],
)
def test_headers_are_unfolded_ascii_and_one_click_needs_https(shop, origin, post):
    headers = headers_of(write_request(shop))

    assert headers["List-Unsubscribe"] == f"<{origin}/unsubscribe?token={TOKEN}>"
    assert headers["List-Unsubscribe-Post"] == post


def test_a_request_without_a_token_asks_for_a_reply(shop):
    mail = write_request(shop, token=None)

    assert "List-Unsubscribe" not in headers_of(mail)
    assert "reply to this email" in mail.text


def test_no_reply_is_offered_if_nobody_reads_it(shop):
    assert "reply" not in write_request(shop, can_reply=False).text


def test_the_owner_gets_one_address_on_each_line(shop):
    mail = write_daily_mail(shop, ["bo@example.com", "ada@example.com"])

    assert mail.title == "2 customers have unsubscribed"
    assert "\nada@example.com\nbo@example.com\n" in mail.text


def test_a_long_list_says_how_many_are_left_out(shop):
    mail = write_daily_mail(shop, [f"{n}@example.com" for n in range(203)])

    assert mail.text.count("@example.com") == 200
    assert "and 3 more" in mail.text
