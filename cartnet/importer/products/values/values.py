"""Converts a row to an item's fields, and validates them."""

from typing import Any, Final

import msgspec

from cartnet.base.limits import (
    CATEGORY_CHARACTERS_MAX,
    ITEM_NAME_CHARACTERS_MAX,
    ITEM_OPTIONS_MAX,
    LABEL_CHARACTERS_MAX,
)
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.cells.html_text import plain_line
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.products.completion import ItemRow
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.products.options import chosen_options, parse_options
from cartnet.importer.products.values.addresses import read_handle
from cartnet.importer.products.values.categories import (
    main_levels,
    read_category,
    read_extra_categories,
    read_first_tag,
)
from cartnet.importer.products.values.descriptions import description_fields
from cartnet.importer.products.values.filter_values import read_filter_values
from cartnet.importer.products.values.offer_details import offer_fields
from cartnet.importer.products.values.packaging import read_gtin, read_net_content
from cartnet.importer.products.values.pictures import picture_fields
from cartnet.importer.products.values.seo import seo_fields
from cartnet.importer.products.values.shipping import (
    read_lead_days,
    read_shipping_class,
    read_weight,
    requires_shipping,
)
from cartnet.importer.products.values.stock import read_stock
from cartnet.importer.products.values.taxes import tax_fields
from cartnet.importer.products.values.visibility import is_hidden
from cartnet.importer.rows.text import SCIENTIFIC_ID, one_line, quoted, shorten
from cartnet.shop.api.arguments import describe_type
from cartnet.shop.api.field_types import is_valid
from cartnet.shop.catalogue.calls import StagedItemArgs
from cartnet.shop.catalogue.commands import StagedItem

_CLEARABLE_FIELDS: Final = frozenset(
    (
        *("description", "category", "picture", "tax", "group", "option", "tax_class"),
        *("title", "brand", "gtin", "net_content", "handle", "description_markdown"),
        *("preorder_date", "shipping_class", "seo_title", "seo_description"),
    )
)
"""The fields that an empty cell clears, in a file that cartnet exported."""

_TEXT_LIMITS: Final = (
    ("name", "Names", ITEM_NAME_CHARACTERS_MAX),
    ("category", "Categories", CATEGORY_CHARACTERS_MAX),
    ("option", "Options", LABEL_CHARACTERS_MAX),
    ("title", "Titles", ITEM_NAME_CHARACTERS_MAX),
    ("brand", "Brands", LABEL_CHARACTERS_MAX),
    ("shipping_class", "Shipping classes", LABEL_CHARACTERS_MAX),
)
_DIGITAL: Final = ("digital", "d")

_TYPES: Final = {
    each.name: each.type for each in msgspec.structs.fields(StagedItemArgs)
}

_ValidItem: Final = msgspec.defstruct(
    "_ValidItem",
    [(name, _TYPES[name], None) for name in StagedItem.__struct_fields__],
)
"""Validates all fields of an item at once, which is much faster than one by one."""


