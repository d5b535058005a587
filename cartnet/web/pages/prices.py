"""Formats prices as ``js/lib/format.js`` does, and says what a price includes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from cartnet.base.i18n import _

if TYPE_CHECKING:
    from cartnet.shop.settings.model import Settings
    from cartnet.web.pages.catalogue import DisplayItem

# The prefixes that browsers use in the locale en-US. Other currencies show their code.
_PREFIXES: Final = {
    None: "",
    "AUD": "A$",
    "BRL": "R$",
    "CAD": "CA$",
    "CNY": "CN¥",
    "EUR": "€",
    "GBP": "£",
    "HKD": "HK$",
    "ILS": "₪",
    "INR": "₹",
    "JPY": "¥",
    "KRW": "₩",
    "MXN": "MX$",
    "NZD": "NZ$",
    "PHP": "₱",
    "TWD": "NT$",
    "USD": "$",
    "VND": "₫",
    "XAF": "FCFA\u00a0",
    "XCD": "EC$",
    "XCG": "Cg.\u00a0",
    "XOF": "F\u202fCFA\u00a0",
    "XPF": "CFPF\u00a0",
}


def format_money(settings: Settings, amount: int) -> str:
    """Format an amount in minor units, as in ``€1,234.50``."""
    prefix = _PREFIXES.get(settings.currency, f"{settings.currency}\u00a0")
    whole, fraction = divmod(amount, 10**settings.decimals)
    if not settings.decimals:
        return f"{prefix}{whole:,}"
    return f"{prefix}{whole:,}.{fraction:0{settings.decimals}}"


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
        tax = _("Includes %(rate)s\u00a0%% tax.") % {"rate": rate}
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
    price = format_money(settings, settings.shipping)
    if settings.shipping_free_from is None:
        return _("Shipping %(price)s.") % {"price": price}
    return _("Shipping %(price)s, free from %(from)s.") % {
        "price": price,
        "from": format_money(settings, settings.shipping_free_from),
    }
