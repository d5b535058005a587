"""Sends a long file piece by piece, as fast as the client reads it."""

from __future__ import annotations

from contextlib import aclosing
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer, IReactorTime
from zope.interface import implementer

from cartnet.web.files.csv_format import CSV_TYPE, FORMAT_PARAMETERS, pop_csv_format
from cartnet.web.files.download_audit import record_download
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.requests import read_query, reject_cross_origin

if TYPE_CHECKING:
    from collections.abc import AsyncGenerator, Awaitable, Callable, Mapping

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.web.files.csv_format import CsvFormat
    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.requests import CallDispatcher

WRITE_BYTES: Final = 128 * 1024
"""Pictures and assets are sent in pieces of this size, so that the server does not
buffer a whole file for each slow client.
"""


@dataclass(frozen=True)
class CsvDownload:
    """Serves the records of a period as a CSV file.

    :ivar logger: receives the reason when a download is aborted.
    :ivar stem: the start of the file's name.
    :ivar generate: yields the file's chunks, given the query's dates and filters.
    :ivar filters: the query parameters to accept besides the dates and the format.
    :ivar dates: the query parameters of the period; empty if the file has none.
    """

    calls: CallDispatcher
    clock: IReactorTime
    logger: Logger
    stem: str
    generate: Callable[
        [ShopClient, Mapping[str, str], CsvFormat], AsyncGenerator[bytes, None]
    ]
    filters: tuple[str, ...] = ()
    dates: tuple[str, ...] = ("since", "until")

    async def send(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        reject_cross_origin(request)
        parameters = (*self.dates, *self.filters, *FORMAT_PARAMETERS)
        query = read_query(request, parameters)
        csv_format = pop_csv_format(query)
        name = f"{name_with_period(self.stem, query)}.csv"
        shop = ShopClient(self.calls, self.clock, request)
        chunks = self.generate(shop, query, csv_format)
        return await send_download(shop, request, name, CSV_TYPE, chunks, self.logger)


def name_with_period(stem: str, query: Mapping[str, str]) -> str:
    """Append the query's ``since`` and ``until`` dates, if given, to a file's name."""
    days = dict.fromkeys(query[day] for day in ("since", "until") if day in query)
    return "-".join([stem, *days])


async def send_download(
    shop: ShopClient,
    request: HttpRequest,
    name: str,
    content_type: str,
    chunks: AsyncGenerator[bytes, None],
    logger: Logger,
) -> bytes:
    """Send a file to staff, audit the download, and return an empty final chunk.

    :param name: The file's name. It is not used before ``chunks`` has yielded once, so
        it may contain arguments that ``chunks`` validates.
    :raises ApiError: only before the first chunk. A later error is logged and aborts
        the connection, so that the client cannot mistake a partial file for a complete
        one.
    """
    async with aclosing(chunks):
        first = await anext(chunks)
        record_download(shop, request, name, logger)
        request.setResponseCode(200)
        request.setHeader("Content-Type", content_type)
        request.setHeader("Content-Disposition", f'attachment; filename="{name}"')
        stream = ResponseStream(request)
        try:
            await stream.write(first)
            # Not `anext` with a default: in Python 3.11, that breaks as soon as the
            # generator awaits a Deferred whose result is a tuple.
            async for chunk in chunks:
                await stream.write(chunk)
                if stream.closed:
                    break
        except Exception:
            logger.failure(
                "request {id}: the download of {name} failed and was aborted",
                id=request.id,
                name=name,
            )
            request.channel.forceAbortClient()
        finally:
            stream.close()
    return b""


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
        if not self.closed:
            self._request.write(data)
        if self._writable is not None:
            await self._writable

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
