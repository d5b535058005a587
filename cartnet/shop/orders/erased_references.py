"""The fingerprints that replace the payment references of erased customers.

A program may report a payment again after its customer has been erased. Without a
fingerprint, that would look like a second payment, which staff would then refund.
"""

import re
from hashlib import sha256
from typing import Final

_FINGERPRINT: Final = re.compile("erased-[0-9a-f]{6}")


def fingerprint(order_id: str, reference: str) -> str:
    """Return the text that replaces a reference. It is too short to prove a name."""
    return "erased-" + sha256(f"{order_id} {reference}".encode()).hexdigest()[:6]


def is_erased(stored: str) -> bool:
    return _FINGERPRINT.fullmatch(stored) is not None


def matches(order_id: str, stored: str, reported: str) -> bool:
    """Return whether an order's stored reference is, or once was, a reported one."""
    return stored in (reported, fingerprint(order_id, reported))
