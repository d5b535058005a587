"""Lightweight load generators: plain sockets with one request in flight each."""

import itertools
import math
import random
import select
import socket
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field
from time import perf_counter
from typing import Final

Requests = Iterator[bytes]
"""One client's encoded requests. Each is sent after the previous response."""

Reader = Callable[[bytes], bytes | None]
"""Returns the bytes after the first complete response, or None if there is none yet."""

PREPARED_A_SECOND: Final = 30_000
"""The number of requests to encode in advance per second of load. The clients share
CPUs with the servers, so encoding during the run would skew the results.
"""

SILENCE_SECONDS_MAX: Final = 30.0


class RequestFailed(Exception):
    """The server answered a request with an error."""


@dataclass(frozen=True)
class Timing:
    """The duration of a load's warm-up and of its measurement, in seconds."""

    warm_up: float
    seconds: float


@dataclass(frozen=True)
class Load:
    """The results of running a load for some time.

    :ivar took: the duration in seconds of each operation, such as a whole order.
    :ivar last_took: the duration of each operation's last request, if known.
    :ivar costs: further measurements, by name.
    """

    seconds: float
    took: list[float]
    last_took: list[float] = field(default_factory=list)
    costs: dict[str, float] = field(default_factory=dict)

    @property
    def rate(self) -> float:
        return len(self.took) / self.seconds


def quantile(seconds: Iterable[float], share: float) -> float:
    """Return the ``share`` quantile of durations in seconds, in milliseconds."""
    ascending = sorted(seconds)
    assert ascending, "nothing was done in that time: measure for longer"
    return 1e3 * ascending[math.ceil(share * len(ascending)) - 1]


def read_line(received: bytes) -> bytes | None:
    """Parse one response of cartnet's line protocol."""
    if not received.endswith(b"\n"):
        return None
    if b'"error"' in received:
        raise RequestFailed(received.decode())
    return b""


def read_http(received: bytes) -> bytes | None:
    """Parse one HTTP response that has a ``Content-Length``."""
    head, found, rest = received.partition(b"\r\n\r\n")
    if not found:
        return None
    length = int(head.lower().partition(b"content-length:")[2].split()[0])
    if len(rest) < length:
        return None
    if not head.startswith((b"HTTP/1.1 200", b"HTTP/1.1 201")):
        raise RequestFailed(received.decode())
    return rest[length:]


class Connection:
    """One client connection.

    :ivar began: the time at which its current operation was due to start.
    :ivar sent: the time at which its last request was due.
    """

    def __init__(self, port: int, requests: Requests, read: Reader = read_line) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.began = self.sent = 0.0
        self.response_count = 0
        self._requests, self._read = requests, read
        self._received = b""

    def send_next(self, due: float) -> None:
        self.sent = due
        self.socket.sendall(next(self._requests))

    def receive(self) -> bool:
        """Read from the socket, and return whether the response is now complete."""
        more = self.socket.recv(1 << 16)
        if not more:
            raise ConnectionResetError("the server has closed the connection")
        self._received += more
        rest = self._read(self._received)
        if rest is None:
            return False
        self._received = rest
        self.response_count += 1
        return True

    def call(self, timeout: float = SILENCE_SECONDS_MAX) -> float:
        """Send a request, wait for the response, and return the seconds it took."""
        self.socket.settimeout(timeout)
        self.send_next(perf_counter())
        while not self.receive():
            pass
        return perf_counter() - self.sent

    def close(self) -> None:
        self.socket.close()


def is_acknowledged(
    port: int,
    requests: Requests,
    read: Reader = read_line,
    timeout: float = SILENCE_SECONDS_MAX,
) -> bool:
    """Return whether one request on a new connection is acknowledged."""
    with (
        suppress(OSError, RequestFailed),
        closing(Connection(port, requests, read)) as one,
    ):
        one.call(timeout)
        return True
    return False


class Clients:
    """A pool of connections whose load continues from one :meth:`run` to the next.

    :param steps: the number of requests in one operation.
    :param rate: operations per second, with random arrivals as in ``pgbench --rate``.
        Latency counts from the arrival, including any wait for a free connection. If 0,
        each client starts its next operation as soon as it can.
    """

    def __init__(
        self,
        port: int,
        requests: Sequence[Requests],
        timing: Timing,
        *,
        read: Reader = read_line,
        steps: int = 1,
        rate: float = 0,
    ) -> None:
        count = PREPARED_A_SECOND * (timing.warm_up + timing.seconds) / len(requests)
        prepared = [
            itertools.chain(list(itertools.islice(each, int(count))), each)
            for each in requests
        ]
        self._free = deque(Connection(port, each, read) for each in prepared)
        self._all = {each.socket.fileno(): each for each in self._free}
        self._poll = select.epoll()
        for descriptor in self._all:
            self._poll.register(descriptor, select.EPOLLIN)
        self._steps, self._rate = steps, rate
        self._due = perf_counter()

    @property
    def response_count(self) -> int:
        """The number of requests acknowledged so far."""
        return sum(each.response_count for each in self._all.values())

    def run(self, seconds: float) -> Load:
        """Run the load for ``seconds``, and return the operations that completed."""
        began = perf_counter()
        return self.run_until(lambda: perf_counter() - began >= seconds)

    def run_until(self, is_over: Callable[[], bool]) -> Load:
        took, last_took = [], []
        began = perf_counter()
        while not is_over():
            self._begin_what_is_due()
            for descriptor, _ in self._wait():
                connection = self._all[descriptor]
                if not connection.receive():
                    continue
                now = perf_counter()
                if connection.response_count % self._steps:
                    connection.send_next(now)
                    continue
                took.append(now - connection.began)
                last_took.append(now - connection.sent)
                if self._rate:
                    self._free.append(connection)
                else:
                    connection.began = now
                    connection.send_next(now)
        return Load(perf_counter() - began, took, last_took)

    def _begin_what_is_due(self) -> None:
        while self._free and self._due <= perf_counter():
            connection = self._free.popleft()
            connection.began = self._due
            connection.send_next(self._due)
            if self._rate:
                self._due += random.expovariate(self._rate)

    def _wait(self) -> list[tuple[int, int]]:
        if self._free:
            # epoll's timeout has only millisecond resolution, so wait with select.
            select.select([self._poll], [], [], max(0, self._due - perf_counter()))
            return self._poll.poll(0)
        ready = self._poll.poll(SILENCE_SECONDS_MAX)
        assert ready, f"no answer for {SILENCE_SECONDS_MAX:g} s"
        return ready

    def close(self) -> None:
        self._poll.close()
        for connection in self._all.values():
            connection.close()
