"""Reads an item's title and description for search engines.

For the manual:

The import reads Shopify's ``SEO Title`` and ``SEO Description``, and the columns of
Yoast and Rank Math in WooCommerce's export. If both plugins have a text, Yoast's is
used. Variants get their product's texts. A title that only repeats the product's
heading is not stored, and an overlong text is shortened.

The plugins' placeholders, such as ``%%title%%`` or ``%title%``, are replaced once,
during the import:

- ``title`` becomes the product's heading, and ``wc_brand`` its brand.
- ``wc_shortdesc`` and ``excerpt_only`` become the short description. So does
  ``excerpt``, or else the start of the long one.
- ``category``, ``primary_category``, ``primary_taxonomy_terms`` and ``ct_product_cat``
  become the last level of the main category.
- ``sep`` becomes a dash, and ``page`` is removed.
- ``sitename`` is removed with its separator, because the shop adds its own name.

A text with any other placeholder, or with ``sitename`` within a sentence, is left out.
So is a text in which an empty placeholder would leave a gap, as in ``Pipe by .``
The preview counts those products, and names the first few.
"""

import re
from functools import lru_cache, partial
from typing import Final

from cartnet.base.excerpts import shorten_at_word
from cartnet.importer.fields.cells.html_text import plain_line, plain_text
from cartnet.importer.fields.cells.shortcodes import without_shortcodes
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.context import Context
from cartnet.importer.products.completion import ItemRow
from cartnet.importer.products.values.categories import main_levels
from cartnet.importer.products.values.seo_templates import (
    EmptyPlaceholder,
    UnknownPlaceholder,
    resolve_template,
)
from cartnet.importer.rows.text import one_line
from cartnet.shop.catalogue.details import (
    SEO_DESCRIPTION_CHARACTERS_MAX,
    SEO_TITLE_CHARACTERS_MAX,
)

_TEXTS: Final = (
    ("seo_title", "SEO titles", SEO_TITLE_CHARACTERS_MAX),
    ("seo_description", "SEO descriptions", SEO_DESCRIPTION_CHARACTERS_MAX),
)
_CHARACTERS_READ: Final = 2_000
_EXCERPT_CHARACTERS: Final = 160
_PLUGIN: Final = re.compile("wpseo|rank.?math", re.IGNORECASE)

_NAMED_PLACEHOLDER: Final = re.compile(
    r"sitename|sitedesc|focuskw|keywords|seo_title|wc_price|wc_sku|current(year|month)"
)
"""Matches the unsupported placeholders that the report names.

Each name gets its own notice, so a file must not be able to add any number of them.
"""


def seo_fields(item: ItemRow, context: Context) -> dict[str, str]:
    """Return the texts for which a row has columns. They may be empty."""
    row, header = item.row, context.header
    fields: dict[str, str] = {}
    for name, plural, limit in _TEXTS:
        if (text := row.texts.get(name)) is None:
            continue
        if text and not header.is_own_export:
            text = _read_text(name, plural, item, header)
            if name == "seo_title" and text == _heading(item):
                text = ""
            elif len(text) > limit:
                text = shorten_at_word(text, limit)
                row.note(f"{plural} were shortened to {limit} characters")
        fields[name] = text
    return fields


def _read_text(name: str, plural: str, item: ItemRow, header: Header) -> str:
    """Return a cell as one plain line, with its placeholders replaced."""
    cell = item.row.text(name)
    is_wordpress = header.source == "WooCommerce"
    text = _to_line(cell, is_wordpress)
    if "%" not in text or not (is_wordpress or _PLUGIN.search(header.title_of(name))):
        return text
    try:
        return resolve_template(text, partial(_placeholder_value, item, header))
    except EmptyPlaceholder:
        item.row.note(
            f"These {plural} were left out, because a placeholder in them is empty for"
            " this product. You can write them in the product form"
        )
        return ""
    except UnknownPlaceholder as error:
        is_named = _NAMED_PLACEHOLDER.fullmatch(error.name)
        which = f'the placeholder "{error.name}"' if is_named else "a placeholder"
        item.row.note(
            f"These {plural} were left out, because they have {which} that cartnet"
            " cannot fill in. You can write them in the product form"
        )
        return ""


@lru_cache(maxsize=8)  # A product's variants repeat its cells.
def _to_line(cell: str, is_wordpress: bool) -> str:
    text = cell.replace("\\n", " ") if is_wordpress else cell
    return plain_line(text)[:_CHARACTERS_READ].rstrip()


@lru_cache(maxsize=8)
def _summarise(description: str) -> str:
    text = without_shortcodes(description.replace("\\n", "\n"))
    return one_line(plain_text(text))[:_CHARACTERS_READ]


def _heading(item: ItemRow) -> str:
    return item.row.text("title") or item.title or item.group or item.name


def _placeholder_value(item: ItemRow, header: Header, name: str) -> str | None:
    product = item.parents[0] if item.parents else item.row
    match name:
        case "title":
            return _heading(item)
        case "page":
            return ""
        case "wc_shortdesc" | "excerpt_only":
            return _summarise(product.text("short"))
        case "excerpt":
            return _summarise(product.text("short")) or shorten_at_word(
                _summarise(product.text("description")), _EXCERPT_CHARACTERS
            )
        case "wc_brand":
            return _last_level(product.text("brand"), header)
        case (
            "category"
            | "primary_category"
            | "primary_taxonomy_terms"
            | "ct_product_cat"
        ):
            return _last_level(product.text("category"), header)
    return None


def _last_level(cell: str, header: Header) -> str:
    return "".join(main_levels(cell, header.platform.categories)[-1:])
