"""What ``get_shop`` tells pages and programs of the shop."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.topology.shop import tax_text
from cartnet.wire.answers import ShopInfo, ShopPage

if TYPE_CHECKING:
    from cartnet.topology.currency import Currency
    from cartnet.topology.shop import Shop


def info_of(shop: Shop, currency: Currency, mail: bool) -> ShopInfo:
    """Return what is told of a shop; ``mail`` says whether it mails links."""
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
