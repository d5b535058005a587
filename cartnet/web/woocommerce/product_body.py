"""Presents items, groups and categories as WooCommerce's products and categories."""

import re
from decimal import Decimal
from html import escape
from typing import Any, Final
from zlib import crc32

from cartnet.base.categories import category_levels
from cartnet.base.currencies import format_amount
from cartnet.shop.catalogue.details import ScheduledSale
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.pages import markdown
from cartnet.shop.product_ids.calls import Product
from cartnet.shop.product_ids.prices import regular_and_sale
from cartnet.shop.product_ids.tables import ProductIdRow
from cartnet.web.pages.urls import item_url, picture_url
from cartnet.web.woocommerce.wire import Site, dates, links

SALE_DATES: Final = tuple(
    f"date_on_sale_{end}{zone}" for end in ("from", "to") for zone in ("", "_gmt")
)

CONSTANTS: Final[dict[str, object]] = {
    "low_stock_amount": None,
    **dict.fromkeys(("downloadable", "backorders_allowed", "backordered"), False),
    **dict.fromkeys(("featured", "sold_individually", "reviews_allowed"), False),
    **dict.fromkeys(("download_limit", "download_expiry"), -1),
    **dict.fromkeys(("menu_order", "total_sales", "rating_count"), 0),
    **dict.fromkeys(("short_description", "external_url", "button_text"), ""),
    **dict.fromkeys(("purchase_note", "post_password"), ""),
    **dict.fromkeys(("downloads", "upsell_ids", "cross_sell_ids", "related_ids"), ()),
    **dict.fromkeys(("brands", "tags", "default_attributes", "grouped_products"), ()),
    "meta_data": (),
    "catalog_visibility": "visible",
    "tax_status": "taxable",
    "backorders": "no",
    "average_rating": "0.00",
    "dimensions": {"length": "", "width": "", "height": ""},
}
"""The fields that cartnet lacks, with WooCommerce's defaults."""


def product_body(row: ProductIdRow, product: Product, site: Site) -> dict[str, Any]:
    """Return a simple product, a variable product or a variation.

    A variation also has a product's fields, because ``products?sku=`` finds it.
    """
    item, decimals = product.item, site.currency.decimals
    regular, sale = regular_and_sale(item)
    period = item.scheduled_sale
    if not period or period.price >= item.price or row.kind == "group":
        period = ScheduledSale()
    shipping_class = item.shipping_class or ""
    name = item.name if row.parent_id else item.title or item.group or item.name
    images = [
        {"id": 0, "src": picture_url(picture, site.url), "name": "", "alt": ""}
        for picture in item.pictures or filter(None, [item.picture])
    ]
    collection = f"products/{row.parent_id}/variations" if row.parent_id else "products"
    is_awaited = item.preorder_date and not product.has_variant_in_stock
    available = "onbackorder" if is_awaited else "instock"
    body = {
        "id": row.id,
        "name": name,
        "slug": item.handle or to_slug(name),
        "permalink": site.url + item_url(item.id),
        **dates("date_created", row.created_at, site),
        **dates("date_modified", row.modified_at, site),
        "type": "variation" if row.parent_id else "simple",
        "status": "private" if item.hidden else "publish",
        "description": _description(item),
        "sku": item.id,
        "global_unique_id": item.gtin or "",
        "price": format_amount(product.price, decimals),
        "price_html": site.currency.format(product.price),
        "regular_price": format_amount(regular, decimals),
        "sale_price": "" if sale is None else format_amount(sale, decimals),
        **dates("date_on_sale_from", period.starts_at, site),
        **dates("date_on_sale_to", period.ends_at and period.ends_at - 1, site),
        "on_sale": product.price < regular,
        "purchasable": not (item.hidden or item.available_from),
        "virtual": not item.requires_shipping,
        "shipping_required": item.requires_shipping,
        "shipping_taxable": item.requires_shipping,
        "shipping_class": to_slug(shipping_class) or shipping_class,
        "shipping_class_id": shipping_class_id(shipping_class) if shipping_class else 0,
        "tax_class": item.tax_class or "",
        "manage_stock": item.track_stock,
        "stock_quantity": item.stock if item.track_stock else None,
        "stock_status": available if item.stock else "outofstock",
        "weight": str(Decimal(item.weight_grams) / 1000) if item.weight_grams else "",
        "parent_id": row.parent_id,
        "categories": [_category(*each) for each in product.categories.items()],
        "images": images,
        "attributes": _attributes(row, product),
        "variations": product.variations,
        "has_options": row.kind == "group",
        **CONSTANTS,
        **links(site, collection, row.id),
    }
    if row.parent_id:
        body["image"] = images[0] if images else None
    if row.kind == "group":
        body.update(type="variable", manage_stock=False, stock_quantity=None, weight="")
        body.update(sku="", global_unique_id="", regular_price="", sale_price="")
    return body


def category_body(row: ProductIdRow, site: Site) -> dict[str, Any]:
    return {
        **_category(row.name, row.id),
        "parent": row.parent_id,
        "description": "",
        "display": "default",
        "image": None,
        "menu_order": 0,
        "count": row.product_count,
        **links(site, "products/categories", row.id),
    }


def _attributes(row: ProductIdRow, product: Product) -> list[dict[str, Any]]:
    found: dict[str, dict[str, Any]] = {}
    for name, value in product.options:
        entry = found.setdefault(name, {"id": 0, "name": name, "slug": to_slug(name)})
        if row.kind == "item":
            entry["option"] = value
        else:
            entry.update(position=len(found) - 1, visible=True, variation=True)
            entry.setdefault("options", []).append(value)
    return list(found.values())


def _description(item: DescribedItem) -> str:
    if item.description_markdown:
        return markdown.render(item.description_markdown)
    text = escape(item.description or "", quote=False).replace("\n", "<br />\n")
    return text and f"<p>{text}</p>\n"


def _category(path: str, number: int) -> dict[str, Any]:
    return {"id": number, "name": category_levels(path)[-1], "slug": to_slug(path)}


def shipping_class_id(name: str) -> int:
    """Return a positive 31-bit number that depends only on a shipping class's name."""
    return crc32(name.encode()) % (2**31 - 1) + 1


def to_slug(name: str) -> str:
    """Return a name's words in lower case, joined by hyphens, or "" if it has none."""
    return "-".join(re.findall(r"\w+", name.lower()))
