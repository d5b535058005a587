"""Removes metadata, such as a GPS position, from a picture without re-encoding it.

Each function keeps only the parts that affect how the picture looks, including its
colour profile. A file without metadata comes out byte for byte as it went in.
"""

import re
from typing import Final

_JPEG_MARKER: Final = re.compile(rb"\xff[^\x00\x01\xd0-\xd8\xff]")
"""Finds the next marker that starts a segment or ends the picture."""

_JPEG_END: Final = 0xD9
_JPEG_COMMENT: Final = 0xFE
_JPEG_APPLICATIONS: Final = range(0xE0, 0xF0)
_JPEG_KEPT: Final = {0xE0: b"JFIF\0", 0xE2: b"ICC_PROFILE\0", 0xEE: b"Adobe"}

_PNG_KEPT: Final = frozenset(
    b"IHDR PLTE IDAT IEND tRNS gAMA cHRM sRGB iCCP cICP mDCV cLLI sBIT bKGD pHYs"
    b" acTL fcTL fdAT".split()
)

_WEBP_KEPT: Final = (b"VP8 ", b"VP8L", b"VP8X", b"ALPH", b"ANIM", b"ANMF", b"ICCP")
_WEBP_METADATA_FLAGS: Final = 0b1100

_GIF_KEPT_APPLICATIONS: Final = (b"NETSCAPE2.0", b"ANIMEXTS1.0", b"ICCRGBG1012")


def strip(data: bytes, extension: str) -> bytes:
    """Return a picture without its metadata, even if the file is truncated.

    AVIF files are returned unchanged: their metadata is removed by re-encoding.
    """
    strippers = {"jpg": _jpeg, "png": _png, "webp": _webp, "gif": _gif}
    return strippers[extension](data) if extension in strippers else data


def _jpeg(data: bytes) -> bytes:
    kept, at = bytearray(), 0
    while found := _JPEG_MARKER.search(data, at):
        marker, body = found[0][1], found.end() + 2
        if marker == _JPEG_END:
            # Phones append previews and videos, which have metadata of their own.
            return bytes(kept + data[at : found.end()])
        end = found.end() + int.from_bytes(data[found.end() : body])
        is_optional = marker == _JPEG_COMMENT or marker in _JPEG_APPLICATIONS
        is_needed = marker in _JPEG_KEPT and data.startswith(_JPEG_KEPT[marker], body)
        kept += data[at : found.start() if is_optional and not is_needed else end]
        at = end
    return bytes(kept + data[at:])


def _png(data: bytes) -> bytes:
    kept, at = bytearray(data[:8]), 8
    while (kind := data[at + 4 : at + 8]).isalpha():
        end = at + 12 + int.from_bytes(data[at : at + 4])
        if kind in _PNG_KEPT:
            kept += data[at:end]
        if kind == b"IEND":
            return bytes(kept)
        at = end
    return bytes(kept + data[at:])


def _webp(data: bytes) -> bytes:
    kept, at = bytearray(data[:12]), 12
    while at + 8 <= len(data):
        size = int.from_bytes(data[at + 4 : at + 8], "little")
        end = at + 8 + size + size % 2
        if data[at : at + 4] in _WEBP_KEPT:
            kept += data[at:end]
        at = end
    if kept[12:16] == b"VP8X" and len(kept) > 20:
        kept[20] &= ~_WEBP_METADATA_FLAGS
    if len(kept) < len(data):
        kept[4:8] = (len(kept) - 8).to_bytes(4, "little")
    return bytes(kept)


def _gif(data: bytes) -> bytes:
    def palette_bytes(flags_at: int) -> int:
        flags = int.from_bytes(data[flags_at : flags_at + 1])
        return 6 << (flags & 7) if flags & 0x80 else 0

    at = 13 + palette_bytes(10)
    kept = bytearray(data[:at])
    while data.startswith((b"!", b","), at):  # An extension or a frame.
        end = at + (2 if data.startswith(b"!", at) else 11 + palette_bytes(at + 9))
        while end < len(data) and data[end]:
            end += data[end] + 1
        end += 1
        is_metadata = data.startswith(b"!\xfe", at) or (
            data.startswith(b"!\xff", at)
            and not data.startswith(_GIF_KEPT_APPLICATIONS, at + 3)
        )
        if not is_metadata:
            kept += data[at:end]
        at = end
    return bytes(kept + (b";" if data.startswith(b";", at) else data[at:]))
