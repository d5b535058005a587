"""One HTTP connection, with limits on its requests and headers on every response."""

import re
import tempfile
from collections.abc import Callable
from functools import cached_property, lru_cache
from http import HTTPStatus
from io import BytesIO
from typing import Any, Final, Protocol, override

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IAddress, IDelayedCall
from twisted.internet.protocol import connectionDone
from twisted.python.failure import Failure
from twisted.web import http, server
from twisted.web.http_headers import Headers
from twisted.web.resource import IResource

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.base.limits import HTTP_BODY_BYTES_MAX
from cartnet.replication.rpc.direct_write import DirectWriter
from cartnet.web.http.errors import body_of, status_of
from cartnet.web.http.origins import ALLOW_ORIGIN, PREFLIGHT_HEADERS, cors_headers
from cartnet.web.http.proxies import TrustedProxies
from cartnet.web.http.responses import (
    common_headers,
    encode_headers,
    raw_error_response,
    respond,
)
from cartnet.web.http.routes import OTHER_LABEL

HTTP_UPLOAD_SECONDS_MAX: Final = 120.0
"""The connection is closed if a MiB of an upload takes longer than this to arrive."""

HTTP_LINE_BYTES_MAX: Final = 8 * 1024
"""The longest HTTP request line or header. A longer one is a ``bad_request`` and closes
the connection.
"""

HTTP_HEAD_BYTES_MAX: Final = 16 * 1024
"""The largest total size of an HTTP request's headers. Exceeding it is a
``bad_request`` and closes the connection.
"""

HTTP_HEADERS_MAX: Final = 100
"""The most headers in an HTTP request. More are a ``bad_request`` and close the
connection.
"""

HTTP_REQUEST_SECONDS_MAX: Final = 30.0
"""The connection is closed if an HTTP request takes longer than this to arrive."""

HTTP_LINGER_SECONDS_MAX: Final = 2.0
"""After a request is rejected unread, further input is discarded for this long so that
the client can read the response.
"""

HTTP_STUCK_SECONDS_MAX: Final = 15
"""A closing HTTP connection is aborted if the client does not read the remaining data
within this time.
"""


_METHOD: Final = re.compile(rb"[A-Za-z0-9!#$%&'*+.^_`|~-]{1,32}")
_FIRST_LINE: Final = re.compile(rb"[^ ]+ [^ ]+ (HTTP/[0-9][0-9.]{0,7})")
_TLS: Final = b"\x16\x03"
"""The first bytes of a TLS handshake (RFC 8446, 5.1). A handshake may contain no line
break, so the line parser would wait instead of rejecting it.
"""

_PHRASES: Final = {status.value: status.phrase.encode() for status in HTTPStatus}
_MIB: Final = 1024**2
_ENCODINGS: Final = (b"chunked", b"identity")
_ABSOLUTE: Final = re.compile(rb"https?://[^/?]*", re.IGNORECASE)
_DOUBLE_SLASH: Final = re.compile(rb"\A/+(?=/(wp-json|wc-auth)(/|\Z))")


class SiteServices(Protocol):
    """The services that the site provides to its requests."""

    def body_limit(self, request: HttpRequest, method: bytes, path: bytes) -> int:
        """Return the body limit in bytes, or raise ``ApiError``."""

    async def acquire_upload_slot(self, request: HttpRequest, path: bytes) -> None:
        """Wait until the upload may be read, or raise ``ApiError`` to reject it."""

    def send_cached(self, request: HttpRequest) -> bool:
        """Respond with a cached file or page, or return False if there is none."""

    def serve_literal(self, request: HttpRequest) -> bool:
        """Serve a route without placeholders, or return False if there is none."""

    def new_id(self) -> str:
        """Generate a request id."""

    def seconds(self) -> float:
        """Return the current time of the reactor's clock."""

    @property
    def proxies(self) -> TrustedProxies:
        """The proxies whose ``X-Forwarded-*`` headers are trusted."""

    @property
    def origins(self) -> tuple[str, ...]:
        """The other sites whose pages may call the API."""

    def record_request(
        self, route: str, method: str, status: int, seconds: float
    ) -> None:
        """Record a finished request in the metrics."""

    def log_failure(self, request_id: str, failure: Failure) -> None:
        """Log an unexpected exception that occurred while handling a request."""


