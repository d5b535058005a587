"""Reads an item's tax rate and its tax class.

For the manual:

A platform's export may mark a product as untaxed, or give it a tax class.

- Untaxed products from Shopify and WooCommerce get a rate of 0%. Those from other
  platforms get it only if you have not given them a rate or a class.
- WooCommerce's tax classes are kept, and each needs a rate in the settings. Its
  ``reduced-rate`` becomes ``reduced``, unless the shop has a class ``reduced-rate``.
  Other platforms' classes are used only if the shop has a rate for them.
- If the file's class has no rate, a product that already has a class keeps it.
- A cell that is empty, or says ``taxable`` or ``TRUE``, changes nothing.
"""

import re
from decimal import Decimal
from typing import Final

from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.columns.column_names import normalise_title
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.products.completion import ItemRow
from cartnet.importer.rows.text import quoted
from cartnet.shop.api.field_types import Tax, TaxClassOrEmpty, is_valid

_UNTAXED: Final = ("none", "shipping", "no tax")
"""The statuses of untaxed goods. WooCommerce's "shipping" taxes only their delivery."""


def tax_fields(item: ItemRow, context: Context) -> dict[str, str]:
    """Return ``tax`` and ``tax_class``, which are empty if the file does not say."""
    if context.options.ignore_tax:
        return {}
    row = item.row
    # In WooCommerce, a variation always has the tax status of its product.
    product = item.parents[0] if item.parents and row.kind == "variant" else row
    status = product.word("taxable") or row.word("taxable")
    words = [cell.casefold() for cell in row.lists.get("taxes", ()) if cell] or [status]
    is_untaxed = all(each in _UNTAXED or yes_or_no(each) is False for each in words)
    platform, name = context.header.platform, row.word("tax class")
    inherited = "parent" if platform.name == "WooCommerce" else ""
    # Magento 1 always taxes a variant like its product.
    if name == inherited or "variant sku" in row.lists:
        name = product.word("tax class") or name
    is_untaxed |= name in platform.untaxed
    is_class = name not in ("parent", *platform.untaxed, *platform.taxed)
    return {
        "tax": _rate(row, context.header) or ("0" if is_untaxed else ""),
        "tax_class": row.text("tax_class").strip().lower()
        or (_platform_class(row, name) if is_class else ""),
    }


def to_class_name(text: str) -> str | None:
    """Return another program's tax class as a valid name, or None if it has none."""
    if not is_valid(text, TaxClassOrEmpty):
        text = normalise_title(text).replace(" ", "-")
    return text if is_valid(text, TaxClassOrEmpty) else None


def _platform_class(row: ProductRow, text: str) -> str:
    if (name := to_class_name(text)) is not None:
        return name
    row.note(
        f"The tax class {quoted(text)} was left out, because its name is too long or"
        " is not in Latin letters. Correct it to one of the shop's classes",
        is_warning=True,
    )
    return ""


def _rate(row: ProductRow, header: Header) -> str:
    """Return a tax rate as a percentage. Spreadsheets save 19% as 0.19 or 0,19."""
    text = row.text("tax")
    rate = text.replace("%", "").strip()
    if rate and re.fullmatch(r"0[.,][0-9]{1,4}", rate) and "%" not in text:
        rate = format((Decimal(rate.replace(",", ".")) * 100).normalize(), "f")
    if rate and header.is_platform_export and not is_valid(rate, Tax):
        text = f"Tax rates in {header.title_of('tax')} were not understood"
        row.note(f"{text}, so the shop's rate applies", is_warning=True)
        return ""
    return rate
