"""One proxied connection: two sockets, and a message stream in each direction."""

import asyncio
import socket
import struct
from bisect import insort
from collections import deque
from collections.abc import Callable, Sequence
from operator import attrgetter
from typing import Any, Final, NamedTuple, override

from cartnet.base.limits import LINE_BYTES_MAX
from tests.system.storm.network import Direction, LinkFault
lazy from tests.system.storm.proxy import FaultProxy

HELD_BYTES_MAX: Final = 1024 * 1024
"""Reading pauses when more than this is buffered in one direction."""

SUPERVISOR: Final = b'"purpose":"supervisor"'
"""Marks the hello of a connection that carries the test's admin commands. Such
connections get no faults.
"""

MESSAGE: Final = b'{"type":'
"""The prefix of Raft messages, which follow the handshake. A restarted replica uses a
new connection, so replays never reach a different incarnation.
"""

REPLAYABLE_MESSAGES: Final = 50
"""The number of recent Raft messages per connection that can be replayed."""

OVERTAKEN_SECONDS_MAX: Final = 0.2
REPLAYED_SECONDS_MAX: Final = 2.0
"""The maximum delays of reordered and replayed messages."""


class Pipe:
    """An accepted connection and the outgoing connection that it is forwarded to.

    :ivar ends: the client's end, then the server's end.
    :ivar spared: whether the connection is exempt from faults.
    :ivar directions: client to server, then server to client.
    """

    def __init__(self, proxy: FaultProxy, dialer: str, name: str) -> None:
        self.proxy = proxy
        self.spared = False
        self.directions = [(dialer, name), (name, dialer)]
        self.ends = [PipeEnd(self), PipeEnd(self)]
        self.streams = [
            Stream(self, self.directions[0], self.ends[0], self.ends[1]),
            Stream(self, self.directions[1], self.ends[1], self.ends[0]),
        ]
        for end, stream in zip(self.ends, self.streams, strict=True):
            end.stream = stream

    def pump(self) -> None:
        for stream in self.streams:
            stream.pump()

    def reset(self) -> None:
        """Reset both connections."""
        for end in self.ends:
            end.reset()
        self.proxy.on_closed(self)

    def lost(self) -> None:
        """Handle the loss of either connection."""
        self.proxy.on_closing(self)
        if not any(end.open for end in self.ends):
            self.proxy.on_closed(self)


class PipeEnd(asyncio.Protocol):
    """The proxy's end of one connection."""

    stream: Stream

    def __init__(self, pipe: Pipe) -> None:
        self.transport: Any = None
        self._writable = False
        self._pipe = pipe
        self._is_over = False
        self.eof_seen = False
        self._eof_sent = False

    @override
    def connection_made(self, transport: Any) -> None:
        if self._is_over:
            transport.abort()
            return
        self.transport = transport
        self._writable = True
        sock = transport.get_extra_info("socket")
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    @override
    def data_received(self, data: bytes) -> None:
        self.stream.feed(data)

    @override
    def eof_received(self) -> bool:
        self.eof_seen = True
        self._pipe.proxy.on_closing(self._pipe)
        self.stream.finish(PipeEnd.half_close)
        self._close_if_over()
        return True

    @override
    def connection_lost(self, exc: Exception | None) -> None:
        self._writable = False
        self.stream.finish(PipeEnd.close if exc is None else PipeEnd.reset)
        self._pipe.lost()

    @override
    def pause_writing(self) -> None:
        self._writable = False

    @override
    def resume_writing(self) -> None:
        self._writable = True
        self._pipe.pump()

    @property
    def can_write(self) -> bool:
        return self._writable and self.open

    @property
    def open(self) -> bool:
        return self.transport is not None and not self.transport.is_closing()

    def half_close(self) -> None:
        if self.open:
            self._eof_sent = True
            try:
                self.transport.write_eof()
            except OSError:
                # The peer has reset the connection, but asyncio has not reported it
                # yet.
                self.reset()
            self._close_if_over()

    def _close_if_over(self) -> None:
        if self.eof_seen and self._eof_sent:
            self.transport.close()

    def close(self) -> None:
        self._is_over = True
        if self.transport is not None:
            self.transport.close()

    def reset(self) -> None:
        self._is_over = True
        if self.open:
            sock = self.transport.get_extra_info("socket")
            sock.setsockopt(
                socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0)
            )
            self.transport.abort()


class QueuedMessage(NamedTuple):
    """A message waiting to be forwarded.

    :ivar due: when to forward it, on the event loop's clock.
    :ivar damage: a description of the damage done to it, if any.
    :ivar again: whether it is a duplicate.
    """

    due: float
    line: bytes
    damage: str = ""
    again: bool = False


