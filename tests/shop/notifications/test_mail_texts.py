"""Order mails have the private link, the order's currency and no internal note."""

from msgspec.structs import replace

from cartnet.base.contact import Contact
from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Change, Order, ShownLine
from cartnet.shop.settings.cache import SettingsCache

SHOP = SettingsCache(ShopConfig(url="https://shop.example", currency="JPY", decimals=0))
ORDER = Order(
    "s1-3",
    "placed",
    (ShownLine("A", "Apple", 1, 7388),),
    7388,
    1_700_000_000,
    contact=Contact(email="ann@example.org"),
    currency="CHF",
    decimals=2,
    access_key="secret",
)


def test_private_link_is_for_the_customer():
    link = "https://shop.example/#/orders/s1-3?key=secret"
    assert link in customer_mail(SHOP, ORDER).text
    assert "secret" not in owner_mail(SHOP, "owner@example.org", ORDER).text


def test_amounts_are_in_the_currency_of_the_order():
    text = customer_mail(SHOP, ORDER).text
    assert "CHF\xa073.88" in text
    assert "¥" not in text


def test_shipping_mail_has_the_message_but_not_the_internal_note():
    change = Change(1_700_000_100, "clerk", "shipped", "Enjoy it", "Rude on the phone")
    text = customer_mail(SHOP, replace(ORDER, changes=(change,))).text
    assert "Enjoy it" in text
    assert "Rude" not in text
