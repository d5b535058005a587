"""Turns Markdown into HTML that is safe, and obeys the content security policy.

The dialect is CommonMark with tables. Single line breaks are kept, because postal
addresses need them.
"""

import re
from html import escape
from typing import Final, override

from markdown_it import MarkdownIt
from markdown_it.token import Token

TABLE_CELLS_MAX: Final = 20_000
"""A text's tables stay plain text if they could have more cells than this. The parser
pads short rows, so a short text could otherwise produce millions of cells.
"""

PAGE_HTML_BYTES_MAX: Final = 400_000
"""A page whose HTML would be longer is shown as plain text, so that it fits a response.
"""

_SCHEME: Final = re.compile(r"([a-z][a-z0-9+.-]*):", re.IGNORECASE)
_CONTROL: Final = re.compile(r"[\x00-\x09\x0b-\x1f\x7f-\x9f]")


class _Parser(MarkdownIt):
    @override
    def validateLink(self, url: str) -> bool:
        return _scheme(url) in (None, "https", "http", "mailto", "tel")


def render(text: str) -> str:
    """Return the HTML of a page's text. HTML in the text is shown as text."""
    parser = _parser_for(text)
    tokens = parser.parse(text)
    _number_headings(tokens)
    for token in tokens:
        _fit_policy(token)
    html: str = parser.renderer.render(tokens, parser.options, {})
    if len(html.encode()) > PAGE_HTML_BYTES_MAX:
        return f"<pre>{escape(text, quote=False)}</pre>"
    return html


def plain_text(text: str) -> str:
    """Return a text without its markup. A list item or a table row becomes a line."""
    parts: list[str] = []
    for token in _parser_for(text).parse(text):
        if token.type == "inline":
            parts += map(_words_of, token.children or ())
        elif token.type == "fence":
            parts.append(f"{token.content}\n")
        elif token.type == "list_item_open":
            parts.append(f"{token.info}. " if token.info else "- ")
        elif token.type in ("th_close", "td_close"):
            parts.append(" ")
        elif token.type == "tr_close" or (token.hidden and token.nesting < 0):
            parts.append("\n")
        elif token.type == "paragraph_close" or (token.nesting < 0 and not token.level):
            parts.append("\n\n")
    lines = _CONTROL.sub(" ", "".join(parts)).split("\n")
    return re.sub(r"\n{3,}", "\n\n", "\n".join(map(str.strip, lines))).strip()


def _words_of(token: Token) -> str:
    if token.type in ("softbreak", "hardbreak"):
        return "\n"
    return "" if token.type == "image" else token.content


def _parser_for(text: str) -> _Parser:
    parser = _Parser("commonmark", {"html": False, "breaks": True, "xhtmlOut": False})
    # Disable indented code blocks, because pasted text is often indented. Disable
    # reference links, because they can repeat a long URL without limit.
    parser.disable(["code", "reference"])
    lines = re.split(r"\r\n?|\n", text)
    if len(lines) * max(line.count("|") for line in lines) <= TABLE_CELLS_MAX:
        parser.enable("table")
    return parser


def _number_headings(tokens: list[Token]) -> None:
    """Renumber the headings so that they start at ``h2`` and skip no level.

    The page's title is the ``h1``.
    """
    outline: list[str] = []
    for token in tokens:
        if token.type == "heading_open":
            outline = [*(tag for tag in outline if tag < token.tag), token.tag]
        if token.type in ("heading_open", "heading_close"):
            token.tag = f"h{min(len(outline) + 1, 6)}"


def _fit_policy(token: Token) -> None:
    """Replace inline styles and pictures that the content security policy blocks."""
    if style := token.attrs.pop("style", None):
        token.attrs["class"] = str(style).replace("text-align:", "align-")
    if token.type == "table_open":
        # Make the table focusable, so that a wide one can be scrolled by keyboard.
        token.attrs["tabindex"] = "0"
    for child in token.children or ():
        source = str(child.attrs.get("src", ""))
        if child.type == "image" and _scheme(source) not in (None, "https"):
            # Show the picture's description instead of the picture.
            child.type = "text"


def _scheme(url: str) -> str | None:
    """Return the scheme of a percent-encoded URL, or None if the URL is relative."""
    found = _SCHEME.match(url)
    return found[1].lower() if found else None


# mdurl fills its tables on first use, and another thread could read them half-filled.
render("<https://a.example/%20>")
