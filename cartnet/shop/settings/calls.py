"""API calls and their arguments for the shop's settings."""

from __future__ import annotations

from typing import Annotated, Final, Literal, get_args

import msgspec
from msgspec import UNSET, Meta, UnsetType

from cartnet.base import versions
from cartnet.config.shop import CHECKOUT_FIELDS, PAYMENT_MINUTES_MAX
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.addresses.calls import AddressText, Country
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Flag,
    Positive,
    Price,
    Quantity,
    SingleLine,
    Stock,
    Total,
)
from cartnet.shop.api.marks import Logged, Omittable, Trusted
from cartnet.shop.pages.calls import SLUG
from cartnet.shop.pictures.calls import PictureName
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.languages import Languages
from cartnet.shop.settings.model import STANDARD_CLASS, PaymentMethodId, Settings

TAX_RATES_MAX: Final = 250
"""The most tax rates in the settings."""

SHIPPING_METHODS_MAX: Final = 40
"""The most shipping methods in the settings."""

METHOD_COUNTRIES_MAX: Final = 260
"""The most countries in one shipping method."""

SHOP_PAGES_MAX: Final = 20
"""The most links to pages such as the shop's terms."""

SETTING_TEXT_CHARACTERS_MAX: Final = 1_000
"""The longest text or URL in the settings, such as payment instructions."""

PAYMENT_DAYS_MAX: Final = PAYMENT_MINUTES_MAX // (24 * 60)
"""The most days that a customer can be given for a bank transfer."""

_PAYMENT_METHOD_IDS: Final = get_args(PaymentMethodId)


def _integer(low: int, high: int) -> Meta:
    return Meta(ge=low, le=high, description=f"an integer from {low} to {high}")


def _list(count_max: int, noun: str) -> Meta:
    return Meta(
        max_length=count_max, description=f"a list of at most {count_max} {noun}"
    )


