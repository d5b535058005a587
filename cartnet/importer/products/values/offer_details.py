"""Reads an item's pre-order date, its text field and its place among the variants."""

from __future__ import annotations

from collections.abc import Callable
from datetime import date
from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.base.limits import LABEL_CHARACTERS_MAX
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.products.edits import is_exported_date
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.products.options import parse_options
from cartnet.importer.products.prices.sale_dates import possible_dates
from cartnet.importer.rows.text import quoted
from cartnet.shop.catalogue.details import TEXT_CHARACTERS_MAX, TextField

if TYPE_CHECKING:
    from cartnet.importer.fields.columns.headers import Header
    from cartnet.importer.fields.product_rows import ProductRow


def offer_fields(row: ProductRow, header: Header) -> dict[str, Any]:
    """Return the fields that a row sets. In cartnet's export, empty cells clear them.

    :raises InvalidCell: if a value is invalid.
    """
    fields = {}
    for name, (parse, expected) in _PARSERS.items():
        text = _date_cell(row) if name == "preorder_date" else row.text(name)
        if text or (header.is_own_export and name in row.texts):
            try:
                fields[name] = parse(text)
            except (ValueError, msgspec.ValidationError):
                reason = f"it must be {expected}, not {quoted(text)}"
                raise InvalidCell(name, reason) from None
    return fields


def _date_cell(row: ProductRow) -> str:
    """Return the date's cell, or the exported date if it has only been reformatted."""
    text = row.text("preorder_date")
    days = map(str, possible_dates(text, date.min)) if text else ()
    return next((d for d in days if is_exported_date(row.text("digest"), d)), text)


def _parse_date(text: str) -> str:
    """Also accept a date that a spreadsheet has reformatted, unless it is ambiguous."""
    (day,) = set(possible_dates(text.strip(), date.min))  # Else ValueError.
    return "" if day == date.min else day.isoformat()


def _parse_text_field(text: str) -> TextField:
    """Parse a cell such as ``label: Name | max_length: 20 | required: yes``."""
    parts = {name.lower(): value for name, value in parse_options(text).items()}
    if parts and not (parts.get("label") and "max_length" in parts):
        raise ValueError("the label or the length is missing")
    required = yes_or_no(parts.get("required", "no"))
    return msgspec.convert({**parts, "required": required}, TextField, strict=False)


_PARSERS: Final[dict[str, tuple[Callable[[str], object], str]]] = {
    "preorder_date": (_parse_date, "a date with the year first, such as 2030-12-31"),
    "text_field": (
        _parse_text_field,
        f"like label: Name | max_length: 20 | required: yes (with a label of at most"
        f" {LABEL_CHARACTERS_MAX} characters, and a length up to"
        f" {TEXT_CHARACTERS_MAX})",
    ),
    "variant_position": (lambda text: int(text or 0), "a whole number"),
}
