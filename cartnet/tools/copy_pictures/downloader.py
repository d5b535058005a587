"""Downloads pictures, with redirects, retries, and the pauses that servers ask for."""

from collections import defaultdict
from dataclasses import dataclass
from string import punctuation
from typing import Any, Final
from urllib.parse import quote, urldefrag, urljoin, urlsplit

from twisted.web.client import Agent, HTTPConnectionPool

from cartnet.base.escapes import one_line
from cartnet.base.http_failures import retry_after_seconds
from cartnet.base.private_networks import PublicOnlyReactor
from cartnet.base.timeouts import pause
from cartnet.tools.copy_pictures import http_get
from cartnet.tools.copy_pictures.http_get import NotCopied, Response, ServerFailure

DOWNLOADS_AT_ONCE: Final = 4
"""The most pictures that ``copy-pictures`` downloads at once."""

DOWNLOAD_REDIRECTS_MAX: Final = 5
"""The most redirects that ``copy-pictures`` follows for one picture."""

DOWNLOAD_PAUSE_SECONDS_MAX: Final = 600
"""``copy-pictures`` gives up on a server that asks for a longer pause than this."""

SERVER_FAILURES_MAX: Final = 8
"""``copy-pictures`` gives up on a server that has failed for this many pictures in a
row.
"""

_RETRY_SECONDS: Final = (1, 2, 4)
_BUSY_FACTOR: Final = 15
"""If a busy server does not say how long to wait, multiply the usual pause by this."""

_REDIRECTS: Final = (301, 302, 303, 307, 308)
_BUSY: Final = (429, 503)


@dataclass
class _Server:
    """The state that the downloads from one host and port share.

    :ivar failures: the number of consecutive pictures that the server failed to send.
    :ivar cause: the cause of the latest of these failures.
    """

    paused_until: float = 0.0
    failures: int = 0
    cause: str = ""


class Downloader:
    """Downloads pictures over connections that it keeps open."""

    def __init__(self, reactor: Any, *, allow_private: bool) -> None:
        self._clock = reactor
        self._pool = HTTPConnectionPool(reactor)
        self._pool.maxPersistentPerHost = DOWNLOADS_AT_ONCE
        network = reactor if allow_private else PublicOnlyReactor(reactor)
        self._agent = Agent(network, pool=self._pool)
        self._servers: defaultdict[str, _Server] = defaultdict(_Server)

    async def close(self) -> None:
        await self._pool.closeCachedConnections()

    async def download(self, url: str) -> bytes:
        """Return the picture at an address.

        :raises NotCopied: if that fails.
        """
        location = ""
        for _ in range(1 + DOWNLOAD_REDIRECTS_MAX):
            url, origin = _resolve(url, location)
            response = await self._get(self._servers[origin], url)
            if response.status == 200:
                return response.body
            location = quote(response.header(b"Location"), safe=punctuation)
            if response.status not in _REDIRECTS or not location:
                raise NotCopied(_describe(response))
        raise NotCopied(f"it redirects more than {DOWNLOAD_REDIRECTS_MAX} times")

    async def _get(self, server: _Server, url: str) -> Response:
        """Request a URL, and retry temporary failures a limited number of times."""
        for delay in (*_RETRY_SECONDS, 0):
            await self._wait_for(server)
            try:
                response = await http_get.get(self._agent, self._clock, url)
                if response.status in _BUSY:
                    raise self._pause(server, response, _BUSY_FACTOR * delay)
            except ServerFailure as failure:
                if not (delay and failure.is_temporary):
                    server.failures, server.cause = server.failures + 1, str(failure)
                    raise
            except NotCopied:
                server.failures = 0
                raise
            else:
                if response.status < 500 or not delay:
                    break
            await pause(self._clock, delay)
        server.failures = 0
        return response

    async def _wait_for(self, server: _Server) -> None:
        """Wait until a server's pause is over, or raise if it has failed too often."""
        while server.failures < SERVER_FAILURES_MAX:
            seconds = server.paused_until - self._clock.seconds()
            if seconds <= 0:
                return
            await pause(self._clock, seconds)
        raise NotCopied(f"skipped, because its server keeps failing: {server.cause}")

    def _pause(
        self, server: _Server, response: Response, default_seconds: float
    ) -> ServerFailure:
        """Pause all downloads from a busy server, and return this download's error."""
        now = self._clock.seconds()
        header = response.header(b"Retry-After").decode("latin-1")
        seconds = retry_after_seconds(header, now) or default_seconds
        if seconds > DOWNLOAD_PAUSE_SECONDS_MAX:
            server.failures = SERVER_FAILURES_MAX
            cause = f"the server asks for a pause of {seconds:.0f} seconds"
            return ServerFailure(cause, is_temporary=False)
        server.paused_until = max(server.paused_until, now + seconds)
        return ServerFailure(_describe(response))


def _describe(response: Response) -> str:
    return f"the server answers with status {response.status}"


def _resolve(url: str, location: str) -> tuple[str, str]:
    """Return the address to request, and its server.

    :param location: the target of a redirect from ``url``, or "" for ``url`` itself.
    :raises NotCopied: if the result is not the address of a public web page.
    """
    try:
        url = urldefrag(urljoin(url, location)).url
        parts = urlsplit(url)
        is_web = parts.scheme in ("http", "https") and parts.port != 0
        if is_web and parts.hostname and parts.username is None:
            return url, f"{parts.scheme}://{parts.netloc.lower()}"
    except ValueError:
        pass
    subject = f"it redirects to {one_line(location)}, which" if location else "it"
    raise NotCopied(
        f"{subject} is not a valid http or https address without a password"
    )