Text = Annotated[
    str,
    Meta(
        pattern=r"\A[^\x00-\x09\x0b-\x1f\x7f-\x9f]*\Z",
        max_length=SETTING_TEXT_CHARACTERS_MAX,
        description=f"text of at most {SETTING_TEXT_CHARACTERS_MAX} characters",
    ),
]
Url = Annotated[
    str,
    Meta(
        pattern=r"\Ahttps?://[!-~]+\Z",
        max_length=SETTING_TEXT_CHARACTERS_MAX,
        description="a URL that starts with https:// or http:// and has no spaces",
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
        pattern=r"\A[a-z0-9_-]{1,32}\Z",
        description="1 to 32 characters of a-z 0-9 _ -, such as reduced",
    ),
]
ShippingMethodId = Annotated[
    str,
    Meta(
        pattern=r"\A[A-Za-z0-9_-]{1,32}\Z",
        description="1 to 32 characters of A-Z a-z 0-9 _ -",
    ),
]
Destination = Annotated[
    str,
    Meta(
        pattern=r"\A([A-Za-z]{2}|\*)\Z",
        description="a country code, such as DE, or * for all other countries",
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
CheckoutField = Annotated[
    str,
    Meta(
        pattern=rf"\A({'|'.join(CHECKOUT_FIELDS)})\Z",
        description=f"one of {', '.join(CHECKOUT_FIELDS)}",
    ),
]
PaymentMode = Annotated[Literal["none", "outside"], Meta(description="none or outside")]
PaymentId = Annotated[
    PaymentMethodId, Meta(description=f"one of {', '.join(_PAYMENT_METHOD_IDS)}")
]
Decimals = Annotated[int, _integer(0, 4)]
PaymentDays = Annotated[int, _integer(1, PAYMENT_DAYS_MAX)]
PaymentMinutes = Annotated[int, _integer(1, PAYMENT_MINUTES_MAX)]
Destinations = Annotated[
    tuple[Destination, ...], _list(METHOD_COUNTRIES_MAX, "country codes")
]


class PageArgs(Arguments, frozen=True):
    name: SingleLine
    url: PageUrl


class TaxRateArgs(Arguments, frozen=True):
    country: Country
    rate: Rate
    region: AddressText | None = None
    tax_class: TaxClass = msgspec.field(name="class", default=STANDARD_CLASS)


class ShippingMethodArgs(Arguments, frozen=True):
    id: ShippingMethodId
    name: SingleLine
    price: Price
    countries: Destinations = ()
    free_from: Total | None = None
    max_weight_grams: Positive | None = None
    pickup: Flag = False
    instructions: Text | None = None


class PaymentMethodArgs(Arguments, frozen=True):
    id: PaymentId
    name: SingleLine | None = None
    instructions: Text | None = None
    days: PaymentDays | None = None
    minimum: Total | None = None


Pages = Annotated[tuple[PageArgs, ...], _list(SHOP_PAGES_MAX, "pages")]
CheckoutFields = Annotated[
    tuple[CheckoutField, ...], _list(len(CHECKOUT_FIELDS), "contact fields")
]
TaxRates = Annotated[tuple[TaxRateArgs, ...], _list(TAX_RATES_MAX, "tax rates")]
ShippingMethods = Annotated[
    tuple[ShippingMethodArgs, ...], _list(SHIPPING_METHODS_MAX, "shipping methods")
]
PaymentMethods = Annotated[
    tuple[PaymentMethodArgs, ...], _list(len(_PAYMENT_METHOD_IDS), "payment methods")
]


class ChangeSettings(Arguments, frozen=True):
    """An absent setting keeps its value, and null restores its default."""

    expected_version: Total
    name: Logged[SingleLine] | UnsetType | None = UNSET
    address: Text | UnsetType | None = UNSET
    tax_number: AddressText | UnsetType | None = UNSET
    country: Country | UnsetType | None = UNSET
    region: AddressText | UnsetType | None = UNSET
    timezone: TimeZone | UnsetType | None = UNSET
    currency: CurrencyCode | UnsetType | None = UNSET
    decimals: Decimals | UnsetType | None = UNSET
    pages: Pages | UnsetType | None = UNSET
    accept: SingleLine | UnsetType | None = UNSET
    guests: Flag | UnsetType | None = UNSET
    ask: CheckoutFields | UnsetType | None = UNSET
    unpaid_pieces: Quantity | UnsetType | None = UNSET
    low_stock: Stock | UnsetType | None = UNSET
    prices_include_tax: Flag | UnsetType | None = UNSET
    tax: Logged[Rate] | UnsetType | None = UNSET
    tax_rates: TaxRates | UnsetType | None = UNSET
    shipping_tax: TaxClass | UnsetType | None = UNSET
    shipping: Total | UnsetType | None = UNSET
    shipping_free_from: Total | UnsetType | None = UNSET
    shipping_methods: ShippingMethods | UnsetType | None = UNSET
    payment: PaymentMode | UnsetType | None = UNSET
    payment_minutes: PaymentMinutes | UnsetType | None = UNSET
    payment_url: Url | UnsetType | None = UNSET
    payment_text: Text | UnsetType | None = UNSET
    payment_methods: PaymentMethods | UnsetType | None = UNSET
    language: LanguageTag | UnsetType | None = UNSET
    logo: PictureName | UnsetType | None = UNSET
    accent: Colour | UnsetType | None = UNSET
    headline: SingleLine | UnsetType | None = UNSET
    home_picture: PictureName | UnsetType | None = UNSET
    footer: Text | UnsetType | None = UNSET
    by: Trusted[SingleLine] | None = None
    # For the first save: the settings in the file of the process that was called.
    from_file: Annotated[Trusted[Settings], Omittable(versions.V8)] | None = None


class CompareFileSettings(Arguments, frozen=True):
    """Reports the settings in the configuration file of the named process."""

    process: str
    from_file: Settings


class FileDifferences(msgspec.Struct, frozen=True):
    """The differences between one process's ``[shop]`` section and the others'.

    :ivar keys: The settings for which another process has another value.
    :ivar processes: Each such process's host, and its first replica or its port.
    """

    keys: tuple[str, ...]
    processes: tuple[str, ...]


GET_SETTINGS: Final = Call(
    "get_settings",
    NoArguments,
    "staff",
    "Get the shop's settings and their `version`",
    Settings,
    http="GET /settings",
    right="settings",
    group="inventory",
)

CHANGE_SETTINGS: Final = Call(
    "change_settings",
    ChangeSettings,
    "staff",
    "Change some of the shop's settings, unless they have been saved since"
    " `expected_version`. A list is replaced as a whole, and null restores a"
    " setting's default",
    Settings,
    http="PATCH /settings",
    errors=("conflict", "too_large"),
    right="settings",
    group="inventory",
    command=SaveSettings,
    shuts_out_older=True,
)

LIST_LANGUAGES: Final = Call(
    "list_languages",
    NoArguments,
    "anyone",
    "List the languages that the shop has translations for",
    Languages,
    http="GET /languages",
    group="router",
)


WATCH_SETTINGS: Final = Call(
    "watch_settings", NoArguments, "replica", group="inventory"
)

COMPARE_FILE_SETTINGS: Final = Call(
    "compare_file_settings", CompareFileSettings, "replica", group="directory"
)

CALLS: Final = (
    GET_SETTINGS,
    CHANGE_SETTINGS,
    LIST_LANGUAGES,
    WATCH_SETTINGS,
    COMPARE_FILE_SETTINGS,
)
