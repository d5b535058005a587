"""Session tokens: random bytes followed by a MAC that ties them to an account.

If a client presents an old token at login, the MAC proves that the client has logged in
to that account before, even if the session has since been deleted. The MAC's key is the
account's password hash, whose salt never leaves the Raft group that stores the account.
"""

import base64
import hashlib
import hmac
from typing import Final

TOKEN_BYTES: Final = 32
MAC_BYTES: Final = 8
"""The length of the MAC at the end of a token. The other bytes are random."""


def new_token(group: str, random_bytes: bytes, password_hash: str) -> str:
    """Create a token, prefixed with the name of the group that issues it.

    :param random_bytes: ``TOKEN_BYTES`` random bytes.
    """
    secret = random_bytes[MAC_BYTES:]
    signed = base64.urlsafe_b64encode(secret + _mac(secret, password_hash))
    return f"{group}.{signed.decode().rstrip('=')}"


def was_issued_for(token: str, password_hash: str) -> bool:
    """Return whether a token, expired or not, was issued for this password hash."""
    try:
        signed = base64.urlsafe_b64decode(token.partition(".")[2] + "=")
    except ValueError:
        return False
    secret, mac = signed[:-MAC_BYTES], signed[-MAC_BYTES:]
    return hmac.compare_digest(mac, _mac(secret, password_hash))


def hash_token(token: str) -> str:
    """Hash a token for storage. Tokens are random, so a fast hash is safe."""
    return hashlib.sha256(token.encode()).hexdigest()


def _mac(secret: bytes, password_hash: str) -> bytes:
    return hmac.digest(password_hash.encode(), secret, "sha256")[:MAC_BYTES]
