"""Reads order numbers and tracking numbers as people and other programs write them."""

import re
from typing import Final

from cartnet.base.translations import (
    CONTEXT_SEPARATOR,
    catalogue_for,
    translated_languages,
)
from cartnet.shop.orders.contacts import normalise

_NUMBER: Final = re.compile(r"(?<![0-9])[0-9]{1,17}(?![0-9])")

_REFERENCE: Final = "order %(number)s"
"""The English text of the reference that the shop prescribes for a bank transfer."""


def parse_order_number(text: str) -> int | None:
    """Return the order number if a text is only a number or a transfer reference.

    References in all languages count, because the shop's language may have changed.
    No state machine may call this, because translations can differ between replicas.
    """
    text = normalise(text).strip()
    for number in _NUMBER.findall(text):
        is_bare = text.removeprefix("#").lstrip() == number
        if is_bare or _simplify(text) in map(_simplify, _references(number)):
            return int(number)
    return None


def _references(number: str) -> list[str]:
    key = f"payment reference{CONTEXT_SEPARATOR}{_REFERENCE}"
    found = [catalogue_for(tag).messages.get(key) for tag in translated_languages()]
    templates = [_REFERENCE, *(each.forms[0] for each in found if each)]
    return [template % {"number": number} for template in templates]


def _simplify(text: str) -> str:
    """Remove case, accents, spaces and punctuation, all of which banks may change."""
    return "".join(filter(str.isalnum, normalise(text)))


def normalise_tracking(number: str) -> str:
    """Return a tracking number in a form that ignores spaces and ASCII letter case."""
    # Replicas compare these, and str.upper depends on Python's version of Unicode.
    return number.replace(" ", "").encode().upper().decode()
