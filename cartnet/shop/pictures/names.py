"""Picture names, formats and thumbnail widths."""

import re
from hashlib import sha256
from typing import Final, Literal

TYPES: Final = {
    "png": "image/png",
    "jpg": "image/jpeg",
    "webp": "image/webp",
    "gif": "image/gif",
    "avif": "image/avif",
}
"""The media type of each format, by file name extension."""

THUMBNAIL_WIDTHS: Final = (160, 480, 1200)
"""The widths in which a picture can be requested, in pixels."""

Size = int | Literal["mail"]
"""A thumbnail's width, or ``mail`` for the square JPEG that mails link to."""

NAME: Final = re.compile(rf"[0-9a-f]{{32}}\.({'|'.join(TYPES)})")

BUCKETS: Final = tuple(f"{number:02x}" for number in range(256))
"""The buckets (groups) in which pictures are stored, listed and compared.

A picture's bucket is the first two hex digits of its name.
"""

SIGNATURE_BYTES: Final = 64

_SIGNATURES: Final = {
    "png": re.compile(rb"\x89PNG\r\n\x1a\n"),
    "jpg": re.compile(rb"\xff\xd8\xff"),
    "webp": re.compile(rb"RIFF.{4}WEBP", re.DOTALL),
    "gif": re.compile(rb"GIF8[79]a"),
    "avif": re.compile(rb".{4}ftyp(avi[fs]|.{4,32}avif)", re.DOTALL),
}


def extension_of(data: bytes) -> str | None:
    """Detect a picture's format from its first ``SIGNATURE_BYTES`` bytes."""
    return next((each for each, sign in _SIGNATURES.items() if sign.match(data)), None)


def stem_of(data: bytes) -> str:
    """Return the content hash that a picture's name starts with."""
    return sha256(data).hexdigest()[:32]


def is_intact(name: str, data: bytes) -> bool:
    """Return whether ``data`` has the hash in ``name``."""
    return name.startswith(stem_of(data))
