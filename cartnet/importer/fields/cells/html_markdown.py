"""Converts HTML to Markdown, with its lists, links, emphasis, headings and tables.

The dialect is that of :mod:`cartnet.shop.pages.markdown`.
"""

import re
from functools import lru_cache
from typing import Final, NamedTuple

from cartnet.importer.fields.cells.html_text import html_in
lazy from cartnet.importer.fields.cells.markdown_writer import write_markdown

_FORMATTING: Final = re.compile(r"<(?:[abi]|strong|em|li|h[1-6]|table)\b", re.I)


class Markdown(NamedTuple):
    """A converted description. Its text is empty if the HTML has no formatting."""

    text: str = ""
    is_shortened: bool = False


# Cached, because the variants of a product all repeat the same description.
@lru_cache(maxsize=8)
def to_markdown(description: str, *, keeps_lines: bool = False) -> Markdown:
    """Convert a description, which may also be plain text.

    :param keeps_lines: whether a line feed breaks the line, as it does in WordPress.
    """
    html = html_in(description)
    if html is None or not _FORMATTING.search(html):
        return Markdown()
    return Markdown(*write_markdown(html, keeps_lines=keeps_lines))
