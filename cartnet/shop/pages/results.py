"""API responses for the pages that staff write, such as the terms of sale."""

import msgspec


class PageSummary(msgspec.Struct, frozen=True):
    """One of the shop's own pages. The storefront shows it at ``/pages/SLUG``."""

    slug: str
    title: str


class PageList(msgspec.Struct, frozen=True, omit_defaults=True):
    """All of the shop's own pages, sorted by slug."""

    pages: tuple[PageSummary, ...]
    stale: bool = False


class ContentPage(PageSummary, frozen=True, omit_defaults=True):
    """A page with its content.

    :ivar text: The content in Markdown.
    :ivar html: The content as HTML, which is safe to embed below an ``h1``.
    :ivar version: A number that changes with the title or the text. A later version
        need not have a higher number.
    """

    text: str
    html: str
    version: int = 0
    stale: bool = False


class PagePreview(msgspec.Struct, frozen=True):
    """A preview of a page's Markdown as HTML. Nothing is saved."""

    html: str
