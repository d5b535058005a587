"""Describes products and breadcrumbs in the schema.org vocabulary, for JSON-LD."""

from collections.abc import Sequence
from typing import Any, Final

from msgspec.structs import replace

from cartnet.base.currencies import format_amount
from cartnet.shop.catalogue import net_content
from cartnet.shop.product_reviews.results import ProductRating
from cartnet.shop.settings.model import Settings
from cartnet.web.pages.catalogue import DisplayItem
from cartnet.web.pages.drops import iso_time
from cartnet.web.pages.identifiers import public_gtin, to_id, to_sku
from cartnet.web.pages.templates import Link
from cartnet.web.pages.unit_prices import UNITS
from cartnet.web.pages.urls import item_url, picture_url

VARIANTS_DESCRIBED_MAX: Final = 24
"""The most variants in the structured data of one page. Every variant is also described
on its own page.
"""

_SCHEMA: Final = "https://schema.org"

# The options for which schema.org has a property, by their name in lower case.
_PROPERTIES: Final = {
    name: meaning
    for meaning, names in {
        "color": "color colour farbe couleur coloris colore kleur cor",
        "material": "material matière matériau materiale materiaal",
        "pattern": "pattern muster motif estampado",
        "size": "size größe grösse groesse taille pointure talla tamaño taglia maat",
    }.items()
    for name in names.split()
}

# The codes of UN/CEFACT Recommendation 20, by the unit's symbol.
_UNIT_CODES: Final = {
    "g": "GRM",
    "kg": "KGM",
    "ml": "MLT",
    "l": "LTR",
    "m": "MTR",
    "m²": "MTK",
    "m³": "MTQ",
    "pcs": "H87",
}


def variant_properties(item: DisplayItem) -> dict[str, str]:
    """Return an item's ``color``, ``material``, ``pattern`` and ``size``, if known."""
    return {
        _PROPERTIES[name.lower()]: value
        for name, value in item.options.items()
        if name.lower() in _PROPERTIES
    }


def breadcrumb_list(trail: Sequence[Link], base_url: str) -> dict[str, Any]:
    return {
        "@context": _SCHEMA,
        "@type": "BreadcrumbList",
        "itemListElement": [
            {
                "@type": "ListItem",
                "position": position,
                "name": link.name,
                "item": base_url + link.url,
            }
            for position, link in enumerate(trail, 1)
        ],
    }


def product_data(
    item: DisplayItem, variants: Sequence[DisplayItem], shop: Settings, base_url: str
) -> dict[str, Any]:
    """Describe a ``Product``, or a ``ProductGroup`` if the item has other variants."""
    shared = {
        "@context": _SCHEMA,
        "description": item.description,
        "category": item.category,
        "brand": item.brand and {"@type": "Brand", "name": item.brand},
        # Google wants a rating that all variants share on their group.
        "aggregateRating": item.rating and _aggregate_rating(item.rating),
    }
    if len(variants) == 1:
        return _without_empty(shared | _product(item, item.gallery, shop, base_url))
    # An imported file may have the title only in a product's first row.
    others = [replace(v, title=item.title) for v in variants if v.id != item.id]
    return _without_empty(
        {
            **shared,
            "@type": "ProductGroup",
            "name": item.heading,
            "productGroupID": item.group and to_id(item.group),
            "variesBy": [
                f"{_SCHEMA}/{_PROPERTIES[name.lower()]}"
                if name.lower() in _PROPERTIES
                else name
                for name in item.options
            ],
            "hasVariant": [
                _product(item, item.gallery, shop, base_url),
                *(
                    _product(each, (each.gallery or item.gallery)[:1], shop, base_url)
                    for each in others[: VARIANTS_DESCRIBED_MAX - 1]
                ),
            ],
        }
    )


def _aggregate_rating(rating: ProductRating) -> dict[str, Any]:
    return {
        "@type": "AggregateRating",
        "ratingValue": rating.average,
        "ratingCount": rating.count,
        "bestRating": 5,
        "worstRating": 1,
    }


def _product(
    item: DisplayItem, pictures: Sequence[str], shop: Settings, base_url: str
) -> dict[str, Any]:
    url = base_url + item_url(item.id)
    gtin = public_gtin(item) or ""
    return _without_empty(
        {
            "@type": "Product",
            "name": item.full_name,
            "sku": to_sku(item.id),
            f"gtin{len(gtin)}": gtin,
            "url": url,
            "image": [picture_url(each, base_url) for each in pictures],
            **variant_properties(item),
            "additionalProperty": [
                {"@type": "PropertyValue", "name": name, "value": value}
                for name, value in item.options.items()
                if name.lower() not in _PROPERTIES
            ],
            "offers": _offer(item, shop, url),
        }
    )


def _offer(item: DisplayItem, shop: Settings, url: str) -> dict[str, Any]:
    def price(amount: int) -> dict[str, Any]:
        text = format_amount(amount, shop.decimals)
        return _without_empty({"price": text, "priceCurrency": shop.currency})

    is_available = item.stock and not shop.closed and not item.available_from
    offer = {
        "@type": "Offer",
        "url": url,
        **price(item.price),
        "availability": f"{_SCHEMA}/{'InStock' if is_available else 'OutOfStock'}",
    }
    if is_available and item.preorder_date:
        offer["availability"] = f"{_SCHEMA}/PreOrder"
        offer["availabilityStarts"] = item.preorder_date
    elif item.stock and item.available_from:
        offer["availabilityStarts"] = iso_time(item.available_from)
    # Never a list: programs that read the pages expect one object. A struck price
    # takes that place, and gets no quantity, which belongs to the price to pay.
    details: dict[str, Any] = {}
    if item.former_price:
        details["priceType"] = f"{_SCHEMA}/StrikethroughPrice"
    elif item.net_content:
        details["referenceQuantity"] = _reference_quantity(item.net_content)
    if details:
        offer["priceSpecification"] = {
            "@type": "UnitPriceSpecification",
            **details,
            **price(item.former_price or item.price),
        }
    return offer


def _reference_quantity(content: str) -> dict[str, Any]:
    """Describe a net content, and the quantity to which its unit price refers."""

    def quantity(value: str, symbol: str) -> dict[str, Any]:
        code = _UNIT_CODES[symbol]
        return {"@type": "QuantitativeValue", "value": value, "unitCode": code}

    amount, name = net_content.parse(content)
    base = {"valueReference": quantity("1", UNITS[name].base)}
    return quantity(f"{amount.normalize():f}", UNITS[name].symbol) | base


def _without_empty(properties: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in properties.items() if value}
