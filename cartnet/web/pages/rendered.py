"""Caches rendered pages, so that an up-to-date page is served without API calls."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import lru_cache
from hashlib import sha256
from http import HTTPStatus
from typing import TYPE_CHECKING, Final, NamedTuple
from urllib.parse import urlencode

from twisted.web.http import datetimeToString
from twisted.web.http_headers import Headers

from cartnet.web.http.requests import header
from cartnet.web.http.responses import encode_headers, headers_for
from cartnet.web.pages import urls

if TYPE_CHECKING:
    from collections.abc import Iterable

    from cartnet.shop.settings.model import Settings
    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.pages.static_files import StaticFile

RENDERED_PAGES_BYTES_MAX: Final = 32 * 1024 * 1024
"""The total size of the rendered pages that a web server keeps. Those that were served
only once are evicted first.
"""

_HEADS_BYTES: Final = 4 * 1024
"""An allowance for a page's serialised headers, in each encoding and status."""


class PageInputs(NamedTuple):
    """Everything that a page depends on, apart from its address.

    :ivar digest: the hash of the responses to the page's calls.
    """

    shop: Settings
    digest: bytes

    @classmethod
    def of(cls, shop: Settings, responses: Iterable[bytes]) -> PageInputs:
        return cls(shop, sha256(b"\n".join(responses)).digest())


@dataclass
class RenderedPage:
    """The page last rendered for a URL. It is reused while its inputs are the same.

    :ivar route: the path pattern, for the metrics.
    :ivar calls: the names of the calls that it needs, for the rate limits.
    :ivar generation: the number of the last cache generation
        (:class:`~cartnet.web.pages.lease.Generation`) in which the page was up to date.
    """

    inputs: PageInputs
    file: StaticFile
    route: str
    calls: tuple[str, ...]
    generation: int = -1
    _heads: dict[tuple[int, str], bytes] = field(default_factory=dict)

    @property
    def size(self) -> int:
        return len(self.file.body) + len(self.file.zipped or b"") + _HEADS_BYTES

    def send(self, request: HttpRequest, now: float) -> None:
        """Finish a request with this page. Most headers are serialised only once."""
        status, headers, body = self.file.render(
            header(request, "Accept-Encoding") or "",
            header(request, "If-None-Match") or "",
        )
        key = status, headers["ETag"]
        if (head := self._heads.get(key)) is None:
            length = {} if status == 304 else {"Content-Length": str(len(body))}
            head = self._heads[key] = b" %d %s\r\n%s" % (
                status,
                HTTPStatus(status).phrase.encode(),
                encode_headers(
                    Headers({n: [v] for n, v in (headers | length).items()})
                ),
            )
        parts = [request.clientproto, head, _date_header(int(now))]
        for name, value in headers_for(request.id, secure=request.isSecure()).items():
            parts.append(f"{name}: {value}\r\n".encode())
        for raw_name, values in request.responseHeaders.getAllRawHeaders():
            parts.append(b"%s: %s\r\n" % (raw_name, values[-1]))  # Connection: close
        parts += b"\r\n", b"" if request.method == b"HEAD" else body
        request.route, request.code, request.startedWriting = self.route, status, 1
        request.channel.write(b"".join(parts))
        request.finish()


def address_of(request: HttpRequest, base_url: str) -> bytes:
    """Return a request's cache key, which omits query parameters that pages ignore."""
    address = b"%s %s" % (base_url.encode(), request.path)
    _, _, query = request.uri.partition(b"?")
    return address + _canonical_query(query) if query else address


@lru_cache(256)
def _canonical_query(query: bytes) -> bytes:
    parameters = urls.parse_query(query)
    return b"?" + urlencode(sorted(parameters.items())).encode() if parameters else b""


@lru_cache(1)
def _date_header(_second: int) -> bytes:
    return b"Date: %s\r\n" % datetimeToString()
