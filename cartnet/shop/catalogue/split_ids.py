"""The ids of the variants into which an import splits an item, such as ``CAP~~m``."""

from typing import Final

from cartnet.base.short_ids import kept_prefix, shorten_uniquely
from cartnet.shop.catalogue.details import ID_SEPARATOR

STEM_CHARACTERS: Final = 48
"""The length to which an item's id is shortened in the ids of its variants."""


def id_stem(item_id: str) -> str:
    """Return the text with which the ids of an item's variants begin."""
    return shorten_uniquely(item_id, STEM_CHARACTERS)


def stem_of_variant(item_id: str) -> str:
    """Return the :func:`id_stem` of the item that a variant came from, or nothing."""
    return item_id.rpartition(ID_SEPARATOR)[0]


def find_long_id_range(stem: str) -> tuple[str, str] | None:
    """Return bounds for the id that a stem stands for, if it may be a shortened one."""
    if len(stem) != STEM_CHARACTERS:
        return None
    prefix = kept_prefix(stem, STEM_CHARACTERS)
    return prefix, prefix + "\U0010ffff"
