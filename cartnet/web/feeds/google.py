"""Formats items for Google Merchant Center, as RSS 2.0.

The specification is at https://support.google.com/merchants/answer/7052112.

For the manual:

The feed for Google Merchant Center is RSS 2.0, with these attributes for each item. If
the feed cannot be built, its download fails, so Google never receives a partial list.

:attribute id: The SKU, shortened if it has over 50 characters. The pages' JSON-LD has
    the same ids, but its ``sku`` replaces spaces with ``_``. Google can then match a
    variant only by its barcode, so the feed's report lists those that have none.
:attribute title, description, link: The item's full name, description and page. An item
    without a description is described by its name.
:attribute image_link, additional_image_link: The first picture, and up to ten more.
    AVIF, HEIC and SVG pictures are left out.
:attribute availability, availability_date: ``in_stock``, ``out_of_stock``, or
    ``preorder`` with its date for a pre-order with stock. Google asks for a date up to
    a year ahead, so the feed's report lists past and later ones. While the shop is
    closed, every item is ``out_of_stock``, here and in the pages' JSON-LD. So is an
    item before its ``available_from``, because ``preorder`` would invite orders.
:attribute price: The price, or the struck-through price of a reduced item.
:attribute sale_price, sale_price_effective_date: The reduced price and its period, for
    the present reduction or else the next sale.
:attribute expiration_date: The end of a sale, if Google would advertise too low a price
    after it.
:attribute unit_pricing_measure, unit_pricing_base_measure: The net content, and the
    unit to which the unit price refers.
:attribute product_type, brand, shipping_weight: The main category, the brand and the
    weight.
:attribute shipping_label: The shipping class, for your rates in Merchant Center. An
    item that no delivery accepts because of its class is left out of the feed.
:attribute min_handling_time, max_handling_time: The item's ``lead_days``.
:attribute gtin, identifier_exists: The barcode, unless it is invalid. An item without a
    barcode has ``identifier_exists=no``.
:attribute item_group_id, item_group_title: The product to which a variant belongs.
:attribute variant_option, name, value: Each of a variant's options, with its name and
    value.
:attribute color, size, material, pattern: The options for which Google has attributes
    of its own.
"""

import re
from collections.abc import Iterable, Iterator
from datetime import UTC, date, datetime
from html import escape
from typing import Final, Literal
from urllib.parse import quote
from zoneinfo import ZoneInfo

from cartnet.base.categories import category_levels
from cartnet.base.currencies import format_amount
from cartnet.shop.catalogue import net_content
from cartnet.shop.pricing.shipping_rules import fits_classes
from cartnet.shop.settings.model import Settings
from cartnet.web.pages.catalogue import DisplayItem
from cartnet.web.pages.identifiers import public_gtin, to_id, to_sku
from cartnet.web.pages.structured_data import variant_properties
from cartnet.web.pages.urls import item_url, picture_url

type Reason = Literal[
    "no_picture",
    "picture_format",
    "no_price",
    "same_id",
    "bad_gtin",
    "no_gtin",
    "no_brand",
    "spaced_sku",
    "price_after_sale",
    "preorder_date",
    "pickup_only",
]

DECLARATION: Final = b'<?xml version="1.0" encoding="UTF-8"?>\n'
FOOTER: Final = b"</channel></rss>\n"

_OPTION_LENGTH: Final = 250
_EXTRA_PICTURES: Final = 10
_LENGTHS: Final = {
    "title": 150,
    "g:item_group_title": 150,
    "description": 5000,
    "g:brand": 70,
}
_OPEN_SALE_SECONDS: Final = 365 * 24 * 3600
_EXPIRY_SECONDS: Final = 365 * 24 * 3600  # Google refuses an item that expires later.
_PREORDER_DAYS: Final = 365  # Google refuses a later availability date.
_LAST_TIME: Final = int(datetime(9999, 12, 31, 23, 59, tzinfo=UTC).timestamp())
_LONG_COLOUR: Final = re.compile("([^/]{40})[^/]+")  # Slashes separate colours.

