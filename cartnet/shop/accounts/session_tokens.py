"""Sessions' tokens: random, with a mark that tells whose they are, or once were.

Whoever brings one of an account's to its login is a device that has logged in before,
however long ago, and though nobody remembers the session. The mark is made with the
account's password hash, whose salt nobody outside the group knows.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
from typing import Final

TOKEN_BYTES: Final = 32
MARK_BYTES: Final = 8
"""The last ones of a token; the others are random."""


def new_token(group: str, drawn: bytes, password_hash: str) -> str:
    """Make a token, which starts with the name of the group that it is for.

    :param drawn: ``TOKEN_BYTES`` random bytes.
    """
    secret = drawn[MARK_BYTES:]
    marked = base64.urlsafe_b64encode(secret + _mark(secret, password_hash))
    return f"{group}.{marked.decode().rstrip('=')}"


def is_of(token: str, password_hash: str) -> bool:
    """Whether a token is one of the account's, its session over or not."""
    try:
        marked = base64.urlsafe_b64decode(token.partition(".")[2] + "=")
    except ValueError:
        return False
    secret, mark = marked[:-MARK_BYTES], marked[-MARK_BYTES:]
    return hmac.compare_digest(mark, _mark(secret, password_hash))


def hashed(token: str) -> str:
    """Hash a token: it is random, so a fast hash without salt tells nothing."""
    return hashlib.sha256(token.encode()).hexdigest()


def _mark(secret: bytes, password_hash: str) -> bytes:
    return hmac.digest(password_hash.encode(), secret, "sha256")[:MARK_BYTES]
