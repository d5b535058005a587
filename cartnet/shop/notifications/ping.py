"""Requests the shop's own URL, and that of a heartbeat monitor such as Healthchecks."""

import re
from typing import Any, Final, override

import treq
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.defer import TimeoutError as TimedOut
from twisted.internet.error import ConnectingCancelledError
from twisted.internet.interfaces import IReactorTime
from twisted.internet.protocol import Protocol, connectionDone
from twisted.logger import Logger
from twisted.python.failure import Failure
from twisted.web.client import Agent, HTTPConnectionPool

import cartnet
from cartnet.base.escapes import describe_error
from cartnet.base.http_failures import unwrap_error
from cartnet.shop.notifications.webhook import split_credentials

PING_SECONDS_MAX: Final = 10.0
"""The timeout for one request of ``[alerts] ping`` or ``[shop] url``."""

_IGNORED: Final = (b"OK (not found)", b"OK (rate limited)")
"""Response bodies that mean healthchecks.io ignored a ping, despite status 200."""

_BODY_BYTES_MAX: Final = 64


class UrlProbe:
    """Requests a URL by GET. It verifies the certificate, and follows no redirect."""

    def __init__(self, url: str, reactor: Any, clock: IReactorTime) -> None:
        self._url, self._headers = split_credentials(url)
        self._headers["User-Agent"] = f"cartnet/{cartnet.__version__}"
        pool = HTTPConnectionPool(reactor, persistent=False)
        self._http = treq.client.HTTPClient(Agent(reactor, pool=pool))
        self._clock = clock

    async def request(self) -> str | None:
        """Make one request. Return why it failed, or None if it succeeded."""
        requesting = Deferred.fromCoroutine(self._request())
        try:
            return await requesting.addTimeout(PING_SECONDS_MAX, self._clock)
        except TimedOut:
            return f"no answer within {PING_SECONDS_MAX:g} s"

    async def _request(self) -> str | None:
        try:
            response = await self._http.get(
                self._url, headers=self._headers, allow_redirects=False, unbuffered=True
            )
        except ValueError:
            # The exception's message is not used, because it would quote the secret
            # URL.
            return "its URL is not valid"
        except Exception as error:
            # Errors of name resolution, sockets, TLS and HTTP have no common base.
            cause = unwrap_error(error)
            if isinstance(cause, CancelledError | ConnectingCancelledError):
                raise CancelledError from None
            if re.search("certificate verify failed|VerificationError", repr(cause)):
                return "its certificate is expired, untrusted or for another name"
            return describe_error(cause)
        reader = _BodyReader()
        response.deliverBody(reader)
        return self._find_failure(response.code, await reader.finished)

    def _find_failure(self, status: int, body: bytes) -> str | None:
        return None if status < 400 else f"it answers with status {status}"


class Ping(UrlProbe):
    """Pings a heartbeat monitor, and logs when pings start or stop failing.

    The URL is never logged, because anyone who knows it could send pings to hide an
    outage.
    """

    def __init__(
        self, url: str, reactor: Any, clock: IReactorTime, logger: Logger
    ) -> None:
        super().__init__(url, reactor, clock)
        self._logger = logger
        self._failure: str | None = None

    async def send(self) -> None:
        """Make one request."""
        failure = await self.request()
        if failure is not None and failure != self._failure:
            self._logger.warn("[alerts] ping has failed: {why}", why=failure)
        elif failure is None and self._failure is not None:
            self._logger.info("[alerts] ping works again")
        self._failure = failure

    @override
    def _find_failure(self, status: int, body: bytes) -> str | None:
        if not 200 <= status < 300:
            return f"the monitor answers with status {status}; check the URL"
        if body.strip() in _IGNORED:
            return f"the monitor answers {body.strip().decode()}; check the URL"
        return None


class _BodyReader(Protocol):
    """Reads the beginning of a response's body, and closes the connection."""

    transport: Any

    def __init__(self) -> None:
        self._body = b""
        self._is_cancelled = False
        self.finished: Deferred[bytes] = Deferred(self._cancel)

    def _cancel(self, _: object) -> None:
        self._is_cancelled = True
        self.transport.stopProducing()

    @override
    def dataReceived(self, data: bytes) -> None:
        self._body = (self._body + data)[:_BODY_BYTES_MAX]
        if len(self._body) == _BODY_BYTES_MAX:
            self.transport.stopProducing()

    @override
    def connectionLost(self, reason: Failure = connectionDone) -> None:
        if not self._is_cancelled:
            self.finished.callback(self._body)
