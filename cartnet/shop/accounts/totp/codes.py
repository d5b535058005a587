"""Computes TOTP secrets and codes, one-time codes, and the hashes of both kinds."""

import base64
import hmac
import unicodedata
from typing import Final

from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP

from cartnet.shop.sessions.tokens import hash_token

SECRET_BYTES: Final = 20
RECOVERY_CODE_BYTES: Final = 15  # With a fast hash, NIST SP 800-63B requires 112 bits.
SHORT_CODE_BYTES: Final = 10  # Login codes, and the recovery codes of release 0.8.0.
RECOVERY_CODES: Final = 10
STEP_SECONDS: Final = 30

SECRET_PREFIX: Final = "$totp$"
"""Precedes a stored secret, so that tools can mask it in rows and in log entries."""


def _generator(secret: str) -> TOTP:
    key = base64.b32decode(secret.removeprefix(SECRET_PREFIX))
    return TOTP(key, 6, SHA1(), STEP_SECONDS)  # noqa: S303 (many apps support no other)


def provisioning_uri(secret: str, username: str, issuer: str) -> str:
    """Return the ``otpauth:`` URI from which an authenticator app reads a secret."""
    # A colon separates the issuer from the username, even if it is escaped.
    uri = _generator(secret).get_provisioning_uri(username, issuer.replace(":", ""))
    return uri.replace("+", "%20")  # Apps show a "+" as it is. A real one is escaped.


def hash_code(code: str) -> str:
    """Hash a code as it was typed, ignoring case, spaces and hyphens."""
    return hash_token(_fold(code))


def is_recovery_code(code: str) -> bool:
    """Return whether a code has a recovery code's length, which no other kind has."""
    return len(_fold(code)) * 5 / 8 in (RECOVERY_CODE_BYTES, SHORT_CODE_BYTES)  # base32


def _fold(code: str) -> str:
    folded = unicodedata.normalize("NFKC", code).lower().replace("-", "")
    return "".join(folded.split())


def find_step(secret: str, code_hash: str, wall_time: int) -> int | None:
    """Return a code's time step, if that is the current step or a neighbouring one."""
    generator, current = _generator(secret), wall_time // STEP_SECONDS
    for step in (current + 1, current, max(current - 1, 0)):
        expected = generator.generate(step * STEP_SECONDS).decode()
        if hmac.compare_digest(hash_code(expected), code_hash):
            return step
    return None


def format_one_time_code(random_bytes: bytes) -> str:
    """Return a code such as ``abcd-efgh-ijkl-mnop``, which is too long to guess."""
    text = base64.b32encode(random_bytes).decode().lower()
    return "-".join(text[at : at + 4] for at in range(0, len(text), 4))


def derive_recovery_codes(secret: str, session: str) -> list[str]:
    """Derive recovery codes from a session token, so that a retry gets the same."""
    messages = (f"{secret} {number}".encode() for number in range(RECOVERY_CODES))
    digests = (hmac.digest(session.encode(), each, "sha256") for each in messages)
    return [format_one_time_code(digest[:RECOVERY_CODE_BYTES]) for digest in digests]
