"""Serves files from memory, before routing, with headers that are serialised once."""

from typing import Final

from twisted.web.http_headers import Headers

from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.lru import SegmentedLru
from cartnet.web.http.requests import header
from cartnet.web.http.responses import encode_headers, respond
from cartnet.web.http.static_file import StaticFile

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

    def send(self, request: HttpRequest) -> None:
        """Finish a request with the file. Most headers are serialised only once."""
        status, headers, body = _negotiate(request, self.file)
        key = status, headers["ETag"]
        if (head := self._heads.get(key)) is None:
            # Outside the API, these headers depend only on the path.
            headers |= request.cors_headers
            if status != 304:
                headers["Content-Length"] = str(len(body))
            lists = {name: [value] for name, value in headers.items()}
            head = self._heads[key] = encode_headers(Headers(lists))
        for name, values in request.responseHeaders.getAllRawHeaders():
            head += b"%s: %s\r\n" % (name, values[-1])  # Connection: close
        request.route = self.route
        request.setResponseCode(status)
        # With `write_now`, each turn of a busy reactor would serve twice as many files,
        # and a checkout, which takes a dozen turns, would be slower.
        request.channel.write(request.start_response(head, body))
        request.finish()


class FileCache:
    """Caches public files whose URLs contain a hash, so that they never change.

    The first request for a URL goes to its handler, which validates the request and
    adds the file.
    """

    def __init__(self) -> None:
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
            response.send(request)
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
