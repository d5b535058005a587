"""Shortens a text for a summary, such as a search engine's result."""

import re
from typing import Final

_LAST_WORD: Final = re.compile(r"\s\S{0,40}\Z")
"""Matches the last word, unless it is so long that the script may have no spaces."""


def shorten_at_word(text: str, length: int) -> str:
    """Cut a long text after a whole word, and end it with an ellipsis.

    :param length: the most characters of the result.
    """
    if len(text) <= length:
        return text
    last_word = _LAST_WORD.search(text, 1, length)
    end = last_word.start() if last_word else length - 1
    return f"{text[:end].rstrip().rstrip(',;:')}…"
