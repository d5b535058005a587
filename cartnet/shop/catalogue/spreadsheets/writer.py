"""Exports the catalogue as a CSV file that can be imported again without loss."""

from __future__ import annotations

import csv
import io
from collections.abc import Sequence
from typing import Final

from cartnet.base.currencies import format_amount
from cartnet.shop.catalogue.commands import ITEM_SHIPPING_AND_TAX_FIELDS
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.catalogue.spreadsheets.column_names import FIELDS
from cartnet.shop.catalogue.spreadsheets.text import escape_cell

SEPARATORS: Final = (",", ";", "\t")
DECIMALS: Final = (".", ",")

_BYTE_ORDER_MARK: Final = "\ufeff"
"""Spreadsheet programs need a byte order mark to recognise UTF-8."""


def export_csv(
    items: Sequence[DescribedItem],
    decimals: int,
    separator: str = ",",
    decimal: str = ".",
) -> bytes:
    """Return a CSV file with a header row and one row for each item.

    The shipping and tax fields get columns only if some item uses one of them.
    """
    names = list(FIELDS)
    if not any(map(_has_shipping_or_tax_fields, items)):
        names = [name for name in names if name not in ITEM_SHIPPING_AND_TAX_FIELDS]
    text = io.StringIO()
    text.write(_BYTE_ORDER_MARK)
    # Quoting every cell preserves leading spaces.
    writer = csv.writer(
        text, delimiter=separator, lineterminator="\r\n", quoting=csv.QUOTE_ALL
    )
    writer.writerow(names)
    for item in items:
        writer.writerow([_cell(item, name, decimals, decimal) for name in names])
    return text.getvalue().encode()


def _has_shipping_or_tax_fields(item: DescribedItem) -> bool:
    return bool(item.tax_class or item.weight_grams or not item.requires_shipping)


def _cell(item: DescribedItem, name: str, decimals: int, decimal: str) -> str:
    if name == "price":
        return format_amount(item.price, decimals, decimal)
    value = getattr(item, name)
    if isinstance(value, bool):
        return "yes" if value else "no"
    return str(value) if isinstance(value, int) else escape_cell(value or "")