# Google's name for each unit, and the unit to which the unit price refers.
_UNITS: Final = {
    "g": ("g", "kg"),
    "ml": ("ml", "l"),
    "m2": ("sqm", "sqm"),
    "m3": ("cbm", "cbm"),
    "pcs": ("ct", "ct"),
}
_THOUSANDTHS: Final = {"kg": "g", "l": "ml"}

_REFUSED_PICTURE: Final = re.compile(r"[^?#]*\.(avif|heic|svg)($|[?#])", re.IGNORECASE)
_NOT_XML: Final = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]")


def format_header(shop: Settings, url: str) -> bytes:
    """Return the part of the feed between the XML declaration and the first entry."""
    name = shop.name or url
    channel = _elements([("title", name), ("link", url), ("description", name)])
    rss = '<rss version="2.0" xmlns:g="http://base.google.com/ns/1.0">'
    return f"{rss}<channel>{channel}\n".encode()


def format_entry(item: DisplayItem, shop: Settings, url: str) -> bytes:
    """Describe an item as its page does, because Google compares the two."""

    def money(amount: int) -> str:
        return f"{format_amount(amount, shop.decimals)} {shop.currency}"

    pictures = [
        quote(picture_url(each, url), safe="%/:?#[]@!$&'()*+;=")
        for each in _accepted_pictures(item)
    ]
    gtin, properties = public_gtin(item), variant_properties(item)
    properties["color"] = _LONG_COLOUR.sub(r"\1", properties.get("color", ""))
    sale_price, sale_dates = _sale(item)
    values = [
        ("g:id", to_id(item.id)),
        ("title", item.full_name),
        ("description", item.description or item.full_name),
        ("link", url + item_url(item.id)),
        ("g:image_link", pictures.pop(0) if pictures else None),
        *(("g:additional_image_link", each) for each in pictures[:_EXTRA_PICTURES]),
        *_availability(item, shop),
        ("g:price", money(item.former_price or item.price)),
        ("g:sale_price", None if sale_price is None else money(sale_price)),
        ("g:sale_price_effective_date", sale_dates),
        ("g:expiration_date", _expiration_date(item)),
        *_unit_pricing(item),
        ("g:product_type", " > ".join(category_levels(item.category or ""))),
        ("g:brand", item.brand),
        ("g:gtin", gtin),
        ("g:identifier_exists", None if _has_identifier(item) else "no"),
        ("g:item_group_id", item.group and to_id(item.group)),
        ("g:item_group_title", item.group and item.heading),
        *((f"g:{name}", value) for name, value in properties.items()),
        ("g:shipping_weight", f"{item.weight_grams} g" if item.weight_grams else None),
        *_shipping(item),
    ]
    return f"<item>{_elements(values)}{_variant_options(item)}</item>\n".encode()


def is_pickup_only(item: DisplayItem, shop: Settings) -> bool:
    """Return whether the shop delivers, but its rules for classes exclude an item."""
    deliveries = [method for method in shop.shipping_methods if not method.pickup]
    if not (deliveries and item.requires_shipping):
        return False
    return not any(fits_classes(method, [(item, 1)]) for method in deliveries)


def find_problems(item: DisplayItem, today: date) -> Iterator[Reason]:
    """Yield the reasons for Google to refuse an item, or to show it less often."""
    if not _accepted_pictures(item):
        yield "picture_format" if item.gallery else "no_picture"
    if not item.price:
        yield "no_price"
    if item.gtin and not public_gtin(item):
        yield "bad_gtin"
    if not item.brand:
        yield "no_brand"
    elif not item.gtin:
        yield "no_gtin"
    if item.group and to_sku(item.id) != to_id(item.id) and not public_gtin(item):
        yield "spaced_sku"
    if _shortfall_after_sale(item):
        yield "price_after_sale"
    if item.stock and item.preorder_date:
        days_left = (date.fromisoformat(item.preorder_date) - today).days
        if not 0 <= days_left <= _PREORDER_DAYS:
            yield "preorder_date"


def _availability(item: DisplayItem, shop: Settings) -> Iterator[tuple[str, str]]:
    """Yield the availability. A pre-order needs its date, even one that has passed."""
    if shop.closed or item.available_from:
        yield "g:availability", "out_of_stock"
    elif item.stock and item.preorder_date:
        noon = datetime.fromisoformat(item.preorder_date).replace(
            hour=12, tzinfo=ZoneInfo(shop.timezone)
        )
        yield "g:availability", "preorder"
        yield "g:availability_date", f"{noon:%Y-%m-%dT%H:%M%z}"
    else:
        yield "g:availability", "in_stock" if item.stock else "out_of_stock"


