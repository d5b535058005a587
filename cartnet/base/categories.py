"""The paths of nested categories, such as "Garden > Chairs"."""

import re
from collections.abc import Iterable, Sequence
from typing import Final

from cartnet.base.path_segments import decode_segment, encode_segment

CATEGORY_SEPARATOR: Final = " > "


def category_levels(category: str) -> list[str]:
    """Split a category such as "Garden > Chairs" into its levels."""
    # The lookarounds let two separators share a space, so no level contains one.
    levels = (level.strip() for level in re.split(r"(?<!\S)>(?!\S)", category))
    return [level for level in levels if level]


def category_path(category: str) -> str:
    """Return a category without empty levels or surplus spaces."""
    return CATEGORY_SEPARATOR.join(category_levels(category))


def path_and_ancestors(path: str) -> list[str]:
    """Return the paths of a category's ancestors, top level first, and its own path.

    An empty ``path`` gives an empty list.
    """
    levels = path.split(CATEGORY_SEPARATOR) if path else []
    return [CATEGORY_SEPARATOR.join(levels[: at + 1]) for at in range(len(levels))]


def category_paths(category: str, extra_categories: Iterable[str]) -> list[str]:
    """Return the distinct, non-empty paths of an item's categories, in order."""
    paths = map(category_path, (category, *extra_categories))
    return list(dict.fromkeys(filter(None, paths)))


def category_url(levels: Sequence[str]) -> str:
    """Return the path of a category, or of the home page if there are no levels."""
    return f"/categories/{'/'.join(map(encode_segment, levels))}" if levels else "/"


def parse_category_url(address: str) -> tuple[str, str]:
    """Return the category at an address, or "", and the query and fragment after it."""
    found = re.match(r"/categories/([^?#]*)", address)
    if found is None:
        return "", ""
    levels = map(decode_segment, found[1].split("/"))
    return category_path(CATEGORY_SEPARATOR.join(levels)), address[found.end() :]
