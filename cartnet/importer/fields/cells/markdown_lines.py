"""Writes formatted text as lines of Markdown, escaping text that looks like markup."""

from __future__ import annotations

import re
import unicodedata
from itertools import groupby
from typing import TYPE_CHECKING, Final
from urllib.parse import quote

from cartnet.importer.fields.cells.html_blocks import Run

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

_LINK_CHARACTERS_MAX: Final = 1_000
_LINK: Final = re.compile(r"https?://|mailto:|tel:|/", re.IGNORECASE)
"""Matches the link addresses that are kept: those that are safe and not relative."""

_SPACES: Final = re.compile(r"[\s\x00-\x1f\x7f-\x9f]+")
_INLINE_MARKUP: Final = re.compile(r"[\\`*_\[\]<|]|&(?=#?\w{1,32};)")
_BLOCK_MARKUP: Final = re.compile(r"\A(?:[0-9]{1,9}(?=[.)](?: |\Z))|(?=[-+=#>~:]))")
"""Matches the start of a line that Markdown would read as a list, heading or the like.

The match ends just before the character that must be escaped.
"""


def format_lines(runs: Iterable[Run]) -> Iterator[tuple[str, bool]]:
    """Yield each line of a block, and whether it has a link or an emphasis."""
    for line in _split_lines(runs):
        tidy = _tidy(line)
        text = _format_line(tidy)
        is_formatted = text != _escape("".join(run.text for run in tidy)).rstrip()
        yield _BLOCK_MARKUP.sub(r"\g<0>\\", text), is_formatted


def _split_lines(runs: Iterable[Run]) -> Iterator[list[Run]]:
    line: list[Run] = []
    for run in runs:
        *ended, rest = run.text.split("\n")
        for text in ended:
            yield [*line, run._replace(text=text)]
            line = []
        line.append(run._replace(text=rest))
    yield line


def _tidy(line: Iterable[Run]) -> list[Run]:
    """Collapse the spaces, drop unusable links, and join the runs of one format."""
    runs, follows_space = [], True
    for run in line:
        text = _SPACES.sub(" ", run.text)
        if text := text.lstrip() if follows_space else text:
            is_usable = len(run.link) <= _LINK_CHARACTERS_MAX and _LINK.match(run.link)
            runs.append(run._replace(text=text, link=run.link if is_usable else ""))
            follows_space = text.endswith(" ")
    return [
        Run("".join(run.text for run in group), *style)
        for style, group in groupby(runs, lambda run: run[1:])
    ]


def _format_line(runs: list[Run]) -> str:
    parts = [""]
    for link, group in groupby(runs, lambda run: run.link):
        text = _emphasise(list(group))
        before, label, after = _split_spaces(text)
        if link and label:
            # An exclamation mark directly before a link would turn it into a picture.
            if parts[-1].endswith("!") and not before:
                parts[-1] = f"{parts[-1][:-1]}\\!"
            address = quote(link, safe="%/:=?#@!$+,;~&").replace("&", "\\&")
            text = f"{before}[{label}]({address}){after}"
        parts.append(text)
    return "".join(parts).rstrip()


def _emphasise(runs: list[Run]) -> str:
    """Mark bold and italic text with asterisks, placed where CommonMark accepts them.

    Emphasis cannot end with punctuation if a letter follows, or begin with it after a
    letter. The punctuation is then left outside, so ``<b>Size:</b>M`` becomes
    ``**Size**:M``.
    """
    pieces: list[tuple[str, str]] = []
    for index, run in enumerate(runs):
        marks = "*" * (2 * run.is_bold + run.is_italic)
        before, core, _ = _split_spaces(run.text)
        start, end = len(before), len(before) + len(core)
        previous = runs[index - 1].text[-1] if index else " "
        following = runs[index + 1].text[0] if index + 1 < len(runs) else " "
        if start == 0 and not _is_boundary(previous):
            while start < end and not _is_in_word(run.text[start]):
                start += 1
        if end == len(run.text) and not _is_boundary(following):
            while start < end and not _is_in_word(run.text[end - 1]):
                end -= 1
        # The asterisks of two runs that touch would be ambiguous.
        if start == end or (start == 0 and pieces and pieces[-1][1]):
            marks = ""
        parts = (run.text[:start], ""), (run.text[start:end], marks)
        pieces += (each for each in (*parts, (run.text[end:], "")) if each[0])
    return "".join(
        f"{marks}{_escape(''.join(text for text, _ in group))}{marks}"
        for marks, group in groupby(pieces, lambda piece: piece[1])
    )


def _split_spaces(text: str) -> tuple[str, str, str]:
    """Return a text's leading spaces, its middle, and its trailing spaces."""
    core = text.strip()
    return text.partition(core) if core else (text, "", "")


def _is_boundary(character: str) -> bool:
    return character == " " or unicodedata.category(character)[0] == "P"


def _is_in_word(character: str) -> bool:
    return unicodedata.category(character)[0] in "LMN"


def _escape(text: str) -> str:
    return _INLINE_MARKUP.sub(r"\\\g<0>", text)
