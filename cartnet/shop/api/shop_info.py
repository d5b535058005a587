"""The response to ``get_shop``."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.config.shop import format_tax_rate
from cartnet.shop.api.responses import ShopInfo, ShopPage

if TYPE_CHECKING:
    from cartnet.base.currencies import Currency
    from cartnet.config.shop import ShopConfig


def shop_info(shop: ShopConfig, currency: Currency, mail: bool) -> ShopInfo:
    """Return a shop's public settings.

    :param mail: Whether the shop mails password reset links.
    """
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
        None if terms.tax is None else format_tax_rate(terms.tax),
        mail,
        terms.payment_seconds // 60 or None,
    )
