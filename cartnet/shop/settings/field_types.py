"""The types of the values that settings accept, with their limits and descriptions."""

from typing import Annotated, Final, Literal

from msgspec import Meta

from cartnet.base.contact import CONTACT_FIELDS
from cartnet.base.currencies import DECIMALS_MAX
from cartnet.base.limits import LABEL_CHARACTERS_MAX
from cartnet.config.shop import PAYMENT_MINUTES_MAX
from cartnet.shop.api.field_types import TAX_CLASS_CHARACTER, TAX_CLASS_CHARACTERS_MAX
from cartnet.shop.pages.calls import SLUG

TAX_RATES_MAX: Final = 250
"""The most tax rates in the settings."""

SHIPPING_METHODS_MAX: Final = 40
"""The most shipping methods in the settings."""

METHOD_COUNTRIES_MAX: Final = 260
"""The most countries in one shipping method."""

METHOD_REGIONS_MAX: Final = 250
"""The most regions that one shipping method serves, and the most that it excludes."""

METHOD_CLASSES_MAX: Final = 20
"""The most entries in each of a shipping method's lists of classes and surcharges."""

DELIVERY_DAYS_MAX: Final = 365
"""The most working days in a delivery time, and in an item's lead time."""

MANUFACTURERS_MAX: Final = 100
"""The most manufacturers in the settings."""

MANUFACTURER_TEXT_CHARACTERS_MAX: Final = 500
"""The longest text with a manufacturer's name and addresses."""

SHOP_PAGES_MAX: Final = 20
"""The most links to pages such as the shop's terms."""

MENU_LINKS_MAX: Final = 8
"""The most links in the header's menu."""

SOCIAL_LINKS_MAX: Final = 8
"""The most links to social networks in the footer."""

FILTER_OPTIONS_MAX: Final = 4
"""The most options, such as size and colour, that the storefront has filters for."""

SWATCHES_MAX: Final = 100
"""The most colour swatches in the settings."""

OPTION_ALIASES_MAX: Final = 200
"""The most merges of options' names or values in the settings."""

ACCOUNT_HOLDER_CHARACTERS_MAX: Final = 70
"""The longest name of a bank account's holder, as in a SEPA transfer."""

SETTING_TEXT_CHARACTERS_MAX: Final = 1_000
"""The longest text or URL in the settings, such as payment instructions."""

NOTICE_CHARACTERS_MAX: Final = 10_000
"""The longest withdrawal notice in the settings."""

PAYMENT_DAYS_MAX: Final = PAYMENT_MINUTES_MAX // (24 * 60)
"""The most days that a customer can be given for a bank transfer."""

INVOICE_YEARS_MAX: Final = 100
"""The most years for which invoices can keep a deleted customer's name."""

REVIEW_REQUEST_DAYS_MAX: Final = 60
"""The most days after shipping at which a customer is asked for a review."""

SALE_NOTICE_DAYS_MAX: Final = 365
"""The most days of notice that can be set for sales in the product feed."""


def _integer(low: int, high: int) -> Meta:
    return Meta(ge=low, le=high, description=f"an integer from {low} to {high}")


def at_most(count_max: int, noun: str) -> Meta:
    """Return a constraint that allows a list of 0 to ``count_max`` elements."""
    return Meta(
        max_length=count_max, description=f"a list of at most {count_max} {noun}"
    )


def _text(length_max: int) -> Meta:
    return Meta(
        pattern=r"\A[^\x00-\x09\x0b-\x1f\x7f-\x9f]*\Z",
        max_length=length_max,
        description=f"text of at most {length_max} characters",
    )


