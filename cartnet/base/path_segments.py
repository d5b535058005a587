"""Encodes item ids and category names as segments of a page's path."""

from typing import Final
from urllib.parse import quote, unquote

# Browsers resolve the path segments "." and "..", even if they are percent-encoded. An
# item id or category with such a name therefore gets a space appended. This is
# unambiguous, because no real name ends in a space.
_DOTS: Final = (".", "..")


def encode_segment(name: str) -> str:
    return f"{name}%20" if name in _DOTS else quote(name, safe="")


def decode_segment(segment: str) -> str:
    """Return the item id or category name in one segment of a path."""
    name = segment.removesuffix("%20")
    return name if name in _DOTS else unquote(segment)
