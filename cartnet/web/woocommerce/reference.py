"""The read-only resources that describe the shop, and the lists that are always empty.

Apps read these to check a connection, and to interpret the ids and units in orders.
"""

from collections.abc import Callable
from decimal import Decimal
from functools import partial
from typing import Any, Final

from cartnet.shop.documents.pdf.content import payment_method_name
from cartnet.shop.settings.entries import STANDARD_CLASS, TaxRate
from cartnet.shop.settings.model import NO_TAX, TAX_LIKE_GOODS, Settings
from cartnet.web.woocommerce.amounts import rate_id
from cartnet.web.woocommerce.order_body import gateway_id
from cartnet.web.woocommerce.wire import (
    WOOCOMMERCE_VERSION,
    AppRequest,
    Page,
    Route,
    WooError,
)

type _Entries = list[dict[str, Any]]

_EMPTY_LISTS: Final = (
    "system_status/tools",
    "customers",
    "coupons",
    "shipping/zones",
    "products/tags",
    "products/reviews",
    "products/attributes",
)
_SHIPPING_METHODS: Final = [
    {"id": "flat_rate", "title": "Flat rate", "description": ""},
    {"id": "local_pickup", "title": "Local pickup", "description": ""},
]


async def _get_site_index(request: AppRequest) -> object:
    url, settings = request.site
    return {
        "name": settings.name,
        "url": url,
        "home": url,
        "timezone_string": settings.timezone,
        "namespaces": ["wc/v3"],
        "routes": {},
    }


async def _get_api_index(_: AppRequest) -> object:
    return {"namespace": "wc/v3", "routes": {}}


async def _get_system_status(request: AppRequest) -> object:
    url, settings = request.site
    return {
        "environment": {
            "home_url": url,
            "site_url": url,
            "version": WOOCOMMERCE_VERSION,
            "server_info": "cartnet",
            "language": settings.language.replace("-", "_"),
        },
        "active_plugins": [],
        "settings": {
            "currency": settings.currency or "",
            "number_of_decimals": settings.decimals,
        },
        "security": {"secure_connection": True, "hide_errors": True},
    }


def _options(**values: str | None) -> _Entries:
    return [
        {"id": f"woocommerce_{name}", "type": "text", "value": value or ""}
        for name, value in values.items()
    ]


def _general_options(settings: Settings) -> _Entries:
    return _options(
        store_address=settings.street,
        store_city=settings.city,
        store_postcode=settings.postcode,
        default_country=":".join(filter(None, (settings.country, settings.region))),
        currency=settings.currency,
        price_num_decimals=str(settings.decimals),
    )


def _product_options(_: Settings) -> _Entries:
    return _options(weight_unit="kg", dimension_unit="cm", manage_stock="yes")


def _tax_options(settings: Settings) -> _Entries:
    shown = "incl" if settings.prices_include_tax else "excl"
    slugs = {TAX_LIKE_GOODS: "inherit", STANDARD_CLASS: "", NO_TAX: "zero-rate"}
    return _options(
        prices_include_tax="yes" if settings.prices_include_tax else "no",
        tax_based_on="shipping",
        shipping_tax_class=slugs.get(settings.shipping_tax, settings.shipping_tax),
        tax_round_at_subtotal="yes",
        tax_display_shop=shown,
        tax_display_cart=shown,
        tax_total_display="itemized",
    )


def _payment_gateways(settings: Settings) -> _Entries:
    return [
        {
            "id": gateway_id(method.id),
            "title": payment_method_name(method),
            "method_title": payment_method_name(method),
            "description": "",
            "order": position,
            "enabled": True,
            "settings": {},
        }
        for position, method in enumerate(settings.payment_methods)
    ]


def _tax_classes(settings: Settings) -> _Entries:
    names = [STANDARD_CLASS, *(rate.tax_class for rate in settings.tax_rates)]
    return [{"slug": name, "name": name} for name in dict.fromkeys(names)]


def _tax_rates(settings: Settings, tax_class: str | None = None) -> _Entries:
    """List each percentage once, because orders identify a rate by its percentage."""
    rates = settings.tax_rates
    if not rates and settings.tax:
        rates = (TaxRate(country="", tax_class=STANDARD_CLASS, rate=settings.tax),)
    by_id: dict[int, dict[str, Any]] = {}
    for rate in rates:
        if tax_class in (None, rate.tax_class):
            body = _tax_rate(rate, settings)
            shared = by_id.setdefault(body["id"], body)
            shared["shipping"] |= body["shipping"]
            for field in ("country", "state", "class"):
                if shared[field] != body[field]:
                    shared[field] = ""
    return [by_id[number] for number in sorted(by_id)]


def _tax_rate(rate: TaxRate, settings: Settings) -> dict[str, Any]:
    return {
        "id": rate_id(rate.rate),
        "country": rate.country,
        "state": rate.region or "",
        "postcode": "",
        "city": "",
        "rate": f"{Decimal(rate.rate):.4f}",
        "name": f"Tax {rate.rate} %",
        "priority": 1,
        "compound": False,
        "shipping": settings.shipping_tax in (TAX_LIKE_GOODS, rate.tax_class),
        "order": 0,
        "class": rate.tax_class,
        "postcodes": [],
        "cities": [],
    }


async def _list_tax_rates(request: AppRequest) -> Page:
    query = request.query
    return query.page(_tax_rates(request.site.settings, query.text("class")))


async def _list(entries: Callable[[Settings], _Entries], request: AppRequest) -> Page:
    return request.query.page(entries(request.site.settings))


async def _get(
    entries: Callable[[Settings], _Entries], name: str | None, request: AppRequest
) -> object:
    """Return the entry whose id is ``name``, or else the number in the path."""
    for entry in entries(request.site.settings):
        if entry["id"] == (name or request.path["id"]):
            return entry
    raise WooError(404, "woocommerce_rest_invalid_id", "No entry has this id.")


_OPTIONS: Final[dict[str, Callable[[Settings], _Entries]]] = {
    "settings/general": _general_options,
    "settings/products": _product_options,
    "settings/tax": _tax_options,
}
_LISTS: Final[dict[str, Callable[[Settings], _Entries]]] = {
    **_OPTIONS,
    "taxes/classes": _tax_classes,
    "payment_gateways": _payment_gateways,
    "shipping_methods": lambda _: _SHIPPING_METHODS,
    **dict.fromkeys(_EMPTY_LISTS, lambda _: []),
}
ROUTES: Final = (
    Route("GET", "/wp-json", _get_site_index),
    Route("GET", "", _get_api_index),
    Route("GET", "system_status", _get_system_status),
    Route("GET", "taxes", _list_tax_rates),
    Route("GET", "taxes/{id}", partial(_get, _tax_rates, None)),
    *(Route("GET", path, partial(_list, entries)) for path, entries in _LISTS.items()),
    *(
        Route("GET", f"{path}/{option['id']}", partial(_get, options, option["id"]))
        for path, options in _OPTIONS.items()
        for option in options(Settings())
    ),
)
