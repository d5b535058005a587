"""Serves files from memory, before routing, with headers that are serialised once."""

from __future__ import annotations

from functools import lru_cache
from http import HTTPStatus
from typing import TYPE_CHECKING, Final

from twisted.web.http import datetimeToString
from twisted.web.http_headers import Headers

from cartnet.web.http.requests import header
from cartnet.web.http.responses import encode_headers, headers_for, respond
from cartnet.web.pages.lru import SegmentedLru

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime

    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.pages.static_files import StaticFile

FILE_CACHE_BYTES_MAX: Final = 32 * 1024**2
"""The total size of the assets and small pictures that a web server caches in memory.
Those that were served only once are evicted first.
"""

_LARGEST_FILE_BYTES: Final = 1024**2
"""A larger file is not cached, because it would evict many others, and be copied whole
into each connection's buffer.
"""

_HEADS_BYTES: Final = 4 * 1024
"""The estimated memory that one file's cached response headers take."""


class CachedResponse:
    """The response for one URL, which is written directly to the connection.

    :ivar route: the path pattern, for the metrics.
    :ivar size: the memory that it takes, in bytes.
    """

    def __init__(self, file: StaticFile, route: str) -> None:
        self.file = file
        self.route = route
        self.size = len(file.body) + len(file.zipped or b"") + _HEADS_BYTES
        self._heads: dict[tuple[int, str], bytes] = {}

    def send(self, request: HttpRequest, now: float) -> None:
        """Finish a request with the file. Most headers are serialised only once."""
        status, headers, body = _negotiate(request, self.file)
        key = status, headers["ETag"]
        if (head := self._heads.get(key)) is None:
            # Outside the API, these headers depend only on the path.
            headers |= request.cors_headers
            if status != 304:
                headers["Content-Length"] = str(len(body))
            head = self._heads[key] = b" %d %s\r\n%s" % (
                status,
                HTTPStatus(status).phrase.encode(),
                encode_headers(Headers({n: [v] for n, v in headers.items()})),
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


class FileCache:
    """Caches public files whose URLs contain a hash, so that they never change.

    The first request for a URL goes to its handler, which validates the request and
    adds the file.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._by_url: SegmentedLru[CachedResponse] = SegmentedLru(FILE_CACHE_BYTES_MAX)

    def add(self, request: HttpRequest, file: StaticFile) -> None:
        """Keep a file for later requests with the same path and query."""
        response = CachedResponse(file, request.route)
        if response.size <= _LARGEST_FILE_BYTES:
            self._by_url.put(request.uri, response, response.size)

    def send_cached(self, request: HttpRequest) -> bool:
        """Respond with a cached file, or return False if there is none."""
        if request.method not in (b"GET", b"HEAD"):
            return False
        if response := self._by_url.get(request.uri):
            response.send(request, self._clock.seconds())
        return response is not None


def respond_with_file(request: HttpRequest, file: StaticFile) -> bytes:
    """Set the status and headers for a file, and return the body for a handler."""
    status, headers, body = _negotiate(request, file)
    return respond(request, body, status, headers)


def _negotiate(
    request: HttpRequest, file: StaticFile
) -> tuple[int, dict[str, str], bytes]:
    return file.render(
        header(request, "Accept-Encoding") or "", header(request, "If-None-Match") or ""
    )


@lru_cache(1)
def _date_header(_second: int) -> bytes:
    return b"Date: %s\r\n" % datetimeToString()
