"""Reads the titles of columns from a header of one or two rows."""

import re
from itertools import zip_longest
from typing import Final

from cartnet.importer.fields.cells.currencies import currency_in
from cartnet.importer.fields.cells.money import parse_number
from cartnet.importer.fields.columns.column_names import role_of
from cartnet.importer.rows.sheets import Cell, Row
from cartnet.importer.rows.text import one_line

IDENTIFYING_ROLES: Final = ("id", "sku", "handle", "name")
"""The column roles that identify a row's item. A header must have one of them."""

_NUMBER_CHARACTERS_MAX: Final = 40
_NUMBERED_WORD: Final = re.compile(r"[A-Z]{3} ?\d+")
"""Matches three capitals and a number: either a title (REF1) or an amount (EUR 1)."""

_WORD: Final = re.compile(r"[^\W\d_]{3}|[^\W\d\x00-\u2e7f]")


def filled_cells(row: Row) -> dict[int, Cell]:
    """Return the cells that are not blank, by position."""
    return {at: cell for at, cell in enumerate(row) if str(cell).strip()}


def is_number(cell: Cell) -> bool:
    """Return whether a cell holds a number or an amount of money."""
    if len(str(cell)) > _NUMBER_CHARACTERS_MAX:
        return False
    if isinstance(cell, str) and _NUMBERED_WORD.fullmatch(cell):
        return currency_in(cell) is not None
    try:
        parse_number(cell)
    except ValueError:
        return False
    return True


def has_word(cell: Cell) -> bool:
    """Return whether a cell has three letters in a row, or one East Asian character."""
    return isinstance(cell, str) and bool(_WORD.search(cell))


def read_titles(row: Row) -> list[str]:
    """Return each cell's text as a column title, ignoring cells stored as numbers."""
    return [_clean_title(cell) if isinstance(cell, str) else "" for cell in row]


def title_role(title: str) -> str | None:
    found = role_of(title) if title else None
    return found[0] if found else None


def continues_header(titles: list[str], below: Row) -> bool:
    """Return whether a row holds subtitles, such as "net" and "gross" under "Price"."""
    cells = filled_cells(below)
    first = next((at for at, title in enumerate(titles) if title), None)
    if first is None or not cells or not first < min(cells) <= max(cells) < len(titles):
        return False
    roles = {title_role(titles[at]) for at in cells}
    return (
        sum(map(bool, titles)) > 1
        and (len(cells) > 1 or "price" in roles)
        and roles.isdisjoint(IDENTIFYING_ROLES)
        and not any(map(is_number, cells.values()))
    )


def join_titles(titles: list[str], below: Row) -> tuple[list[str], list[str]]:
    """Join titles with their subtitles.

    Return the whole titles, and the part of each by which its column is recognised.
    """
    joined, known, heading = [], [], ""
    for title, subtitle in zip_longest(titles, read_titles(below), fillvalue=""):
        # A title that spans several columns is stored in the first of them.
        heading = title or (heading if subtitle else "")
        whole = f"{heading} {subtitle}".strip()
        joined.append(whole)
        known.append(next(filter(title_role, (whole, title, subtitle)), whole))
    return joined[: len(titles)], known[: len(titles)]


def _clean_title(cell: str) -> str:
    # A stray byte order mark keeps the quotation marks after it from being parsed.
    title = cell.replace("\ufeff", "")
    return one_line(title if title == cell else title.strip().strip('"'))
