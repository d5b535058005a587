"""One HTTP request for a picture, with limits on its size and its duration."""

from contextlib import closing
from typing import Any, Final, NamedTuple, override

from OpenSSL import SSL
from service_identity import VerificationError
from twisted.internet.defer import Deferred
from twisted.internet.error import DNSLookupError
from twisted.internet.interfaces import IReactorTime
from twisted.internet.protocol import Protocol, connectionDone
from twisted.python.failure import Failure
from twisted.web.client import ResponseDone
from twisted.web.http import PotentialDataLoss
from twisted.web.http_headers import Headers
from twisted.web.iweb import IAgent

import cartnet
from cartnet.base.escapes import describe_error
from cartnet.base.http_failures import unwrap_error
from cartnet.base.limits import UPLOADED_PICTURE_BYTES_MAX
from cartnet.base.private_networks import PrivateAddress
from cartnet.shop.pictures.names import SIGNATURE_BYTES, extension_of

DOWNLOAD_RESPONSE_SECONDS_MAX: Final = 30.0
"""The longest that ``copy-pictures`` waits for a server to begin its response."""

DOWNLOAD_SECONDS_MAX: Final = 120.0
"""The longest that ``copy-pictures`` waits for the rest of a picture."""

_HEADERS: Final = {
    "User-Agent": [f"cartnet/{cartnet.__version__}"],
    # Naming WebP or AVIF would make some servers convert the original.
    "Accept": ["image/jpeg, image/png, image/gif, */*;q=0.5"],
    "Accept-Encoding": ["identity"],
}

_TOO_LARGE: Final = f"it is larger than {UPLOADED_PICTURE_BYTES_MAX // 1024**2} MiB"
_NOT_A_PICTURE: Final = "it is not a PNG, JPEG, WebP, GIF or AVIF picture"


class NotCopied(Exception):
    """A picture cannot be copied. The message gives the cause, in one line."""


class ServerFailure(NotCopied):
    """A failure that may concern all pictures of a server.

    :ivar is_temporary: whether another attempt may succeed.
    """

    def __init__(self, cause: str, *, is_temporary: bool = True) -> None:
        super().__init__(cause)
        self.is_temporary = is_temporary


class Response(NamedTuple):
    """An HTTP response. The body is a picture for status 200, and otherwise empty."""

    status: int
    headers: Headers
    body: bytes

    def header(self, name: bytes) -> bytes:
        return self.headers.getRawHeaders(name, [b""])[0].strip()


async def get(agent: IAgent, clock: IReactorTime, url: str) -> Response:
    """Request a picture, without following a redirect.

    :raises NotCopied: if there is no complete response, or its body is unacceptable.
    """
    try:
        asking = agent.request(b"GET", url.encode(), Headers(_HEADERS))
        response = await asking.addTimeout(
            DOWNLOAD_RESPONSE_SECONDS_MAX, clock, _time_out
        )
        body = _Body(response.code, response.length)
        response.deliverBody(body)
        with closing(body):
            data = await body.result.addTimeout(DOWNLOAD_SECONDS_MAX, clock, _time_out)
    except NotCopied:
        raise
    except Exception as error:
        # Errors of name resolution, sockets, TLS and HTTP have no common base.
        raise _explain(unwrap_error(error)) from None
    return Response(response.code, response.headers, data)


def _time_out(_outcome: object, seconds: float) -> Any:
    raise ServerFailure(f"the server did not send it within {seconds:.0f} seconds")


def _explain(error: Exception) -> ServerFailure:
    if isinstance(error, PrivateAddress):
        return ServerFailure(
            f"{error} is a private address; if you trust it, use --allow-private",
            is_temporary=False,
        )
    if isinstance(error, VerificationError | SSL.Error):
        cause = "the server has no valid certificate for https"
        return ServerFailure(cause, is_temporary=False)
    if isinstance(error, DNSLookupError):
        return ServerFailure("the server's name was not found")
    return ServerFailure(f"the connection failed: {describe_error(error).rstrip('.')}")


class _Body(Protocol):
    """Collects a response's body, and stops early if the rest is of no use."""

    def __init__(self, status: int, length: int | str) -> None:
        self.result: Deferred[bytes] = Deferred()
        self._data = bytearray()
        if status != 200:
            self.result.callback(b"")
        elif isinstance(length, int) and length > UPLOADED_PICTURE_BYTES_MAX:
            self.result.errback(NotCopied(_TOO_LARGE))

    def close(self) -> None:
        """Close the connection, unless the whole body has arrived."""
        assert self.transport is not None
        self.transport.loseConnection()

    def _is_picture(self) -> bool:
        return extension_of(bytes(self._data[:SIGNATURE_BYTES])) is not None

    @override
    def dataReceived(self, data: bytes) -> None:
        if self.result.called:
            return
        before = len(self._data)
        self._data += data
        if len(self._data) > UPLOADED_PICTURE_BYTES_MAX:
            self.result.errback(NotCopied(_TOO_LARGE))
        elif before < SIGNATURE_BYTES <= len(self._data) and not self._is_picture():
            self.result.errback(NotCopied(_NOT_A_PICTURE))

    @override
    def connectionLost(self, reason: Failure = connectionDone) -> None:
        if self.result.called:
            return
        # PotentialDataLoss only means that the response gave no length. Accept it,
        # because the shop checks on upload whether the picture is complete.
        if not reason.check(ResponseDone, PotentialDataLoss):
            cause = "the connection was lost during the download"
            self.result.errback(ServerFailure(cause))
        elif self._is_picture():
            self.result.callback(bytes(self._data))
        else:
            self.result.errback(NotCopied(_NOT_A_PICTURE))