def _shipping(item: DisplayItem) -> Iterator[tuple[str, str | None]]:
    """Yield the class and the lead time. Rates would override those set at Google."""
    if item.requires_shipping:
        days = str(item.lead_days or "")
        yield "g:shipping_label", item.shipping_class
        yield "g:min_handling_time", days
        yield "g:max_handling_time", days


def _shortfall_after_sale(item: DisplayItem) -> int:
    """Return the price after the running sale minus ``g:price``. It may be negative."""
    period = item.sale_period
    if item.regular_price is None or period is None or period.ends_at is None:
        return 0
    return item.regular_price - (item.former_price or item.price)


def _expiration_date(item: DisplayItem) -> str | None:
    """Return the end of a sale after which Google would advertise too low a price."""
    period = item.sale_period
    if period is None or period.ends_at is None or _shortfall_after_sale(item) <= 0:
        return None
    is_accepted = period.ends_at - period.starts_at <= _EXPIRY_SECONDS
    return _format_time(period.ends_at) if is_accepted else None


def _has_identifier(item: DisplayItem) -> bool:
    """Return whether an item has a manufacturer's barcode, even a mistyped one.

    A brand alone would count only with a manufacturer's part number, which items lack.
    """
    return bool(public_gtin(item) or (item.brand and item.gtin and not item.valid_gtin))


def _sale(item: DisplayItem) -> tuple[int | None, str | None]:
    """Return the sale price and its dates: the present or else the next ones."""
    period = item.sale_period
    if item.former_price:
        if period is None or period.price != item.price or period.ends_at is None:
            return item.price, None
        return item.price, _format_dates(period.starts_at, period.ends_at)
    if period is None or not 0 < period.price < item.price:
        return None, None
    # Google will strike through today's price, so the page must not state a lower one.
    if period.prior_price is not None and period.prior_price < item.price:
        return None, None
    ends_at = period.ends_at or period.starts_at + _OPEN_SALE_SECONDS
    dates = _format_dates(period.starts_at + 59, ends_at)  # Never announce it early.
    return (period.price, dates) if dates else (None, None)


def _format_dates(starts_at: int, ends_at: int) -> str | None:
    """Format a period in whole minutes, rounded down. Return None if none is left."""
    start, end = _format_time(starts_at), _format_time(ends_at)
    return f"{start}/{end}" if start < end else None


def _format_time(time: int) -> str:
    return f"{datetime.fromtimestamp(min(time, _LAST_TIME), UTC):%Y-%m-%dT%H:%MZ}"


def _variant_options(item: DisplayItem) -> str:
    """Format all options, including those for which Google has no attribute."""
    if not item.group:
        return ""
    options = item.options or {"Variant": (item.option or item.name)[:_OPTION_LENGTH]}
    pairs = (_elements([("g:name", n), ("g:value", v)]) for n, v in options.items())
    return "".join(f"<g:variant_option>{pair}</g:variant_option>" for pair in pairs)


def _accepted_pictures(item: DisplayItem) -> list[str]:
    return [each for each in item.gallery if not _REFUSED_PICTURE.match(each)]


def _unit_pricing(item: DisplayItem) -> Iterator[tuple[str, str]]:
    if item.net_content is None:
        return
    amount, name = net_content.parse(item.net_content)
    if amount % 1 and name in _THOUSANDTHS:  # A whole number is never rounded.
        amount, name = amount * 1000, _THOUSANDTHS[name]
    unit, base = _UNITS.get(name, (name, name))
    yield "g:unit_pricing_measure", f"{amount.normalize():f}{unit}"
    yield "g:unit_pricing_base_measure", f"1{base}"


def _elements(values: Iterable[tuple[str, str | None]]) -> str:
    elements = [
        f"<{name}>{escape(value[: _LENGTHS.get(name)], quote=False)}</{name}>"
        for name, value in values
        if value
    ]
    return _NOT_XML.sub("", "".join(elements))
