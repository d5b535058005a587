"""Recognises a payment method of the owner's own, such as Venmo or Twint.

The shop treats it as a bank transfer, but its pages and mails do not speak of a bank.
A named transfer to an account without an IBAN counts too, so texts must suit both.
The pages have the same rule in ``web_console/js/lib/own_method.js``.
"""

import re
from itertools import accumulate
from typing import Final

from cartnet.shop.settings.entries import PaymentMethod
from cartnet.shop.settings.seller_fields import is_valid_iban

_IBAN_LENGTH: Final = 34
"""The length of the longest IBAN."""

_IBAN_DIGITS: Final = 12
"""The digits that an IBAN has at least. Without this bound, a phone number and the
words around it would sometimes pass the checksum.
"""


def is_own_method(method: PaymentMethod | None) -> bool:
    """Return whether a method is ``bank_transfer`` with a name, and without an IBAN."""
    if method is None or method.id != "bank_transfer" or not method.name:
        return False
    return not _has_iban(method.instructions or "")


def _has_iban(text: str) -> bool:
    """Return whether a text holds a valid IBAN, in any case and spacing."""
    # The plus sign keeps an international phone number from being part of one.
    words = re.findall("[A-Z0-9+]+", text.upper())
    return any(
        is_valid_iban(joined) and sum(map(str.isdigit, joined)) >= _IBAN_DIGITS
        for start in range(len(words))
        for joined in accumulate(words[start : start + _IBAN_LENGTH])
    )
