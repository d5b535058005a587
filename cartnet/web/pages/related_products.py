"""Chooses the other products of a category that an item's page shows."""

from typing import Final
from zlib import crc32

from cartnet.base.categories import category_path
from cartnet.shop.search.calls import FIND_ITEMS
from cartnet.shop.settings.model import Settings
from cartnet.web.pages.catalogue import CatalogueReader, DisplayItem, DisplayItems

RELATED_PRODUCTS_MAX: Final = 4
"""The most products of the same category that an item's page shows."""

_CANDIDATES_MAX: Final = 12


async def related_products(
    catalogue: CatalogueReader, item: DisplayItem, shop: Settings
) -> list[DisplayItem]:
    """Return other products in stock from an item's category, or none in an outage.

    Each product gets its own selection, which is the same on every request and for all
    of the product's variants.
    """
    category = category_path(item.category or "")
    if not category:
        return []
    search = FIND_ITEMS(
        category=category,
        in_stock=True,
        with_variant_options=bool(shop.swatches),
        limit=_CANDIDATES_MAX,
        may_lag=True,
    )
    found = await catalogue.read_extra(search.decoded_as(DisplayItems))
    if found is None:
        return []
    others = [
        each
        for each in found.items
        if each.id != item.id and not (item.group and each.group == item.group)
    ]
    start = crc32((item.group or item.id).encode()) % (len(others) or 1)
    return [*others[start:], *others[:start]][:RELATED_PRODUCTS_MAX]
