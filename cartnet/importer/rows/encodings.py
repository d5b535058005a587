"""Detects the encoding of a text file, including legacy Windows and Mac code pages."""

from __future__ import annotations

import codecs
import re
from collections.abc import Iterator
from functools import partial
from itertools import chain
from typing import IO, Final, NamedTuple

from cartnet.importer.rows.code_pages import guess_code_page
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.text import quoted

IMPORT_ENCODING_SAMPLE_BYTES: Final = 64 * 1024
"""The number of bytes that are sampled to detect a file's encoding."""

_CHUNK_BYTES: Final = 256 * 1024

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
    "mac-roman": "Macintosh",
    "cp850": "MS-DOS",
}

COMMON_ENCODING_NAMES: Final = (
    *("UTF-8", "UTF-16", *(f"Windows-{number}" for number in range(1250, 1259))),
    *("ISO8859-2", "ISO8859-15", "KOI8-R", "Macintosh", "MS-DOS", "CP852", "CP866"),
    *("CP874", "CP932", "CP949", "GB18030", "BIG5"),
)
"""The encodings that the import page offers."""

_CHARACTER_SET: Final = re.compile(
    r"utf-(8|16|32)|cp\d|iso8859-|koi8-|mac-|gb|big5|shift_jis|euc_|tis-|ascii"
)
"""Matches Python's codecs for character sets, but not others such as ``base64``."""

_FOREIGN_WORD: Final = re.compile(rb'[A-Za-z]{0,15}[\x80-\xff][^\s;,|"<>]*')
_WORDS_QUOTED: Final = 3


class EncodingDoubt(NamedTuple):
    """A warning that a file's letters may be wrong, and the encoding to try instead."""

    text: str
    alternative: str | None


def parse_encoding(name: str) -> str:
    """Return the name of Python's codec for an encoding that the user has named.

    :raises UnreadableFile: if there is none.
    """
    try:
        codec = codecs.lookup("cp850" if name.upper() == "MS-DOS" else name).name
    except LookupError, ValueError:
        codec = ""
    if not _CHARACTER_SET.match(codec):
        raise UnreadableFile(
            f"encoding: expected a name such as UTF-8 or Windows-1250, not"
            f" {quoted(name)}"
        )
    return codec.removesuffix("-sig")


def choose_encoding(
    file: IO[bytes], chosen: str | None, declared: str | None = None
) -> tuple[str, EncodingDoubt | None]:
    """Return the name of the codec for a text file, and any doubt about it.

    :param chosen: the codec that the user has chosen, if any.
    :param declared: the codec that the file itself names, if any.
    :raises UnreadableFile: if the file is not text.
    """
    unicode = _detect_unicode(file)
    chosen = chosen or declared
    if chosen in ("utf-16", "utf-32"):
        has_byte_order = unicode is not None and unicode.startswith(chosen)
        return str(unicode) if has_byte_order else f"{chosen}-le", None
    if chosen is not None:
        # Check the user's choice too: it may have been made for an earlier file, and
        # not fit this one.
        rival = unicode or declared
        sample = b"" if rival in (None, chosen) else _sample(file)
        return chosen, _doubt(sample, chosen, rival) if sample else None
    if unicode is not None:
        return unicode, None
    sample = _sample(file)
    encoding, is_certain, rival = guess_code_page(sample)
    return encoding, None if is_certain else _doubt(sample, encoding, rival)


def display_name(encoding: str) -> str:
    if re.fullmatch(r"cp125\d", encoding):
        return f"Windows-{encoding[2:]}"
    return _DISPLAY_NAMES.get(encoding, encoding.upper())


def decode(file: IO[bytes], encoding: str) -> Iterator[str]:
    """Yield a file's text in chunks, without its byte order mark and null characters.

    :raises UnreadableFile: if the file is not valid in that encoding.
    """
    decoder = codecs.getincrementaldecoder(encoding)()
    has_wide_units = encoding.startswith(("utf-16", "utf-32"))
    try:
        for number, chunk in enumerate(read_chunks(file)):
            data = chunk if has_wide_units else chunk.replace(b"\0", b"")
            text = decoder.decode(data).replace("\0", "")
            yield text if number else text.removeprefix("\ufeff").removeprefix("\ufeff")
        decoder.decode(b"", final=True)
    except UnicodeDecodeError as error:
        position = file.tell() - len(error.object) + error.start + 1
        raise UnreadableFile(
            f"the file was read as {display_name(encoding)}, but byte {position} is not"
            " valid in that encoding: choose another, or save the file again as UTF-8"
        ) from None


def read_chunks(file: IO[bytes]) -> Iterator[bytes]:
    """Yield a file's bytes from its beginning."""
    file.seek(0)
    return iter(partial(file.read, _CHUNK_BYTES), b"")


def _detect_unicode(file: IO[bytes]) -> str | None:
    """Return the codec of a file that is in UTF-8, UTF-16 or UTF-32."""
    file.seek(0)
    head = file.read(IMPORT_ENCODING_SAMPLE_BYTES)
    for mark, encoding in _BYTE_ORDER_MARKS:
        if head.startswith(mark):
            return encoding
    if (utf16 := _detect_utf16(head)) is not None:
        return utf16
    try:
        for _ in decode(file, "utf-8"):
            pass
    except UnreadableFile:
        return None
    return "utf-8"


def _detect_utf16(head: bytes) -> str | None:
    """Detect UTF-16 without a byte order mark, from its alternating zero bytes."""
    pairs = len(head) // 2
    if pairs and head[1::2].count(0) > 0.6 * pairs > 10 * head[::2].count(0):
        return "utf-16-le"
    if pairs and head[::2].count(0) > 0.6 * pairs > 10 * head[1::2].count(0):
        return "utf-16-be"
    return None


def _sample(file: IO[bytes]) -> bytes:
    """Return the first lines that contain non-ASCII bytes."""
    sample = rest = b""
    for chunk in chain(read_chunks(file), [b"\n"]):
        # Keep lines whole, because a character can take several bytes.
        data = rest + chunk.replace(b"\0", b"")
        end = max(data.rfind(b"\n"), data.rfind(b"\r")) + 1 or len(data)
        rest = data[end:]
        for line in () if data.isascii() else data[:end].splitlines(keepends=True):
            if not line.isascii() and len(sample) < IMPORT_ENCODING_SAMPLE_BYTES:
                sample += line
        if len(sample) >= IMPORT_ENCODING_SAMPLE_BYTES:
            break
    return sample


def _doubt(sample: bytes, encoding: str, rival: str | None) -> EncodingDoubt:
    """Build a warning that quotes some words, so the user can check the encoding."""
    # Without a rival, prefer the words that the likeliest other code page would change.
    other = rival or ("cp1250" if encoding == "cp1252" else "cp1252")
    readings = [
        [word.decode(each, errors="replace") for each in (encoding, other)]
        for word in dict.fromkeys(_FOREIGN_WORD.findall(sample))
    ]
    differing = [pair for pair in readings if pair[0] != pair[1]]
    pairs = (differing if differing or rival else readings)[:_WORDS_QUOTED]
    words, others = (", ".join(quoted(pair[at]) for pair in pairs) for at in (0, 1))
    text = f"The file was read as {display_name(encoding)}"
    if not pairs:
        return EncodingDoubt(f"{text}. Check its accented letters.", None)
    text += f", which gives {words}."
    if rival is None:
        return EncodingDoubt(f"{text} If that is wrong, choose another encoding.", None)
    name = display_name(rival)
    return EncodingDoubt(f"{text} Should that be {others}, as in {name}?", name)
