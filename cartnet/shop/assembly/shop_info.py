"""The call ``get_shop``, which returns the public settings."""

from typing import Any, Final, get_type_hints

import msgspec
from msgspec.structs import asdict

from cartnet.shop.api.annotations import annotated_fields
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.documents.pdf.extra import can_make_pdfs
from cartnet.shop.pricing.order_prices import payment_seconds
from cartnet.shop.pricing.tax import home_of
from cartnet.shop.settings.model import Public, Settings
from cartnet.shop.settings.upgrade import NEWER_SETTINGS

_PUBLIC: Final = tuple(annotated_fields(Settings, Public))

_FIRST_FIELDS: Final = (
    "name",
    "currency",
    "decimals",
    "timezone",
    "address",
    "ask",
    "guests",
    "pages",
    "accept",
    "payment_url",
    "payment_text",
    "shipping",
    "shipping_free_from",
    "tax",
    "mail",
    "payment_minutes",
    "settings_version",
    "tax_number",
    "country",
    "region",
    "low_stock",
    "prices_include_tax",
    "tax_rates",
    "shipping_methods",
    "ships_to",
)
"""The fields that come first in the ``get_shop`` response, in their published sequence.
New fields need not be added here.
"""


def shop_info(settings: Settings, *, mail: bool, stripe: bool) -> msgspec.Struct:
    """Return a shop's public settings.

    The flat ``shipping`` and ``tax`` describe a checkout that chooses no method. The
    first is null if the shop has shipping methods, and the second if it has tax rates
    or adds tax to its prices.

    :param mail: Whether the shop mails password reset links.
    :param stripe: Whether Stripe's keys are configured.
    """
    methods = settings.payment_methods
    outside = [method for method in methods if method.id == "outside"]
    default_method = next(iter(outside or methods), None)
    pays_outside = bool(outside) or not methods
    has_flat_shipping = not settings.shipping_methods
    has_flat_tax = settings.prices_include_tax and not settings.tax_rates
    destinations = {
        code for each in settings.shipping_methods for code in each.countries
    }
    country, region = home_of(settings)
    computed = _Computed(
        payment_url=settings.payment_url if pays_outside else None,
        payment_text=settings.payment_instructions(default_method),
        shipping=settings.shipping if has_flat_shipping else None,
        shipping_free_from=settings.shipping_free_from if has_flat_shipping else None,
        tax=settings.tax if has_flat_tax else None,
        mail=mail,
        stripe=stripe,
        pdf=can_make_pdfs(),
        payment_minutes=payment_seconds(settings, default_method) // 60 or None,
        settings_version=settings.version,
        country=country,
        region=region,
        ships_to=tuple(sorted(destinations)),
    )
    public = {name: getattr(settings, name) for name in _PUBLIC}
    return ShopInfo(**public, **asdict(computed))


class _Computed(msgspec.Struct, frozen=True):
    """The fields of ``get_shop`` that are not plain copies of a setting.

    :ivar payment_url: The URL for paying an ``unpaid`` order; append the order id.
    :ivar payment_text: The owner's payment instructions.
    :ivar shipping: The shipping cost of an order, which a cart's total includes. It is
        null if the shop has ``shipping_methods``.
    :ivar shipping_free_from: The subtotal from which shipping is free.
    :ivar tax: The tax percentage included in prices. It is null if the shop has
        ``tax_rates``, or adds tax to its prices.
    :ivar mail: Whether the shop mails password reset links.
    :ivar payment_minutes: The time for which an order may stay ``unpaid``; null if
        orders are placed without waiting for a payment.
    :ivar settings_version: The ``version`` of the settings in this response.
    :ivar country: The shop's own country, or else that of its first tax rate.
    :ivar region: The shop's own region, or else that of its first tax rate.
    :ivar ships_to: The countries that any shipping method delivers to. ``*`` stands for
        every country that is not listed.
    :ivar stripe: Whether Stripe's keys are configured, which card payments need.
    :ivar pdf: Whether this server can make PDF files of invoices and credit notes.
    """

    payment_url: str | None
    payment_text: str | None
    shipping: int | None
    shipping_free_from: int | None
    tax: str | None
    mail: bool
    payment_minutes: int | None
    settings_version: int
    country: str | None
    region: str | None
    ships_to: tuple[str, ...]
    stripe: bool = False
    pdf: bool = False


def _response_fields() -> list[tuple[str, Any, Any]]:
    """Return the name, type and default of each field of ``get_shop``."""
    types, defaults = get_type_hints(Settings), Settings()
    fields: dict[str, tuple[Any, Any]] = {}
    for name in _PUBLIC:
        # The response of an older release lacks the newer settings.
        is_newer = name in NEWER_SETTINGS
        default = getattr(defaults, name) if is_newer else msgspec.NODEFAULT
        fields[name] = types[name], default
    for each in msgspec.structs.fields(_Computed):
        fields[each.name] = each.type, each.default
    return [(name, *fields[name]) for name in dict.fromkeys([*_FIRST_FIELDS, *fields])]


ShopInfo: Final = msgspec.defstruct(
    "ShopInfo",
    _response_fields(),
    module=__name__,
    namespace={
        "__doc__": "The shop's public settings.",
        "described_by": (Settings, _Computed),
    },
    frozen=True,
    kw_only=True,
)


class ShopLocale(msgspec.Struct, frozen=True):
    """The part of a ``get_shop`` response that the web server's own code reads."""

    currency: str | None
    decimals: int
    language: str
    timezone: str
    statistics: str = "off"
    country: str | None = None


GET_SHOP: Final = Call(
    "get_shop",
    NoArguments,
    "anyone",
    "Get the shop's name and public settings. `mail` is whether it mails password"
    " reset links",
    ShopInfo,
    http="GET /shop",
    group="router",
)
