"""Detects the encoding of a text file, including legacy Windows and Mac code pages."""

from __future__ import annotations

import codecs
import re
from typing import Final

from charset_normalizer import from_bytes

from cartnet.shop.catalogue.spreadsheets.errors import UnreadableFile

IMPORT_ENCODING_SAMPLE_BYTES: Final = 64 * 1024
"""The number of bytes that are sampled to detect a catalogue file's encoding."""


_BYTE_ORDER_MARKS: Final = (
    (codecs.BOM_UTF8, "utf-8"),
    (codecs.BOM_UTF32_LE, "utf-32-le"),
    (codecs.BOM_UTF32_BE, "utf-32-be"),
    (codecs.BOM_UTF16_LE, "utf-16-le"),
    (codecs.BOM_UTF16_BE, "utf-16-be"),
)
"""Byte order marks. UTF-32 comes first, because its mark starts with UTF-16's."""

_DISPLAY_NAMES: Final = {
    "utf-8": "UTF-8",
    "utf-16-le": "UTF-16",
    "utf-16-be": "UTF-16",
    "utf-32-le": "UTF-32",
    "utf-32-be": "UTF-32",
    "mac_roman": "Macintosh",
    "cp850": "MS-DOS",
}

_WESTERN: Final = "".join(
    (
        "äöüßÄÖÜàâæçéèêëîïôœùûÿÀÂÆÇÉÈÊËÎÏÔŒÙÛŸáíñóúÁÍÑÓÚåøÅØìòÌÒ",
        "€£§°–—‘’“”„‚…•·×®™©«»½¼¾²³µ¿¡ªº´\xa0",
    )
)
_TURKISH: Final = "çğıöşüÇĞİÖŞÜâîûÂÎÛ€–—‘’“”…°×®™\xa0"

_WESTERN_WORDS: Final = re.compile(
    # In real words, no three accented letters follow each other, no symbol is inside a
    # word, and no accented capital follows a lower-case letter.
    rf"(?!.*[^\W\d_\x00-\x7f]{{3}})"
    rf"(?!.*[^\W\d_](?:·(?!l)|[¿¡²³½¼¾µ§°º£€‚„´…])[^\W\d_])"
    rf"(?!.*[a-z][ÄÖÜÀÂÆÇÉÈÊËÎÏÔŒÙÛŸÁÍÑÓÚÅØÌÒ])[\x00-\x7f{_WESTERN}]*",
    re.DOTALL,
)
_TURKISH_WORDS: Final = re.compile(
    rf"(?!.*[^\W\d_\x00-\x7f]{{4}})[\x00-\x7f{_TURKISH}]*", re.DOTALL
)
_COMMON_ENCODINGS: Final = (
    ("cp1252", _WESTERN_WORDS),
    ("mac_roman", _WESTERN_WORDS),
    ("cp850", _WESTERN_WORDS),
    ("cp1254", _TURKISH_WORDS),
)
"""The most common legacy encodings, each with a pattern of plausible text.

A price list has too few non-ASCII letters for statistical detection. But decoding it
with the wrong code page gives characters that the code page's languages rarely use, so
the pattern does not match.
"""

_OTHER_ENCODINGS: Final = [
    *("cp1250", "cp1251", "cp1253", "cp1255", "cp1256", "cp1257", "cp1258", "cp874"),
    *("cp932", "gb18030", "big5", "cp949", "cp1252"),
]


def decode_text(data: bytes) -> tuple[str, str]:
    """Decode a file, and return its text and the display name of its encoding.

    :raises UnreadableFile: if the file is not text.
    """
    for mark, encoding in _BYTE_ORDER_MARKS:
        if data.startswith(mark):
            return _decode(data[len(mark) :], encoding)
    if (utf16 := _detect_utf16(data)) is not None:
        return _decode(data, utf16)
    data = data.replace(b"\0", b"")
    try:
        return data.decode(), _DISPLAY_NAMES["utf-8"]
    except UnicodeDecodeError:
        return _decode(data, _guess_encoding(data))


def _decode(data: bytes, encoding: str) -> tuple[str, str]:
    name = _DISPLAY_NAMES.get(encoding, encoding.upper())
    if re.fullmatch(r"cp125\d", encoding):
        name = f"Windows-{encoding[2:]}"
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError as error:
        raise UnreadableFile(
            f"the file looks like {name}, but byte {error.start + 1} is not "
            "valid in that encoding: save it again as UTF-8"
        ) from None
    return text.removeprefix("\ufeff").replace("\0", ""), name


def _detect_utf16(data: bytes) -> str | None:
    """Detect UTF-16 without a byte order mark, from its alternating zero bytes."""
    head = data[:IMPORT_ENCODING_SAMPLE_BYTES]
    pairs = len(head) // 2
    if pairs and head[1::2].count(0) > 0.6 * pairs > 10 * head[::2].count(0):
        return "utf-16-le"
    if pairs and head[::2].count(0) > 0.6 * pairs > 10 * head[1::2].count(0):
        return "utf-16-be"
    return None


def _guess_encoding(data: bytes) -> str:
    """Guess a legacy encoding from the lines that contain non-ASCII bytes."""
    sample = b""
    for line in data.splitlines(keepends=True):
        if not line.isascii() and len(sample) < IMPORT_ENCODING_SAMPLE_BYTES:
            sample += line
    for encoding, words in _COMMON_ENCODINGS:
        try:
            if words.fullmatch(sample.decode(encoding)):
                return encoding
        except UnicodeDecodeError:
            continue
    best = from_bytes(sample, cp_isolation=_OTHER_ENCODINGS).best()
    if best is None:
        raise UnreadableFile("the file is neither text nor a workbook")
    return best.encoding
