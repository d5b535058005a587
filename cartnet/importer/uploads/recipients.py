"""Compares the recipient of a label with that of an order.

Label tools serve several sales channels, whose order numbers overlap. They also shorten
names, change their sequence and correct postcodes, so a comparison must be lenient.
"""

import re
import unicodedata
from difflib import SequenceMatcher
from typing import Final, Literal, NamedTuple

from cartnet.base.contact import Contact
from cartnet.shop.orders.contacts import normalise
from cartnet.shop.orders.results import Order

_SIMILARITY_MIN: Final = 0.8
_COMPARED_CHARACTERS: Final = 40  # The comparison takes more than linear time.
_AREA_CHARACTERS: Final = 2


class Recipient(NamedTuple):
    """The person that an order goes to. Unknown parts are empty.

    :ivar street: The first address line, or all of an unstructured address.
    :ivar other_names: Further names from the order that a label may show.
    """

    name: str
    postcode: str
    street: str
    other_names: tuple[str, ...]

    @classmethod
    def of(cls, order: Order) -> Recipient:
        contact, address = order.contact or Contact(), order.address
        if address is None:
            text = contact.address or ""
            return cls(contact.name or "", "", text, (text,) if contact.name else ())
        billing = order.billing_address
        names = (address.company, contact.name, billing and billing.name)
        others = tuple(name for name in names if name)
        return cls(address.name, address.postcode or "", address.line1, others)

    def can_share_parcel(self, other: Recipient) -> bool:
        """Return whether two orders go to one person or to one door."""
        return _compact(self.postcode) == _compact(other.postcode) and any(
            _words(own) and _words(own) == _words(theirs)
            for own, theirs in ((self.name, other.name), (self.street, other.street))
        )

    def compare(self, name: str, postcode: str) -> Literal["same", "unsure", "other"]:
        """Compare a label's name and postcode, either of which may be empty.

        The label is someone else's if something differs, and nothing agrees.
        """
        names = [_match_names(name, each) for each in (self.name, *self.other_names)]
        by_name = any(names) or names[0]
        # Spreadsheets drop leading zeros, and label tools complete ZIP codes.
        given, own = _compact(postcode).lstrip("0"), _compact(self.postcode).lstrip("0")
        by_postcode = (given in own or own in given) if given and own else None
        if False not in (by_name, by_postcode):
            return "same"
        is_nearby = given[:_AREA_CHARACTERS] == own[:_AREA_CHARACTERS]
        may_be_corrected = by_name is None and is_nearby
        return "unsure" if by_name or by_postcode or may_be_corrected else "other"


def _match_names(first: str, second: str) -> bool | None:
    """Return whether two names may be one person's, or None if that is unknown."""
    one, other = _words(first, r"[^\W\d_]{2,}"), _words(second, r"[^\W\d_]{2,}")
    if not (one and other) or _script(one[0]) != _script(other[0]):
        return None
    if one[-1] == other[-1] or {*one} <= {*other} or {*other} <= {*one}:
        return True
    texts = ["".join(sorted(words))[:_COMPARED_CHARACTERS] for words in (one, other)]
    return SequenceMatcher(None, texts[0], texts[1]).ratio() >= _SIMILARITY_MIN


def _words(text: str, pattern: str = r"\w+") -> list[str]:
    return re.findall(pattern, normalise(text))


def _compact(text: str) -> str:
    return "".join(_words(text))


def _script(word: str) -> str:
    return unicodedata.name(word[0], "").partition(" ")[0]
