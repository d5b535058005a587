"""A document has the same texts in the browser as in its PDF file.

The exception is a separate shipping address. A PDF file has it in its country's layout,
with an English country name in capitals. The browser knows only the commonest layouts.
"""

from typing import Any

import msgspec
from msgspec.structs import replace

from cartnet.base.i18n import use_language
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.documents.pdf.content import content_of
from cartnet.shop.documents.results import LEGACY_SERIES, Buyer, Document, RateTotal
from cartnet.shop.settings.entries import PaymentMethod
from tests.browser.browsers import Browsers
from tests.browser.operator_page import open_without_bundle
from tests.browser.orders.printed_documents import IMPORT
from tests.shop.documents.samples import CREDIT_NOTE, INVOICE, SAMPLES, SELLER

LANGUAGES = ("en", "de", "es", "fr", "de-CH", "en-GB")
LATE = 1_798_759_800
"""Half past eleven on New Year's Eve in UTC, which is the next year in Berlin."""

UNTAXED_LINES = tuple(replace(line, tax_rate=None) for line in INVOICE.lines)


def shipped_to(country: str, **place: str) -> Buyer:
    address = PostalAddress(name="Ada", line1="1 Main St", country=country, **place)
    return Buyer("Ada", delivery_address=address)


VARIATIONS: dict[str, dict[str, Any]] = {
    "paid": {"paid_at": LATE, "supplied_at": LATE},
    "no due date": {"pay_by": None},
    "no order number": {"order_number": None},
    "legacy series": {"series": LEGACY_SERIES},
    "no methods": {"payment_method": None, "shipping_method": None},
    "card": {"payment_method": PaymentMethod("stripe")},
    "Stripe's methods": {"payment_method": PaymentMethod("stripe", dashboard=True)},
    "on delivery": {"payment_method": PaymentMethod("on_delivery")},
    "paid outside": {"payment_method": PaymentMethod("outside")},
    "named method": {"payment_method": PaymentMethod("on_delivery", name="Cash")},
    "both tax numbers": {"seller": replace(SELLER, tax_number="231/456")},
    "tax number only": {"seller": replace(SELLER, tax_number="231/456", vat_id=None)},
    "VAT ID twice": {"seller": replace(SELLER, tax_number=SELLER.vat_id)},
    "email only": {"buyer": Buyer(email="ada@example.com")},
    "name in the address": {"buyer": Buyer("Ada", address="Firma\nAda\nBerlin")},
    "US": {"buyer": shipped_to("US", city="Austin", region="TX", postcode="78701")},
    "CA": {"buyer": shipped_to("CA", city="Ottawa", region="ON", postcode="K1A 0B1")},
    "AU": {"buyer": shipped_to("AU", city="Sydney", region="NSW", postcode="2000")},
    "GB": {"buyer": shipped_to("GB", city="Leeds", postcode="LS1 1UR")},
    "net prices": {"prices_include_tax": False},
    "untaxed": {"lines": UNTAXED_LINES, "taxes": (RateTotal(None, 7391, 0),)},
    "tax without rates": {"lines": UNTAXED_LINES, "taxes": (RateTotal(None, 91, 9),)},
    "partly taxed": {
        "lines": (INVOICE.lines[0], UNTAXED_LINES[1]),
        "taxes": (RateTotal("8.875", 4935, 438), RateTotal(None, 1528, 0)),
        "prices_include_tax": False,
        "untaxed_note": "Books are exempt.",
        "note": "Thank you.",
    },
    "discount without a code": {"discount_code": None},
    "free shipping": {"shipping": 0, "shipping_price": 0},
    "shipping and a fee": {"shipping": 490, "fee": 250},
    "yen": {"currency": "JPY", "decimals": 0},
    "no currency": {"currency": None},
}
"""Changes to make to both an invoice and a credit note. The amounts need not add up."""

EXAMPLES = SAMPLES | {
    f"{document.kind}, {name}": replace(document, **changes)
    for document in (INVOICE, CREDIT_NOTE)
    for name, changes in VARIATIONS.items()
}

READ_TEXTS = f"""async (json) => {{
    const {{ renderDocument }} = await ({IMPORT})("../lib/invoice.js");
    const read = (node) => node.data ?? [...node.childNodes].flatMap(read);
    const sheets = await Promise.all(JSON.parse(json).map((d) => renderDocument(d)));
    for (const sheet of sheets) {{
        // A PDF file has the SKU below the figures of its row.
        for (const sku of sheet.querySelectorAll(".invoice-sku")) {{
            sku.closest("tr").append(sku);
        }}
    }}
    return JSON.stringify(sheets.map((sheet) => read(sheet).filter(Boolean)));
}}"""


def texts_in_pdf(document: Document) -> list[str]:
    with use_language(document.language):
        return [text for text in content_of(document).texts() if text]


def test_same_texts_in_the_same_order(browsers: Browsers) -> None:
    documents = {
        (name, language): replace(document, language=language)
        for name, document in EXAMPLES.items()
        for language in LANGUAGES
    }
    page = browsers.page()
    open_without_bundle(page)

    encoded = msgspec.json.encode(list(documents.values())).decode()
    shown = msgspec.json.decode(page.evaluate(READ_TEXTS, encoded))

    for (name, document), texts in zip(documents.items(), shown, strict=True):
        if "Shipping address" in texts:
            at = texts.index("Shipping address") + 1
            address, country = texts[at].rsplit("\n", 1)
            texts[at] = f"{address}\n{country.upper()}"
        assert texts == texts_in_pdf(document), name