def read_fields(item: ItemRow, context: Context) -> dict[str, Any]:
    """Return an item's fields, except for its prices.

    :raises InvalidCell: if a value is invalid.
    """
    row, header = item.row, context.header
    stock = read_stock(item, context)
    fields: dict[str, Any] = {
        "item": item.id,
        "name": item.name,
        "hidden": is_hidden(item, header),
        "stock": stock.units,
        "track_stock": stock.is_tracked,
        **description_fields(item, context),
        "category": read_category(row, header) or read_first_tag(row, context),
        "extra_categories": read_extra_categories(row, header),
        **picture_fields(item, header),
        **tax_fields(item, context),
        "group": item.group,
        "option": item.label,
        "options": _options(item, header),
        "weight_grams": read_weight(row, context),
        "requires_shipping": requires_shipping(row, context),
        "shipping_class": read_shipping_class(row, header),
        "lead_days": read_lead_days(row, header),
        "title": _line(row.text("title"), header) or item.title or "",
        "brand": _brand(row, header),
        "gtin": read_gtin(row, header),
        "net_content": read_net_content(row, header),
        "handle": read_handle(item, header),
        **offer_fields(row, context),
        **seo_fields(item, context),
    }
    if "filter_values" in row.texts:
        fields["filter_values"] = read_filter_values(row, header)
    if yes_or_no(row.text("gift card")):
        text = "These are gift cards, but cartnet does not issue codes for them"
        row.note(text, is_warning=True)
    if "downloadable" in row.word("kind") or row.word("product type") in _DIGITAL:
        text = (
            "The files of these downloads were left out. cartnet delivers no files, so"
            " you must send them to each buyer"
        )
        row.note(text, is_warning=True)
    for name, plural, limit in () if header.is_own_export else _TEXT_LIMITS:
        if len(fields[name]) > limit:
            # Keep the suffix when shortening a name, because it may be all that
            # distinguishes the item from the next one.
            end = f" {one_line(row.name_suffix)}"
            if not (name == "name" and item.name.endswith(end)) or 2 * len(end) > limit:
                end = ""
            fields[name] = shorten(fields[name], limit - len(end)) + end
            row.note(f"{plural} were shortened to {limit} characters")
    clearable = _CLEARABLE_FIELDS & row.texts.keys() if header.is_own_export else ()
    values = {
        name: value
        for name, value in fields.items()
        if value is not None and (value != "" or name == "item" or name in clearable)
    }
    if item.title is not None:
        # The group itself serves as the heading, so clear any title that the shop has.
        values.setdefault("title", "")
    is_single = header.is_own_export and "group" in row.texts and not item.group
    if values.get("options") and not (item.label or is_single):
        # The shop derives a variant's ``option`` from the named options. An exported
        # product in only one size has none, which keeps the size out of its name.
        values.pop("option", None)
    if not is_valid(values, _ValidItem):
        for name, value in values.items():
            _validate(name, value)
    if SCIENTIFIC_ID.fullmatch(item.id):
        raise InvalidCell(
            "item",
            f"{quoted(item.id)} is a long number that a spreadsheet has shortened:"
            " format the column as Text, and enter the number again",
        )
    return values


def _options(item: ItemRow, header: Header) -> dict[str, str] | None:
    """Return the named options. An empty cell in cartnet's export clears them."""
    if "options" in item.row.texts:
        try:
            options = parse_options(item.row.text("options"))
        except ValueError as error:
            raise InvalidCell("options", str(error)) from None
        return options if options or header.is_own_export else None
    pairs = item.options or chosen_options(item.row, header)
    options = {
        shorten(name, LABEL_CHARACTERS_MAX): shorten(value, LABEL_CHARACTERS_MAX)
        for name, value in pairs
    }
    if not item.label or "" in options or len(options) < len(pairs):
        return None
    if len(options) > ITEM_OPTIONS_MAX:
        item.row.note(
            f"These items have more than {ITEM_OPTIONS_MAX} options (such as size or"
            " colour), so their options were joined into one"
        )
        return None
    return options or None


def _line(text: str, header: Header) -> str:
    return plain_line(text) if text and not header.is_own_export else text


def _brand(row: ProductRow, header: Header) -> str:
    text = row.text("brand")
    # WooCommerce writes brands in the same notation as categories.
    if text and header.source == "WooCommerce":
        return "".join(main_levels(text, header.platform.categories)[-1:])
    return _line(text, header)


def _validate(name: str, value: object) -> None:
    if not is_valid(value, _TYPES[name]):
        expected = describe_type(_TYPES[name])
        shown = " ".join(value) if isinstance(value, tuple) else value
        reason = f"it must be {expected}, not {quoted(shown)}"
        if name == "tax":
            reason += "; to use the shop's rate, ignore this column"
        raise InvalidCell(name, reason)
