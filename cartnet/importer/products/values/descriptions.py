"""Reads an item's description, as plain text and as Markdown."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final

from cartnet.importer.fields.cells.html_markdown import to_markdown
from cartnet.importer.fields.cells.html_text import plain_text

if TYPE_CHECKING:
    from cartnet.importer.fields.columns.headers import Header
    from cartnet.importer.fields.product_rows import ProductRow

_STRUCK_OUT: Final = re.compile(r"</(del|s|strike)>", re.IGNORECASE)


def description_fields(row: ProductRow, header: Header) -> dict[str, str]:
    """Return ``description`` and ``description_markdown``, which may be empty."""
    text = row.text("description") or row.text("short")
    markdown = row.text("description_markdown")
    if not text or header.is_own_export:
        return {"description": text, "description_markdown": markdown}
    is_wordpress = header.source == "WooCommerce"
    if is_wordpress:
        text = text.replace("\\n", "\n")
    plain = plain_text(text)
    if not markdown:
        markdown, is_shortened = to_markdown(text, keeps_lines=is_wordpress)
        if is_shortened:
            row.note("Formatted descriptions were shortened")
    if _STRUCK_OUT.search(text):
        row.note("Struck-out text in descriptions was left out")
    if "<img" in text.lower():
        row.note("Pictures within descriptions were left out")
    elif not markdown and plain.count("<") < text.count("<"):
        row.note("HTML in descriptions was converted to text")
    return {"description": plain, "description_markdown": markdown}
