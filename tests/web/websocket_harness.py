"""An in-memory WebSocket server with scripted calls, and a raw test client."""

import os
import struct
from collections.abc import Callable
from typing import Any, cast

import msgspec
from twisted.internet.address import IPv4Address
from twisted.internet.error import ConnectionDone
from twisted.internet.task import Clock
from twisted.logger import LogEvent
from twisted.python.failure import Failure
from twisted.web.resource import Resource
from twisted.web.server import Site

from cartnet.web.monitoring.load import LoadMeter
from cartnet.web.websocket.server import WebSocketServer
from tests.replication.replica.listener_harness import (
    REQUEST_TIMEOUT,
    FakeResponder,
    Transport,
    fake_environment,
    logger,
)

TEXT, BINARY, CLOSE, PING, PONG = 1, 2, 8, 9, 10
HOST = "shop.example:8080"


class ScriptedDispatcher(FakeResponder):
    """A scripted dispatcher that can also announce logouts."""

    def __init__(self) -> None:
        super().__init__()
        self.logout_listeners: list[Callable[[str], None]] = []

    def add_logout_listener(self, listener: Callable[[str], None]) -> None:
        self.logout_listeners.append(listener)

    def log_out(self, session: str) -> None:
        for listener in self.logout_listeners:
            listener(session)


class WebSocketHarness:
    """The WebSocket server under test, mounted at ``/ws``."""

    def __init__(self) -> None:
        self.clock = Clock()
        self.calls = ScriptedDispatcher()
        self.events: list[LogEvent] = []
        self.load = LoadMeter(cast("Any", self.clock))
        self.sockets = WebSocketServer(
            cast("Any", self.calls),
            fake_environment(self.clock),
            REQUEST_TIMEOUT,
            self.load,
            logger(self.events),
        )
        root = Resource()
        root.putChild(b"ws", self.sockets.resource)
        self.site = Site(root, reactor=self.clock)
        self.site.noisy = False

    def start_handshake(
        self, address: str = "192.0.2.1", **headers: str | None
    ) -> WebSocketTestClient:
        """Send an upgrade request, omitting headers whose value is None."""
        return WebSocketTestClient(self, address, headers)

    def open(self, **headers: str | None) -> WebSocketTestClient:
        """Open a WebSocket."""
        client = self.start_handshake(**headers)
        assert client.status() == 101, client.handshake_response
        return client

    def pass_time(self, seconds: float) -> None:
        """Advance the clock in steps small enough for every timer to fire."""
        for _ in range(round(seconds * 4)):
            self.clock.advance(0.25)

    def warnings(self) -> list[str]:
        return [str(e["log_format"]).format(**e) for e in self.events]


