"""Reads the addresses of an item's pictures."""

import re
from functools import lru_cache
from typing import Any, Final
from urllib.parse import quote

from cartnet.base.limits import ITEM_PICTURES_MAX, PICTURE_CHARACTERS_MAX
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.products.completion import ItemRow

_URL: Final = re.compile(r"https?://[^\s,;|]+(?:[,;](?!\s|http)[^\s,;|]+)*", re.I)
_UPLOADED: Final = re.compile(r"[0-9a-f]{32}\.[a-z]+")
_FILE_NAME: Final = re.compile(r"(?<![^;])\s*(?=[\w~.-]+\s*(?:;|\Z))")
_NO_PICTURE: Final = "no_selection"


def picture_fields(item: ItemRow, header: Header) -> dict[str, Any]:
    """Return the fields ``picture`` and ``pictures``.

    ``pictures`` lists all of the item's pictures, or is None if the file gives no
    further ones.
    """
    row = item.row
    first = row.text("own picture") or row.text("picture")
    more = row.text("more_pictures").split()
    if header.is_own_export:
        pictures = [first, *more] if first else more
        has_all = "more_pictures" in row.texts and (
            "picture" in row.texts or bool(more)
        )
    else:
        if header.is_platform_export:
            more += (row.text("picture"), *row.lists.get("gallery", ()))
            more += item.product.pictures
        pictures = _valid_pictures(item, [first, *more], header)
        has_all = len(pictures) > 1
    return {
        "picture": pictures[0] if pictures else "",
        "pictures": tuple(pictures) if has_all else None,
    }


def _valid_pictures(item: ItemRow, cells: list[str], header: Header) -> list[str]:
    pictures: dict[str, None] = {}
    for cell in dict.fromkeys(filter(None, cells)):
        found = _pictures_in(cell, header.platform.picture_prefix)
        if not found and cell != _NO_PICTURE:
            text = "Pictures without a valid https:// address were left out"
            item.row.note(text, is_warning="more_pictures" in header.optional)
        # In a price list, only the first picture of each cell is used.
        pictures |= dict.fromkeys(found if header.is_platform_export else found[:1])
    kept = list(pictures)[:ITEM_PICTURES_MAX]
    if len(kept) < len(pictures):
        item.row.note(f"Only the first {ITEM_PICTURES_MAX} pictures were kept")
    if any(picture[:5].lower() == "http:" for picture in kept):
        item.row.note("Browsers do not show pictures from http:// addresses")
    return kept


# Cached, because the variants of a product all repeat the same cells.
@lru_cache(maxsize=2 * ITEM_PICTURES_MAX)
def _pictures_in(cell: str, prefix: str) -> tuple[str, ...]:
    if prefix:
        cell = _FILE_NAME.sub(prefix, cell)
    elif _UPLOADED.fullmatch(cell):
        return (cell,)
    found = _URL.findall(f"https:{cell}" if cell.startswith("//") else cell)
    urls = (quote(url, safe="%/:=&?~#+!$,;'@()*[]") for url in found)
    return tuple(url for url in urls if len(url) <= PICTURE_CHARACTERS_MAX)
