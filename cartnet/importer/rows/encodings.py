"""Turns a file's bytes into text, and shows the user what a guessed encoding gives.

Only Unicode can be recognised for certain. A table has too few accented letters to tell
the legacy encodings apart, so any other file comes with sample words to check.
"""

import codecs
import re
from collections.abc import Iterator
from functools import partial
from itertools import islice
from typing import IO, Final, NamedTuple

import msgspec
lazy import chardet

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.text import printable, quoted

_CHUNK_BYTES: Final = 256 * 1024
_BLOCK_BYTES: Final = 4096

_EXCERPT_BLOCKS: Final = 50
"""More than the 200,000 bytes that chardet reads, so it allows for a cut character."""

_DETECTED: Final = (
    *("ascii", "utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"),
    *("utf-32", "utf-32-le", "utf-32-be"),
    *(f"cp{number}" for number in range(1250, 1259)),
    *("cp874", "cp932", "cp949", "gb18030", "big5", "euc_jp", "koi8-r", "mac-roman"),
    *("iso8859-1", "iso8859-2", "iso8859-7", "iso8859-15"),
    *("cp737", "cp850", "cp852", "cp857", "cp866"),
)
"""The encodings that chardet chooses from. Each further one causes wrong guesses."""

_XML_DECLARATION: Final = re.compile(rb"""(?i)\s*<\?xml[^<>]*encoding=["'](?!utf)""")
"""Matches a declared legacy encoding, which chardet follows only if it is included."""

_READ_AS: Final = {
    "ascii": "utf-8",
    "utf-8-sig": "utf-8",
    "iso8859-1": "cp1252",
    "iso8859-9": "cp1254",
    "euc_kr": "cp949",
    "shift_jis_2004": "cp932",
}
"""The codecs for some of chardet's answers. Browsers read these names like this too."""

_POUND_SIGN: Final = re.compile(
    rb"(?<![A-Za-z\x80-\xff])\xa3(?![.A-Za-z\x80-\xff])|(?<![Z\x80-\xff])\xa3\.?\d"
)
"""Matches a lone ``£`` or ``GB£5`` in Windows-1252, but not ``ZŁ`` or ``Ł. Nowak``.

chardet often takes the sign for a letter. The import would then miss that the prices
are in a foreign currency.
"""

_UNIT_AT_POUND_SIGN: Final = ("cp737", "cp866")
"""The codecs in which the byte of ``£`` is a unit: Greek metres, and Russian grams."""

_NON_LATIN_WORD: Final = re.compile(rb"(?:([\x80-\xff])(?!\1)){4}")
"""Matches four letters of another alphabet, but not a row of dashes or spaces."""

_ISO_8859_CONTROL: Final = re.compile(rb"[\x80-\x9f]")
"""Matches the bytes that no text in ISO 8859 has, such as Windows's euro sign."""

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

    :ivar alternative: the same words in the next likeliest encoding, if there is one.
    """

    sample: EncodingSample
    alternative: EncodingSample | None

    @property
    def text(self) -> str:
        """The doubt as sentences for the user."""
        text = (
            f"The file was read as {self.sample.name}, which gives"
            f" {', '.join(map(quoted, self.sample.words))}. If that is wrong, choose"
            " another encoding."
        )
        if other := self.alternative:
            text += f" {other.name} would give {quoted(other.words[0])}."
        return text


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
    file: IO[bytes], chosen: str | None
) -> tuple[str, EncodingDoubt | None]:
    """Return the name of a text file's codec, and a doubt unless the file is Unicode.

    A file that does not look like text gets UTF-8, so :func:`decode` will refuse it.

    :param chosen: the codec that the user has chosen, if any.
    """
    excerpt = _read_excerpt(file)
    # UTF-16 can be valid as UTF-8 too, but it has null bytes.
    is_utf8 = b"\0" not in excerpt and _is_utf8(file)
    guesses = ["utf-8"] if is_utf8 else _guess_encodings(excerpt)
    best = guesses[0] if guesses else "utf-8"
    is_unicode = bool(guesses) and best.startswith("utf")
    encoding = chosen or best
    if chosen in ("utf-16", "utf-32"):  # These names do not give the byte order.
        encoding = best if best.startswith(chosen) else f"{chosen}-le"
    if is_unicode and display_name(encoding) == display_name(best):
        return encoding, None
    # Only Unicode contradicts a choice, which may have been made for an earlier file.
    rivals = guesses if is_unicode or not chosen else []
    return encoding, _find_doubt(excerpt, encoding, rivals)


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


def _is_utf8(file: IO[bytes]) -> bool:
    try:
        for _ in decode(file, "utf-8"):
            pass
    except UnreadableFile:
        return False
    return True


def _guess_encodings(excerpt: bytes) -> list[str]:
    """Return the codecs that fit, the likeliest first. Binary data has none."""
    guesses = chardet.detect_all(
        excerpt,
        ignore_threshold=True,
        include_encodings=None if _XML_DECLARATION.match(excerpt) else _DETECTED,
        compat_names=False,
        prefer_superset=False,
        no_match_encoding=None,
    )
    names = filter(None, (guess["encoding"] for guess in guesses))
    fitting = [_READ_AS.get(name, name) for name in names]
    if fitting and _has_pound_sign(excerpt, fitting[0]):
        fitting.sort(key=_misreads_pound_sign)
    return fitting


def _has_pound_sign(excerpt: bytes, likeliest: str) -> bool:
    if likeliest in _UNIT_AT_POUND_SIGN and _NON_LATIN_WORD.search(excerpt):
        return False
    return bool(_POUND_SIGN.search(excerpt))


def _misreads_pound_sign(codec: str) -> bool:
    return not codec.startswith("utf") and b"\xa3".decode(codec, "replace") != "£"


def _find_doubt(excerpt: bytes, codec: str, rivals: list[str]) -> EncodingDoubt | None:
    """Pick the words that best show whether a codec is right. ASCII has none."""

    def read_as(other: str, word: str) -> str:
        return word.encode(codec, "replace").decode(other, "replace")

    text = excerpt.decode(codec, "replace")
    words = [word for word in dict.fromkeys(_WORD.findall(text)) if not word.isascii()]
    if not words:
        return None
    if _ISO_8859_CONTROL.search(excerpt):
        rivals = [each for each in rivals if not each.startswith("iso8859")]
    rival = next((r for r in rivals if excerpt.decode(r, "replace") != text), None)
    if rival:
        words.sort(key=lambda word: read_as(rival, word) == word)
    shown = list(islice(_with_new_letters(words), _WORDS_SHOWN_MAX))
    others = _sample(rival, [read_as(rival, word) for word in shown]) if rival else None
    return EncodingDoubt(_sample(codec, shown), others)


def _sample(codec: str, words: list[str]) -> EncodingSample:
    shown = (printable(word.replace("\N{NO-BREAK SPACE}", " ")) for word in words)
    return EncodingSample(display_name(codec), tuple(shown))


def _with_new_letters(words: list[str]) -> Iterator[str]:
    """Yield the words with a character that is neither ASCII nor in an earlier word."""
    seen = set(map(chr, range(128)))
    for word in words:
        if not seen.issuperset(word):
            seen.update(word)
            yield word