Text = Annotated[str, _text(SETTING_TEXT_CHARACTERS_MAX)]
Notice = Annotated[str, _text(NOTICE_CHARACTERS_MAX)]
Url = Annotated[
    str,
    Meta(
        pattern=r"\Ahttps?://[!-~]+\Z",
        max_length=SETTING_TEXT_CHARACTERS_MAX,
        description="a URL that starts with https:// or http:// and has no spaces",
    ),
]
TrackingUrl = Annotated[
    str,
    Meta(
        pattern=r"\Ahttps?://[A-Za-z0-9.:-]+[/?#][!-~]*\{tracking\}[!-~]*\Z",
        max_length=SETTING_TEXT_CHARACTERS_MAX,
        description="a URL with {tracking} in place of the tracking number, such as"
        " https://carrier.example/track?id={tracking}",
    ),
]
PageUrl = Annotated[
    str,
    Meta(
        pattern=rf"\A(https?://[!-~]+|/pages/{SLUG})\Z",
        max_length=SETTING_TEXT_CHARACTERS_MAX,
        description="/pages/SLUG, or a URL that starts with https:// or http:// and has"
        " no spaces",
    ),
]
ShopPath = Annotated[
    str,
    Meta(
        pattern=r"\A/(?![/\\])[!-~]*\Z",
        max_length=SETTING_TEXT_CHARACTERS_MAX,
        description="a path of this shop without spaces, such as /offers",
    ),
]
Rate = Annotated[
    str,
    Meta(
        pattern=r"\A[0-9]{1,2}([.,][0-9]{1,4})?\Z",
        description="a percentage below 100 with at most 4 decimals, as a string such"
        ' as "8.875"',
    ),
]
TaxClass = Annotated[
    str,
    Meta(
        pattern=rf"\A{TAX_CLASS_CHARACTER}{{1,{TAX_CLASS_CHARACTERS_MAX}}}\Z",
        description=f"1 to {TAX_CLASS_CHARACTERS_MAX} characters of a-z 0-9 _ -, such"
        " as reduced",
    ),
]
ShippingMethodId = Annotated[
    str,
    Meta(
        pattern=r"\A[A-Za-z0-9_-]{1,32}\Z",
        description="1 to 32 characters of A-Z a-z 0-9 _ -",
    ),
]
ShippingMethodIds = Annotated[
    tuple[ShippingMethodId, ...], at_most(SHIPPING_METHODS_MAX, "shipping methods")
]
ShippingClass = Annotated[
    str,
    Meta(
        pattern=rf"\A(?=\s*\S)[^\x00-\x1f\x7f-\x9f]{{1,{LABEL_CHARACTERS_MAX}}}\Z",
        description=f"a shipping class of 1 to {LABEL_CHARACTERS_MAX} characters, such"
        " as Bulky",
    ),
]
ShippingClassNames = Annotated[
    tuple[ShippingClass, ...], at_most(METHOD_CLASSES_MAX, "shipping classes")
]
DeliveryDays = Annotated[int, _integer(1, DELIVERY_DAYS_MAX)]
ManufacturerText = Annotated[
    str,
    Meta(
        pattern=r"\A(?=\s*\S)[^\x00-\x09\x0b-\x1f\x7f-\x9f]*\Z",
        max_length=MANUFACTURER_TEXT_CHARACTERS_MAX,
        description=f"text of 1 to {MANUFACTURER_TEXT_CHARACTERS_MAX} characters",
    ),
]
Destination = Annotated[
    str,
    Meta(
        pattern=r"\A([A-Za-z]{2}|\*)\Z",
        description="a country code, such as DE, or * for all other countries",
    ),
]
Region = Annotated[
    str,
    Meta(
        pattern=r"\A[A-Za-z]{2}-[^\x00-\x1f\x7f-\x9f]{1,100}\Z",
        description="a country code and one of its regions, such as US-HI",
    ),
]
CurrencyCode = Annotated[
    str, Meta(pattern=r"\A[A-Z]{3}\Z", description="a currency code, such as EUR")
]
TimeZone = Annotated[
    str,
    Meta(
        pattern=r"\A[A-Za-z0-9/_+-]{1,64}\Z",
        description="a time zone, such as Europe/Berlin",
    ),
]
LanguageTag = Annotated[
    str,
    Meta(
        pattern=r"\A[a-z]{2,3}(-[A-Z][a-z]{3})?(-[A-Z]{2}|-[0-9]{3})?\Z",
        description="a language tag, such as de or de-CH",
    ),
]
Colour = Annotated[
    str, Meta(pattern=r"\A#[0-9A-Fa-f]{6}\Z", description="a colour, such as #1a7f5a")
]
FilterName = Annotated[
    str,
    Meta(
        pattern=r"\A(?=\s*\S)[^:\x00-\x1f\x7f-\x9f]{1,100}\Z",
        description="an option's name of 1 to 100 characters without a colon, such as"
        " Size",
    ),
]
FilterNames = Annotated[tuple[FilterName, ...], at_most(FILTER_OPTIONS_MAX, "options")]
SwatchValue = Annotated[
    str,
    Meta(
        pattern=r"\A(?=\s*\S)[^\x00-\x1f\x7f-\x9f]{1,100}\Z",
        description="an option's value of 1 to 100 characters, such as Navy",
    ),
]
Spelling = Annotated[
    str,
    Meta(
        pattern=r"\A(?=\s*\S)[^\x00-\x1f\x7f-\x9f]{1,100}\Z",
        description="an option's name or value of 1 to 100 characters",
    ),
]
CheckoutField = Annotated[
    str,
    Meta(
        pattern=rf"\A({'|'.join(CONTACT_FIELDS)})\Z",
        description=f"one of {', '.join(CONTACT_FIELDS)}",
    ),
]
PaymentMode = Annotated[Literal["none", "outside"], Meta(description="none or outside")]
InvoiceAt = Annotated[
    Literal["payment", "shipment"], Meta(description="payment or shipment")
]
StripeMethods = Annotated[
    Literal["cards", "dashboard"], Meta(description="cards or dashboard")
]
PictureShape = Annotated[
    Literal["square", "portrait", "landscape"],
    Meta(description="square, portrait or landscape"),
]
ReviewRequestDays = Annotated[int, _integer(1, REVIEW_REQUEST_DAYS_MAX)]
Typeface = Annotated[
    Literal["sans", "serif", "rounded"], Meta(description="sans, serif or rounded")
]
Statistics = Annotated[
    Literal["off", "visits", "all"], Meta(description="off, visits or all")
]
AccountHolder = Annotated[
    str,
    Meta(
        pattern=r"\A[^\x00-\x1f\x7f-\x9f]*\Z",
        max_length=ACCOUNT_HOLDER_CHARACTERS_MAX,
        description=f"one line of at most {ACCOUNT_HOLDER_CHARACTERS_MAX} characters",
    ),
]
VatId = Annotated[
    str,
    Meta(
        pattern=r"\A *([A-Za-z]{2}[A-Za-z0-9 .+*-]{2,30})?\Z",
        description="a VAT ID that starts with its country's code, such as DE123456789",
    ),
]
InvoiceYears = Annotated[int, _integer(1, INVOICE_YEARS_MAX)]
Decimals = Annotated[int, _integer(0, DECIMALS_MAX)]
NoticeDays = Annotated[int, _integer(0, SALE_NOTICE_DAYS_MAX)]
PaymentDays = Annotated[int, _integer(1, PAYMENT_DAYS_MAX)]
PaymentMinutes = Annotated[int, _integer(1, PAYMENT_MINUTES_MAX)]
Destinations = Annotated[
    tuple[Destination, ...], at_most(METHOD_COUNTRIES_MAX, "country codes")
]
Regions = Annotated[tuple[Region, ...], at_most(METHOD_REGIONS_MAX, "regions")]
CheckoutFields = Annotated[
    tuple[CheckoutField, ...], at_most(len(CONTACT_FIELDS), "contact fields")
]
