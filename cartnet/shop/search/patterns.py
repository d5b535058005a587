"""Patterns for words, which Python, SQLite and PostgreSQL all match in the same way."""

import re
from enum import Enum, auto
from typing import Final, NamedTuple

# These classes mean the same in Python, in GLOB and in PostgreSQL's expressions. For
# pg_trgm to look up the ends of words, BOUNDARY must have no letter, and nothing above
# U+07FF.
BOUNDARY: Final = "[ -/:-@[-`{-\u00a9\u00ab-\u00b1\u00b6\u00b7\u00bb\u00bf]"
_LETTER_OR_HYPHEN: Final = "[^ -,.-`{-\u00bf]"

_split: Final = re.compile(BOUNDARY).split

_HINT_LETTERS: Final = 4


def split_at_boundaries(text: str) -> list[str]:
    """Split a folded text at spaces and punctuation."""
    return list(filter(None, _split(text)))


def word_expression(word: str) -> str:
    """Return an expression for a folded word, in which all punctuation is alike."""
    return BOUNDARY.join(_split(word))


class Position(Enum):
    """The places in a word at which a pattern may match."""

    ANYWHERE = auto()
    START_OR_END = auto()
    END = auto()
    WHOLE = auto()


class Pattern(NamedTuple):
    """A word pattern to find in an item's text, ignoring case and accents.

    :ivar parts: Runs of letters and digits. Any one letter matches between two runs, so
        the parts ``ch`` and ``ir`` match ``chair``.
    :ivar in_title: Whether to search only the item's names.
    """

    parts: tuple[str, ...]
    position: Position
    in_title: bool = False

    @property
    def hint(self) -> str:
        """The runs of letters that every match contains, for the index to look up.

        They are taken from the pattern's two ends, so that similar patterns share a
        hint.
        """
        text = " ".join(self.parts)
        if len(text) <= 2 * _HINT_LETTERS:
            return text
        return f"{text[:_HINT_LETTERS]} {text[-_HINT_LETTERS:]}"

    def expressions(self) -> list[str]:
        """Return regular expressions for this pattern, of which one must match.

        They expect a text that is padded with a space on each side.

        The list is empty if the pattern is a single part that may match anywhere,
        because a substring test is then enough.
        """
        core = _LETTER_OR_HYPHEN.join(self.parts)
        return {
            Position.ANYWHERE: [core] if len(self.parts) > 1 else [],
            Position.START_OR_END: [BOUNDARY + core, core + BOUNDARY],
            Position.END: [core + BOUNDARY],
            Position.WHOLE: [BOUNDARY + core + BOUNDARY],
        }[self.position]

    def find(self, text: str) -> str | None:
        """Return the letters of a folded text that match, if there are any."""
        if not all(part in text for part in self.parts):
            return None
        expressions = self.expressions()
        if not expressions:
            return self.parts[0]
        match = re.search("|".join(expressions), f" {text} ")
        return match and re.sub(f"^{BOUNDARY}+|{BOUNDARY}+$", "", match[0])