class Stream:
    """One direction of a connection: its messages, followed by its close."""

    def __init__(
        self, pipe: Pipe, direction: Direction, source: PipeEnd, to: PipeEnd
    ) -> None:
        self._pipe = pipe
        self._direction = direction
        self._source = source
        self._to = to
        self._rest = b""
        self._waiting: deque[QueuedMessage] = deque()
        self._waiting_bytes = 0
        self._due = 0.0
        self._sent: deque[bytes] = deque(maxlen=REPLAYABLE_MESSAGES)
        self._last: Callable[[PipeEnd], None] | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._loop = pipe.proxy.loop

    def feed(self, data: bytes) -> None:
        *lines, self._rest = (self._rest + data).split(b"\n")
        for line in lines:
            self._handle_line(line + b"\n")
        self.pump()

    def _handle_line(self, line: bytes) -> None:
        pipe = self._pipe
        if SUPERVISOR in line and self is pipe.streams[0]:
            pipe.spared = True
        delay, late, damage, original = 0.0, 0.0, "", line
        for fault in self._faults():
            delay += pipe.proxy.random.uniform(0, fault.delay_seconds_max)
            if fault.lost and pipe.proxy.random.random() < fault.lost:
                self._lose(line)
                return
            if fault.damaged and pipe.proxy.random.random() < fault.damaged:
                line, damage = self._damage(line)
            if original.startswith(MESSAGE):
                late += self._reorder_or_repeat(original, fault)
        # Preserve the order of messages, except those that are reordered on purpose.
        self._due = max(self._due, self._loop.time() + delay)
        self._wait(QueuedMessage(self._due + late, line, damage))
        if original.startswith(MESSAGE):
            self._sent.append(original)

    def _wait(self, waiting: QueuedMessage) -> None:
        insort(self._waiting, waiting, key=attrgetter("due"))
        self._waiting_bytes += len(waiting.line)

    def _reorder_or_repeat(self, line: bytes, fault: LinkFault) -> float:
        """Randomly replay, duplicate or reorder; return this message's extra delay."""
        counts, random = self._pipe.proxy.counts, self._pipe.proxy.random
        if random.random() < fault.replayed and self._sent:
            counts["messages replayed"] += 1
            self._repeat(random.choice(self._sent), REPLAYED_SECONDS_MAX)
        if random.random() < fault.doubled:
            counts["messages doubled"] += 1
            self._repeat(line, OVERTAKEN_SECONDS_MAX)
        if random.random() < fault.overtaken:
            counts["messages overtaken"] += 1
            return random.uniform(0, OVERTAKEN_SECONDS_MAX)
        return 0.0

    def _repeat(self, line: bytes, seconds_max: float) -> None:
        seconds = self._pipe.proxy.random.uniform(0, seconds_max)
        due = max(self._due, self._loop.time()) + seconds
        self._wait(QueuedMessage(due, line, again=True))

    def _faults(self) -> Sequence[LinkFault]:
        return (
            () if self._pipe.spared else self._pipe.proxy.active_faults(self._direction)
        )

    def _lose(self, line: bytes) -> None:
        """Drop a message and the connection. Half of the message may arrive."""
        counts, random = self._pipe.proxy.counts, self._pipe.proxy.random
        counts["connections lost with a message"] += 1
        if random.random() < 0.5 and self._to.transport is not None:
            self._to.transport.write(line[: len(line) // 2])
            self._to.close()
        self._pipe.reset()

    def _damage(self, line: bytes) -> tuple[bytes, str]:
        """Make a message invalid; return it with a description of the damage."""
        counts, random = self._pipe.proxy.counts, self._pipe.proxy.random
        kind = random.choice(["garbled", "truncated", "oversized"])
        counts[f"messages {kind}"] += 1
        what = f"a {kind} message from {self._direction[0]} to {self._direction[1]}"
        at = random.randrange(1, max(2, len(line) - 1))
        match kind:
            case "garbled":
                # This byte never occurs in UTF-8.
                return line[:at] + b"\xff" + line[at + 1 :], what
            case "truncated":
                return line[:at] + b"\n", what
            case _:
                return line[:at] + b"x" * LINE_BYTES_MAX + line[at:], what

    def finish(self, last: Callable[[PipeEnd], None]) -> None:
        """Drop pending duplicates, and close after the remaining messages."""
        self._waiting = deque(each for each in self._waiting if not each.again)
        if self._rest:
            due = self._waiting[-1].due if self._waiting else 0.0
            self._waiting.append(QueuedMessage(due, self._rest))
            self._rest = b""
        self._waiting_bytes = sum(len(each.line) for each in self._waiting)
        self._last = last
        self.pump()

    def pump(self) -> None:
        """Forward the messages that are due."""
        if not any(fault.held for fault in self._faults()):
            self._forward()
        if self._source.transport is not None and self._last is None:
            if self._waiting_bytes > HELD_BYTES_MAX:
                self._source.transport.pause_reading()
            else:
                self._source.transport.resume_reading()

    def _forward(self) -> None:
        now = self._loop.time()
        while self._waiting and self._waiting[0].due <= now and self._to.can_write:
            passed = self._waiting.popleft()
            self._waiting_bytes -= len(passed.line)
            self._to.transport.write(passed.line)
            if passed.damage and not self._to.eof_seen:
                receiver = self._direction[1]
                self._pipe.proxy.on_damage(self._pipe, receiver, passed.damage)
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        if self._waiting and self._to.can_write:
            self._timer = self._loop.call_at(self._waiting[0].due, self.pump)
        if self._last is not None and not self._waiting:
            self._last(self._to)
