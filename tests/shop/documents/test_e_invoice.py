"""The XML of EN 16931, checked by the standard's own XSD and Schematron."""

from datetime import date, timedelta
from decimal import Decimal
from random import Random

import msgspec
import pytest
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.shop.documents.pdf.e_invoice import e_invoice
from cartnet.shop.documents.results import Buyer, Document, DocumentLine, RateTotal
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.documents.samples import CREDIT_NOTE, INVOICE, SAMPLES, SELLER
from tests.shop.documents.validators import needs_schematron, values, xml_problems
from tests.shop.staff_orders.entries import PHONE_ORDER, enter

IBAN = "DE02120300000000202051"

UNTAXED = replace(
    INVOICE,
    total=1990,
    taxes=(RateTotal(None, 1990, 0),),
    lines=(DocumentLine("mug", "Mug", 1, 1990, 1990),),
    shipping=0,
    untaxed_note="Exempt under § 19 UStG",
)
EXPORT = replace(UNTAXED, country="CH")
WITHOUT_VAT_ID = replace(
    EXPORT, seller=replace(SELLER, vat_id=None, tax_number="231/123/45678")
)

ADDRESSES = [
    ADDRESS,
    {**ADDRESS, "country": "FR", "postcode": "75001", "company": "ACME"},
    {**ADDRESS, "country": "CH", "postcode": "8001"},
]


def test_the_amounts_of_a_discounted_order_at_two_rates():
    xml = e_invoice(INVOICE)
    assert values(xml, "ApplicableTradeTax/BasisAmount") == ["48.35", "15.30"]
    assert values(xml, "ApplicableTradeTax/CalculatedAmount") == ["9.19", "1.07"]
    assert (
        values(xml, "GrandTotalAmount") == values(xml, "DuePayableAmount") == ["73.91"]
    )
    assert values(xml, "SellerTradeParty/PostalTradeAddress/CityName") == ["Leipzig"]
    paid = e_invoice(replace(INVOICE, paid_at=INVOICE.written_at))
    assert values(paid, "DuePayableAmount") == ["0.00"]


def test_an_advance_payment_adds_a_note_and_keeps_the_type():
    xml = e_invoice(SAMPLES["advance"])
    advance, own = values(xml, "IncludedNote/Content")
    assert "advance payment" in advance
    assert (advance[-15:], own) == ("March 31, 2027.", "HRB 1")
    assert values(xml, "ExchangedDocument/TypeCode") == ["380"]


def test_an_exchange_names_its_original():
    notes = values(e_invoice(SAMPLES["exchange"]), "IncludedNote/Content")
    assert "This is an exchange for items of order 1041." in notes


def test_a_credit_note_names_its_invoice():
    xml = e_invoice(CREDIT_NOTE)
    assert values(xml, "ExchangedDocument/TypeCode") == ["381"]
    assert values(xml, "InvoiceReferencedDocument/IssuerAssignedID") == ["R-100"]


@pytest.mark.parametrize(
    ("document", "category"), [(UNTAXED, "E"), (EXPORT, "G"), (WITHOUT_VAT_ID, "E")]
)
def test_an_untaxed_sale_states_its_reason(document, category):
    xml = e_invoice(document)
    assert set(values(xml, "CategoryCode")) == {category}
    assert values(xml, "ExemptionReason") == [document.untaxed_note]


@pytest.mark.parametrize(
    "changes",
    [
        {"seller": replace(SELLER, vat_id=None)},
        {"seller": replace(SELLER, vat_id="123456789")},
        {"seller": replace(SELLER, country=None)},
        {"buyer": None},
        {"buyer": Buyer("Ada", address="Hauptstr. 1")},
        {"currency": None},
        {"currency": "KWD", "decimals": 3},
        {"untaxed_note": None},
        {"taxes": (RateTotal(None, 1672, 318),)},
        {"test": True},
    ],
)
def test_an_incomplete_document_has_no_xml(changes):
    assert e_invoice(replace(UNTAXED, **changes)) is None


@needs_schematron
@pytest.mark.full
def test_the_samples_are_valid_and_a_falsified_cent_is_not():
    documents = {**SAMPLES, "e": UNTAXED, "g": EXPORT, "no VAT ID": WITHOUT_VAT_ID}
    documents["yen"] = replace(INVOICE, currency="JPY", decimals=0)
    del documents["plain"]
    problems = {name: xml_problems(e_invoice(each)) for name, each in documents.items()}
    assert problems == {name: [] for name in documents}
    assert xml_problems(e_invoice(INVOICE).replace(b">9.19<", b">9.20<"))


def swapped_order_xml(*, is_paid):
    """Return the XML of an invoice, and of the two documents that a swap adds."""
    shop = Bookshop()
    shop.change_settings(vat_id="DE 123 456 789")
    shop.staff("put_item", item="cup", name="Cup", price=1990, stock=9)
    order = shop.buy()
    if is_paid:
        shop.pay(order)
    shop.staff("issue_invoice", order=order["id"])
    swaps = [{"item": "mug", "quantity": 1, "to": "cup"}]
    shop.staff("swap_items", order=order["id"], swaps=swaps, key="swap")
    documents = msgspec.convert(shop.documents(order), list[Document])
    shop.stop()
    return [e_invoice(each) for each in documents]


