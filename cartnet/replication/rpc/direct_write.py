"""Writes to a stream without waiting for the reactor to say that it may."""

from __future__ import annotations

from typing import Any

from twisted.internet.tcp import Connection

from cartnet.base.limits import GATHERED_BYTES_MAX


class Outlet:
    """Writes to a stream: at once, as long as its socket has taken all there was.

    Twisted's own way is to ask the reactor first when the socket can be written to, and
    to stop asking afterwards: three system calls more for a line that nearly always
    fits. After one that does not fit, all go that way, for good.

    :ivar reactor: of its socket; None where the stream is none.
    """

    def __init__(self, stream: Any) -> None:
        self._stream = stream
        plain = isinstance(stream, Connection) and stream.connected
        self._write_some = stream.socket.send if plain else None
        self.reactor = stream.reactor if plain else None

    def write(self, data: bytes | bytearray) -> None:
        """Write data, whole, now or as the other side reads."""
        stream = self._stream
        # TLS has other bytes on the socket than are written.
        if self._write_some is not None and stream.connected and not stream.TLS:
            try:
                sent = self._write_some(data)
            except OSError:
                sent = 0  # It is full, or the reactor finds out what is wrong.
            if sent == len(data):
                return
            self._write_some = None
            data = data[sent:]
        stream.write(bytes(data))


class Outbox:
    """Gathers what one turn of the reactor writes to sockets, and writes it after that.

    Many lines to one socket are one system call. And each call wakes a reader and cools
    the processor's caches: sixty answers are made faster with none in between.
    """

    def __init__(self) -> None:
        self._gathered: dict[Outlet, bytearray] = {}

    def write(self, outlet: Outlet, data: bytes) -> None:
        """Write data behind all that was written to this outlet before."""
        gathered = self._gathered.get(outlet)
        if gathered is None:
            if outlet.reactor is None:
                outlet.write(data)
                return
            if not self._gathered:
                outlet.reactor.callLater(0, self.flush)
            gathered = self._gathered[outlet] = bytearray()
        gathered += data
        if len(gathered) > GATHERED_BYTES_MAX:
            self.flush()

    def flush(self) -> None:
        """Write now, as before a stream is closed."""
        gathered, self._gathered = self._gathered, {}
        for outlet, data in gathered.items():
            outlet.write(data)

    def drop(self, outlet: Outlet) -> None:
        """Forget what has not left by an outlet."""
        self._gathered.pop(outlet, None)
