"""Encodes an order's contact details for storage and for searching."""

from __future__ import annotations

import re
import unicodedata
from typing import Final

import msgspec

from cartnet.base.contact import Contact
from cartnet.shop.addresses.model import PostalAddress

_REGION_CODE: Final = re.compile(r"[A-Z0-9]{1,3}")
"""Matches a code such as ``NY``. Any other region may be text that a customer typed."""


class _StoredContact(Contact, frozen=True, omit_defaults=True):
    """A contact with its structured address.

    The two share a column, so that every release erases both with an account.
    """

    postal_address: PostalAddress | None = None


_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(Contact).decode
_decode_stored = msgspec.json.Decoder(_StoredContact).decode


def encode(contact: Contact, address: PostalAddress | None = None) -> str:
    """Encode a contact as the JSON that is stored in the order's row."""
    stored = _StoredContact(**msgspec.structs.asdict(contact), postal_address=address)
    return _encode(stored).decode()


def decode(encoded: str | None) -> Contact | None:
    """Decode the stored JSON of a contact, if there is any."""
    return None if encoded is None else _decode(encoded)


def decode_address(encoded: str | None) -> PostalAddress | None:
    """Decode the structured address in the stored JSON of a contact, if it has one."""
    return None if encoded is None else _decode_stored(encoded).postal_address


def decode_place(encoded: str | None) -> tuple[str | None, str | None]:
    """Return a stored contact's country and region code, which identify nobody."""
    address = decode_address(encoded)
    if address is None:
        return None, None
    is_code = _REGION_CODE.fullmatch(address.region or "")
    return address.country, address.region if is_code else None


def search_text(contact: Contact) -> str:
    """Return all fields of a contact as one normalised string for searching."""
    return normalise("\n".join(filter(None, msgspec.structs.astuple(contact))))


def normalise(text: str) -> str:
    """Remove case and accents, so that a search matches without them."""
    decomposed = unicodedata.normalize("NFKD", text.casefold())
    return "".join(each for each in decomposed if not unicodedata.combining(each))
