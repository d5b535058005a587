"""Resolves the placeholders of WordPress's plugins for search engines.

Yoast writes a placeholder as ``%%title%%``, and Rank Math as ``%title%``.
"""

import re
from collections.abc import Callable
from typing import Final

_PLACEHOLDER: Final = re.compile(
    r"%%([^\W\d][\w-]*)%%(?:single%%)?"
    # A name ends with a letter, so that "80%cotton-20%wool" is text.
    # Arguments may contain brackets, so they run to the first ")%".
    r"|%([a-z][a-z0-9_-]*[a-z](?:\(.*?\))?)%"
)

# Once a template has been scanned, control characters enclose its placeholders' names.
_MARKED: Final = re.compile("\x02([^\x03]*)\x03")
_SEP: Final = "\x02sep\x03"
_SITE_NAME: Final = "\x02sitename\x03"
_SIGN: Final = r"[-–—|·•⋆»«:~*/<>]"
_SEPARATOR: Final = re.compile(
    rf"( ?(?:{_SEP}|(?<!\S){_SIGN}(?!\S)|(?<={_SITE_NAME}){_SIGN}"
    rf"|{_SIGN}(?= ?{_SITE_NAME})) ?)"
)
"""Matches ``sep``, or a sign that stands alone or next to the site's name."""

_SENTENCE_END: Final = re.compile(r"(?<=[.!?]) ")


class EmptyPlaceholder(Exception):
    """A placeholder is empty, and would leave a gap in its sentence."""


class UnknownPlaceholder(Exception):
    """A template has a placeholder without a known value.

    :ivar name: the placeholder, without its percent signs.
    """

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.name = name


def resolve_template(template: str, value_of: Callable[[str], str | None]) -> str:
    """Replace a template's placeholders, and drop the parts that are then empty.

    The site's name is dropped if separators set it apart, because pages add the shop's
    name to their titles. Within a sentence, it counts as unknown.

    :param template: one line without control characters.
    :param value_of: returns the value for a placeholder's name, or None if it has none.
    :raises UnknownPlaceholder: if a placeholder has no value.
    :raises EmptyPlaceholder: if a sentence would have a gap, as in "Pipe by .".
    """
    marked, count = _PLACEHOLDER.subn(_mark, template)
    if not count:
        return template

    def fill(found: re.Match[str]) -> str:
        if (value := value_of(found[1])) is None:
            raise UnknownPlaceholder(found[1])
        return value

    # Owners often type their own words after the end of the plugins' default title.
    marked = marked.replace(f"{_SEP} {_SITE_NAME} ", f"{_SEP} ")
    pieces = ["", *_SEPARATOR.split(marked)]
    text = ""
    for separator, part in zip(pieces[::2], pieces[1::2], strict=True):
        rest = _MARKED.sub(fill, part.replace(_SITE_NAME, "")).strip()
        if rest and _SITE_NAME in part:
            raise UnknownPlaceholder("sitename")
        for sentence in _SENTENCE_END.split(part.replace(_SITE_NAME, "")):
            # The page number is empty on every first page, so templates allow for that.
            values = [fill(m) for m in _MARKED.finditer(sentence) if m[1] != "page"]
            if not all(values) and _MARKED.sub("", sentence).strip():
                raise EmptyPlaceholder
        if rest and text:
            text += f" {separator.replace(_SEP, '-')} "
        text += rest
    return " ".join(text.split())


def _mark(found: re.Match[str]) -> str:
    """Return a placeholder's name between control characters."""
    # The arguments, as in "%date(F j, Y)%", are dropped. They may contain separators.
    name = re.sub(r"\(.*", "(…)", found[1] or found[2])
    return f"\x02{name}\x03"
