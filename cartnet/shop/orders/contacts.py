"""Who gets an order: as it is kept, and as it is searched for."""

from __future__ import annotations

import unicodedata

import msgspec

from cartnet.shop.machines.results import Contact

_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(Contact).decode


def stored(contact: Contact) -> str:
    """Return the JSON that is kept."""
    return _encode(contact).decode()


def read(kept: str | None) -> Contact | None:
    """Return what :func:`stored` has made, if anything."""
    return None if kept is None else _decode(kept)


def found_by(contact: Contact) -> str:
    """Return all of a contact that is searched for."""
    return folded("\n".join(filter(None, msgspec.structs.astuple(contact))))


def folded(text: str) -> str:
    """Return text without case and accents: people type neither when they search."""
    plain = unicodedata.normalize("NFKD", text.casefold())
    return "".join(each for each in plain if not unicodedata.combining(each))
