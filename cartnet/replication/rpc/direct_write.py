"""Writes to sockets directly and in batches, to save system calls."""

from typing import Any, Final

from twisted.internet.tcp import Connection

WRITE_BATCH_BYTES_MAX: Final = 64 * 1024
"""Writes to a socket are batched until the end of the reactor iteration, or until the
batch exceeds this size.
"""


class DirectWriter:
    """Writes straight to a transport's socket, unless earlier data is still waiting.

    For an ordinary write, Twisted registers the socket with the reactor, waits until it
    is writable, and unregisters it. That is three extra system calls for data that the
    socket could nearly always accept at once.

    :ivar reactor: the socket's reactor, or None if the transport is not a plain socket.
    """

    def __init__(self, stream: Any) -> None:
        self._stream = stream
        plain = isinstance(stream, Connection) and stream.connected
        self._write_some = stream.socket.send if plain else None
        self.reactor = stream.reactor if plain else None

    def write(self, data: bytes | bytearray) -> None:
        """Write all of ``data``, buffering whatever the socket does not accept."""
        stream = self._stream
        # With TLS, the data must go through the transport to be encrypted.
        if (
            self._write_some is not None
            and stream.connected
            and not (stream.TLS or stream.dataBuffer or stream._tempDataBuffer)
        ):
            try:
                sent = self._write_some(data)
            except OSError:
                sent = 0  # The socket is full, or the reactor will report the error.
            if sent == len(data):
                return
            data = data[sent:]
        stream.write(bytes(data))


class WriteBatcher:
    """Collects the writes of one reactor turn, and sends them after it.

    Many lines to one socket then take one system call. Each system call also wakes the
    receiving process and evicts data from the CPU's caches, so a batch of replies is
    built faster if no system call interrupts it.
    """

    def __init__(self) -> None:
        self._buffers: dict[DirectWriter, bytearray] = {}

    def write(self, writer: DirectWriter, data: bytes) -> None:
        """Queue ``data`` after all earlier writes to the same writer."""
        buffered = self._buffers.get(writer)
        if buffered is None:
            if writer.reactor is None:
                writer.write(data)
                return
            if not self._buffers:
                writer.reactor.callLater(0, self.flush)
            buffered = self._buffers[writer] = bytearray()
        buffered += data
        if len(buffered) > WRITE_BATCH_BYTES_MAX:
            self.flush()

    def flush(self) -> None:
        """Send everything now, for example before a connection is closed."""
        buffered, self._buffers = self._buffers, {}
        for writer, data in buffered.items():
            writer.write(data)

    def drop(self, writer: DirectWriter) -> None:
        """Discard the data that is queued for one writer."""
        self._buffers.pop(writer, None)
