"""Caches rendered pages, so that an up-to-date page is served without API calls."""

from collections.abc import Iterable
from functools import lru_cache
from hashlib import sha256
from typing import Final, NamedTuple
from urllib.parse import urlencode

from cartnet.shop.settings.model import Settings
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.file_cache import CachedResponse
from cartnet.web.http.static_file import StaticFile
from cartnet.web.pages import urls

RENDERED_PAGES_BYTES_MAX: Final = 32 * 1024 * 1024
"""The total size of the rendered pages that a web server keeps. Those that were served
only once are evicted first.
"""


class PageInputs(NamedTuple):
    """Everything that a page depends on, apart from its address.

    :ivar digest: the hash of the responses to the page's calls.
    :ivar today: the date in the shop's time zone, which makes a pre-order overdue.
    """

    shop: Settings
    today: str
    digest: bytes

    @classmethod
    def of(cls, shop: Settings, today: str, responses: Iterable[bytes]) -> PageInputs:
        return cls(shop, today, sha256(b"\n".join(responses)).digest())


class RenderedPage(CachedResponse):
    """The page last rendered for a URL. It is reused while its inputs are the same.

    :ivar calls: the names of the calls that it needs, for the rate limits.
    :ivar generation: the number of the last cache generation
        (:class:`~cartnet.web.pages.lease.Generation`) in which the page was up to date.
    """

    def __init__(
        self, inputs: PageInputs, file: StaticFile, route: str, calls: tuple[str, ...]
    ) -> None:
        super().__init__(file, route)
        self.inputs = inputs
        self.calls = calls
        self.generation = -1


def address_of(request: HttpRequest, base_url: str) -> bytes:
    """Return a request's cache key, which omits query parameters that pages ignore."""
    address = b"%s %s" % (base_url.encode(), request.path)
    _, _, query = request.uri.partition(b"?")
    return address + _canonical_query(query) if query else address


@lru_cache(256)
def _canonical_query(query: bytes) -> bytes:
    parameters = urls.parse_query(query)
    return b"?" + urlencode(sorted(parameters.items())).encode() if parameters else b""
