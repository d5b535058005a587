"""Turns a file's bytes into text, and shows the user what a guessed encoding gives.

Only Unicode can be recognised for certain. A table has too few accented letters to tell
the legacy encodings apart. So any other file is read in the code page of the shop's
region, and comes with sample words to check.
"""

import codecs
import re
from collections.abc import Iterator
from functools import partial
from itertools import islice
from typing import IO, Final, NamedTuple

import msgspec
lazy import chardet

from cartnet.importer.rows.code_pages import WESTERN
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.text import printable, quoted

_CHUNK_BYTES: Final = 256 * 1024
_BLOCK_BYTES: Final = 4096

_EXCERPT_BLOCKS: Final = 256
"""The most blocks that decide the encoding. A whole file may not fit into memory."""

_UNICODE: Final = (
    *("ascii", "utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"),
    *("utf-32", "utf-32-le", "utf-32-be"),
)

_XML_DECLARATION: Final = re.compile(rb"""(?i)\s*<\?xml[^<>]*encoding=["'](?!utf)""")
"""Matches a declared legacy encoding, which chardet follows only if it is included."""

_DISPLAY_NAMES: Final = {
    "utf-16-le": "UTF-16",
    "utf-16-be": "UTF-16",
    "utf-32-le": "UTF-32",
    "utf-32-be": "UTF-32",
    "mac-roman": "Macintosh",
    "cp850": "MS-DOS",
    "big5hkscs": "BIG5",
    "euc_jis_2004": "EUC_JP",
}

COMMON_ENCODING_NAMES: Final = (
    *("UTF-8", "UTF-16", *(f"Windows-{number}" for number in range(1250, 1259))),
    *("ISO8859-2", "ISO8859-7", "ISO8859-15", "KOI8-R", "Macintosh", "MAC-CYRILLIC"),
    *("MS-DOS", "CP737", "CP852", "CP857", "CP866"),
    *("CP874", "CP932", "EUC_JP", "CP949", "GB18030", "BIG5"),
)
"""The encodings that the upload pages offer."""

_CHARACTER_SET: Final = re.compile(
    r"utf-(8|16|32)|cp\d|iso8859-|koi8-|mac-|gb|big5|shift_jis|euc_|tis-|ascii"
)
"""Matches Python's codecs for character sets, but not others such as ``base64``."""

_WORD: Final = re.compile(r'[^\s;,|"<>]{1,30}', re.ASCII)
_WORDS_SHOWN_MAX: Final = 5


class EncodingSample(msgspec.Struct, frozen=True):
    """An encoding, with some words of the file as they are read in it.

    :ivar name: A value of the parameter ``encoding``.
    :ivar words: Up to five words that are not ASCII. If they look wrong, upload the
        file with another ``encoding``.
    """

    name: str
    words: tuple[str, ...]


class EncodingDoubt(NamedTuple):
    """The words by which the user can check a file's encoding.

    :ivar unicode: the file's real encoding, if that is Unicode but another was chosen.
    """

    sample: EncodingSample
    unicode: str | None = None

    @property
    def text(self) -> str:
        """The doubt as sentences for the user."""
        return (
            f"The file was read as {self.sample.name}, which gives"
            f" {', '.join(map(quoted, self.sample.words))}. If that is wrong, choose"
            f" {self.unicode or 'another encoding'}."
        )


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
    file: IO[bytes], chosen: str | None, code_page: str = WESTERN
) -> tuple[str, EncodingDoubt | None]:
    """Return the name of a text file's codec, and a doubt unless the file is Unicode.

    A file that does not look like text gets UTF-8, so :func:`decode` may refuse it.

    :param chosen: the codec that the user has chosen, if any.
    :param code_page: the codec for a file that is not Unicode, and declares none.
    """
    data = _read_excerpt(file)
    found = chardet.detect(
        data,
        max_bytes=len(data) or 1,
        include_encodings=None
        if _XML_DECLARATION.match(data)
        else (*_UNICODE, code_page),
        compat_names=False,
        prefer_superset=True,
        no_match_encoding=code_page,
    )["encoding"]
    best = "utf-8" if found is None or (data.isascii() and b"\0" not in data) else found
    best = best.removesuffix("-sig")
    encoding = chosen or best
    if chosen in ("utf-16", "utf-32"):  # These names do not give the byte order.
        encoding = best if best.startswith(chosen) else f"{chosen}-le"
    unicode = display_name(best) if found and best.startswith("utf") else None
    if display_name(encoding) == unicode or (found is None and not chosen):
        return encoding, None
    words = _pick_words(data.decode(encoding, "replace"))
    sample = EncodingSample(display_name(encoding), words)
    return encoding, EncodingDoubt(sample, unicode) if words else None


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
            " valid in that encoding: choose another, or save the table as .xlsx or as"
            " CSV in UTF-8"
        ) from None


def read_chunks(file: IO[bytes]) -> Iterator[bytes]:
    """Yield a file's bytes from its beginning."""
    file.seek(0)
    return iter(partial(file.read, _CHUNK_BYTES), b"")


def _read_excerpt(file: IO[bytes]) -> bytes:
    """Return a file's first block, and the next blocks that are not ASCII."""
    file.seek(0)
    blocks = iter(partial(file.read, _BLOCK_BYTES), b"")
    first = next(blocks, b"")
    others = (block for block in blocks if not block.isascii())
    return first + b"".join(islice(others, _EXCERPT_BLOCKS))


def _pick_words(text: str) -> tuple[str, ...]:
    """Return the words that best show whether a text was decoded correctly."""
    words = islice(_with_new_letters(_WORD.findall(text)), _WORDS_SHOWN_MAX)
    return tuple(printable(word.replace("\N{NO-BREAK SPACE}", " ")) for word in words)


def _with_new_letters(words: list[str]) -> Iterator[str]:
    """Yield the words with a character that is neither ASCII nor in an earlier word."""
    seen = set(map(chr, range(128)))
    for word in words:
        if not seen.issuperset(word):
            seen.update(word)
            yield word
