"""Lightweight HTTP and WebSocket clients, which leave most of the CPU to the shop."""

import asyncio
from collections.abc import Callable
from ipaddress import IPv4Address
from typing import Final, NamedTuple, cast

TIMEOUT_SECONDS: Final = 15.0
"""The time for which the storefront's scripts wait for a response."""

IDLE_CONNECTIONS_MAX: Final = 64

FIRST_ADDRESS: Final = IPv4Address("198.18.0.0")
"""The start of the range that is reserved for benchmarks. Only headers name it."""

TEXT, CLOSE, PING, PONG = 1, 8, 9, 10
"""The opcodes of WebSocket frames."""


class Response(NamedTuple):
    """An HTTP response. Its status is 0 if none arrived."""

    status: int
    head: bytes = b""
    body: bytes = b""


class HttpConnection(asyncio.Protocol):
    """A connection with at most one request in flight."""

    transport: asyncio.Transport

    def __init__(self) -> None:
        self._received = b""
        self._response: asyncio.Future[Response] | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)

    async def exchange(self, request: bytes) -> Response:
        loop = asyncio.get_running_loop()
        self._response = loop.create_future()
        timer = loop.call_later(TIMEOUT_SECONDS, self.transport.abort)
        self.transport.write(request)
        try:
            return await self._response
        except asyncio.CancelledError:
            self.transport.abort()
            raise
        finally:
            timer.cancel()

    def data_received(self, data: bytes) -> None:
        self._received += data
        end = self._received.find(b"\r\n\r\n")
        if end < 0:
            return
        head = self._received[: end + 2]
        length = head.partition(b"\r\nContent-Length: ")[2].partition(b"\r")[0]
        if len(self._received) >= end + 4 + int(length or 0):
            body, self._received = self._received[end + 4 :], b""
            self._finish(Response(int(head[9:12]), head, body))

    def connection_lost(self, exc: Exception | None) -> None:
        self._finish(Response(0))

    def _finish(self, response: Response) -> None:
        if self._response is not None and not self._response.done():
            self._response.set_result(response)


class WebSocket(asyncio.Protocol):
    """An upgraded connection. It passes on the first frame of each message."""

    def __init__(
        self,
        transport: asyncio.Transport,
        on_message: Callable[[bytes], None],
        on_lost: Callable[[], None],
    ) -> None:
        self._transport = transport
        self._on_message, self._on_lost = on_message, on_lost
        self._received = b""
        self._is_closed = False
        transport.set_protocol(self)

    def send(self, payload: bytes, opcode: int = TEXT) -> None:
        if self._transport.is_closing():
            return
        size = len(payload)
        length = bytes([0x80 | size]) if size < 126 else b"\xfe" + size.to_bytes(2)
        # A mask of zeros leaves the payload as it is.
        self._transport.write(bytes([0x80 | opcode]) + length + bytes(4) + payload)

    def close(self) -> None:
        self._is_closed = True
        self.send((1000).to_bytes(2), CLOSE)
        self._transport.close()

    def data_received(self, data: bytes) -> None:
        data, at = self._received + data, 0
        while len(data) >= at + 2:
            opcode, size, start = data[at] & 0x0F, data[at + 1], at + 2
            if size >= 126:
                start += 2 if size == 126 else 8
                size = int.from_bytes(data[at + 2 : start])
            if len(data) < start + size:
                break
            at = start + size
            if opcode == TEXT:
                self._on_message(data[start:at])
            elif opcode == PING:
                self.send(data[start:at], PONG)
            elif opcode == CLOSE:
                self._transport.close()
        self._received = data[at:]

    def connection_lost(self, exc: Exception | None) -> None:
        if not self._is_closed:
            self._on_lost()


class Proxy:
    """The connections to the web server. All guests share them, as behind a proxy."""

    def __init__(self, port: int) -> None:
        self._port = port
        self._idle: list[HttpConnection] = []
        self._address = FIRST_ADDRESS

    def new_address(self) -> IPv4Address:
        """Return the address of another client, for ``X-Forwarded-For``."""
        self._address += 1
        return self._address

    async def connect(self) -> HttpConnection | None:
        """Return an idle or a new connection, or None if none can be opened."""
        while self._idle:
            if not (connection := self._idle.pop()).transport.is_closing():
                return connection
        loop = asyncio.get_running_loop()
        try:
            async with asyncio.timeout(TIMEOUT_SECONDS):
                opening = loop.create_connection(
                    HttpConnection, "127.0.0.1", self._port
                )
                return (await opening)[1]
        except ConnectionError, TimeoutError:
            return None

    async def exchange(self, request: bytes) -> Response:
        connection = await self.connect()
        if connection is None:
            return Response(0)
        response = await connection.exchange(request)
        if len(self._idle) < IDLE_CONNECTIONS_MAX:
            self._idle.append(connection)
        else:
            connection.transport.close()
        return response

    def close(self) -> None:
        while self._idle:
            self._idle.pop().transport.close()