class WebSocketTestClient:
    """The client's side of one in-memory WebSocket connection."""

    def __init__(
        self, harness: WebSocketHarness, address: str, headers: dict[str, str | None]
    ) -> None:
        self.transport = UpgradableTransport(address)
        self.handshake_response = b""
        self.closed_with: int | None = None
        self._unread = b""
        channel = harness.site.buildProtocol(self.transport.getPeer())
        assert channel is not None
        self.transport.protocol = channel
        channel.makeConnection(self.transport)
        given: dict[str, str | None] = {
            "Host": HOST,
            "Upgrade": "websocket",
            "Connection": "Upgrade",
            "Sec-WebSocket-Version": "13",
            "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
        }
        given |= {name.replace("_", "-"): value for name, value in headers.items()}
        lines = [f"{name}: {value}" for name, value in given.items() if value]
        self.send_bytes("\r\n".join(["GET /ws HTTP/1.1", *lines, "", ""]).encode())

    @property
    def is_gone(self) -> bool:
        return bool(self.transport.disconnecting or self.transport.aborted)

    def status(self) -> int:
        """Read the handshake response and return its status."""
        self.handshake_response, _, self._unread = self._take().partition(b"\r\n\r\n")
        return int(self.handshake_response.split()[1])

    def status_and_code(self) -> tuple[int, str]:
        """Return the status and error code of a rejected handshake."""
        status = self.status()
        error = msgspec.json.decode(self._unread)["error"]
        return status, error["code"]

    # --- Sending ---

    def send_bytes(self, data: bytes) -> None:
        self.transport.protocol.dataReceived(data)

    def send_frame(self, payload: bytes, opcode: int = TEXT, **options: Any) -> None:
        self.send_bytes(frame(payload, opcode, **options))

    def request(self, request_id: int | str, call: str, **more: Any) -> None:
        self.send_frame(msgspec.json.encode({"id": request_id, "call": call, **more}))

    def disconnect(self) -> None:
        """Simulate the loss of the connection."""
        self.transport.protocol.connectionLost(Failure(ConnectionDone()))

    # --- Receiving ---

    def received(self) -> list[dict[str, Any]]:
        """Return the messages since the previous call, and record any close code."""
        return [msgspec.json.decode(payload) for payload in self.received_payloads()]

    def received_payloads(self) -> list[bytes]:
        payloads: list[bytes] = []
        for opcode, payload in self.frames():
            if opcode == CLOSE:
                self.closed_with = struct.unpack("!H", payload[:2])[0]
            elif opcode == TEXT:
                payloads.append(payload)
            elif opcode == 0:
                payloads[-1] += payload
        return payloads

    def codes(self) -> list[tuple[Any, str]]:
        """Return the id and error code (or ``ok``) of each new message."""
        return [
            (r["id"], r.get("error", {}).get("code", "ok")) for r in self.received()
        ]

    def close_code(self) -> int | None:
        """Return the close code that the server sent, if any."""
        self.received_payloads()
        return self.closed_with

    def frames(self) -> list[tuple[int, bytes]]:
        """Return the opcode and payload of each new, complete frame."""
        data = self._unread + self._take()
        found = []
        while len(data) >= 2:
            length, at = data[1], 2
            if length == 126:
                length, at = struct.unpack("!H", data[2:4])[0], 4
            elif length == 127:
                length, at = struct.unpack("!Q", data[2:10])[0], 10
            if len(data) < at + length:
                break
            found.append((data[0] & 0x0F, data[at : at + length]))
            data = data[at + length :]
        self._unread = data
        return found

    def _take(self) -> bytes:
        data = self.transport.value()
        self.transport.clear()
        return data

    # --- Backpressure ---

    def stop_reading(self) -> None:
        """Simulate a client that stops reading, so that the transport pauses."""
        self.transport.producer.pauseProducing()

    def resume_reading(self) -> None:
        self.transport.producer.resumeProducing()

    @property
    def is_read(self) -> bool:
        """Whether the server is reading from this connection."""
        return self.transport.producerState == "producing"


class UpgradableTransport(Transport):
    """A transport that another protocol may take over."""

    protocol: Any

    def __init__(self, host: str) -> None:
        super().__init__(peerAddress=IPv4Address("TCP", host, 40_000))


def frame(
    payload: bytes, opcode: int = TEXT, *, fin: bool = True, masked: bool = True
) -> bytes:
    """Encode one WebSocket frame (RFC 6455, 5.2)."""
    mask_bit = 0x80 if masked else 0
    head = bytes([(0x80 if fin else 0) | opcode])
    if len(payload) < 126:
        head += bytes([mask_bit | len(payload)])
    elif len(payload) < 65_536:
        head += bytes([mask_bit | 126]) + struct.pack("!H", len(payload))
    else:
        head += bytes([mask_bit | 127]) + struct.pack("!Q", len(payload))
    if not masked:
        return head + payload
    mask = os.urandom(4)
    stretched = (mask * (len(payload) // 4 + 1))[: len(payload)]
    mixed = int.from_bytes(payload, "big") ^ int.from_bytes(stretched, "big")
    return head + mask + mixed.to_bytes(len(payload), "big")
