"""The call ``get_shop``, which returns the public settings."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

import msgspec

from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.pricing.sale import payment_seconds
from cartnet.shop.pricing.tax import home_of
from cartnet.shop.settings.model import PaymentMethod, ShippingMethod, ShopPage, TaxRate

if TYPE_CHECKING:
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.routing.routes import Routes
    from cartnet.shop.settings.cache import SettingsCache
    from cartnet.shop.settings.model import Settings
    from cartnet.shop.settings.shop_currency import ShopCurrency


def shop_info(settings: Settings, *, mail: bool, stripe: bool) -> ShopInfo:
    """Return a shop's public settings.

    The fields that earlier releases had describe a checkout without any choices, which
    is what their clients send. A flat term is null once a list has replaced it.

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
    return ShopInfo(
        name=settings.name,
        currency=settings.currency,
        decimals=settings.decimals,
        timezone=settings.timezone,
        address=settings.address,
        ask=settings.ask,
        guests=settings.guests,
        pages=settings.pages,
        accept=settings.accept,
        payment_url=settings.payment_url if pays_outside else None,
        payment_text=settings.payment_instructions(default_method),
        shipping=settings.shipping if has_flat_shipping else None,
        shipping_free_from=settings.shipping_free_from if has_flat_shipping else None,
        tax=settings.tax if has_flat_tax else None,
        mail=mail,
        stripe=stripe,
        payment_minutes=payment_seconds(settings, default_method) // 60 or None,
        settings_version=settings.version,
        tax_number=settings.tax_number,
        country=country,
        region=region,
        low_stock=settings.low_stock,
        prices_include_tax=settings.prices_include_tax,
        tax_rates=settings.tax_rates,
        shipping_methods=settings.shipping_methods,
        ships_to=tuple(sorted(destinations)),
        payment_methods=methods,
        language=settings.language,
        logo=settings.logo,
        accent=settings.accent,
        headline=settings.headline,
        home_picture=settings.home_picture,
        footer=settings.footer,
    )


class ShopInfo(msgspec.Struct, frozen=True):
    """The shop's public settings.

    :ivar currency: The ISO 4217 code of all prices, such as CHF, or null.
    :ivar decimals: The number of decimals of a price. With 2, prices are in cents.
    :ivar address: The seller's address, for receipts and packing slips.
    :ivar ask: The ``contact`` fields that a checkout must have; ``note`` stays
        optional.
    :ivar guests: Whether customers may buy without an account.
    :ivar pages: Links to the imprint, the terms and similar pages.
    :ivar accept: The name of the page that a customer must accept, or null.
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
    :ivar settings_version: The ``version`` of the settings that this is taken from.
    :ivar country: The shop's own country, or else that of its first tax rate.
    :ivar low_stock: The stock at or below which the operator's page marks an item.
    :ivar ships_to: The countries of all shipping methods; ``*`` stands for all others.
    :ivar language: The language of the storefront, such as ``de`` or ``de-CH``.
    :ivar logo: The name of an uploaded picture, as is ``home_picture``.
    :ivar accent: The colour of buttons and links, as ``#rrggbb``.
    :ivar stripe: Whether Stripe's keys are configured, which card payments need.
    """

    name: str
    currency: str | None
    decimals: int
    timezone: str
    address: str | None
    ask: tuple[str, ...]
    guests: bool
    pages: tuple[ShopPage, ...]
    accept: str | None
    payment_url: str | None
    payment_text: str | None
    shipping: int | None
    shipping_free_from: int | None
    tax: str | None
    mail: bool
    payment_minutes: int | None
    settings_version: int
    tax_number: str | None
    country: str | None
    region: str | None
    low_stock: int
    prices_include_tax: bool
    tax_rates: tuple[TaxRate, ...]
    shipping_methods: tuple[ShippingMethod, ...]
    ships_to: tuple[str, ...]
    payment_methods: tuple[PaymentMethod, ...]
    language: str
    logo: str | None
    accent: str | None
    headline: str | None
    home_picture: str | None
    footer: str | None
    stripe: bool = False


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


class ShopInfoRoutes:
    """Serves ``get_shop`` from this process's copy of the settings."""

    def __init__(
        self,
        routes: Routes,
        cache: SettingsCache,
        currency: ShopCurrency,
        *,
        mail: bool,
        stripe: bool,
    ) -> None:
        self._cache = cache
        self._currency = currency
        self._describe = partial(shop_info, mail=mail, stripe=stripe)
        routes.add(GET_SHOP, self._get)

    async def _get(self, context: RequestContext) -> ShopInfo:
        settings = await self._cache.get()
        if not settings.version:
            settings = await self._currency.add_decimals(
                self._cache.from_file, context.deadline
            )
        return self._describe(settings)
