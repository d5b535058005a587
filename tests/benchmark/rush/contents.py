"""Finds the files that a phone fetches for each page, before anything is measured.

This also fills the web server's caches of pages and thumbnails.
"""

import gzip
import re
from collections.abc import Iterable
from typing import Final
from urllib.parse import urljoin

from tests.benchmark.layouts import DOMAIN
from tests.benchmark.rush.connections import Proxy, Response

HEADERS: Final = (
    f"Host: {DOMAIN}\r\nAccept-Encoding: gzip\r\nX-Forwarded-Proto: https\r\n"
)
LINKED_FILE: Final = re.compile(r'<(?:script|link) [^>]*(?:src|href)="(/[^"]+)"')
IMPORT: Final = re.compile(r'(?m)^import ?\{[^}]*\} ?from ?"([^"]+)"')
CHECKOUT_IMPORT: Final = re.compile(
    r'"(\.[/\w]*/(?:bundle_lazy|view_checkout|view_order)\.js)"'
)
PICTURE: Final = re.compile(r'<img [^>]*src="([^"]+)"')
"""On our phone, Chromium chooses the thumbnail in ``srcset`` that ``src`` names."""


def text_of(response: Response) -> str:
    is_compressed = b"\r\nContent-Encoding: gzip" in response.head
    return (gzip.decompress(response.body) if is_compressed else response.body).decode()


class Contents:
    """The pages and files of one running shop.

    :ivar pages: for each path, the URL of the picture of each item on that page.
    :ivar first_files: the scripts, style sheets and icon of the first page of a visit.
    :ivar checkout_files: the scripts that follow the first addition to the cart.
    :ivar thumbnails: the URL of each item's picture in the cart.
    """

    def __init__(self, proxy: Proxy) -> None:
        self.pages: dict[str, dict[str, str]] = {}
        self.first_files: list[str] = []
        self.checkout_files: list[str] = []
        self.thumbnails: dict[str, str] = {}
        self._proxy = proxy
        self._files: dict[str, Response] = {}

    @property
    def script_bytes(self) -> int:
        """The compressed size of the first page's scripts, with their HTTP headers."""
        scripts = (self._files[url] for url in self.first_files if url.endswith(".js"))
        return sum(len(each.head) + len(each.body) for each in scripts)

    async def discover(self, paths: Iterable[str]) -> None:
        home = text_of(await self._get("/"))
        self.first_files = await self._fetch_new(LINKED_FILE.findall(home))
        for url in self.first_files:
            imports = self._find_imports(url, CHECKOUT_IMPORT)
            self.checkout_files += await self._fetch_new(imports)
        for path in dict.fromkeys(paths):
            await self._add_page(path)

    async def _add_page(self, path: str) -> None:
        pictures = self.pages[path] = {}
        for part in text_of(await self._get(path)).split(' data-item="')[1:]:
            item = part.partition('"')[0]
            pictures[item] = PICTURE.findall(part)[0]
            self.thumbnails[item] = re.sub(r"\d+$", "160", pictures[item])
            await self._fetch_new([pictures[item], self.thumbnails[item]])

    async def _fetch_new(self, urls: Iterable[str]) -> list[str]:
        """Fetch files and all that they import, and return the URLs of the new ones."""
        new = []
        for url in urls:
            if url not in self._files:
                self._files[url] = await self._get(url)
                assert b"immutable" in self._files[url].head, url
                new += [url, *await self._fetch_new(self._find_imports(url, IMPORT))]
        return new

    def _find_imports(self, url: str, pattern: re.Pattern[str]) -> list[str]:
        script = text_of(self._files[url]) if url.endswith(".js") else ""
        return [urljoin(url, each) for each in pattern.findall(script)]

    async def _get(self, url: str) -> Response:
        client = f"X-Forwarded-For: {self._proxy.new_address()}\r\n"
        request = f"GET {url} HTTP/1.1\r\n{HEADERS}{client}\r\n"
        response = await self._proxy.exchange(request.encode())
        assert response.status == 200, (url, response)
        return response
