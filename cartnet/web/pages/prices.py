"""Builds the notes on tax and shipping that appear below prices."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.base.currencies import Currency
from cartnet.base.i18n import _, format_money, format_percent

if TYPE_CHECKING:
    from collections.abc import Sequence

    from cartnet.shop.settings.model import Settings
    from cartnet.web.pages.catalogue import DisplayItem


def price_note(settings: Settings, item: DisplayItem) -> str:
    """Return the sentences on tax and shipping that appear below an item's price."""
    # With tax rates by country, the rate is not known before the checkout.
    rate = None if settings.tax_rates else item.tax or settings.tax
    return _note(settings, [item], rate)


def list_price_note(settings: Settings, items: Sequence[DisplayItem]) -> str:
    """Return the sentences on tax and shipping for a list of products.

    They name no tax rate, because the products may have different rates.
    """
    return _note(settings, items, None)


def _note(settings: Settings, items: Sequence[DisplayItem], rate: str | None) -> str:
    is_shipped = any(item.requires_shipping for item in items)
    shipping = _shipping_note(settings) if is_shipped else ""
    if not any(_is_taxed(settings, item) for item in items):
        return shipping
    if not settings.prices_include_tax:
        if shipping == _("Shipping is calculated at checkout."):
            return _("Tax and shipping are calculated at checkout.")
        tax = _("Tax is added at checkout.")
    elif rate is None:
        tax = _("Tax included.")
    else:
        tax = _("Includes %(rate)s tax.") % {"rate": format_percent(rate)}
    return f"{tax} {shipping}".rstrip()


def _is_taxed(settings: Settings, item: DisplayItem) -> bool:
    if settings.tax_rates and item.tax is None:
        return True
    return float(item.tax or settings.tax or "0") > 0


def _shipping_note(settings: Settings) -> str:
    methods = settings.shipping_methods
    rates = {(each.price, each.free_from) for each in methods if not each.pickup}
    if len(rates) > 1:
        return _("Shipping is calculated at checkout.")
    if methods and not rates:
        return _("Pickup only.")
    cost, free_from = (
        rates.pop() if rates else (settings.shipping, settings.shipping_free_from)
    )
    if cost is None:
        return ""
    if cost == 0:
        return _("Free shipping.")
    currency = Currency(settings.currency, settings.decimals)
    price = format_money(cost, currency)
    if free_from is None:
        return _("Shipping %(price)s.") % {"price": price}
    return _("Shipping %(price)s, free from %(from)s.") % {
        "price": price,
        "from": format_money(free_from, currency),
    }
