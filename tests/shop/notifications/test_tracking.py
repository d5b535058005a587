"""A shipping method's tracking address, and the mails about parcels."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.settings.calls import CHANGE_SETTINGS
from tests.shop.books.bookshop import GERMANY, Bookshop
from tests.shop.notifications.samples import latest

PARCEL = GERMANY["shipping_methods"][0]
TRACKED = PARCEL | {"tracking_url": "https://post.example/?id={tracking}"}


@pytest.fixture
def shop():
    shop = Bookshop()
    shop.change_settings(shipping_methods=[TRACKED])
    yield shop
    shop.stop()


def ship(shop, order, **args):
    shop.staff("ship_order", order=order["id"], **args)
    return customer_mail(shop.settings, latest(shop, order))


def test_one_mail_links_to_every_parcel(shop):
    order = shop.pay(shop.buy())
    assert ship(shop, order, tracking="A 1&x", complete=False) is None
    mail = ship(shop, order, tracking="https://other.example/B2")
    assert mail.title == "Your order 1 is on its way"
    assert "https://post.example/?id=A1%26x" in mail.text
    assert "https://other.example/B2" in mail.text
    assert mail.text.count("post.example") == 1


def test_late_number_does_not_announce_the_shipment_again(shop):
    order = shop.pay(shop.buy())
    assert "post.example" not in ship(shop, order).text
    mail = ship(shop, order, tracking="A1")
    assert mail.title == "The tracking number for your order 1"
    assert "https://post.example/?id=A1" in mail.text


def test_address_is_kept_if_omitted_and_removed_by_null(shop):
    for sent, saved in ((PARCEL, TRACKED), (PARCEL | {"tracking_url": None}, PARCEL)):
        shop.change_settings(shipping_methods=[sent])
        assert shop.staff("get_settings")["shipping_methods"] == [saved]


@pytest.mark.parametrize(
    "url", ["https://post.example/", "javascript:{tracking}", "https://{tracking}/"]
)
def test_bad_address(url):
    args = {"expected_version": 0, "shipping_methods": [PARCEL | {"tracking_url": url}]}
    with pytest.raises(ApiError, match="in place of the tracking number"):
        CHANGE_SETTINGS.decode(msgspec.json.encode(args), trusted=False)
