"""Gives a new shop the sample settings and a sale, for ``cartnet sample --shop``."""

import re
from collections.abc import Iterable
from itertools import count
from typing import Any, Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.i18n import use_language
from cartnet.shop.assembly.shop_info import GET_SHOP
from cartnet.shop.catalogue.calls import CHANGE_ITEM
from cartnet.shop.orders.calls import FIND_ORDERS
from cartnet.shop.sales.calls import LIST_SALES, PUT_SALE, REMOVE_SALE
from cartnet.shop.sales.results import ListedSale
from cartnet.shop.settings.calls import CHANGE_SETTINGS, GET_SETTINGS
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.sample import SAMPLE_BRAND, SAMPLE_CURRENCY, SAMPLE_SETTINGS
from cartnet.web.files.sample.items import sample_home_page
from cartnet.web.files.shop_client import ShopClient

_SALE_ITEMS: Final = frozenset(("sample-teapot", "sample-lamp", "sample-cactus"))
_SALE_PERCENT: Final = "20"
_FIRST_ITEMS: Final = ("mug-clay", "mills", "candlesticks", "snake-plant-40")
"""One of each category. None is reduced, so the offers show other pictures."""


class _Services(msgspec.Struct, frozen=True):
    """The part of a ``get_shop`` response that says whether Stripe is configured."""

    stripe: bool


async def require_new_shop(shop: ShopClient) -> None:
    """Refuse a shop that may be in real use, or a user who may not set it up."""
    if sign := await find_sign_of_use(shop):
        raise ApiError(
            "conflict",
            f"The sample settings are only for a new shop, and this one has {sign}."
            " Nothing was changed. To load only the products, run cartnet sample"
            " without --shop.",
        )


async def find_sign_of_use(shop: ShopClient) -> str | None:
    """Return what the shop has that suggests real use, such as ``orders``."""
    settings = await shop.send(GET_SETTINGS())
    await shop.require_right("orders")  # A packer's search would miss most orders.
    if (await shop.send(FIND_ORDERS(limit=1))).orders:
        return "orders"
    if settings.version and not _are_samples(settings):
        return "saved settings"
    if (settings.tax, settings.shipping, settings.payment) != (None, None, "none"):
        return "tax, shipping or payment in the [shop] section of cartnet.ini"
    if (await shop.send(GET_SHOP().decoded_as(_Services))).stripe:
        return "a [stripe] section in cartnet.ini"
    return None


def _are_samples(settings: Settings) -> bool:
    """Return whether only this module has saved the settings."""
    return settings.version == 1 and all(
        getattr(settings, name) == value for name, value in SAMPLE_SETTINGS.items()
    )


async def save_settings(shop: ShopClient, look: dict[str, Any]) -> None:
    """Add the sample settings to those of the configuration file.

    :param look: The settings for the logo, the home page and the filters.
    """
    settings = await shop.send(GET_SETTINGS())
    changes: dict[str, Any] = {
        "currency": settings.currency or SAMPLE_CURRENCY,
        "decimals": settings.decimals,  # The owner's prices keep their meaning.
        "ask": tuple(dict.fromkeys(("name", "email", *settings.ask))),
        **SAMPLE_SETTINGS,
        **SAMPLE_BRAND,
        **look,
    }
    if settings.name != Settings().name:
        del changes["name"]
    try:
        await shop.send_raw(CHANGE_SETTINGS(expected_version=0, **changes))
    except ApiError:
        # If an earlier attempt has saved the samples, this save fails harmlessly.
        if not _are_samples(await shop.send(GET_SETTINGS())):
            raise


async def clear_settings(shop: ShopClient) -> bool:
    """Remove the unedited sample settings except the brand, if the user may.

    :return: Whether this has closed the shop, because it has lost its last shipping
        method, tax rate or payment method.
    """
    try:
        settings = await shop.send(GET_SETTINGS())
        terms = _without_sample_terms(settings)
        changes = {**_without_sample_navigation(settings), **terms}
        if closes := not (settings.closed or all(terms.values())):
            changes["closed"] = True
        if changes:
            await _save_once(shop, settings, changes)
    except ApiError as error:
        if error.code != "forbidden":
            raise
        return False
    return closes


async def _save_once(
    shop: ShopClient, settings: Settings, changes: dict[str, Any]
) -> None:
    try:
        await shop.send_raw(
            CHANGE_SETTINGS(expected_version=settings.version, **changes)
        )
    except ApiError:
        saved = await shop.send(GET_SETTINGS())  # A retry finds the changes saved.
        if any(getattr(saved, name) != value for name, value in changes.items()):
            raise


def _without_sample_navigation(settings: Settings) -> dict[str, Any]:
    """Return the changes that clear the sample's menu, filters and swatches."""
    with use_language(settings.language):
        sample = sample_home_page()
    return {
        name: ()
        for name in ("menu", "filter_options", "swatches")
        if msgspec.to_builtins(getattr(settings, name)) == sample[name]
    }


def _without_sample_terms(settings: Settings) -> dict[str, Any]:
    """Return the changes that remove the sample's shipping, tax and payment.

    A shipping method stays if one of the owner's payment methods is limited to it.
    """
    named = {id_ for each in settings.payment_methods for id_ in each.shipping_methods}
    needed = [each for each in settings.shipping_methods if each.id in named]
    changes = {}
    for name, samples in SAMPLE_SETTINGS.items():
        saved = getattr(settings, name)
        kept = tuple(each for each in saved if each in needed or each not in samples)
        if kept != saved:
            changes[name] = kept
    return changes


async def arrange(shop: ShopClient, samples: list[str]) -> None:
    """Put some of these sample items first."""
    ids = [item for key in _FIRST_ITEMS if (item := f"sample-{key}") in samples]
    changes = [CHANGE_ITEM(item=item, position=n) for n, item in enumerate(ids, 1)]
    await shop.send_all(changes)


async def start_sale(shop: ShopClient, samples: Iterable[str]) -> None:
    """Start a sale of some of these sample items, unless it is already running."""
    sales = (await shop.send(LIST_SALES())).sales
    items = sorted(_SALE_ITEMS.intersection(samples))
    # A sale that names no items would reduce all of the owner's.
    if items and not any(map(_is_running_sample, sales)):
        taken = {each.sale for each in sales}  # Ended sales keep their names.
        name = next(name for n in count(1) if (name := f"sample-{n}") not in taken)
        sale = PUT_SALE(sale=name, percent=_SALE_PERCENT, items=tuple(items))
        await shop.send_raw(sale)


async def end_sale(shop: ShopClient) -> bool:
    """End the sample sale, and return whether it was running."""
    sale = None
    try:
        sales = (await shop.send(LIST_SALES())).sales
        if sale := next(filter(_is_running_sample, sales), None):
            await shop.send_raw(REMOVE_SALE(sale=sale.sale))
    except ApiError as error:
        if error.code != "conflict":  # A retry finds it ended.
            raise
    return sale is not None


def _is_running_sample(sale: ListedSale) -> bool:
    return bool(
        re.fullmatch(r"sample-\d+", sale.sale)
        and (sale.state, sale.percent) == ("running", _SALE_PERCENT)
        and sale.items
        and _SALE_ITEMS.issuperset(sale.items)
        and not (sale.categories or sale.groups)
    )
