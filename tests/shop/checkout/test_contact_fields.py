"""The marks on a contact field decide where it is accepted, required and shown."""

import csv
import dataclasses
import io
from zoneinfo import ZoneInfo

import pytest

from cartnet.base.contact import CONTACT_FIELDS, Contact
from cartnet.base.translations import catalogue_for
from cartnet.config.shop import ShopConfig
from cartnet.shop.api.field_types import is_valid
from cartnet.shop.checkout.calls import ContactArgs
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Order
from cartnet.shop.settings.cache import SettingsCache
from cartnet.web.files.order_rows import OrderCsvFormat
from tests.shop.market import Market

PHONE = {"phone": "+41 79 123 45 67"}


@pytest.fixture
def mark_phone(monkeypatch):
    """Provide a function that changes the marks of ``phone`` for one test."""

    def mark_phone(**marks):
        field = dataclasses.replace(CONTACT_FIELDS["phone"], **marks)
        monkeypatch.setitem(CONTACT_FIELDS, "phone", field)

    return mark_phone


@pytest.fixture
def open_market(request):
    """Provide a function that opens a shop which sells the item ``A``."""

    def open_market(ask=()):
        market = Market(ShopConfig(ask=ask))
        request.addfinalizer(market.stop)
        market.ask("put_item", market.operator, item="A", name="A", price=1, stock=9)
        return market

    return open_market


@pytest.mark.parametrize("name", CONTACT_FIELDS)
def test_marks_agree_with_the_argument_and_the_translations(name):
    field = CONTACT_FIELDS[name]
    catalogue = catalogue_for("de")

    assert is_valid({name: "two\nlines"}, ContactArgs) == field.multiline
    assert field.label in catalogue.messages, "mark the label with N_, and translate it"
    assert field.label not in catalogue.server_only


def test_optional_field_may_be_left_out(open_market, mark_phone):
    mark_phone(optional=True)
    market = open_market(ask=("phone",))

    assert market.order(market.log_in("s1", "ada"))["status"] == "placed"


def test_field_without_its_own_layout_is_listed_under_its_label(mark_phone):
    mark_phone(label="Doorbell", own_layout=False)
    contact = Contact(email="ann@example.org", phone="=https://evil.example")
    order = Order("s1-3", "placed", (), 0, 0, contact=contact)
    shop = SettingsCache(ShopConfig())

    export = OrderCsvFormat(",", ".", ZoneInfo("UTC")).rows([order], with_header=True)
    to_customer = customer_mail(shop, order).text

    (row,) = csv.DictReader(io.StringIO(export.decode()))
    assert row["Doorbell"] == "'=https://evil.example"
    assert "Doorbell: =https" in owner_mail(shop, "owner@example.org", order).text
    assert "Doorbell:" in to_customer
    assert "https://evil.example" not in to_customer
