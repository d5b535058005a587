"""Guesses the legacy code page of a text, and says when the guess may be wrong.

A table has too few non-ASCII letters for statistical detection. So the guess
checks whether the decoded words are plausible, since a wrong code page produces words
that none of its languages could have.
"""

from __future__ import annotations

import re
from typing import Final, NamedTuple

from charset_normalizer import from_bytes

from cartnet.importer.rows.errors import UnreadableFile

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
"""The most common legacy encodings, each with a pattern of plausible text."""

_OTHER_ENCODINGS: Final = [
    *("cp1250", "cp1251", "cp1253", "cp1255", "cp1256", "cp1257", "cp1258", "cp874"),
    *("cp932", "gb18030", "big5", "cp949", "cp1252"),
]

_WESTERN_ALPHABETS: Final = (
    *("äöüßé", "àâæçéèêëîïôœùûüÿ", "áéíñóúü", "àèéìòùó", "àçèéíïòóúü"),
    *("áàâãçéêíóôõúü", "åæøé", "åäöé", "áäèéëïóöü"),
)
_CENTRAL_ALPHABETS: Final = (
    *("áčďéěíňóřšťúůýž", "áäčďéíĺľňóôŕšťúýž", "ąćęłńóśźż", "áéíóöőúüű", "čćđšž"),
    "ăâîşţ",
)
_RIVALS: Final = (
    ("cp1250", _CENTRAL_ALPHABETS),
    ("iso8859-2", _CENTRAL_ALPHABETS),
    ("cp1254", ("çğıöşüâîû",)),
    ("cp1257", ("ąčęėįšųūž", "āčēģīķļņšūž")),
)
"""The code pages whose text can be mistaken for Windows-1252, with their alphabets."""

_WORD: Final = re.compile(r"[^\W\d_]+")
_ACCENTED: Final = re.compile("[a-z][à-ÿ]")
_ACCENTED_MIN: Final = 10
_OTHER_SCRIPT: Final = re.compile(r"[^\x00-\x7f]{4}")
_VOWEL: Final = re.compile("[aeiouyáéíóú]")
_NOT_WESTERN: Final = re.compile(r"\bè\w|ì\w|è[aiouyáí]|ù\w\w")
"""Matches the letters that č, ě and ů become when they are misread as Windows-1252."""

_ODD_WORDS_MAX: Final = 0.05
"""The largest share of a western text's accented words that may look foreign."""

_MISPLACED: Final = re.compile(
    r"[\x80-\x9f]|[^\W\d_][^\w\x00-\x7f\xa0’–—´×]+[^\W\d_]|[^\W\d_\x00-\x7f]{5}"
    r"|[ńŃ][aeiouAEIOU]|[ŕŔ]\b"
)
"""Matches signs that a text was decoded with the wrong code page: a control character,
a symbol inside a word, five letters in a row that are not ASCII, or the ń and ŕ that
Windows-1250 makes of ñ and à.
"""

_CERTAINLY_WESTERN: Final = re.compile(
    r"[a-z][aeiou]ñ[aeiou]|[a-z]{3}à\b", re.IGNORECASE
)


class Guess(NamedTuple):
    """A guessed code page.

    :ivar rival: another code page in which the text makes sense too, if there is one.
    """

    encoding: str
    is_certain: bool = False
    rival: str | None = None


def guess_code_page(sample: bytes) -> Guess:
    """Guess the code page of some whole lines that are not valid UTF-8.

    :raises UnreadableFile: if they are not text.
    """
    common = next(
        (
            encoding
            for encoding, words in _COMMON_ENCODINGS
            if words.fullmatch(sample.decode(encoding, errors="replace"))
        ),
        None,
    )
    text = sample.decode(common) if common else ""
    rival = next(
        (
            encoding
            for encoding, alphabets in _RIVALS
            if _is_better_read(sample.decode(encoding, "replace"), alphabets, text)
        ),
        None,
    )
    if common and rival is None:
        return Guess(common, is_certain=common == "cp1252")
    if common and (_is_western(text) or common == "cp1254"):
        return Guess(common, rival=rival)
    if rival:
        return Guess(rival, rival=common)
    western = sample.decode("cp1252", errors="replace")
    if _CERTAINLY_WESTERN.search(western) and not _OTHER_SCRIPT.search(western):
        return Guess("cp1252")
    if len(_ACCENTED.findall(western)) >= _ACCENTED_MIN and _is_western(western):
        # The text is western. It failed the stricter test only because of a few odd
        # characters.
        return Guess("cp1252")
    best = from_bytes(sample, cp_isolation=_OTHER_ENCODINGS).best()
    if best is None:
        raise UnreadableFile(
            "the file is neither text nor a workbook: save the table as .xlsx or as"
            " CSV in UTF-8, or choose the file's encoding"
        )
    return Guess(best.encoding)


def _is_western(text: str) -> bool:
    """Return whether a text is in a western language, apart from a few odd names."""
    words = [word for word in _WORD.findall(text.lower()) if not word.isascii()]
    odd = sum(bool(_NOT_WESTERN.search(word)) for word in words)
    is_latin = "\ufffd" not in text and _fits(text, _WESTERN_ALPHABETS)
    return is_latin and odd <= len(words) * _ODD_WORDS_MAX


def _is_better_read(text: str, alphabets: tuple[str, ...], common_text: str) -> bool:
    """Return whether ``text`` is a more plausible decoding than ``common_text``.

    It must fit one of the alphabets, and have a word that ``common_text`` lacks.
    """
    if "\ufffd" in text or _MISPLACED.search(text) or not _fits(text, alphabets):
        return False
    # "£5" and "cm³" also turn into Polish letters, but not into words.
    # The Baltic į and ķ alone are far more likely to be the Spanish á and í.
    new_words = set(_WORD.findall(text)) - set(_WORD.findall(common_text))
    return any(
        len(word) > 2
        and not re.sub("[įķ]", "", word.lower()).isascii()
        and _VOWEL.search(word.lower())
        for word in new_words
    )


def _fits(text: str, alphabets: tuple[str, ...]) -> bool:
    """Return whether one alphabet has all non-ASCII letters of a text."""
    letters = {each for each in text.lower() if each.isalpha() and not each.isascii()}
    return any(letters <= {*alphabet, *"µªº"} for alphabet in alphabets)