def _path_of(target: bytes) -> bytes:
    # Accept the absolute form of the request target (RFC 9112, 3.2.2).
    path = _ABSOLUTE.sub(b"", target.partition(b"?")[0], count=1)
    # Apps append their paths to the shop's address, even if that ends with a slash.
    return _DOUBLE_SLASH.sub(b"", path) or b"/"


class HttpRequest(server.Request):
    """A request with an id and a size limit on its body.

    :ivar id: identifies the request in the ``X-Request-Id`` header and in the log.
    :ivar route: the path pattern that matched, such as ``/items/{item}``.
    :ivar cors_headers: the headers that let a listed site read the response.
    """

    channel: HttpChannel

    def __init__(self, channel: HttpChannel, *args: Any, **kwargs: Any) -> None:
        super().__init__(channel, *args, **kwargs)
        self._services: SiteServices = channel.site
        # These two are not available after a disconnect.
        self._peer, self._is_encrypted = channel.getPeer(), channel.isSecure()
        self.id = self._services.new_id()
        self.route = OTHER_LABEL
        self.cors_headers: dict[str, str] = {}
        self.started_at = self._services.seconds()
        self._body_bytes = 0
        self._body_bytes_max = 0
        self._is_secure: bool | None = None

    @property
    def is_connected(self) -> bool:
        """Whether the client is still there."""
        return not self._disconnected

    @property
    def is_from_trusted_proxy(self) -> bool:
        return self._services.proxies.is_trusted(getattr(self._peer, "host", ""))

    @override
    def isSecure(self) -> bool:
        """Return whether the client used HTTPS, directly or to a trusted proxy."""
        if self._is_secure is None:
            proxies, peer = self._services.proxies, self._peer
            is_forwarded = proxies.is_secure(peer, self.requestHeaders)
            self._is_secure = is_forwarded or self._is_encrypted
        return self._is_secure

    @override
    def getClientAddress(self) -> IAddress:
        """Return the client's address, looking through trusted proxies."""
        return self._services.proxies.client_address(self._peer, self.requestHeaders)

    @override
    def addCookie(self, *args: Any, **kwargs: Any) -> None:
        if ALLOW_ORIGIN not in self.cors_headers:
            super().addCookie(*args, **kwargs)

    @override
    def gotLength(self, length: int | None) -> None:
        # The body is either small, or an upload that is moved to a temporary file once
        # the upload has been permitted.
        self.content = BytesIO()
        # Twisted sets `uri` only after the body, but an app's key may be in the query.
        method, self.uri = self.channel.request_line
        path = self._normal_path = _path_of(self.uri)
        self.cors_headers = cors_headers(self._services.origins, self, path)
        if ALLOW_ORIGIN in self.cors_headers:
            # Handlers treat a listed site like any program that has no cookies.
            self.requestHeaders.removeHeader(b"Cookie")
            self.requestHeaders.removeHeader(b"Origin")
        try:
            self._body_bytes_max = self._services.body_limit(self, method, path)
        except ApiError as error:
            self.channel.reject(error)
            return
        if length is not None and length > self._body_bytes_max:
            self._reject_large_body()
        elif length != 0 and self._body_bytes_max > HTTP_BODY_BYTES_MAX:
            Deferred.fromCoroutine(self._wait_for_upload_slot(path))

    async def _wait_for_upload_slot(self, path: bytes) -> None:
        channel, rejection = self.channel, None
        channel.extend_timeout()
        channel.pause_body()
        try:
            await self._services.acquire_upload_slot(self, path)
            if self.is_connected:
                # The file has no name, so it disappears even if the process is killed.
                self.content = tempfile.TemporaryFile(buffering=0)  # noqa: SIM115
        except OSError as error:
            rejection = _cannot_store(error)
        except ApiError as error:
            rejection = error
        except Exception:
            rejection = self.internal_error(Failure())
        if self.is_connected:
            if rejection is not None:
                channel.reject(rejection)
            channel.resume_body()

    def internal_error(self, reason: Failure) -> ApiError:
        """Log an unexpected failure, and return the error to show to the client."""
        self._services.log_failure(self.id, reason)
        return ApiError(
            "internal", "internal error; search the console's log for the request id"
        )

    @override
    def handleContentChunk(self, data: bytes) -> None:
        before, self._body_bytes = self._body_bytes, self._body_bytes + len(data)
        if self._body_bytes > self._body_bytes_max:
            self._reject_large_body()
            return
        if before // _MIB != self._body_bytes // _MIB:
            self.channel.extend_timeout()
        assert self.content is not None, "the headers have been received"
        try:
            while data:
                data = data[self.content.write(data) :]
        except OSError as error:
            self.channel.reject(_cannot_store(error))

    def _reject_large_body(self) -> None:
        self.channel.reject(
            ApiError(
                "too_large",
                f"the request body exceeds the limit of {self._body_bytes_max} bytes",
            )
        )

    @override
    def process(self) -> None:
        self.path = self._normal_path
        problem = self._validation_error()
        if problem is not None:
            self.channel.reject(ApiError("bad_request", problem))
            return
        if self._services.send_cached(self):
            return
        for name, value in self.cors_headers.items():
            self.setHeader(name, value)
        if self.method == b"OPTIONS" and ALLOW_ORIGIN in self.cors_headers:
            self.finish_with(respond(self, b"", 204, PREFLIGHT_HEADERS))
            return
        try:
            if not self._services.serve_literal(self):
                super().process()
        except Exception:
            self.processingFailed(Failure())

    def finish_with(self, body: bytes) -> None:
        """Send the rest of the response, unless the client has disconnected."""
        if not self.is_connected:
            return
        headers = self.responseHeaders
        if self.startedWriting or not (body and headers.hasHeader(b"Content-Length")):
            self.write(body)
            self.finish()
            return
        if self.cookies:
            headers.setRawHeaders(b"Set-Cookie", self.cookies)
        self.channel.write_now(self.start_response(encode_headers(headers), body))
        self.finish()

    def start_response(self, headers: bytes, body: bytes = b"") -> bytes:
        """Mark the response as started, and return the bytes for the caller to send."""
        self.startedWriting = 1
        return b"%s %d %s\r\n%s%s\r\n%s" % (
            self.clientproto,
            self.code,
            self.code_message,
            headers,
            common_headers(self.id, self._services.seconds(), secure=self.isSecure()),
            b"" if self.method == b"HEAD" else body,
        )

    @override
    def setResponseCode(self, code: int, message: bytes | None = None) -> None:
        # Twisted lacks the reason phrases of newer status codes.
        super().setResponseCode(code, message or _PHRASES[code])

    def _validation_error(self) -> str | None:
        """Return why Klein could not route this request, or None if it is valid."""
        hosts = self.requestHeaders.getRawHeaders(b"Host") or []
        if len(hosts) > 1 or (not hosts and self.clientproto == b"HTTP/1.1"):
            return "a request must have exactly one Host header"
        if hosts and not _is_host_name(hosts[0]):
            return "the Host header is not a valid host name"
        if not _METHOD.fullmatch(self.method):
            return "the request method is invalid"
        if not self.path.startswith(b"/"):
            return "the request target must be a path that starts with /"
        return None

    @override
    def render(self, resrc: IResource) -> None:
        self.responseHeaders.removeHeader(b"Server")  # It names Twisted's version.
        self.responseHeaders.removeHeader(b"Date")  # `start_response` adds it.
        super().render(resrc)

    @override
    def processingFailed(self, reason: Failure) -> Failure:
        error = self.internal_error(reason)
        body = body_of(error, self.id)
        self.setResponseCode(status_of(error))
        self.setHeader("Content-Type", "application/json")
        self.setHeader("Content-Length", str(len(body)))
        self.write(body)
        self.finish()
        return reason


