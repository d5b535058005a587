"""Renders a page of the manual as GitHub does, so that its links work in both places.

The shop's own pages use another dialect (:mod:`cartnet.shop.pages.markdown`), which
keeps line breaks and gives headings no anchors.
"""

import posixpath
import re
from collections import Counter
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Final
from urllib.parse import urlsplit

from markdown_it import MarkdownIt
from markdown_it.token import Token

MANUAL_PATH: Final = "/operator/manual/"


@dataclass
class Section:
    """A heading, and the plain text up to the next heading of any level."""

    level: int
    heading: str
    anchor: str
    texts: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class RenderedMarkdown:
    html: str
    sections: list[Section]


def url_of(path: str) -> str:
    """Return the address of a file, given its path from the top of the repository."""
    name = path.removeprefix("docs/").removesuffix(".md").removesuffix("README")
    return MANUAL_PATH + name.lower()


def render(text: str, path: str) -> RenderedMarkdown:
    """Render the page at ``path``, which must begin with a heading."""
    parser = MarkdownIt("commonmark", {"html": False}).enable("table")
    tokens = parser.parse(text)
    sections = _anchor_sections(tokens)
    for token in tokens:
        # The content security policy forbids the inline styles of aligned columns.
        if style := token.attrs.pop("style", None):
            token.attrs["class"] = str(style).replace("text-align:", "align-")
        if token.type in ("table_open", "fence"):
            token.attrs["tabindex"] = "0"  # The keyboard can then scroll a wide one.
        for child in token.children or ():
            for name in child.attrs.keys() & {"href", "src"}:
                child.attrs[name] = _resolve(str(child.attrs[name]), path)
    html = parser.renderer.render(tokens, parser.options, {})
    return RenderedMarkdown(html, sections)


def _anchor_sections(tokens: list[Token]) -> list[Section]:
    """Give each heading an anchor, and return the sections."""
    sections: list[Section] = []
    uses: Counter[str] = Counter()
    for previous, token in pairwise(tokens):
        text = _plain_text(token)
        if previous.type == "heading_open":
            slug = re.sub(r"[^\w -]", "", text).lower().replace(" ", "-")
            anchor = f"{slug}-{uses[slug]}" if uses[slug] else slug
            uses[slug] += 1
            previous.attrs["id"] = anchor
            sections.append(Section(int(previous.tag[1]), text, anchor))
        elif text:
            sections[-1].texts.append(text)
    return sections


def _plain_text(token: Token) -> str:
    if token.children is not None:
        return "".join(map(_plain_text, token.children))
    return " " if token.type == "softbreak" else token.content


def _resolve(link: str, page: str) -> str:
    """Turn a relative link to a file into that file's address."""
    parts = urlsplit(link)
    if parts.scheme or not parts.path:
        return link
    path = posixpath.normpath(posixpath.join(posixpath.dirname(page), parts.path))
    return parts._replace(path=url_of(path)).geturl()
