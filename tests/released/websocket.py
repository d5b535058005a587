"""A minimal blocking WebSocket client (RFC 6455) for the conversations."""

import http.client
import json
import socket
import struct
from collections.abc import Mapping
from typing import Any

TEXT, CLOSE, PING = 1, 8, 9

KEY = "dGhlIHNhbXBsZSBub25jZQ=="
"""A fixed key is fine, because there is no caching proxy to defend against."""


class WebSocket:
    """One WebSocket connection.

    :ivar response: the HTTP response to the handshake.
    :param seconds: the timeout for each message.
    """

    def __init__(self, port: int, headers: Mapping[str, str], seconds: float) -> None:
        self._connection = http.client.HTTPConnection("127.0.0.1", port, seconds)
        handshake = {
            "Upgrade": "websocket",
            "Connection": "Upgrade",
            "Sec-WebSocket-Version": "13",
            "Sec-WebSocket-Key": KEY,
            **headers,
        }
        named = {name: value for name, value in handshake.items() if value}
        self._connection.request("GET", "/ws", headers=named)
        # Keep the socket first: getresponse() drops it if the server wants to close.
        self._socket: socket.socket = self._connection.sock
        self.response = self._connection.getresponse()
        self._file = self._socket.makefile("rb")

    def close(self) -> None:
        self._file.close()
        self._socket.close()
        self._connection.close()

    def send_text(self, text: str) -> None:
        """Send a text message in one frame."""
        payload = text.encode()
        if len(payload) < 126:
            length = struct.pack("!B", 0x80 | len(payload))
        elif len(payload) < 1 << 16:
            length = struct.pack("!BH", 0x80 | 126, len(payload))
        else:
            length = struct.pack("!BQ", 0x80 | 127, len(payload))
        # An all-zero mask is valid.
        self.send(bytes([0x80 | TEXT]) + length + bytes(4) + payload)

    def send(self, data: bytes) -> None:
        """Send raw bytes."""
        self._socket.sendall(data)

    def receive(self) -> dict[str, Any]:
        """Return the next message, or ``{"closed": code}`` for a close frame."""
        message = b""
        while True:
            first, length = self._read(2)
            if length == 126:
                (length,) = struct.unpack("!H", self._read(2))
            elif length == 127:
                (length,) = struct.unpack("!Q", self._read(8))
            payload = self._read(length)
            if first & 0x0F == CLOSE:
                return {"closed": struct.unpack("!H", payload[:2])[0]}
            if first & 0x0F != PING:
                message += payload
                if first & 0x80:
                    decoded: dict[str, Any] = json.loads(message)
                    return decoded

    def _read(self, count: int) -> bytes:
        data = self._file.read(count)
        if len(data) < count:
            raise ConnectionResetError("closed without a goodbye")
        return data
