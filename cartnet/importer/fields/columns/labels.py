"""Recognises columns that are titled like the operator's forms, or hold old addresses.

Other programs use the same titles for other things. Such a column is therefore
*optional*: it never displaces another column, and an invalid cell is only a warning.

For the manual:

Every label of the product form also works as a title, such as ``Pre-order date``,
``In stock``, ``Compare-at price`` or ``Tax class``. Other programs use the same titles
for other things, so the import is careful with these columns:

- The column is ignored if another one sets the same field.
- An invalid cell, or a tax class without a rate, is left out with a warning. The rest
  of its row is imported.
- ``In stock`` is read only as a quantity. Words are left out, and so is a column that
  has nothing but 0 and 1, unless you choose it as the stock.
- ``Personal text or choice`` holds the field's label. ``Choices`` (separated by
  semicolons), ``Maximum length`` (by default 500) and ``Customers must fill it in``
  count only beside that column.
- To another platform's export, you can add only the pre-order date, the personal text
  and ``Variant position`` in this way.

A column such as ``URL``, ``Product URL``, ``Link`` or ``Slug`` gives the product's
address in your old shop, for a redirect. It never replaces an item's handle, because a
supplier's list may have links too.
"""

import re
from collections.abc import Mapping
from typing import Final

from cartnet.importer.fields.columns.column_names import FIELD_OF
from cartnet.importer.fields.columns.known_platforms import CARTNET, PRICE_LIST
from cartnet.importer.fields.columns.platforms import Platform

NAME_LABEL: Final = "name in carts and orders"

_TITLES_IN_ANY_FILE: Final = {
    "preorder_date": "pre ?order date",
    "text label": "personal text( or choice)?|text field|label of the (text )?field",
    "text choices": "choices",
    "text length": "maximum length",
    "text required": "customers must fill it in",
    "variant_position": "variant position",
    "address": r"((product|item|page|old|canonical|seo|friendly|website|produkt|artikel"
    r"|\w\w(?= url)) ?)*(url|(perma|deep)?link|slug)"
    "( (key|path|rewrit(e|ten)|reecrite|du produit))?"
    "|old address|handle in the old shop",
}
"""A regular expression for the normalised titles of each role."""

_TITLES_IN_LISTS: Final = {
    "name": NAME_LABEL,
    "stock": "in stock|left to order|expected units",
    "track_stock": "track stock",
    "compare_at_price": "compare at price",
    "tax": "tax rate",
    "tax_class": "tax class",
    "weight_grams": "weight( in)? grams",
    "requires_shipping": "needs shipping",
    "shipping_class": "shipping class(es)?",
    "lead_days": "extra working days|lead days",
    "available_from": "available from",
    "filter_values": "filter values",
    "seo_title": "seo title",
    "seo_description": "seo description",
    "gtin": "gtin or ean",
    "more_pictures": "(more )?pictures",
    "extra_categories": "more categories",
    "options": "named options",
    "description_markdown": "description in markdown",
    "is markdown": "format with markdown",
}
"""Further title patterns by role, which do not apply to other platforms' exports."""


def find_optional_columns(
    unknown: Mapping[int, str],
    titles: list[str],
    positions: Mapping[str, list[int]],
    platform: Platform,
) -> dict[str, list[int]]:
    """Return the roles that unrecognised columns can fill, each with its first column.

    :param unknown: the normalised title of each unrecognised column.
    :param positions: the columns of the roles that are already filled.
    """
    is_list = platform is PRICE_LIST or platform is CARTNET
    found: dict[str, list[int]] = {}
    patterns = _TITLES_IN_ANY_FILE | (_TITLES_IN_LISTS if is_list else {})
    for role, pattern in patterns.items():
        if role in positions or (role != "address" and FIELD_OF[role] in positions):
            continue
        for at, name in unknown.items():
            # WooCommerce's "In stock?" has 1 for yes, which is not a quantity.
            is_question = role == "stock" and titles[at].endswith("?")
            if re.fullmatch(pattern, name) and not is_question:
                found.setdefault(role, [at])
    if "text label" not in found:
        for role in ("text choices", "text length", "text required"):
            found.pop(role, None)
    return found