@lru_cache(16)
def _is_host_name(host: bytes) -> bool:
    try:
        host.decode("ascii").encode("idna")
    except UnicodeError:
        return False
    return True


def _cannot_store(error: OSError) -> ApiError:
    return ApiError(
        "unavailable", f"the server cannot store the upload: {error.strerror or error}"
    )


class HttpChannel(http.HTTPChannel):
    """One HTTP connection, with limits on the size and duration of requests.

    :ivar before_stop: called just before a stopping server closes the connection.
    """

    site: Any
    transport: Any
    MAX_LENGTH = HTTP_LINE_BYTES_MAX
    totalHeadersSize = HTTP_HEAD_BYTES_MAX  # noqa: N815 (Twisted's name)
    maxHeaders = HTTP_HEADERS_MAX  # noqa: N815 (Twisted's name)

    def __init__(self) -> None:
        super().__init__()
        self.before_stop: Callable[[], None] | None = None
        self._rejected = False
        self._body_paused = False
        self._line = b""
        self._timer: IDelayedCall | None = None
        self._received_count = 0

    # --- The transport's properties, which every request asks for several times ---

    @cached_property
    def _addresses(self) -> tuple[IAddress, IAddress]:
        return super().getHost(), super().getPeer()

    @cached_property
    def _is_encrypted(self) -> bool:
        return bool(super().isSecure())

    @override
    def getHost(self) -> IAddress:
        return self._addresses[0]

    @override
    def getPeer(self) -> IAddress:
        return self._addresses[1]

    @override
    def isSecure(self) -> bool:
        return self._is_encrypted

    # --- Input ---

    @property
    def request_line(self) -> tuple[bytes, bytes]:
        """The method and target of the request whose headers were just received."""
        return self._command, self._path

    def extend_timeout(self) -> None:
        """Extend the request's timeout, so that a file can arrive over a slow link."""
        self._set_timer(HTTP_UPLOAD_SECONDS_MAX)

    def pause_body(self) -> None:
        """Stop reading the request's body until :meth:`resume_body` is called."""
        self._body_paused = self.paused = True
        self._networkProducer.pauseProducing()

    def resume_body(self) -> None:
        """Continue reading the body after :meth:`pause_body`."""
        self._body_paused = False
        if not self._waitingForTransport:
            self.resumeProducing()

    @override
    def dataReceived(self, data: bytes) -> None:
        if self._rejected:
            return
        is_new_request = self._timer is None and not self._handlingRequest
        if is_new_request and data.startswith(_TLS):
            problem = "this port does not use TLS: connect with http://, not https://"
            self.reject(ApiError("bad_request", problem))
            return
        count = self._received_count
        super().dataReceived(data)
        # Most requests arrive in one piece, and need no timer.
        if is_new_request and count == self._received_count and self._timer is None:
            self._set_timer(HTTP_REQUEST_SECONDS_MAX)

    @override
    def lineReceived(self, line: bytes) -> None:
        if not self._rejected:
            self._line = line
            super().lineReceived(line)

    @override
    def rawDataReceived(self, data: bytes) -> None:
        if not self._rejected:
            super().rawDataReceived(data)

    @override
    def allContentReceived(self) -> None:
        if not self._rejected:
            self._received_count += 1
            self._set_timer(None)
            super().allContentReceived()

    # --- Output ---

    @override
    def writeHeaders(
        self, version: bytes, code: bytes, reason: bytes, headers: Headers
    ) -> None:
        self.write(self.requests[0].start_response(encode_headers(headers)))

    def write_now(self, response: bytes) -> None:
        """Write a response without waiting for the reactor's next turn."""
        if self._buffer:  # Pipelined requests must meet the transport's backpressure.
            self.write(response)
        else:
            self._direct_writer.write(response)

    @cached_property
    def _direct_writer(self) -> DirectWriter:
        return DirectWriter(self.transport.transport)  # The site wraps the transport.

    # --- Invalid requests ---

    def reject(self, error: ApiError) -> None:
        """Send an error at once, discard further input, and close the connection."""
        if self._rejected:
            return
        self._rejected = True
        cors = self.requests[-1].cors_headers if self.requests else None
        self.write(
            raw_error_response(error, self.site.new_id(), cors, secure=self.isSecure())
        )
        self.site.record_request(OTHER_LABEL, OTHER_LABEL, status_of(error), 0.0)
        # Delay the close. Closing with unread data sends a TCP reset, which can destroy
        # the response.
        self.setTimeout(None)
        self._set_timer(HTTP_LINGER_SECONDS_MAX)

    @override
    def _respondToBadRequestAndDisconnect(self) -> None:
        self.reject(ApiError("bad_request", self._parse_error()))

    def _parse_error(self) -> str:
        """Explain why Twisted could not parse the request."""
        if not self.line_mode:
            return "the body's chunks are malformed (Transfer-Encoding: chunked)"
        if self._receivedHeaderSize > self.totalHeadersSize:
            return (
                f"the request headers exceed the limit of {HTTP_HEAD_BYTES_MAX} bytes"
            )
        if self._receivedHeaderCount > self.maxHeaders:
            return f"a request may have at most {HTTP_HEADERS_MAX} headers"
        found = _FIRST_LINE.fullmatch(self._line)
        if found is not None and found[1] not in (b"HTTP/1.1", b"HTTP/1.0"):
            return (
                f"this server supports HTTP/1.1 and HTTP/1.0, not {found[1].decode()}"
            )
        return "invalid HTTP request: its first line or a header is malformed"

    @override
    def _maybeChooseTransferDecoder(self, header: bytes, data: bytes) -> bool:
        if header not in (b"Content-Length", b"Transfer-Encoding"):
            return True
        problem = None
        if header == b"Content-Length" and not data.isdigit():
            problem = f"Content-Length must be a number, not {quote_value(data)}"
        elif header != b"Content-Length" and data.lower() not in _ENCODINGS:
            problem = f"Transfer-Encoding must be chunked, not {quote_value(data)}"
        elif self._transferDecoder is not None:
            problem = (
                "a request may have only one Content-Length or Transfer-Encoding header"
            )
        if problem is not None:
            self.reject(ApiError("bad_request", problem))
        chosen: bool = super()._maybeChooseTransferDecoder(header, data)
        return chosen

    @override
    def lineLengthExceeded(self, line: bytes) -> None:
        self.reject(
            ApiError(
                "bad_request",
                f"a URL or header exceeds the limit of {HTTP_LINE_BYTES_MAX} bytes",
            )
        )

    @override
    def _send100Continue(self) -> None:
        if not self._rejected:
            super()._send100Continue()

    # --- Backpressure ---

    @override
    def pauseProducing(self) -> None:
        """Stop handling requests until the client has read the buffered responses.

        Twisted only stops reading from the socket, and would still handle the requests
        it has buffered. A few KiB of pipelined requests can produce many MiB of
        responses.
        """
        super().pauseProducing()
        self.paused = True
        self._networkProducer.pauseProducing()

    @override
    def resumeProducing(self) -> None:
        if self._body_paused:
            self._waitingForTransport = False
            return
        self.paused = False
        super().resumeProducing()
        if self._buffer and not self._handlingRequest:
            self.dataReceived(b"")

    # --- Closing ---

    @property
    def is_idle(self) -> bool:
        """Whether no request is being handled."""
        return not self._handlingRequest

    def close_when_idle(self) -> None:
        """Close the connection once the current request, if any, has its response."""
        if not self._handlingRequest:
            self.loseConnection()
        elif self.requests:
            self.persistent = False
            self.requests[-1].setHeader("Connection", "close")

    def close_within(self, seconds: float) -> None:
        """Close the connection once its data is sent, or abort it after ``seconds``."""
        self.persistent = False
        self._abortingCall = self.site.call_later(seconds, self.forceAbortClient)
        self.loseConnection()

    @override
    def timeoutConnection(self) -> None:
        self.close_within(HTTP_STUCK_SECONDS_MAX)

    @override
    def forceAbortClient(self) -> None:
        self._abortingCall = None
        self.transport.abortConnection()

    @override
    def connectionLost(self, reason: Failure = connectionDone) -> None:
        self._set_timer(None)
        super().connectionLost(reason)

    def _set_timer(self, seconds: float | None) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        if seconds is not None:
            self._timer = self.site.call_later(seconds, self._timed_out)

    def _timed_out(self) -> None:
        self._timer = None
        self.timeoutConnection()
