# ruff: noqa: RUF001 (letters that look alike are what this is about)
"""What a username may be, and when two are the same, or look it.

Groups remember what is worked out here, and processes with other Pythons go on with it:
so only characters count that all of them know alike, those of Unicode 3.2.
"""

from __future__ import annotations

import unicodedata
from hashlib import sha256
from typing import Final

from cartnet.base.limits import USERNAME_CHARACTERS_MAX

_PLAIN: Final = "abcdefghijklmnopqrstuvwxyz0123456789._-"
"""What usernames of the first releases are made of."""

_MARKS: Final = frozenset("._-+@")
_DIGITS: Final = frozenset("0123456789")

_ONE_SCRIPT: Final = frozenset({"CJK", "HIRAGANA", "KATAKANA", "BOPOMOFO", "HANGUL"})
"""These are written together: in Japanese, Chinese or Korean."""

_SCRIPTS: Final = frozenset(
    [
        "LATIN",
        "GREEK",
        "CYRILLIC",
        "ARMENIAN",
        "GEORGIAN",
        "HEBREW",
        "ARABIC",
        "ETHIOPIC",
        "DEVANAGARI",
        "BENGALI",
        "GURMUKHI",
        "GUJARATI",
        "ORIYA",
        "TAMIL",
        "TELUGU",
        "KANNADA",
        "MALAYALAM",
        "SINHALA",
        "THAI",
        "LAO",
        "TIBETAN",
        "MYANMAR",
        "KHMER",
    ]
)
"""Scripts that names are written in, by the first word of what a letter is called."""

_ODD: Final = {
    "々": "CJK",
    "ー": "CJK",
    "\u0640": "",  # It only stretches a word.
    "\u17b4": "",  # Nobody sees these two.
    "\u17b5": "",
}
"""Letters that are not named for their script, or are none."""

_LOOKS: Final = {
    "a": "аαɑ",
    "b": "ьƅ",
    "c": "с",
    "d": "ԁ",
    "e": "е",
    "g": "ɡց",
    "h": "һհ",
    "i": "іιı",
    "j": "ј",
    "k": "кκĸ",
    "l": "ǀ",
    "n": "ոռ",
    "o": "оοօσ",
    "p": "рρ",
    "q": "զ",
    "r": "г",
    "s": "ѕ",
    "u": "υսʋ",
    "v": "νѵ",
    "w": "ѡաωɯ",
    "x": "хχ",
    "y": "уγүყ",
    "π": "п",
    "φ": "фɸ",
    "ə": "ә",
    "へ": "ヘ",
    "エ": "工",
    "カ": "力",
    "タ": "夕",
    "ト": "卜",
    "ニ": "二",
    "ハ": "八",
    "ロ": "口",
    "ー": "一",
}
"""Letters of other scripts that look like one, after Unicode's technical standard 39;
within a script people tell letters apart."""

_LIKE: Final = {ord(each): looks for looks, like in _LOOKS.items() for each in like}


def canonical_username(text: str) -> str:
    """Fold what is the same together: NFKC, then case folding.

    :raises ValueError: where the outcome is not of a username's form.
    """
    # Most are plain already, and a long one must not be made longer by NFKC.
    if len(text) <= USERNAME_CHARACTERS_MAX:
        folded = unicodedata.normalize("NFKC", text).casefold()
        if not folded.isascii():
            folded = _folded(folded)
        if 1 <= len(folded) <= USERNAME_CHARACTERS_MAX and (
            is_plain(folded) or all(map(_is_of_one_script, folded.split("@")))
        ):
            return folded
    raise ValueError("not the form of a username")


def is_plain(username: str) -> bool:
    """Whether the first releases would have taken it."""
    return not username.strip(_PLAIN)


def skeleton(username: str) -> str:
    """Return what all usernames have in common that look like this one.

    Those of ASCII letters are their own.
    """
    if username.isascii():
        return username
    apart = unicodedata.normalize("NFD", username)
    return unicodedata.normalize("NFC", apart.translate(_LIKE))


def home_name(username: str) -> str:
    """Return what the directory knows a username by, and all that look like it.

    It forgets nobody: what may be somebody's address is a hash there.
    """
    known = skeleton(username)
    if is_plain(known):
        return known
    return f"#{sha256(known.encode()).hexdigest()}"


def _folded(text: str) -> str:
    """Fold what case folding has left: it may undo NFKC, and knows no digits."""
    text = unicodedata.normalize("NFKC", text.replace("i\u0307", "i"))
    return "".join(
        str(unicodedata.decimal(each)) if each.isdecimal() else each for each in text
    )


def _is_of_one_script(text: str) -> bool:
    """Whether these are letters of one script, digits and marks."""
    scripts = {
        _script(each) for each in text if each not in _MARKS and each not in _DIGITS
    }
    return not scripts or (len(scripts) == 1 and "" not in scripts)


def _script(character: str) -> str:
    """Return the script of a letter; an empty text where it is none of a name's."""
    odd = _ODD.get(character)
    if odd is not None:
        return odd
    is_known = unicodedata.ucd_3_2_0.category(character)[0] in "LM"
    script, _, rest = unicodedata.name(character, "").partition(" ")
    if not is_known or (script == "HANGUL" and not rest.startswith("SYLLABLE")):
        return ""
    if script in _ONE_SCRIPT:
        return "CJK"
    return script if script in _SCRIPTS else ""
