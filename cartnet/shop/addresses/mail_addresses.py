"""Checks e-mail addresses, encodes them for SMTP, and normalises their spelling.

Only syntax is checked. Dotless domains (``root@localhost``) and reserved ones
(``shop.example``) are valid, and nothing is looked up.
"""

import re
import unicodedata
from contextlib import suppress
from typing import Final

import idna
import idna.uts46data  # Otherwise a request would load it.

LOCAL_PART_BYTES_MAX: Final = 64
ADDRESS_BYTES_MAX: Final = 254
"""The longest local part and the longest address (RFC 5321, section 4.5.3.1)."""

_ATOM: Final = re.compile(r"[A-Za-z0-9!#$%&'*+/=?^_`{|}~\-\xa1-\U0010ffff]+")
"""RFC 5321's atom, with the characters that RFC 6531 adds."""

_ENCODED_WORD: Final = re.compile(r"=\?.*\?=")
"""Matches an RFC 2047 encoded word, which mail programs would decode into a different
address.
"""

_LABEL: Final = re.compile(r"(?!-)[A-Za-z0-9_-]{1,63}(?<!-)")
"""One label of a domain name. Underscores are allowed, because host names in private
networks often have them.
"""


def encode_address(address: str) -> str:
    """Return an address as SMTP carries it, with the domain encoded by IDNA 2008.

    The local part is left as it is. If it is not ASCII, the server needs SMTPUTF8.

    :raises ValueError: the address is invalid. The message does not repeat it.
    """
    local, _, domain = address.rpartition("@")
    if (
        not local.isprintable()
        or not all(_ATOM.fullmatch(atom) for atom in local.split("."))
        or _ENCODED_WORD.search(local)
    ):
        raise ValueError("the part before the @ is not valid")
    encoded = f"{local}@{encode_domain(domain)}"
    if (
        len(local.encode()) > LOCAL_PART_BYTES_MAX
        or len(encoded.encode()) > ADDRESS_BYTES_MAX
    ):
        raise ValueError("it is too long")
    return encoded


def is_address(text: str) -> bool:
    """Return whether a text is a valid e-mail address."""
    try:
        encode_address(text)
    except ValueError:
        return False
    return True


def mailbox_key(address: str) -> str:
    """Return a key that the usual spellings of one mailbox share, for rate limits.

    It ignores letter case, a ``+tag``, the encoding of the domain and, as Gmail and
    others do, dots before the ``@``. No state machine may call this, because Unicode
    differs between Python versions.
    """
    with suppress(ValueError):
        address = encode_address(address)
    local, _, domain = unicodedata.normalize("NFKC", address).casefold().rpartition("@")
    user = (local.partition("+")[0] or local).replace(".", "")
    return f"{user}@{'gmail.com' if domain == 'googlemail.com' else domain}"


def encode_domain(domain: str) -> str:
    """Return a domain name in ASCII, or raise ValueError if it is invalid."""
    try:
        if not domain.isascii():
            # Folds case and width as browsers do, but keeps ß and ς.
            domain = idna.uts46_remap(domain, std3_rules=False)
        labels = [_encode_label(label) for label in domain.removesuffix(".").split(".")]
    except ValueError:
        labels = []
    if not labels or not all(_LABEL.fullmatch(label) for label in labels):
        raise ValueError("the domain is not valid")
    return ".".join(labels)


def _encode_label(label: str) -> str:
    # `idna.alabel` is not used, because it refuses symbols. Domains with symbols exist,
    # and stored addresses may contain them.
    return label if label.isascii() else f"xn--{label.encode('punycode').decode()}"
