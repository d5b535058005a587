"""Encodes an order's contact details for storage and for searching."""

from __future__ import annotations

import unicodedata

import msgspec

from cartnet.shop.orders.results import Contact

_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(Contact).decode


def encode(contact: Contact) -> str:
    """Encode a contact as the JSON that is stored in the order's row."""
    return _encode(contact).decode()


def decode(encoded: str | None) -> Contact | None:
    """Decode the stored JSON of a contact, if there is any."""
    return None if encoded is None else _decode(encoded)


def search_text(contact: Contact) -> str:
    """Return all fields of a contact as one normalised string for searching."""
    return normalise("\n".join(filter(None, msgspec.structs.astuple(contact))))


def normalise(text: str) -> str:
    """Remove case and accents, so that a search matches without them."""
    decomposed = unicodedata.normalize("NFKD", text.casefold())
    return "".join(each for each in decomposed if not unicodedata.combining(each))
