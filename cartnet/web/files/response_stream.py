"""Sends a long response piece by piece, as fast as the client reads it."""

import socket
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Final

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.web.files.csv_format import CsvFailureEnding
lazy from cartnet.web.http.channel import HttpRequest

WRITE_BYTES: Final = 128 * 1024
"""Files are sent in pieces of this size, so that the server does not buffer a whole
file for each slow client.
"""

DOWNLOAD_STALL_SECONDS_MAX: Final = 60.0
"""A download is aborted if the client takes none of its data for this long."""

DOWNLOAD_ENDING_SECONDS_MAX: Final = 3600.0
"""A client has this long to fetch the error at the end of an aborted download."""

_TCP_NOTSENT_LOWAT: Final = 25
"""Linux's number for this socket option. Portable builds of Python lack its name."""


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

    :ivar closed: the request has finished or been broken off, or the client is gone.
    :param ending: sent last if the response is broken off, which a stop then does too.
    """

    def __init__(
        self, request: HttpRequest, ending: CsvFailureEnding | None = None
    ) -> None:
        self.closed = False
        self._request = request
        self._channel = request.channel  # A finished request forgets its channel.
        self._ending = ending
        self._finished = False
        self._writable: Deferred[None] | None = None
        request.notifyFinish().addBoth(self._on_finished)
        request.registerProducer(self, True)
        if ending is not None:
            self._channel.before_stop = self._before_stop
            self._limit_unsent_bytes(WRITE_BYTES)

    async def write(self, data: bytes) -> None:
        """Write ``data``, then wait until the transport can accept more."""
        for start in range(0, len(data), WRITE_BYTES):
            if not self.closed:
                piece = data[start : start + WRITE_BYTES]
                if self._ending is not None:
                    self._ending.follow(piece)
                self._request.write(piece)
            if (writable := self._writable) is not None:
                timer = self._channel.callLater(
                    DOWNLOAD_STALL_SECONDS_MAX, self.break_off
                )
                await writable
                if timer.active():
                    timer.cancel()

    def break_off(self) -> None:
        """Send the ending, and close the connection without completing the response."""
        if self.closed:
            return
        request = self._request
        if request.chunked and self._ending is not None:
            request.write(self._ending.encode())
            request.chunked = False  # Otherwise `finish` would send the final chunk.
            # An abort would discard the ending.
            self._channel.close_within(DOWNLOAD_ENDING_SECONDS_MAX)
        else:
            # Without chunks, an orderly close could mean that the file is complete.
            self._channel.forceAbortClient()
        self.stopProducing()

    def close(self) -> None:
        """Unregister from the request. The caller must still finish it."""
        if self._ending is not None and not self.closed:
            self._channel.before_stop = None
            self._limit_unsent_bytes(0)
        if not self._finished:
            self._request.unregisterProducer()

    def _before_stop(self) -> None:
        self.break_off()
        self._limit_unsent_bytes(0)

    def _limit_unsent_bytes(self, size: int) -> None:
        """Limit the data that waits in the kernel's buffer. 0 lifts the limit.

        A stopping process cannot wait for a slow client. The limit keeps room for the
        ending in that buffer, which the kernel still sends after the process has gone.
        """
        # The connection may be closed, use TLS, or not be a TCP connection.
        with suppress(AttributeError, OSError):
            handle = self._channel.transport.getHandle()
            handle.setsockopt(socket.IPPROTO_TCP, _TCP_NOTSENT_LOWAT, size)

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
