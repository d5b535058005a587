"""Parses pages with the standard library, and crawls a shop without running scripts."""

import json
from collections import deque
from collections.abc import Callable, Iterator
from html.parser import HTMLParser
from typing import Any, override
from urllib.parse import urljoin, urlsplit
from xml.etree import ElementTree

_VOID = {"br", "hr", "img", "input", "link", "meta"}
_SITEMAP = "{http://www.sitemaps.org/schemas/sitemap/0.9}"


class Document(HTMLParser):
    """An HTML page as a tree. Parsing fails unless all tags are properly nested."""

    def __init__(self, body: bytes) -> None:
        super().__init__()
        self._builder = ElementTree.TreeBuilder()
        self._open: list[str] = []
        self.feed(body.decode())
        assert not self._open, self._open
        self.root = self._builder.close()

    @override
    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self._builder.start(tag, {name: value or "" for name, value in attrs})
        self._open.append(tag)
        if tag in _VOID:
            self.handle_endtag(tag)

    @override
    def handle_endtag(self, tag: str) -> None:
        assert self._open.pop() == tag
        self._builder.end(tag)

    @override
    def handle_data(self, data: str) -> None:
        if self._open:
            self._builder.data(data)

    def texts(self, path: str) -> list[str]:
        """Return the text of each element that an XPath expression selects."""
        found = self.root.iterfind(f".//{path}")
        return ["".join(each.itertext()).strip() for each in found]

    def values(self, path: str, attribute: str) -> list[str]:
        """Return an attribute of each selected element that has it."""
        found = self.root.iterfind(f".//{path}[@{attribute}]")
        return [each.attrib[attribute] for each in found]

    def link(self, text: str) -> str:
        """Return the address of the one link in the content that starts with text."""
        [url] = [
            link.attrib["href"]
            for link in self.root.iterfind(".//main//a")
            if next(link.itertext(), "") == text
        ]
        return url

    @property
    def cards(self) -> list[str]:
        """The ids of the listed products."""
        return self.values("ul[@id='items']/li", "data-item")

    @property
    def chosen_item(self) -> str | None:
        """The id of the item that the page offers to add to the cart."""
        found = self.values("form[@id='buy']/../..", "data-item")
        return found[0] if found else None

    @property
    def canonical(self) -> str | None:
        return next(iter(self.values("link[@rel='canonical']", "href")), None)

    @property
    def meta(self) -> dict[str, str]:
        """The contents of the named ``meta`` elements, including Open Graph's."""
        return {
            each.get("name") or each.attrib["property"]: each.attrib["content"]
            for each in self.root.iterfind(".//meta[@content]")
        }

    @property
    def structured_data(self) -> dict[str, Any]:
        """The JSON-LD objects, by type."""
        found = map(json.loads, self.texts("script[@type='application/ld+json']"))
        return {each["@type"]: each for each in found}


def crawl(
    get: Callable[[str], bytes], follow: Callable[[str], bool] = lambda _: True
) -> Iterator[tuple[str, Document | None]]:
    """Yield the address and page of every link that is reachable from the home page.

    :param follow: selects the addresses to fetch. The page of any other is None.
    """
    queue, seen = deque(["/"]), {"/"}
    while queue:
        url = queue.popleft()
        page = Document(get(url)) if follow(url) else None
        yield url, page
        for link in page.values("a", "href") if page else ():
            target = urlsplit(urljoin(f"http://shop{url}", link))
            path = target._replace(scheme="", netloc="", fragment="").geturl()
            if target.netloc == "shop" and path not in seen:
                seen.add(path)
                queue.append(path)


def sitemap_urls(get: Callable[[str], bytes], origin: str) -> list[str]:
    """Return the paths in all parts of the sitemap, which must be at ``origin``."""

    def paths(path: str, root: str, entry: str) -> list[str]:
        tree = ElementTree.fromstring(get(path))  # The shop's own output.
        assert tree.tag == _SITEMAP + root
        found = tree.iterfind(f"{_SITEMAP}{entry}/{_SITEMAP}loc")
        urls = [each.text or "" for each in found]
        assert urls, "a sitemap must not be empty"
        assert all(url.startswith(f"{origin}/") for url in urls), urls
        return [url.removeprefix(origin) for url in urls]

    parts = paths("/sitemap.xml", "sitemapindex", "sitemap")
    return [url for part in parts for url in paths(part, "urlset", "url")]
