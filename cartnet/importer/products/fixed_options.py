"""Reads the size or colour of a product that comes in only one, for the filters."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import TYPE_CHECKING, Final

from cartnet.base.folded_text import fold
from cartnet.importer.products.completion import derive_id
from cartnet.importer.products.linked_options import is_handle, make_readable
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

_COPY_NUMBER: Final = re.compile(r"-\d{1,2}\Z")
"""Matches the number that Shopify adds to a handle that is taken, as in ``grey-2``."""


def read_fixed_options(
    item: ItemRow, header: Header, taken: Collection[str]
) -> dict[str, str]:
    """Return the sizes and colours among a product's attributes.

    :param taken: the names of the options in which the product's variants differ.
    """
    fixed: dict[str, str] = {}
    # "Size" takes precedence over "Pack size".
    for name, value in sorted(_attributes(item, header), key=lambda a: " " in a[0]):
        kind = _kind_of(name)
        is_free = kind and kind not in map(_kind_of, (*taken, *fixed))
        if is_free and _ONE_VALUE.fullmatch(value):
            fixed[name] = value
    return fixed


def _attributes(item: ItemRow, header: Header) -> Iterable[tuple[str, str]]:
    product = item.parents[0] if item.parents else item.row
    if header.source == "WooCommerce":
        # WooCommerce also filters by the attributes that it hides on a product's page.
        return platform_options(product, header)
    if header.source == "Shopify":
        return _metafields(item, product.titled("standard attribute", header))
    return item.attributes


def _metafields(
    item: ItemRow, cells: Iterable[tuple[str, str]]
) -> Iterator[tuple[str, str]]:
    for title, cell in cells:
        if "color-pattern" in title:
            # An option such as "Style" may be what tells the colours apart.
            colours = [_COPY_NUMBER.sub("", each.strip()) for each in cell.split(";")]
            own = {derive_id(each.value) for each in item.options if colours[1:]}
            cell = next((each for each in colours if each in own), colours[0])
        if is_handle(cell):
            yield title.partition("(")[0].strip(), make_readable(cell)


@lru_cache(maxsize=256)
def _kind_of(name: str) -> str | None:
    """Return "size" or "colour" if an option's name means one of them."""
    match = _KINDS.fullmatch(fold(name[:40]))
    return match and ("size" if match["size"] else "colour")
