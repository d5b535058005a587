"""Sends a file that is generated on request, so that a failure cannot look complete.

Some proxies end an aborted chunked response as if it were whole, but every client
notices a body that is shorter than its ``Content-Length``. A file is therefore
generated before it is sent. Only a slow one is streamed, so that proxies keep waiting.
"""

import tempfile
from collections.abc import AsyncGenerator, Callable
from contextlib import aclosing, closing, suppress
from io import BytesIO
from typing import IO, Final

from twisted.internet.interfaces import IReactorTime
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.web.files.csv_format import CsvFailureEnding
from cartnet.web.files.response_stream import WRITE_BYTES, ResponseStream
lazy from cartnet.web.http.channel import HttpRequest

DOWNLOAD_PREPARATION_SECONDS_MAX: Final = 20.0
"""An export that is ready within this time is sent with its length. A slower one is
streamed.
"""


async def send_file(
    request: HttpRequest,
    clock: IReactorTime,
    name: str,
    content_type: str,
    chunks: AsyncGenerator[bytes],
    *,
    failure_ending: CsvFailureEnding | None = None,
    on_start: Callable[[], None] = lambda: None,
) -> bytes:
    """Send a file as an attachment, and return an empty final chunk.

    :param name: The file's name. It is not used before ``chunks`` has yielded once, so
        it may contain arguments that ``chunks`` validates.
    :param failure_ending: Ends a streamed file that is aborted, to make it invalid. A
        ZIP file needs none, because it is invalid without its last bytes.
    :param on_start: Called just before the first byte is sent.
    :raises ApiError: only before anything was sent. A later error is logged, and closes
        the connection in the middle of the response.
    """
    async with aclosing(chunks):
        with _temporary_file() as start:
            unstored = await _prepare(request, clock, chunks, start)
            if not request.is_connected:
                return b""
            if request.channel.transport.disconnecting:  # Too late for an ending.
                raise ApiError("unavailable", "The server is stopping. Try again.")
            on_start()
            request.setResponseCode(200)
            request.setHeader("Content-Type", content_type)
            request.setHeader("Content-Disposition", f'attachment; filename="{name}"')
            if unstored is None:
                request.setHeader("Content-Length", str(start.tell()))
            if request.method == b"HEAD":
                return b""
            ending = None if unstored is None else failure_ending
            with closing(ResponseStream(request, ending)) as stream:
                try:
                    await _send(stream, start, unstored or b"", chunks)
                except Exception:
                    request.internal_error(Failure())
                    stream.break_off()
    return b""


def _temporary_file() -> IO[bytes]:
    try:
        # The file has no name, so it disappears even if the process is killed.
        return tempfile.TemporaryFile(buffering=0)
    except OSError:
        return BytesIO()


async def _prepare(
    request: HttpRequest,
    clock: IReactorTime,
    chunks: AsyncGenerator[bytes],
    file: IO[bytes],
) -> bytes | None:
    """Store chunks in a file until they end, time is up, or the disk is full.

    :return: None if the file is complete, or else the data that is not stored yet.
    """
    deadline = clock.seconds() + DOWNLOAD_PREPARATION_SECONDS_MAX
    async for chunk in chunks:
        if clock.seconds() >= deadline or not request.is_connected:
            return chunk
        written = 0
        with suppress(OSError):
            written = file.write(chunk)
        if written < len(chunk):
            return chunk[written:]
    return None


async def _send(
    stream: ResponseStream,
    start: IO[bytes],
    unstored: bytes,
    rest: AsyncGenerator[bytes],
) -> None:
    start.seek(0)
    while not stream.closed and (piece := start.read(WRITE_BYTES)):
        await stream.write(piece)
    await stream.write(unstored)
    async for chunk in rest:
        await stream.write(chunk)
        if stream.closed:
            break