@pytest.mark.parametrize(
    ("is_paid", "prepaid", "due"), [(True, "81.58", "0.00"), (False, "0.00", "81.58")]
)
def test_a_swap_changes_nothing_that_is_owed(is_paid, prepaid, due):
    """BR-CO-16: the amount due is the total less the prepaid amount."""
    names = "GrandTotalAmount", "TotalPrepaidAmount", "DuePayableAmount"
    amounts = [
        [values(xml, name)[0] for name in names]
        for xml in swapped_order_xml(is_paid=is_paid)
    ]
    assert amounts == [["81.58", prepaid, due]] * 3


@needs_schematron
@pytest.mark.full
def test_the_credit_note_of_a_paid_swap_is_valid():
    note = swapped_order_xml(is_paid=True)[1]
    assert xml_problems(note) == []
    wrong = note.replace(b"DuePayableAmount>0.00", b"DuePayableAmount>81.58")
    assert any("BR-CO-16" in each for each in xml_problems(wrong))


def trade_order_xml():
    """Return the XML of an unpaid order on invoice, and the day on which it is due."""
    shop = Bookshop()
    transfer = {"id": "bank_transfer", "days": 3, "instructions": f"Pay to {IBAN}."}
    shop.change_settings(vat_id="DE 123 456 789", payment_methods=[transfer], iban=IBAN)
    order = enter(shop, PHONE_ORDER, invoice_days=30)
    shop.staff("mark_order", order=order["id"], delivery="shipped")
    [invoice] = msgspec.convert(shop.documents(order), list[Document])
    shop.stop()
    return e_invoice(invoice), date.fromisoformat(invoice.date) + timedelta(30)


def test_an_order_on_invoice_says_when_and_where_to_pay():
    xml, due = trade_order_xml()
    assert values(xml, "DueDateDateTime/DateTimeString") == [f"{due:%Y%m%d}"]
    assert values(xml, "DuePayableAmount") == ["24.80"]
    assert values(xml, "IBANID") == [IBAN]


@needs_schematron
@pytest.mark.full
def test_the_invoice_of_an_order_on_invoice_is_valid():
    assert xml_problems(trade_order_xml()[0]) == []


def trade(shop, random):
    """Place a random order, refund parts of it, and return its documents."""
    units = {
        item: random.randint(1, 9)
        for item in random.sample("ABCDE", random.randint(1, 4))
    }
    code = random.choice([None, None, "PERCENT", "AMOUNT", "SHIPPING", "ALL"])
    args = {
        "discount_code": code,
        "shipping_method": random.choice(["parcel"] * 3 + ["pickup"]),
    }
    order = shop.buy(units=units, address=random.choice(ADDRESSES), **args)
    if order["status"] == "unpaid":
        shop.pay(order)
    shop.staff("issue_invoice", order=order["id"])
    for _ in range(random.randint(0, 3)):
        item = random.choice(list(units))
        part = random.choice(
            [
                {"lines": [{"item": item, "quantity": random.randint(1, units[item])}]},
                {"amount": random.randint(1, order["total"] // 2 + 1)},
                {"shipping": True},
                {
                    "lines": [{"item": each, "quantity": 1} for each in units],
                    "shipping": random.random() < 0.5,
                    "fee": random.randint(1, 600),
                },
            ]
        )
        try:
            shop.refund(order, **part)
        except ApiError as error:
            if error.code != "conflict":  # That part has been refunded already.
                raise
    is_placed = shop.staff("get_order", order=order["id"])["status"] == "placed"
    if is_placed and random.random() < 0.5:
        shop.staff("cancel_order", order=order["id"])
    return msgspec.convert(shop.documents(order), list[Document])


@needs_schematron
@pytest.mark.full
@pytest.mark.parametrize("prices_include_tax", [True, False])
def test_random_orders_and_refunds_are_valid(prices_include_tax):
    random, shop = Random(prices_include_tax), Bookshop()
    shop.change_settings(
        prices_include_tax=prices_include_tax,
        vat_id="DE 123 456 789",
        untaxed_note="Tax-free export",
    )
    for item, price in zip("ABCDE", (0, 1, 333, 1999, 104_907), strict=True):
        tax_class = {"tax_class": "reduced"} if item in "BD" else {}
        shop.staff(
            "put_item", item=item, name=item, price=price, stock=9999, **tax_class
        )
    shop.staff("put_discount", code="PERCENT", percent="12.5")
    shop.staff("put_discount", code="ALL", percent="100")
    shop.staff("put_discount", code="AMOUNT", amount=777)
    shop.staff("put_discount", code="SHIPPING", free_shipping=True)
    documents = [each for _ in range(40) for each in trade(shop, random)]
    shop.stop()

    assert sum(each.kind == "credit_note" for each in documents) > 20
    assert any(each.fee for each in documents)
    for document in documents:
        xml = e_invoice(document)
        if document.taxes == (RateTotal(None, 0, 0),):
            assert xml is None  # A free export gives no reason for charging no tax.
            continue
        assert xml_problems(xml) == [], document
        for name, stored in (
            ("GrandTotalAmount", document.total),
            ("TaxTotalAmount", sum(each.tax for each in document.taxes)),
        ):
            assert Decimal(*values(xml, name)) * 100 == stored
