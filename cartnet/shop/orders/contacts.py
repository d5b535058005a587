"""Encodes an order's contact details for storage and for searching."""

from __future__ import annotations

import unicodedata

import msgspec

from cartnet.shop.machines.results import Contact

_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(Contact).decode


def stored(contact: Contact) -> str:
    """Encode a contact as the JSON that is stored in the order's row."""
    return _encode(contact).decode()


def read(kept: str | None) -> Contact | None:
    """Decode the stored JSON of a contact, if there is any."""
    return None if kept is None else _decode(kept)


def found_by(contact: Contact) -> str:
    """Return all fields of a contact as one normalised string for searching."""
    return folded("\n".join(filter(None, msgspec.structs.astuple(contact))))


def folded(text: str) -> str:
    """Remove case and accents, so that a search matches without them."""
    plain = unicodedata.normalize("NFKD", text.casefold())
    return "".join(each for each in plain if not unicodedata.combining(each))
