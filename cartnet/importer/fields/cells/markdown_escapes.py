"""Escapes the characters that Markdown would read as markup."""

import re
from typing import Final

_SPACES: Final = re.compile(r"[\s\x00-\x1f\x7f-\x9f]+")
_INLINE_MARKUP: Final = re.compile(r"[\\`*_\[\]<|]|&(?=#?\w{1,32};)")
_BLOCK_MARKUP: Final = re.compile(r"\A(?:[0-9]{1,9}(?=[.)](?: |\Z))|(?=[-+=#>~:]))")
"""Matches the start of a line that Markdown would read as a list, heading or the like.

The match ends just before the character that must be escaped.
"""


def escape_text(text: str) -> str:
    """Return Markdown that shows a plain text as it is."""
    lines = (collapse_spaces(line).strip() for line in text.split("\n"))
    return "\n".join(escape_line_start(escape_inline(line)) for line in lines)


def escape_inline(text: str) -> str:
    """Escape the characters that are markup anywhere in a line."""
    return _INLINE_MARKUP.sub(r"\\\g<0>", text)


def escape_line_start(text: str) -> str:
    """Escape a character that is markup only at the start of a line."""
    return _BLOCK_MARKUP.sub(r"\g<0>\\", text)


def collapse_spaces(text: str) -> str:
    """Replace each run of white space and control characters with one space."""
    return _SPACES.sub(" ", text)
