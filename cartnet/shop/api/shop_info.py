"""The response to ``get_shop``."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.config.shop import tax_text
from cartnet.shop.api.responses import ShopInfo, ShopPage

if TYPE_CHECKING:
    from cartnet.config.shop import Shop
    from cartnet.shop.pricing.currencies import Currency


def info_of(shop: Shop, currency: Currency, mail: bool) -> ShopInfo:
    """Return a shop's public settings. ``mail`` is whether it mails reset links."""
    terms = shop.terms
    return ShopInfo(
        shop.name,
        currency.code,
        currency.decimals,
        shop.timezone,
        shop.address,
        shop.ask,
        shop.guests,
        tuple([ShopPage(*page) for page in shop.pages]),
        shop.accept,
        shop.payment_url,
        shop.payment_text,
        terms.shipping,
        terms.shipping_free_from,
        None if terms.tax is None else tax_text(terms.tax),
        mail,
        terms.payment_seconds // 60 or None,
    )
