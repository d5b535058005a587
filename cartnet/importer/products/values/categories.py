"""Reads an item's main category and its further ones.

WooCommerce's further categories replace the item's, and those of other platforms are
added to them. A platform's categories that are only numbers are left out.
"""

import re
from collections.abc import Sequence
from functools import lru_cache
from typing import Final

from cartnet.base.categories import (
    CATEGORY_SEPARATOR,
    category_path,
    path_and_ancestors,
)
from cartnet.base.limits import CATEGORY_CHARACTERS_MAX
from cartnet.importer.fields.cells.html_text import plain_line
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.columns.platforms import Categories
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.product_rows import Note, ProductRow
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.rows.text import one_line, shorten
from cartnet.shop.catalogue.details import (
    EXTRA_CATEGORIES_BYTES_MAX,
    EXTRA_CATEGORIES_MAX,
)

_CELL_CHARACTERS_MAX: Final = 2_000
_LIMITS: Final = (
    f"an item can have {EXTRA_CATEGORIES_MAX} further categories, of"
    f" {EXTRA_CATEGORIES_BYTES_MAX} bytes in all"
)
TOO_MANY_CATEGORIES: Final = Note(f"Some categories were left out, because {_LIMITS}")


def read_category(row: ProductRow, header: Header) -> str:
    """Return the main category."""
    text = row.text("category")
    if not header.is_platform_export:
        return text if header.is_own_export else one_line(text)
    if "category levels" in row.lists:
        # A file in several languages repeats the levels, so stop at the first gap.
        cells = [*row.lists["category levels"], ""]
        levels = tuple(map(plain_line, cells[: cells.index("")]))
    else:
        levels = main_levels(text, header.platform.categories)
        if not levels and text[:1].isdigit():
            row.note("Categories that the file gives only as numbers were left out")
    return _path(levels)


def read_first_tag(row: ProductRow, context: Context) -> str:
    """Return the tag that stands in for a missing category in a platform's export."""
    header = context.header
    if not (header.is_platform_export and row.text("tags")):
        return ""
    context.used_fallbacks.update(header.positions["tags"])
    tag = re.split("[,;]", row.text("tags"), maxsplit=1)[0]
    return plain_line(tag.replace(header.platform.tag_space, " "))


def read_extra_categories(row: ProductRow, header: Header) -> tuple[str, ...] | None:
    """Return the further categories, or None if the row leaves them unchanged.

    :raises InvalidCell: if the column ``extra_categories`` has too many.
    """
    if text := row.text("extra_categories"):
        lines = re.split("[\r\n]", text)
        if not header.is_own_export:
            lines = list(map(one_line, lines))
        paths = list(filter(category_path, lines))
        if not _fit_in_item(paths):
            raise InvalidCell("extra_categories", f"{_LIMITS}: remove some")
        return tuple(paths)
    notation = header.platform.categories
    cells = row.lists.get("category", [row.text("category")])
    if (header.source == "WooCommerce" or notation.adds_further) and any(cells):
        main = _path(main_levels(row.text("category"), notation))
        listed = [_path(each) for cell in cells for each in _split_cell(cell, notation)]
        paths = [
            shorten(path, CATEGORY_CHARACTERS_MAX)
            for path in dict.fromkeys(listed)
            if path not in (main, *notation.roots) and category_path(path)
        ]
        if not _fit_in_item(paths):
            # An item is listed under the ancestors of its categories anyway.
            implied = {each for p in listed for each in path_and_ancestors(p)[:-1]}
            paths = [path for path in paths if path not in implied]
        if not _fit_in_item(paths):
            row.notes.append(TOO_MANY_CATEGORIES)
        return those_that_fit(paths)
    return () if header.is_own_export and "extra_categories" in row.texts else None


def those_that_fit(paths: Sequence[str]) -> tuple[str, ...]:
    """Return as many of the first paths as an item can have as further categories."""
    paths = tuple(paths[:EXTRA_CATEGORIES_MAX])
    while not _fit_in_item(paths):
        paths = paths[:-1]
    return paths


def main_levels(text: str, notation: Categories) -> tuple[str, ...]:
    """Return the levels of the main one among a cell's categories."""
    categories = _split_cell(text, notation)
    return categories[notation.position] if categories else ()


# Cached, because the variants of a product all repeat the same cells.
@lru_cache(maxsize=16)
def _split_cell(text: str, notation: Categories) -> tuple[tuple[str, ...], ...]:
    """Return the levels of each category in a cell."""
    paths = []
    for category in re.split(
        notation.separator, plain_line(text[:_CELL_CHARACTERS_MAX])
    ):
        levels = re.split(notation.levels, re.sub(notation.noise, "", category.strip()))
        names = (re.sub(r"\\([,/>])", r"\1", level).strip() for level in levels)
        if path := tuple(filter(None, names)):
            paths.append(path)
    return tuple(paths)


def _path(levels: Sequence[str]) -> str:
    """Join a category's levels. If the path is too long, keep only the last level."""
    path = CATEGORY_SEPARATOR.join(levels)
    return path if len(path) <= CATEGORY_CHARACTERS_MAX else levels[-1]


def _fit_in_item(paths: Sequence[str]) -> bool:
    return (
        len(paths) <= EXTRA_CATEGORIES_MAX
        and len("".join(paths).encode()) <= EXTRA_CATEGORIES_BYTES_MAX
    )
