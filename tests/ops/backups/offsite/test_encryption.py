"""No change to an object, its name or the key goes unnoticed."""

import hmac
import zlib

import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from hypothesis import given, settings
from hypothesis import strategies as st

from cartnet.ops.backups.offsite.encryption import Cipher, UnreadableObject, WrongKey

KEY, SALT, DATA = bytes(range(32)), bytes(range(32, 64)), b"Ada Lovelace " * 20
CIPHER = Cipher(KEY)
STORED = CIPHER.encrypt("a/1", DATA, SALT, compress=True)


def hkdf(salt, info):
    """Derive 32 bytes as RFC 5869 describes."""
    return hmac.digest(hmac.digest(salt, KEY, "sha256"), info + b"\x01", "sha256")


def test_the_stored_format_does_not_change():
    header = b"cartnet1" + hkdf(b"", b"cartnet key id")[:8] + SALT
    aes = AESGCM(hkdf(SALT, b"cartnet object"))
    picture = hmac.digest(hkdf(b"", b"cartnet picture names"), b"x.png", "sha256")

    assert STORED.startswith(header)
    packed = aes.decrypt(bytes(12), STORED.removeprefix(header), header + b"a/1")
    assert zlib.decompress(packed) == CIPHER.decrypt("a/1", STORED) == DATA
    assert CIPHER.picture_name("x.png") == f"pictures/{picture.hex()[:32]}"


def test_every_changed_byte_and_every_truncation_is_refused():
    for at in range(len(STORED)):
        flipped = STORED[:at] + bytes([STORED[at] ^ 1]) + STORED[at + 1 :]
        for damaged in flipped, STORED[:at]:
            with pytest.raises(UnreadableObject, match="The object a/1 "):
                CIPHER.decrypt("a/1", damaged)


@settings(max_examples=50, derandomize=True, deadline=None)
@given(st.integers(0, len(STORED)), st.binary(min_size=1))
def test_nonsense_is_refused(kept, rest):
    with pytest.raises(UnreadableObject):
        CIPHER.decrypt("a/1", STORED[:kept] + rest + b"never the original")


def test_the_cause_is_named():
    with pytest.raises(UnreadableObject, match="a/2 is damaged"):
        CIPHER.decrypt("a/2", STORED)
    with pytest.raises(UnreadableObject, match="a/1 is missing"):
        CIPHER.decrypt("a/1", None)
    with pytest.raises(WrongKey, match="encrypted with another key"):
        Cipher(bytes(32)).decrypt("a/1", STORED)
