"""Reads the column ``filter_values``, with an entry such as ``Colour:Red`` per line."""

import re

from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.rows.text import one_line
from cartnet.shop.catalogue.details import FILTER_VALUES_BYTES_MAX


def read_filter_values(row: ProductRow, header: Header) -> tuple[str, ...] | None:
    """Return the filter values, or None if the row leaves them unchanged.

    :raises InvalidCell: if they are too long together.
    """
    lines = re.split("[\r\n]", row.text("filter_values"))
    if not header.is_own_export:
        lines = list(map(one_line, lines))
    values = tuple(line for line in lines if line.strip())
    if len("".join(values).encode()) > FILTER_VALUES_BYTES_MAX:
        reason = f"they must be at most {FILTER_VALUES_BYTES_MAX} bytes long together"
        raise InvalidCell("filter_values", f"{reason}: remove some")
    return values if values or header.is_own_export else None
