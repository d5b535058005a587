"""Numbered documents, from the usual to the extreme."""

import io

from msgspec.structs import replace
from PIL import Image

from cartnet.base.limits import CART_LINES_MAX, ITEM_NAME_CHARACTERS_MAX
from cartnet.shop.addresses.countries import format_address
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.documents.results import (
    Buyer,
    Document,
    DocumentLine,
    Issuer,
    RateTotal,
)
from cartnet.shop.documents.rules import summarise
from cartnet.shop.pictures.images import make_mail_logo
from cartnet.shop.settings.entries import PaymentMethod

AT = 1_798_000_000


def buyer(**fields):
    address = PostalAddress(**fields)
    return Buyer(address.name, "ada@example.com", format_address(address), address)


SELLER = Issuer(
    "Buchladen", "Marktplatz 2\n04109 Leipzig", vat_id="DE123456789", country="DE"
)

INVOICE = Document(
    id="7-0",
    kind="invoice",
    order="0123456789abcdef-5",
    order_number=1024,
    ordered_at=AT,
    written_at=AT,
    currency="EUR",
    decimals=2,
    total=7391,
    taxes=(RateTotal("19", 4835, 919), RateTotal("7", 1530, 107)),
    lines=(
        DocumentLine("mug", "Mug", 3, 1990, 5373, 597, "19"),
        DocumentLine("book", "Book", 2, 849, 1528, 170, "7"),
    ),
    shipping=490,
    shipping_price=490,
    discount_code="TEN",
    shipping_method="Parcel",
    payment_method=PaymentMethod("bank_transfer", instructions="IBAN DE02 1203 0000"),
    country="DE",
    pay_by=AT + 14 * 86_400,
    seller=SELLER,
    buyer=buyer(
        name="Ada Lovelace",
        line1="Hauptstr. 1",
        city="Berlin",
        postcode="10115",
        country="DE",
    ),
    series="R-",
    number="R-100",
    date="2026-12-23",
    language="en",
    timezone="Europe/Berlin",
)

CREDIT_NOTE = replace(
    INVOICE,
    kind="credit_note",
    number="R-101",
    total=1891,
    taxes=(RateTotal("19", 1589, 302),),
    lines=(DocumentLine("mug", "Mug", 1, 1990, 1791, 0, "19"),),
    shipping=0,
    shipping_price=None,
    pay_by=None,
    invoice=summarise(INVOICE),
    language="fr",
)


def selling(*names, item="sku", price=1190, **fields):
    """Return an invoice for one unit of each product, at 19 % tax."""
    lines = tuple(
        DocumentLine(f"{item}-{at}", name, 1, price, price, 0, "19")
        for at, name in enumerate(names, 1)
    )
    total = price * len(lines)
    net = total * 100 // 119
    plain = {"shipping": 0, "shipping_price": None, "discount_code": None}
    taxes = (RateTotal("19", net, total - net),)
    return replace(INVOICE, lines=lines, total=total, taxes=taxes, **plain | fields)


def _filled(words, length):
    return (words * length)[:length].strip()


LONG_NAME = _filled("Handgetöpferte Steinzeugtasse, ", ITEM_NAME_CHARACTERS_MAX)

HUNDRED_LINES = selling(
    *(f"Product {n} {LONG_NAME[: n % 7 * 20]}" for n in range(1, CART_LINES_MAX + 1)),
    language="de",
)

_FAR = PostalAddress(
    name=_filled("Maria de los Ángeles ", 200),
    company="W" * 200,
    line1=_filled("Avenida ", 200),
    line2=_filled("Escalera ", 200),
    city="Madrid",
    postcode="28001",
    country="ES",
)

LONG_TEXTS = selling(
    LONG_NAME,
    "W" * ITEM_NAME_CHARACTERS_MAX,
    item="M" * 60,
    price=119 * 10**12,
    number="W" * 20 + "1000000000000",
    seller=replace(SELLER, name=_filled("Buchladen ", 200), address="Zeile\n" * 60),
    buyer=Buyer(_FAR.name, None, format_address(_FAR), _FAR, "ESX1234567X", _FAR),
    shipping_method=_filled("Express ", 200),
    note=_filled("Geschäftsführer: Erika Mustermann. ", 1_000),
    language="es",
)

NON_LATIN = selling(
    "Κούπα με χερούλι",
    "Большая кружка",
    "كوب قهوة كبير (2 قطعة)",
    "ספל קפה גדול",
    "แก้วกาแฟใบใหญ่",
    "कॉफ़ी का बड़ा प्याला",
    "Cốc cà phê, Łódź, İğne",
    buyer=replace(
        buyer(
            name="محمد عبد الله", line1="١٢ شارع النيل", city="القاهرة", country="EG"
        ),
        delivery_address=PostalAddress(
            name="Ольга Петренко", line1="вул. Хрещатик, 1", city="Київ", country="UA"
        ),
    ),
)

JAPANESE = selling(
    "湯呑み \N{TEACUP WITHOUT HANDLE}",
    buyer=buyer(
        name="山田 太郎",
        line1="千代田1-1",
        region="東京都",
        postcode="100-0001",
        country="JP",
    ),
)

MARKUP = selling(
    "<b>**bold**</b> & {nb} ) Tj \\",
    "a\N{RIGHT-TO-LEFT OVERRIDE}bc\x00\x1b\ufffe",
    seller=replace(SELLER, name="</rdf:li> & ]]> Söhne"),
)

PLAIN = replace(INVOICE, seller=Issuer("Shop", country="US"), buyer=None, test=True)

DUTCH_SELLER = Issuer(
    "Boeken BV",
    "Damrak 1\n1012 AB Amsterdam",
    vat_id="NL123456789B01",
    country="NL",
    street="Damrak 1",
    postcode="1012 AB",
    city="Amsterdam",
    iban="NL91ABNA0417164300",
)

SAMPLES = {
    "seller_fields": replace(INVOICE, seller=DUTCH_SELLER),
    "cancellation": replace(CREDIT_NOTE, cancellation="replaced"),
    "replacement": replace(INVOICE, number="R-9", replaces=CREDIT_NOTE.invoice),
    "invoice": INVOICE,
    "advance": replace(INVOICE, paid_at=AT, expected_on="2027-03-31", note="HRB 1"),
    "overdue": replace(INVOICE, paid_at=AT, expected_on="2020-03-31", overdue=True),
    "exchange": replace(INVOICE, exchange_for=1041),
    "credit_note": CREDIT_NOTE,
    "hundred_lines": HUNDRED_LINES,
    "long_texts": LONG_TEXTS,
    "non_latin": NON_LATIN,
    "japanese": JAPANESE,
    "markup": MARKUP,
    "plain": PLAIN,
}


def logo_of(width, height):
    file = io.BytesIO()
    Image.new("RGBA", (width, height), (0, 90, 60, 200)).save(file, "WEBP")
    return make_mail_logo(file.getvalue()).data
