"""Derives the parts of an app key, and its API token."""

import hmac


def derive_key(seed: bytes) -> tuple[str, str, str]:
    """Return a consumer key and a consumer secret in WooCommerce's form, and a salt."""
    key, secret, salt = (_mac(seed, part) for part in ("key", "secret", "salt"))
    return f"ck_{key[:40]}", f"cs_{secret[:40]}", salt


def derive_token(inventory: str, salt: str, secret: str) -> str:
    """Return an app's API token. ``inventory`` is the name of the inventory group."""
    return f"{inventory}.{_mac(salt.encode(), secret)}"


def _mac(key: bytes, message: str) -> str:
    return hmac.digest(key, message.encode(), "sha256").hex()
