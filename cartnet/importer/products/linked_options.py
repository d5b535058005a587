"""Turns Shopify's internal names of values, such as ``navy-blue``, into labels.

If an option is linked to a metafield, the export has the handles of its values, and
not the texts that customers saw. Wix has a similar habit: it can put a colour's name in
CSS before a value, as in ``black:Ebony``.
"""

import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Final

from cartnet.importer.fields.cells.html_text import plain_line
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.product_rows import ProductRow

_HANDLE: Final = re.compile(r"[^\W_]+(-[^\W_]+)*")
_CSS_COLOUR: Final = re.compile(r"\A[a-z]+:(?=[^\W\d][^:]*\Z)")
_COPY_NUMBER: Final = re.compile(r"-\d{1,2}\Z")
"""Matches the number that Shopify adds to a handle that is taken, as in ``grey-2``."""

_LETTER_SIZE: Final = re.compile(r"\d?x{0,5}[sl]|m|uk|us|eu|\d[ty]|\d\d[a-h]{1,3}")
_HALF_SIZE: Final = re.compile(r"\b([5-9]|\d\d)-5\b")
"""Matches the handle of a size such as 38.5. As a range, it would run backwards."""

_LETTER_SIZES: Final = re.compile(r"(\d?X*[SL]|M)( (\d?X*[SL]|M))+")
_EXTRA: Final = re.compile(r"(x+)-(small|large)")
_WORD_BREAK: Final = re.compile(r"(?<!\d)-|-(?!\d)")


def find_linked_names(
    product: ProductRow, options: Mapping[str, str], header: Header
) -> list[str]:
    """Return the names of those of a variant's options that must be made readable.

    :param product: the first row of the variant's product.
    """
    if header.source == "Wix":
        return [name for name, value in options.items() if _CSS_COLOUR.match(value)]
    if not any(product.lists.get("option link", ())):
        return []
    names = product.numbered("option name", header)
    numbers = product.numbered("option link", header)
    linked = {plain_line(names.get(number, "")) for number in numbers}
    return [
        name
        for name, value in options.items()
        if name in linked and value != make_readable(value)
    ]


def find_copy_names(
    product: ProductRow, options: Mapping[str, str], header: Header
) -> list[str]:
    """Return the names of the options whose colour has a needless copy number.

    The number is needed if the product has both ``black`` and ``black-1``.
    """
    numbered = [name for name, value in options.items() if _COPY_NUMBER.search(value)]
    if not numbered:
        return []
    cells = product.titled("standard attribute", header)
    listed = next((cell for title, cell in cells if "color-pattern" in title), "")
    handles = [each.strip() for each in listed.split(";")]
    colours = list(map(without_copy_number, handles))
    return [
        name
        for name in numbered
        if options[name] in handles
        and colours.count(without_copy_number(options[name])) == 1
    ]


def without_copy_number(handle: str) -> str:
    return _COPY_NUMBER.sub("", handle)


def without_css_colour(text: str) -> str:
    return _CSS_COLOUR.sub("", text)


def is_handle(text: str) -> bool:
    """Return whether a text has the form of a Shopify handle, such as ``navy-blue``."""
    return text == text.lower() and _HANDLE.fullmatch(text) is not None


@lru_cache(maxsize=1024)
def make_readable(text: str) -> str:
    """Return the text that a handle probably stands for. Other texts are unchanged."""
    if not is_handle(text):
        return without_css_colour(text)
    if extra := _EXTRA.fullmatch(text):
        return f"{extra[1].upper()}-{extra[2].capitalize()}"
    words = _WORD_BREAK.split(_HALF_SIZE.sub(r"\1.5", text))
    line = " ".join(w.upper() if _LETTER_SIZE.fullmatch(w) else w for w in words)
    if _LETTER_SIZES.fullmatch(line):
        return line.replace(" ", "/")
    return line[0].upper() + line[1:]
