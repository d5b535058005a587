"""Writes to a stream without waiting for the reactor to say that it may."""

from __future__ import annotations

from typing import Any

from twisted.internet.tcp import Connection


class Outlet:
    """Writes to a stream: at once, as long as its socket has taken all there was.

    Twisted's own way is to ask the reactor first when the socket can be written to, and
    to stop asking afterwards: three system calls more for a line that nearly always
    fits. After one that does not fit, all go that way, for good.
    """

    def __init__(self, stream: Any) -> None:
        self._stream = stream
        plain = isinstance(stream, Connection)
        self._write_some = stream.writeSomeData if plain else None

    def write(self, data: bytes) -> None:
        """Write data, whole, now or as the other side reads."""
        stream = self._stream
        # TLS has other bytes on the socket than are written.
        if self._write_some is not None and stream.connected and not stream.TLS:
            sent = self._write_some(data)
            if sent == len(data):
                return
            self._write_some = None
            if isinstance(sent, int):  # Else the reactor finds out what is wrong.
                data = data[sent:]
        stream.write(data)
