"""Reads the sizes and colours in which a product's variants do not differ.

A single size or colour becomes an option. Several colours become ``filter_values``.
"""

import html
import re
from collections.abc import Collection, Iterable, Iterator
from functools import lru_cache
from typing import Final

from cartnet.base.folded_text import fold
from cartnet.base.spellings import COLOUR_NAMES, SIZE_NAMES, filter_name
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.product_rows import Note, ProductRow
from cartnet.importer.products.colour_words import has_colour_word
from cartnet.importer.products.completion import ItemRow, derive_id
from cartnet.importer.products.linked_options import (
    is_handle,
    make_readable,
    without_copy_number,
)
from cartnet.importer.products.options import option_value, platform_options
from cartnet.importer.rows.text import quoted
from cartnet.shop.api.field_types import is_valid
from cartnet.shop.catalogue.details import (
    FILTER_VALUES_BYTES_MAX,
    FILTER_VALUES_MAX,
    FilterValues,
)

_KINDS: Final = re.compile(
    rf"(\w+[ -])?\w*?((?P<size>{SIZE_NAMES}|pointure)|(?P<colour>{COLOUR_NAMES}))"
)
"""Matches the folded name of a size or a colour, such as "Shoe size" or "Farbe"."""

_ONE_VALUE: Final = re.compile(r"([^,;|\n]|(?<=\d),(?=\d(?![\d,]))){1,40}")
"""Matches a short value that is not a list. The comma in 38,5 is a decimal point."""

_SEPARATOR: Final = re.compile(r"(?<!\\),|[;|\n]")
_COLOUR_WORDS: Final = 3
"""The most words of a colour in free text. With more, the text is a sentence."""

_to_handle: Final = lru_cache(maxsize=1024)(derive_id)


class FixedOptionReader:
    """Reads the fixed options and the filter values of the rows of one sheet."""

    def __init__(self, header: Header) -> None:
        self._header = header
        self._source = header.source
        # All rows share one note, which quotes the first such handle.
        self._unclear_note: Note | None = None

    def read(
        self, item: ItemRow, taken: Collection[str]
    ) -> tuple[dict[str, str], tuple[str, ...]]:
        """Return the fixed options and filter values among a product's attributes.

        :param taken: the names of the options in which the product's variants differ.
        """
        fixed: dict[str, str] = {}
        missing = {"size", "colour"}.difference(map(_kind_of, taken))
        if not missing:
            return fixed, ()
        product = item.parents[0] if item.parents else item.row
        attributes: Iterable[tuple[str, str]] = item.attributes
        if self._source == "WooCommerce":
            # WooCommerce also filters by the attributes that it hides on a page.
            attributes = platform_options(product, self._header)
        elif self._source == "Shopify":
            attributes = self._read_metafields(
                item, product, needs_colour="colour" in missing
            )
        filter_values: tuple[str, ...] = ()
        # "Size" takes precedence over "Pack size".
        for name, value in sorted(attributes, key=lambda pair: " " in pair[0]):
            kind = _kind_of(name)
            if kind not in missing:
                continue
            if _ONE_VALUE.fullmatch(value):
                fixed[name] = value
                missing.remove(kind)
            elif kind == "colour" and not filter_values:
                colours = self._split_colours(product, value)
                filter_values = _list_filter_values(item, name, colours)
        return fixed, filter_values

    def _read_metafields(
        self, item: ItemRow, product: ProductRow, *, needs_colour: bool
    ) -> Iterator[tuple[str, str]]:
        """Yield the name and readable value of each of Shopify's metafields.

        Several colours are yielded as a list, followed by the one for the option: the
        colour that an option such as Style names, or else the first.
        """
        for title, cell in product.titled("standard attribute", self._header):
            name = title.partition("(")[0].strip()
            if "color-pattern" not in title:
                if is_handle(cell):
                    yield name, make_readable(cell)
            elif needs_colour and (handles := self._read_handles(item, cell)):
                if len(handles) > 1:
                    yield name, ";".join(map(make_readable, handles))
                yield name, make_readable(_chosen_colour(item, handles) or handles[0])

    def _read_handles(self, item: ItemRow, cell: str) -> list[str]:
        """Return the handles of a product's colours, without their copy numbers.

        A handle keeps the name that its colour had at first, so ``jumper-1`` and
        ``jumper-2`` can be any two colours. Such handles are left out.
        """
        handles = []
        for handle in filter(is_handle, map(str.strip, cell.split(";"))):
            stem = without_copy_number(handle)
            if stem == handle or has_colour_word(stem) or _chosen_colour(item, [stem]):
                handles.append(stem)
                continue
            self._unclear_note = self._unclear_note or Note(
                f"Colours such as {quoted(handle)} were left out, because the file has"
                " only Shopify's internal names for them. For filters to find these"
                " items by colour, enter their filter values"
            )
            item.row.notes.append(self._unclear_note)
        return handles

    def _split_colours(self, product: ProductRow, text: str) -> list[str]:
        """Return the colours that a text lists, or none if it is a sentence."""
        if self._source == "WooCommerce":
            # Only the cell itself shows which commas are part of a value.
            cells = product.lists.get("option value", ())
            text = next((cell for cell in cells if option_value(cell) == text), text)
            text = html.unescape(text)
        colours = list(filter(None, map(option_value, _SEPARATOR.split(text))))
        if self._source in ("WooCommerce", "Shopify"):
            return colours
        is_sentence = any(len(each.split()) > _COLOUR_WORDS for each in colours)
        return [] if is_sentence else colours


def _chosen_colour(item: ItemRow, colours: Iterable[str]) -> str | None:
    """Return the colour that one of a variant's options, such as Style, names."""
    if not item.options:
        return None
    values = {_to_handle(option.value) for option in item.options}
    return next((each for each in colours if _to_handle(each) in values), None)


def _list_filter_values(
    item: ItemRow, name: str, colours: list[str]
) -> tuple[str, ...]:
    """Return as many filter values as fit, if the item has several colours at once."""
    entries = {fold(each): f"{filter_name(name)}:{each}" for each in colours}
    if len(entries) <= 1 or _chosen_colour(item, colours):
        return ()
    kept = [each for each in entries.values() if is_valid((each,), FilterValues)]
    del kept[FILTER_VALUES_MAX:]
    while len("".join(kept).encode()) > FILTER_VALUES_BYTES_MAX:
        kept.pop()
    if len(kept) < len(entries):
        item.row.note(
            "These items have more colours than fit into their filter values, so"
            " filters find them only by some"
        )
    return tuple(kept)


def is_size_or_colour(name: str) -> bool:
    return _kind_of(name) is not None


@lru_cache(maxsize=256)
def _kind_of(name: str) -> str | None:
    """Return "size" or "colour" if an option's name means one of them."""
    match = _KINDS.fullmatch(fold(filter_name(name)[:40]))
    return match and ("size" if match["size"] else "colour")
