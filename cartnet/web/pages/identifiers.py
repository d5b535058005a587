"""The ids and barcodes by which Google matches the product feed with the pages."""

from hashlib import sha256
from typing import Final

from cartnet.web.pages.catalogue import DisplayItem

_ID_LENGTH: Final = 50

# GS1 reserves these prefixes for use inside one company, and for coupons.
_RESERVED_GTINS: Final = ("02", "04", "05", "2", "98", "99")


def to_id(name: str) -> str:
    """Return an item's or a group's id, ending in a hash if Google cannot take it."""
    plain = " ".join("".join(filter(str.isprintable, name)).split())
    if plain == name and len(name) <= _ID_LENGTH:
        return name
    suffix = f"-{sha256(name.encode()).hexdigest()[:16]}"
    return plain[: _ID_LENGTH - len(suffix)] + suffix


def to_sku(name: str) -> str:
    """Return an item's id for structured data, where Google allows no spaces.

    The feed keeps them, because Google takes an item with another id for a new one.
    """
    return to_id(name).replace(" ", "_")


def public_gtin(item: DisplayItem) -> str | None:
    """Return an item's GTIN, if it is valid and identifies the item worldwide."""
    gtin = item.valid_gtin or ""
    ean = gtin if len(gtin) == 8 else gtin.zfill(14)[1:]
    return None if ean.startswith(_RESERVED_GTINS) else item.valid_gtin
