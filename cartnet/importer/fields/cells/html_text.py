"""Converts HTML to the plain text that a browser would show."""

import re
from abc import ABC, abstractmethod
from functools import lru_cache
from html import unescape
from html.parser import HTMLParser
from typing import Final, override

from cartnet.importer.rows.text import one_line

BLOCKS: Final = frozenset(
    """
    p div ul ol h1 h2 h3 h4 h5 h6 table tr section blockquote pre hr address article
    aside caption center dd details dl dt fieldset figcaption figure footer form header
    main nav summary
    """.split()
)
_INVISIBLE: Final = frozenset(
    "audio button iframe noscript object script select style svg template title video"
    " xml del s strike".split()
)
"""The HTML elements whose text is left out.

They include struck-out text, because an old price would look valid as plain text.
"""

_INLINE: Final = frozenset(
    """
    a abbr area b base bdi bdo big body br cite code col colgroup del em embed font head
    html i img input ins kbd label li link map mark meta nobr option param picture q s
    small source span strike strong sub sup tbody td tfoot th thead time tt u wbr
    """.split()
)
_ELEMENTS: Final = BLOCKS | _INVISIBLE | _INLINE

_MARKUP: Final = re.compile(
    r"<(?:/[a-z][\w:-]*\s*|!--[^<>]*|[a-z][\w:-]*\s[^<>=]*=[^<>]*"
    rf"|(?:{'|'.join(sorted(_ELEMENTS - {'s', 'q'}))})\s*/?)>",
    re.IGNORECASE,
)
"""Matches a tag that is certainly HTML, unlike the size in ``T-shirt <S>``."""

_EXPONENT: Final = re.compile(r"\s*[-−+]?[0-9]+\s*")
_SUPERSCRIPTS: Final = str.maketrans("0123456789+-−", "⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻⁻")
_BULLET: Final = "\n- "
_ENTITY: Final = re.compile(r"&#?\w{1,32};")
_HUGE_ENTITY: Final = re.compile(r"&#[0-9]{20,};?")
"""Matches a numeric character reference with too many digits for Python to convert."""

_CONTROLS: Final = re.compile(r"[\x00-\x09\x0b-\x1f\x7f-\x9f]")


class VisibleHtml(HTMLParser, ABC):
    """Passes the tags and the text that a browser would show to a subclass."""

    def __init__(self, html: str) -> None:
        super().__init__()
        self._html = _HUGE_ENTITY.sub("\ufffd", html)
        self._closed = set(re.findall(r"</([\w:-]+)", html.lower()))
        self._invisible = ""
        self._is_raised = False

    def read(self) -> None:
        # The extra tag flushes the last text. Calling close() would do that too, but
        # takes quadratic time on unfinished tags.
        self.feed(f"{self._html}<b>")

    @abstractmethod
    def on_start(self, tag: str, attributes: dict[str, str | None]) -> None: ...

    @abstractmethod
    def on_end(self, tag: str) -> None: ...

    @abstractmethod
    def on_text(self, text: str) -> None: ...

    @override
    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if self._invisible:
            return
        if tag in _INVISIBLE and tag in self._closed:
            self.on_text(" ")
            self._invisible = tag
        elif self._is_text(tag, attrs):
            self.on_text(self.get_starttag_text() or "")
        else:
            self._is_raised |= tag == "sup" and tag in self._closed
            self.on_start(tag, dict(attrs))

    def _is_text(self, tag: str, attrs: list[tuple[str, str | None]]) -> bool:
        """Return whether a tag is ordinary text in angle brackets, such as ``<M>``."""
        has_values = any(value is not None for _, value in attrs)
        return not (tag in _ELEMENTS or tag in self._closed or has_values or ":" in tag)

    @override
    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if tag not in _INVISIBLE:
            self.handle_starttag(tag, attrs)

    @override
    def handle_endtag(self, tag: str) -> None:
        if tag == self._invisible:
            self._invisible = ""
        elif not self._invisible:
            self._is_raised &= tag != "sup"
            self.on_end(tag)

    @override
    def handle_data(self, data: str) -> None:
        if self._is_raised and _EXPONENT.fullmatch(data):
            data = data.translate(_SUPERSCRIPTS)
        if not self._invisible:
            self.on_text(data)

    @override
    def parse_marked_section(self, i: int, report: bool = True) -> int:
        """Skip ``<![...>`` as browsers do, since the base class may raise an error."""
        end = self.rawdata.find(">", i)
        return end + 1 if end >= 0 else -1


class _TextCollector(VisibleHtml):
    def __init__(self, html: str) -> None:
        super().__init__(html)
        self.parts: list[str] = []

    @override
    def on_start(self, tag: str, attributes: dict[str, str | None]) -> None:
        if tag in BLOCKS or tag == "br":
            if self.parts[-1:] != [_BULLET]:
                self.parts.append("\n")
        elif tag == "li":
            self.parts.append(_BULLET)
        elif tag in ("td", "th"):
            self.parts.append(" ")

    @override
    def on_end(self, tag: str) -> None:
        if tag == "li" and self.parts[-1:] == [_BULLET]:
            self.parts.pop()
        elif tag in BLOCKS:
            self.parts.append("\n")

    @override
    def on_text(self, text: str) -> None:
        if not (text.isspace() and self.parts[-1:] == [_BULLET]):
            self.parts.append(text.replace("\n", " "))


def _strip_tags(html: str) -> str:
    collector = _TextCollector(html)
    collector.read()
    lines = map(one_line, "".join(collector.parts).split("\n"))
    return re.sub(r"\n{3,}", "\n\n", "\n".join(lines)).strip()


def _unescape(text: str) -> str:
    return unescape(_HUGE_ENTITY.sub("\ufffd", text)) if "&" in text else text


def html_in(description: str) -> str | None:
    """Return a description's HTML, or None if it is plain text."""
    if _MARKUP.search(description):
        return description
    # Some platforms escape their HTML a second time.
    return _unescape(description) if "&lt;/" in description else None


# Cached, because the variants of a product all repeat the same description.
@lru_cache(maxsize=8)
def plain_text(description: str) -> str:
    """Convert a description, which may also be plain text already."""
    html = html_in(description)
    text = _unescape(description) if html is None else _strip_tags(html)
    return text if text.isprintable() else _CONTROLS.sub(" ", text)


def plain_line(text: str) -> str:
    """Convert a short text from an export, such as a name, to one line."""
    if "<" in text and _MARKUP.search(text):
        text = _strip_tags(text)
    elif "&" in text:
        text = _ENTITY.sub(lambda entity: unescape(entity[0]), text)
    return one_line(text if text.isprintable() else _CONTROLS.sub(" ", text))
