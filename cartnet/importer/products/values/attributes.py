"""Reads the attributes that make no variants, such as a wine's region or allergens."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.cells.html_text import plain_line, plain_text
from cartnet.importer.products.options import option_value, platform_options

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.importer.fields.columns.headers import Header
    from cartnet.importer.fields.product_rows import ProductRow
    from cartnet.importer.products.completion import ItemRow


def read_attributes(item: ItemRow, header: Header) -> str:
    """Return a line for each attribute that the old shop showed to customers."""
    row = item.parents[0] if item.parents and item.row.kind == "variant" else item.row
    pairs = list(_attributes(row, header))
    if not item.label and "option value" not in row.lists:
        pairs += platform_options(row, header)
    options = {option.name.casefold() for option in item.options}
    return "\n".join(
        f"{name}: {value}" if name else value
        for name, value in pairs
        if value and name.casefold() not in options
    )


def _attributes(row: ProductRow, header: Header) -> Iterator[tuple[str, str]]:
    def filled(role: str) -> Iterator[tuple[str, str]]:
        positions = header.positions.get(role, ())
        cells = zip(positions, row.lists.get(role, ()), strict=False)
        return ((header.titles[at], cell) for at, cell in cells if cell)

    # Columns are paired by their numbers, because some may be missing or ignored.
    def numbered(role: str) -> dict[str, str]:
        return {re.sub(r"\D", "", title): cell for title, cell in filled(role)}

    if header.platform.structure in ("reference", "position") or "choices" in row.lists:
        names, flags = numbered("option name"), numbered("attribute visible")
        for number, cell in (numbered("option value") | numbered("choices")).items():
            if yes_or_no(flags.get(number, "yes")):
                values = map(option_value, plain_line(cell).split(";"))
                yield plain_line(names.get(number, "")), "; ".join(values)
    names = numbered("attribute name")
    for number, cell in numbered("attribute value").items():
        yield plain_line(names.get(number, "")), plain_text(cell)
    for title, cell in filled("titled attribute"):
        name = plain_line(title.split(":", 1)[-1])
        text = re.sub(r",(?!\d)", ", ", cell.replace(header.platform.tag_space, " "))
        yield name.capitalize() if title == name else name, plain_line(text)
    # PrestaShop writes "Name:Value:Position,Name:Value:Position".
    for feature in re.split(r"(?<=\d),(?=[^\d:,][^:,]*:)", row.text("features")):
        name, _, rest = plain_line(feature).partition(":")
        yield name, re.sub(r"(:\d+){1,2}\Z", "", rest)
