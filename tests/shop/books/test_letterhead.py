"""The settings that an invoice gets with its number: notes, address fields and IBAN."""

import msgspec
import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.shop.documents.pdf.e_invoice import e_invoice
from cartnet.shop.documents.results import Document
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.documents.validators import values

pytestmark = pytest.mark.standard

EXPORT = "Tax-free export."
RATES = [
    {"country": "DE", "rate": "19"},
    {"country": "DE", "class": "reduced", "rate": "0"},
    {"country": "IE", "rate": "23"},
    {"country": "IE", "class": "reduced", "rate": "0"},
    {"country": "CH", "rate": "0"},
]
IRELAND = {**ADDRESS, "country": "IE", "postcode": "A65 F4E2"}
SWITZERLAND = {**ADDRESS, "country": "CH", "postcode": "8001"}
NORWAY = {**ADDRESS, "country": "NO", "postcode": "0025"}


def transfer(account):
    return [{"id": "bank_transfer", "instructions": f"Boeken BV\n{account}\nABN AMRO"}]


DUTCH = {
    "address": "Damrak 1\n1012 AB Amsterdam",
    "country": "NL",
    "vat_id": "NL123456789B01",
    "payment_methods": transfer("NL91 ABNA 0417 1643 00"),
}
FIELDS = {
    "street": "Damrak 1",
    "postcode": "1012 AB",
    "city": "Amsterdam",
    "iban": "nl91 abna 0417164300",
}


def invoice_of(shop, order):
    shop.staff("issue_invoice", order=order["id"])
    return msgspec.convert(shop.documents(order)[0], Document)


@pytest.mark.parametrize(
    ("settings", "address", "note"),
    [
        ({}, ADDRESS, None),
        ({}, IRELAND, None),
        ({}, SWITZERLAND, EXPORT),
        ({}, NORWAY, EXPORT),
        ({"shipping_tax": "none", "untaxed_note": None}, ADDRESS, None),
        ({"exempt_note": "Books are exempt."}, ADDRESS, "Books are exempt."),
        ({"exempt_note": "Books are exempt."}, NORWAY, EXPORT),
        # A small business charges no tax at home either, and must say why.
        ({"tax_rates": []}, ADDRESS, EXPORT),
        ({"tax_rates": [], "tax": "0"}, ADDRESS, EXPORT),
        ({"tax_rates": [{"country": "DE", "rate": "0"}]}, ADDRESS, EXPORT),
    ],
)
def test_the_note_depends_on_whether_the_place_is_taxed(shop, settings, address, note):
    shop.change_settings(**{"tax_rates": RATES, "untaxed_note": EXPORT} | settings)
    order = shop.pay(shop.buy(units={"book": 1}, address=address))
    shop.staff("cancel_order", order=order["id"])
    assert [each.get("untaxed_note") for each in shop.documents(order)] == [note] * 2


def test_an_item_at_zero_percent_in_a_shop_with_one_rate_is_zero_rated(shop):
    shop.change_settings(tax_rates=[], tax="19", untaxed_note=EXPORT, **DUTCH)
    shop.staff("put_item", item="panel", name="Panel", price=900, stock=1, tax="0")
    order = shop.buy(units={"panel": 1}, shipping_method="pickup")
    xml = e_invoice(invoice_of(shop, order))
    assert "Z" in values(xml, "CategoryCode")
    assert values(xml, "ExemptionReason") == []


def test_untaxed_shipping_at_home_keeps_its_xml_without_the_note_for_exports(shop):
    shop.change_settings(
        shipping_tax="none", untaxed_note=EXPORT, vat_id="DE123456789", language="de"
    )
    xml = e_invoice(invoice_of(shop, shop.buy()))
    assert values(xml, "ExemptionReason") == [
        "Auf Beträge ohne Steuersatz wird keine MwSt. berechnet."
    ]


def test_format_version_8_keeps_its_note_and_its_seller():
    shop = Bookshop(version=versions.V8)
    shop.change_settings(tax_rates=RATES, untaxed_note=EXPORT, **DUTCH)
    invoice = invoice_of(shop, shop.buy())
    assert (invoice.untaxed_note, invoice.seller.street) == (EXPORT, None)
    shop.stop()


@pytest.mark.parametrize(
    "text", [DUTCH["address"], "Buchladen\nDamrak 1\nNL-1012 AB  Amsterdam\nNederland"]
)
def test_a_dutch_address_is_split_without_the_fields(shop, text):
    shop.change_settings(**DUTCH | {"address": text})
    xml = e_invoice(invoice_of(shop, shop.buy()))
    address = values(xml, "SellerTradeParty/PostalTradeAddress/*")
    assert address == ["1012 AB", "Damrak 1", "Amsterdam", "NL"]


def test_new_invoices_get_the_fields_and_stored_ones_stay(shop):
    shop.change_settings(**DUTCH | {"address": "Damrak 1, 1012 AB Amsterdam"})
    earlier, later = shop.buy(), shop.buy()
    stored = invoice_of(shop, earlier)
    shop.change_settings(**FIELDS)

    xml = e_invoice(invoice_of(shop, later))

    address = values(xml, "SellerTradeParty/PostalTradeAddress/*")
    assert address == ["1012 AB", "Damrak 1", "Amsterdam", "NL"]
    assert values(xml, "IBANID") == ["NL91ABNA0417164300"]
    assert invoice_of(shop, earlier) == stored
    paid = invoice_of(shop, shop.pay(shop.buy()))
    assert values(e_invoice(paid), "IBANID") == []


def test_fields_that_contradict_the_printed_text_are_not_used(shop):
    shop.change_settings(**DUTCH, **FIELDS)
    shop.change_settings(
        address="Damrak 12, 1012 AB Amsterdam",
        payment_methods=transfer("DE89 3704 0044 0532 0130 00"),
    )
    seller = invoice_of(shop, shop.buy()).seller
    assert (seller.street, seller.postcode, seller.city, seller.iban) == (None,) * 4


@pytest.mark.parametrize(
    ("field", "value", "problem"),
    [
        ("iban", "NL19 ABNA 0417 1643 00", "typing error"),
        ("iban", "0417164300", "typing error"),
        ("iban", "NL91 ÄBNA 0417 1643 00", "typing error"),
        ("iban", "DE89 3704 0044 0532 0130 00", "bank details"),
        ("postcode", "1012 AC", "business address"),
        ("street", None, "missing"),
        ("city", " ", "missing"),
    ],
)
def test_a_wrong_field_is_refused(shop, field, value, problem):
    with pytest.raises(ApiError, match=problem) as raised:
        shop.change_settings(**DUTCH, **FIELDS | {field: value})
    assert raised.value.details == {"field": field}
