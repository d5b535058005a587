"""Checks the settings that repeat a part of a printed text as a field for e-invoices.

An invoice prints the seller's address and bank details as the owner wrote them. Its XML
must say the same, so a field is used only if the printed text contains it.
"""

import re
from typing import Final

ADDRESS_FIELDS: Final = ("street", "postcode", "city")


def is_in_address(part: str, address: str | None) -> bool:
    """Return whether an address contains a part, such as a city, as whole words."""
    return bool(re.search(rf"(?a)(?<!\w){re.escape(part)}(?!\w)", address or ""))


def compact_iban(text: str) -> str:
    """Return the Latin letters and digits of a text, in capitals."""
    return re.sub("[^A-Za-z0-9]", "", text).upper()


def is_in_bank_details(iban: str, details: str | None) -> bool:
    return iban in compact_iban(details or "")


def is_valid_iban(iban: str) -> bool:
    """Return whether a compact IBAN has the form and the check digits of ISO 13616."""
    if not re.fullmatch("[A-Z]{2}[0-9]{2}[A-Z0-9]{11,30}", iban):
        return False
    return int("".join(str(int(each, 36)) for each in iban[4:] + iban[:4])) % 97 == 1
