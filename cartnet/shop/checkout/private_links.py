"""Creates the secret in an order's private link."""

from base64 import urlsafe_b64encode
from hashlib import sha256
from typing import Final

from cartnet.base.environment import Environment

ACCESS_KEY_BYTES: Final = 18


def new_access_key(environment: Environment) -> str:
    return urlsafe_b64encode(environment.token_bytes(ACCESS_KEY_BYTES)).decode()


def derive_access_key(old: str) -> str:
    """Return a replacement for a secret, from which the old one cannot be found."""
    digest = sha256(f"replaced {old}".encode()).digest()
    return urlsafe_b64encode(digest[:ACCESS_KEY_BYTES]).decode()
