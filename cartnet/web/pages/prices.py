"""Says what a price includes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.base.currencies import Currency
from cartnet.base.i18n import _, format_money, format_percent

if TYPE_CHECKING:
    from cartnet.shop.settings.model import Settings
    from cartnet.web.pages.catalogue import DisplayItem


def price_note(settings: Settings, item: DisplayItem) -> str:
    """Return the sentences on tax and shipping that appear below an item's price."""
    rate = item.tax or settings.tax or "0"
    is_taxed = float(rate) > 0 or (bool(settings.tax_rates) and item.tax is None)
    shipping = _shipping_note(settings) if item.requires_shipping else ""
    if not is_taxed:
        return shipping
    if not settings.prices_include_tax:
        if shipping == _("Shipping is calculated at checkout."):
            return _("Tax and shipping are calculated at checkout.")
        tax = _("Tax is added at checkout.")
    elif settings.tax_rates:  # The rate depends on the customer's country.
        tax = _("Tax included.")
    else:
        tax = _("Includes %(rate)s tax.") % {"rate": format_percent(rate)}
    return f"{tax} {shipping}".rstrip()


def _shipping_note(settings: Settings) -> str:
    if any(not method.pickup for method in settings.shipping_methods):
        return _("Shipping is calculated at checkout.")
    if settings.shipping_methods:
        return _("Pickup only.")
    if settings.shipping is None:
        return ""
    if settings.shipping == 0:
        return _("Free shipping.")
    currency = Currency(settings.currency, settings.decimals)
    price = format_money(settings.shipping, currency)
    if settings.shipping_free_from is None:
        return _("Shipping %(price)s.") % {"price": price}
    return _("Shipping %(price)s, free from %(from)s.") % {
        "price": price,
        "from": format_money(settings.shipping_free_from, currency),
    }
