"""The token in an unsubscribe link, which is the address, encrypted with AES-SIV.

Only the inventory has the key, so nobody can read a token or make one for a stranger.
An order's ``access_key`` would not do, since anybody can order with any address.
"""

from base64 import urlsafe_b64decode, urlsafe_b64encode
from typing import Final

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESSIV

from cartnet.base.environment import Environment
from cartnet.replication.objects.store import Store
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.contacts import fold_email
from cartnet.shop.unsubscribes.commands import CreateUnsubscribeKey
from cartnet.shop.unsubscribes.tables import UnsubscribeKeyRow

_KEY_BYTES: Final = 64


async def make_token(store: Store, environment: Environment, email: str) -> str:
    """Return an address's token."""
    while (key := await store.read(read_key)) is None:
        secret = environment.token_bytes(_KEY_BYTES).hex()
        await store.propose(CreateUnsubscribeKey(secret))
    encrypted = AESSIV(key).encrypt(fold_email(email).encode(), None)
    return urlsafe_b64encode(encrypted).decode().rstrip("=")


def read_key(tables: Tables) -> bytes | None:
    """Return the key that encrypts the tokens, or None before the first link."""
    row = tables.get(UnsubscribeKeyRow, 1)
    return None if row is None else bytes.fromhex(row.secret)


def decrypt_token(key: bytes, token: str) -> str | None:
    """Return the address in a token, or None if the token was not made with the key."""
    try:
        return AESSIV(key).decrypt(urlsafe_b64decode(token + "=="), None).decode()
    except InvalidTag, ValueError:
        return None
