"""Sends a long response piece by piece, as fast as the client reads it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer
from zope.interface import implementer

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from twisted.python.failure import Failure

    from cartnet.web.http.channel import HttpRequest

WRITE_BYTES: Final = 128 * 1024
"""Files are sent in pieces of this size, so that the server does not buffer a whole
file for each slow client.
"""

DOWNLOAD_STALL_SECONDS_MAX: Final = 60.0
"""A download is aborted if the client takes none of its data for this long."""


async def send_in_pieces(
    request: HttpRequest, read: Callable[[int], Awaitable[bytes]]
) -> None:
    """Send what ``read`` returns, until it is exhausted or the client disconnects."""
    if not request.is_connected:
        return
    stream = ResponseStream(request)
    try:
        while not stream.closed and (piece := await read(WRITE_BYTES)):
            await stream.write(piece)
    finally:
        stream.close()


@implementer(IPushProducer)
class ResponseStream:
    """Writes a long response with backpressure from the client.

    :ivar closed: the request has finished or the client has disconnected.
    """

    def __init__(self, request: HttpRequest) -> None:
        self.closed = False
        self._request = request
        self._finished = False
        self._writable: Deferred[None] | None = None
        request.notifyFinish().addBoth(self._on_finished)
        request.registerProducer(self, True)

    async def write(self, data: bytes) -> None:
        """Write ``data``, then wait until the transport can accept more."""
        for start in range(0, len(data), WRITE_BYTES):
            if not self.closed:
                self._request.write(data[start : start + WRITE_BYTES])
            if (writable := self._writable) is not None:
                channel = self._request.channel
                timer = channel.callLater(
                    DOWNLOAD_STALL_SECONDS_MAX, channel.forceAbortClient
                )
                await writable
                if timer.active():
                    timer.cancel()

    def break_off(self, ending: bytes) -> None:
        """Send ``ending``, and close the connection without completing the response."""
        if self.closed:
            return
        request = self._request
        if request.chunked and ending:
            request.write(ending)
            request.chunked = False  # Otherwise `finish` would send the final chunk.
            request.channel.timeoutConnection()  # An abort would discard the ending.
        else:
            request.channel.forceAbortClient()

    def close(self) -> None:
        """Unregister from the request. The caller must still finish it."""
        if not self._finished:
            self._request.unregisterProducer()

    def _on_finished(self, _: Failure | None) -> None:
        self._finished = True
        self.stopProducing()

    def pauseProducing(self) -> None:  # noqa: N802 (Twisted's name)
        if self._writable is None and not self.closed:
            self._writable = Deferred()

    def resumeProducing(self) -> None:  # noqa: N802 (Twisted's name)
        writable, self._writable = self._writable, None
        if writable is not None:
            writable.callback(None)

    def stopProducing(self) -> None:  # noqa: N802 (Twisted's name)
        # On a disconnect, Twisted calls this first, while the request still has its
        # producer.
        self.closed = True
        self.resumeProducing()
