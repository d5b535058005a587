"""Reads the size or colour of a product that comes in only one, for the filters."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import TYPE_CHECKING, Final

from cartnet.base.folded_text import fold
from cartnet.importer.products.completion import derive_id
from cartnet.importer.products.linked_options import (
    is_handle,
    make_readable,
    without_copy_number,
)
from cartnet.importer.products.options import platform_options

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Iterator

    from cartnet.importer.fields.columns.headers import Header
    from cartnet.importer.products.completion import ItemRow

_KINDS: Final = re.compile(
    r"(\w+[ -])?\w*?((?P<size>sizes?|grossen?|groesse|tailles?|pointure|tall[ae]s?"
    r"|taglia|tamanho|maat|rozmiar|storlek|размер)|(?P<colour>colou?rs?|farben?"
    r"|couleurs?|color[ei]s?|kleur|kolor|farg|цвет|\Acor))"
)
"""Matches the folded name of a size or a colour, such as "Shoe size" or "Farbe"."""

_ONE_VALUE: Final = re.compile(r"([^,;|\n]|(?<=\d),(?=\d(?![\d,]))){1,40}")
"""Matches a short value that is not a list. The comma in 38,5 is a decimal point."""


def read_fixed_options(
    item: ItemRow, header: Header, taken: Collection[str]
) -> dict[str, str]:
    """Return the sizes and colours among a product's attributes.

    :param taken: the names of the options in which the product's variants differ.
    """
    fixed: dict[str, str] = {}
    missing = {"size", "colour"}.difference(map(_kind_of, taken))
    if not missing:
        return fixed
    attributes = _list_attributes(item, header, needs_colour="colour" in missing)
    # "Size" takes precedence over "Pack size".
    for name, value in sorted(attributes, key=lambda pair: " " in pair[0]):
        kind = _kind_of(name)
        if kind in missing and _ONE_VALUE.fullmatch(value):
            fixed[name] = value
            missing.remove(kind)
    return fixed


def _list_attributes(
    item: ItemRow, header: Header, *, needs_colour: bool
) -> Iterable[tuple[str, str]]:
    """Return the name and value of each attribute of an item's product."""
    product = item.parents[0] if item.parents else item.row
    if header.source == "WooCommerce":
        # WooCommerce also filters by the attributes that it hides on a product's page.
        return platform_options(product, header)
    if header.source == "Shopify":
        cells = product.titled("standard attribute", header)
        return _read_metafields(item, cells, needs_colour=needs_colour)
    return item.attributes


def _read_metafields(
    item: ItemRow, cells: Iterable[tuple[str, str]], *, needs_colour: bool
) -> Iterator[tuple[str, str]]:
    """Yield the name and readable value of each metafield that gives one value."""
    for title, cell in cells:
        if "color-pattern" in title:
            cell = _choose_colour(item, cell) if needs_colour else ""
        if is_handle(cell):
            yield title.partition("(")[0].strip(), make_readable(cell)


def _choose_colour(item: ItemRow, cell: str) -> str:
    """Return the listed colour that an option such as Style names, or the first."""
    colours = [without_copy_number(each.strip()) for each in cell.split(";")]
    if len(colours) == 1:
        return colours[0]
    values = {derive_id(option.value) for option in item.options}
    return next((each for each in colours if each in values), colours[0])


@lru_cache(maxsize=256)
def _kind_of(name: str) -> str | None:
    """Return "size" or "colour" if an option's name means one of them."""
    match = _KINDS.fullmatch(fold(name[:40]))
    return match and ("size" if match["size"] else "colour")
