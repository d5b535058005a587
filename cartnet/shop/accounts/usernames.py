# ruff: noqa: RUF001 (this module is about confusable letters)
"""Validates and normalises usernames, and detects confusable ones.

Normalised names are stored, and may later be used by a process with another Python
version. Usernames are therefore limited to the characters of Unicode 3.2, which all
Python versions treat alike.
"""

import unicodedata
from hashlib import sha256
from typing import Final

from cartnet.base.limits import USERNAME_CHARACTERS_MAX

_PLAIN: Final = "abcdefghijklmnopqrstuvwxyz0123456789._-"
"""The ASCII characters to which cartnet's early releases limited usernames."""

_PUNCTUATION: Final = frozenset("._-+@")
_DIGITS: Final = frozenset("0123456789")

_CJK_SCRIPTS: Final = frozenset({"CJK", "HIRAGANA", "KATAKANA", "BOPOMOFO", "HANGUL"})
"""Scripts that count as one, because Japanese, Chinese or Korean text mixes them."""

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
"""The other allowed scripts, as the first word of their letters' Unicode names."""

_SCRIPT_OVERRIDES: Final = {
    "々": "CJK",
    "ー": "CJK",
    "\u0640": "",  # The Arabic tatweel only stretches a word.
    "\u17b4": "",  # These two Khmer vowels are invisible.
    "\u17b5": "",
}
"""Overrides for letters whose Unicode name suggests the wrong script.

An empty string forbids the letter in usernames.
"""

_CONFUSABLES: Final = {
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
"""For each letter, its look-alikes in other scripts, following Unicode TS 39.

Similar letters within one script are left out, since its readers can tell them apart.
"""

_SKELETON_TABLE: Final = {
    ord(each): letter
    for letter, confusables in _CONFUSABLES.items()
    for each in confusables
}


def canonical_username(text: str) -> str:
    """Normalise a username with NFKC and case folding.

    :raises ValueError: if the result is not a valid username.
    """
    # Check the length first, because NFKC can expand a text many times over.
    if len(text) <= USERNAME_CHARACTERS_MAX:
        folded = unicodedata.normalize("NFKC", text).casefold()
        if not folded.isascii():
            folded = _finish_folding(folded)
        if 1 <= len(folded) <= USERNAME_CHARACTERS_MAX and (
            is_plain(folded) or all(map(_is_of_one_script, folded.split("@")))
        ):
            return folded
    raise ValueError("not a valid username")


def is_plain(username: str) -> bool:
    """Return whether a username has only the characters that early releases allowed."""
    return not username.strip(_PLAIN)


def skeleton(username: str) -> str:
    """Return the canonical form that a username shares with all its look-alikes.

    This is the "skeleton" of Unicode TS 39. An ASCII username is returned unchanged.
    """
    if username.isascii():
        return username
    decomposed = unicodedata.normalize("NFD", username)
    return unicodedata.normalize("NFC", decomposed.translate(_SKELETON_TABLE))


def directory_key(username: str) -> str:
    """Return the key of a username and its look-alikes in the username-to-shard map.

    Entries in that map are never deleted, so a name that could be an e-mail address is
    hashed for privacy.
    """
    key = skeleton(username)
    if is_plain(key):
        return key
    return f"#{sha256(key.encode()).hexdigest()}"


def _finish_folding(text: str) -> str:
    """Reapply NFKC, which case folding can undo, and convert digits to ASCII."""
    text = unicodedata.normalize("NFKC", text.replace("i\u0307", "i"))
    return "".join(
        str(unicodedata.decimal(each)) if each.isdecimal() else each for each in text
    )


def _is_of_one_script(text: str) -> bool:
    """Return whether a text has only digits, punctuation and letters of one script."""
    scripts = {
        _script(each)
        for each in text
        if each not in _PUNCTUATION and each not in _DIGITS
    }
    return not scripts or (len(scripts) == 1 and "" not in scripts)


def _script(character: str) -> str:
    """Return the script of a letter, or an empty string if it is not allowed."""
    override = _SCRIPT_OVERRIDES.get(character)
    if override is not None:
        return override
    is_known = unicodedata.ucd_3_2_0.category(character)[0] in "LM"
    script, _, rest = unicodedata.name(character, "").partition(" ")
    if not is_known or (script == "HANGUL" and not rest.startswith("SYLLABLE")):
        return ""
    if script in _CJK_SCRIPTS:
        return "CJK"
    return script if script in _SCRIPTS else ""
