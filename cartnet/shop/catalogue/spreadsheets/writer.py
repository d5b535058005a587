"""The catalogue as a CSV file, which comes in again without loss."""

from __future__ import annotations

import csv
import io
from collections.abc import Iterable
from typing import Final

from cartnet.shop.catalogue.spreadsheets.column_names import FIELDS
from cartnet.shop.catalogue.spreadsheets.text import kept
from cartnet.shop.machines.results import DescribedItem
from cartnet.shop.pricing.currencies import written

SEPARATORS: Final = (",", ";", "\t")
DECIMALS: Final = (".", ",")

_BYTE_ORDER_MARK: Final = "\ufeff"
"""Spreadsheets know UTF-8 by it."""


def rows_of(
    items: Iterable[DescribedItem],
    decimals: int,
    separator: str = ",",
    decimal: str = ".",
) -> bytes:
    """Return a row for each item, below the names of the columns."""
    text = io.StringIO()
    text.write(_BYTE_ORDER_MARK)
    # Quoted, a blank in front of a name stays.
    writer = csv.writer(
        text, delimiter=separator, lineterminator="\r\n", quoting=csv.QUOTE_ALL
    )
    writer.writerow(FIELDS)
    for item in items:
        writer.writerow([_cell(item, name, decimals, decimal) for name in FIELDS])
    return text.getvalue().encode()


def _cell(item: DescribedItem, name: str, decimals: int, decimal: str) -> str:
    if name == "price":
        return written(item.price, decimals, decimal)
    if name == "stock":
        return str(item.stock)
    if name == "hidden":
        return "yes" if item.hidden else "no"
    return kept(getattr(item, name) or "")
