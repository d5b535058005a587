"""Compresses and encrypts the objects in a bucket.

An object is a header followed by AES-256-GCM's output for the compressed data. The
header has a format tag, the id of the owner's key, and a random salt, from which HKDF
derives a key for this object alone. The header and the object's name are authenticated,
so an object cannot be changed, shortened or renamed unnoticed.
"""

import hmac
import zlib
from typing import Final

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from cartnet.ops.backups.offsite.layout import PICTURES
from cartnet.ops.errors import ToolError

SALT_BYTES: Final = 32

_FAMILY: Final = b"cartnet"
_FORMAT: Final = _FAMILY + b"1"
_KEY_ID_BYTES: Final = 8
_HEADER_BYTES: Final = len(_FORMAT) + _KEY_ID_BYTES + SALT_BYTES

_NONCE: Final = bytes(12)
"""The nonce can be constant, because each derived key encrypts only one message."""


class UnreadableObject(ToolError):
    """An object is missing or damaged, or cannot be decrypted."""


class WrongKey(UnreadableObject):
    """An object was encrypted with another key."""


class Cipher:
    """Encrypts and decrypts objects with ``[backup] encryption_key``."""

    def __init__(self, key: bytes) -> None:
        self._key = key
        self._key_id = self._derive(b"key id")[:_KEY_ID_BYTES]
        self._naming_key = self._derive(b"picture names")

    def picture_name(self, picture: str) -> str:
        """Return a picture's name in the bucket. The name hides the picture's hash."""
        hidden = hmac.digest(self._naming_key, picture.encode(), "sha256")
        return f"{PICTURES}/{hidden[:16].hex()}"

    def encrypt(self, name: str, data: bytes, salt: bytes, *, compress: bool) -> bytes:
        """Encrypt ``data``, and return the bytes to store in the bucket as ``name``.

        :param salt: ``SALT_BYTES`` random bytes that have never been used.
        :param compress: false for data that is compressed already.
        """
        assert len(salt) == SALT_BYTES
        header = _FORMAT + self._key_id + salt
        packed = zlib.compress(data, 1 if compress else 0)
        aes = AESGCM(self._derive(b"object", salt))
        return header + aes.encrypt(_NONCE, packed, header + name.encode())

    def decrypt(self, name: str, stored: bytes | None) -> bytes:
        """Return the data in an object. ``stored`` is None if the object is missing.

        :raises UnreadableObject: if the object is missing or cannot be decrypted. The
            message names the object and the cause.
        """
        if stored is None:
            raise UnreadableObject(f"The object {name} is missing.")
        header, salt = stored[:_HEADER_BYTES], stored[:_HEADER_BYTES][-SALT_BYTES:]
        try:
            aes = AESGCM(self._derive(b"object", salt))
            packed = aes.decrypt(_NONCE, stored[_HEADER_BYTES:], header + name.encode())
        except InvalidTag:
            raise self._diagnose(name, stored) from None
        return zlib.decompress(packed)

    def is_foreign(self, stored: bytes) -> bool:
        """Return whether an object was encrypted with another key."""
        has_header = len(stored) >= _HEADER_BYTES and stored.startswith(_FORMAT)
        return has_header and not stored.startswith(_FORMAT + self._key_id)

    def _diagnose(self, name: str, stored: bytes) -> UnreadableObject:
        if self.is_foreign(stored):
            return WrongKey(
                f"The object {name} was encrypted with another key. Set [backup]"
                " encryption_key to the key that the shop had when it made this backup."
            )
        if stored.startswith(_FAMILY) and not stored.startswith(_FORMAT):
            return UnreadableObject(
                f"The object {name} needs a later release. Upgrade cartnet to read it."
            )
        return UnreadableObject(f"The object {name} is damaged.")

    def _derive(self, purpose: bytes, salt: bytes | None = None) -> bytes:
        return HKDF(SHA256(), 32, salt, b"cartnet " + purpose).derive(self._key)
