"""Encodes an order's contact details for storage and for searching."""

import re
import unicodedata
from hashlib import sha256
from typing import Annotated, Final

import msgspec

from cartnet.base import versions
from cartnet.base.contact import CONTACT_FIELDS, Contact
from cartnet.replication.objects.layout import Since
from cartnet.shop.addresses.model import PostalAddress

_REGION_CODE: Final = re.compile(r"[A-Z0-9]{1,3}")
"""Matches a code such as ``NY``. Any other region may be text that a customer typed."""

_PHONE_NUMBER: Final = re.compile(r"[0-9\s()+./\u2010-\u2015-]+")

_PHONE_DIGITS: Final = 7
"""The last digits of a phone number are the same with and without its prefixes."""

_UMLAUT_DOTS: Final = re.compile("(?<=[aouAOU])\N{COMBINING DIAERESIS}")


class StoredContact(Contact, frozen=True, omit_defaults=True):
    """A contact with its structured address and its billing details.

    All of these are stored in one column, so that they are erased together when the
    account is deleted.

    :ivar billing_label: ``billing_address`` as text, without the name.
    :ivar marketing_consent: The wording that the customer ticked at the checkout. It is
        not a field of ``Contact``, because a copy of an order repeats those.
    """

    postal_address: PostalAddress | None = None
    billing_address: PostalAddress | None = None
    billing_label: str | None = None
    vat_id: str | None = None
    marketing_consent: Annotated[str | None, Since(versions.V13)] = None


NO_CONTACT: Final = StoredContact()


_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(Contact).decode
_decode_stored = msgspec.json.Decoder(StoredContact).decode


def encode(contact: Contact) -> str:
    """Encode a contact as the JSON that is stored in the order's row."""
    return _encode(contact).decode()


def digest(encoded: str | None) -> str:
    """Hash a stored contact, so that a command can name it without repeating it."""
    return sha256((encoded or "").encode()).hexdigest()


def decode(encoded: str | None) -> Contact | None:
    """Decode the stored JSON of a contact, if there is any."""
    return None if encoded is None else _decode(encoded)


def decode_stored(encoded: str | None) -> StoredContact:
    """Decode a contact with its addresses. It is empty if the order has none."""
    return NO_CONTACT if encoded is None else _decode_stored(encoded)


def decode_place(encoded: str | None) -> tuple[str | None, str | None]:
    """Return a stored contact's country and region code, which identify nobody."""
    address = decode_stored(encoded).postal_address
    if address is None:
        return None, None
    is_code = _REGION_CODE.fullmatch(address.region or "")
    return address.country, address.region if is_code else None


def search_text(contact: Contact) -> str:
    """Return all fields of a contact as one normalised string for searching."""
    texts = [getattr(contact, name) for name in CONTACT_FIELDS]
    if isinstance(contact, StoredContact):
        billing = contact.billing_address
        texts += [billing and billing.name, contact.billing_label, contact.vat_id]
    text = "\n".join(filter(None, texts))
    # A search for "ue" finds "ü" in the contact, but not "u" with separate dots.
    spelled = [
        _UMLAUT_DOTS.sub("e", word)
        for word in text.split()
        if _UMLAUT_DOTS.search(word)
    ]
    return normalise("\n".join([text, *spelled]))


def phone_ending(text: str) -> str | None:
    """Return the last digits of a search text, if it looks like a phone number."""
    digits = _digits(text) if _PHONE_NUMBER.fullmatch(normalise(text)) else ""
    return digits[-_PHONE_DIGITS:] if len(digits) >= _PHONE_DIGITS else None


def has_phone(contact: Contact, ending: str | None) -> bool:
    """Return whether a phone number has the digits. An extension may follow them."""
    return ending is not None and ending in _digits(contact.phone or "")


def _digits(text: str) -> str:
    return re.sub("[^0-9]", "", normalise(text))


def fold_email(email: str) -> str:
    """Return the form of an email address that identifies a buyer.

    State machines must not call this, because it depends on Python's Unicode version.
    """
    # Not casefold, because straße.de and strasse.de are different domains.
    return unicodedata.normalize("NFC", email.lower())


def buyer_email(encoded: str | None) -> str | None:
    """Return the folded email address in a stored contact, if it has one."""
    email = (decode(encoded) or NO_CONTACT).email
    return fold_email(email) if email else None


def fold_term(text: str) -> str:
    """Put ASCII letters in lower case, as the databases' ``LOWER`` does."""
    return text.encode().lower().decode()


def have_same_email(one: Contact, other: Contact) -> bool:
    """Return whether two contacts have an email address, and it is the same."""
    return bool(one.email) and fold_term(one.email or "") == fold_term(
        other.email or ""
    )


def normalise(text: str) -> str:
    """Remove case and accents, so that a search matches without them."""
    decomposed = unicodedata.normalize("NFKD", text.casefold())
    return "".join(each for each in decomposed if not unicodedata.combining(each))
