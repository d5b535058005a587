"""Shortens ids and names so that different ones stay apart.

The results are stored in shops, so they must never change.
"""

from hashlib import sha256
from typing import Final

_HASH_DIGITS: Final = 8


def shorten_uniquely(text: str, length: int) -> str:
    """Cut a long text short, and append a hash so that different texts stay apart."""
    if len(text) <= length:
        return text
    return f"{kept_prefix(text, length)}-{short_hash(text)}"


def kept_prefix(text: str, length: int) -> str:
    """Return the part of a long text that :func:`shorten_uniquely` keeps."""
    return text[: length - _HASH_DIGITS - 1]


def short_hash(text: str) -> str:
    return sha256(text.encode()).hexdigest()[:_HASH_DIGITS]
