"""The storm's proxy injects exactly the requested faults."""

import contextlib
import socket
import threading
from collections import Counter
from pathlib import Path
from random import Random

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import LINE_BYTES_MAX
from tests.system.clusters import free_ports
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.storm import proxy
from tests.system.storm.network import CLIENTS, Direction, LinkFault
from tests.system.storm.proxy import FaultProxy

HELD = LinkFault(held=True)
TO_SERVER: Direction = (CLIENTS, "lb0")
TO_CLIENT: Direction = ("lb0", CLIENTS)
MOMENT_SECONDS = 0.2
"""A message that has not arrived after this long counts as held."""


class Echo(threading.Thread):
    """An echo server that serves one connection at a time.

    :ivar received: all lines received.
    """

    def __init__(self, port: int) -> None:
        super().__init__(daemon=True)
        self.received: list[bytes] = []
        self.listener = socket.create_server(("127.0.0.1", port))

    def run(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                connection, _ = self.listener.accept()
                with (
                    contextlib.suppress(OSError),
                    connection,
                    connection.makefile("rwb") as file,
                ):
                    for line in file:
                        self.received.append(line)
                        file.write(line)
                        file.flush()


class ProxyTests(SynchronousTestCase):
    def setUp(self) -> None:
        (port,) = free_ports(1)
        self.echo = Echo(port)
        self.echo.start()
        addresses = {"lb0": f"127.0.0.1:{port}"}
        self.proxy = FaultProxy(addresses, Path(self.mktemp()), Random(1))
        self.proxy.start()
        self.addCleanup(self.echo.join, CONDITION_SECONDS_MAX)
        self.addCleanup(self._end)
        self.connect()

    def _end(self) -> None:
        self.line.close()
        self.proxy.stop()
        self.echo.listener.shutdown(socket.SHUT_RDWR)
        self.echo.listener.close()

    def connect(self) -> None:
        ((address, name),) = self.proxy.entrances(["lb0"]).items()
        self.assertEqual(name, "lb0")
        host, _, port = address.rpartition(":")
        self.line = socket.create_connection((host, int(port)), CONDITION_SECONDS_MAX)
        self.addCleanup(self.line.close)

    def send(self, line: bytes = b'{"id":1}\n') -> None:
        self.line.sendall(line)

    def receive(self, size: int = 9) -> bytes:
        """Read ``size`` bytes, or fewer if the connection closes."""
        received = b""
        while len(received) < size and (more := self.line.recv(size - len(received))):
            received += more
        return received

    def assert_nothing_arrives(self) -> None:
        self.line.settimeout(MOMENT_SECONDS)
        with self.assertRaises(TimeoutError):
            self.line.recv(1)
        self.line.settimeout(CONDITION_SECONDS_MAX)

    def test_messages_pass_without_faults(self) -> None:
        """Without faults, messages pass both ways even if they arrive in fragments."""
        self.send(b'{"id"')
        self.send(b":1}\n")
        self.assertEqual(self.receive(), b'{"id":1}\n')

    def test_one_way(self) -> None:
        """Messages held in one direction are delivered when the fault ends."""
        self.send()
        self.receive()
        for direction, times in ((TO_SERVER, 1), (TO_CLIENT, 3)):
            self.proxy.begin([direction], HELD)
            self.send()
            self.assert_nothing_arrives()
            self.assertEqual(len(self.echo.received), times)
            self.proxy.end([direction], HELD, resets=False)
            self.assertEqual(self.receive(), b'{"id":1}\n')

    def test_reset(self) -> None:
        """A reset drops the held messages, and a new connection works."""
        self.proxy.begin([TO_SERVER], HELD)
        self.send()
        self.assert_nothing_arrives()
        self.proxy.end([TO_SERVER], HELD, resets=True)
        with contextlib.suppress(ConnectionResetError):
            self.assertEqual(self.receive(), b"")
        self.connect()
        self.send(b'{"id":2}\n')
        self.assertEqual(self.receive(), b'{"id":2}\n')
        self.assertEqual(self.echo.received, [b'{"id":2}\n'])

    def test_lost(self) -> None:
        """A lost message closes its connection, and half of it may arrive."""
        self.proxy.begin([TO_SERVER], LinkFault(lost=1.0))
        for _ in range(10):
            self.send()
            with contextlib.suppress(ConnectionResetError):
                received = self.receive()
                self.assertTrue(b'{"id":1}\n'.startswith(received))
                self.assertLess(len(received), 9)
            self.connect()
        self.assertEqual(self.proxy.counts["connections lost with a message"], 10)

    def send_raft_messages(self, count: int) -> list[bytes]:
        """Send ``count`` lines that look like Raft messages, and return them."""
        lines = [b'{"type":"heartbeat","n":%03d}\n' % n for n in range(count)]
        self.send(b"".join(lines))
        return lines

    def receive_lines(self, lines: list[bytes], count: int) -> list[bytes]:
        received = self.receive(len(lines[0]) * count)
        return received.splitlines(keepends=True)

    def test_doubled(self) -> None:
        """Only whole Raft messages are duplicated, and first copies stay in order."""
        self.proxy.begin([TO_SERVER], LinkFault(doubled=1.0))
        self.send(b'{"id":0}\n')
        lines = self.send_raft_messages(20)
        self.assertEqual(self.receive(), b'{"id":0}\n')
        received = self.receive_lines(lines, 40)
        self.assertEqual(Counter(received), Counter(2 * lines))
        self.assertEqual(list(dict.fromkeys(received)), lines)
        self.assertEqual(self.proxy.counts["messages doubled"], 20)

    def test_overtaken(self) -> None:
        """Reordered Raft messages arrive once, and never before earlier other lines."""
        self.proxy.begin([TO_SERVER], LinkFault(overtaken=1.0, delay_seconds_max=0.1))
        self.send(b'{"id":0}\n')
        lines = self.send_raft_messages(20)
        self.assertEqual(self.receive(), b'{"id":0}\n')
        received = self.receive_lines(lines, 20)
        self.assertNotEqual(received, lines)
        self.assertEqual(sorted(received), lines)
        self.send()
        self.assertEqual(self.receive(), b'{"id":1}\n')

    def test_replayed(self) -> None:
        """Old messages are replayed late, but not after the connection closes."""
        lines = self.send_raft_messages(20)
        self.assertEqual(self.receive_lines(lines, 20), lines)
        self.proxy.begin([TO_SERVER], LinkFault(replayed=1.0))
        (new,) = self.send_raft_messages(1)
        received = self.receive_lines(lines, 2)
        self.assertIn(new, received)
        self.assertLess({*received}, {*lines})
        self.send_raft_messages(20)
        self.line.shutdown(socket.SHUT_WR)
        self.assertEqual(sorted(self.receive_lines(lines, 1_000))[-1], lines[-1])
        self.assertLess(len(self.echo.received), 62)

    def test_undetected_damage_is_reported(self) -> None:
        """A connection that stays open after a damaged message is reported."""
        self.patch(proxy, "SOON_SECONDS", 0.0)
        self.proxy.begin([TO_SERVER], HELD)
        self.proxy.begin([TO_SERVER], LinkFault(damaged=1.0))
        self.send(b'{"id":2}\n')
        self.assert_nothing_arrives()
        self.assertEqual(self.proxy.undetected_damage(), [])
        self.proxy.end([TO_SERVER], HELD, resets=False)
        self.line.recv(1)
        (still_open,) = self.proxy.undetected_damage()
        self.assertEqual(still_open.receiver, "lb0")
        self.line.close()
        # ``until`` keeps advancing while the connection is open.
        undetected = self.proxy.undetected_damage
        eventually(lambda: undetected() == undetected(), "the connection has ended")
        (ended,) = undetected()
        self.assertEqual(ended.since, still_open.since)

    def test_damaged(self) -> None:
        """A damaged message is truncated, invalid UTF-8 or too long."""
        self.proxy.begin([TO_SERVER], LinkFault(damaged=1.0))
        for times in range(1, 13):
            self.send()
            self.send(b"\n")
            self.line.shutdown(socket.SHUT_WR)
            (line, *_) = self.receive(2 * LINE_BYTES_MAX).split(b"\n")
            whole = line.startswith(b"{") and line.endswith(b"}")
            self.assertTrue(
                not whole or b"\xff" in line or len(line) > LINE_BYTES_MAX, line[:20]
            )
            self.connect()
            kinds = ("garbled", "oversized", "truncated")
            done = sum(self.proxy.counts[f"messages {kind}"] for kind in kinds)
            self.assertEqual(done, 2 * times)
        self.assertEqual(self.proxy.undetected_damage(), [])

    def test_supervisor(self) -> None:
        """Supervisor connections get no faults."""
        self.proxy.begin([TO_SERVER, TO_CLIENT], LinkFault(held=True, lost=1.0))
        hello = b'{"hello":{"purpose":"supervisor"}}\n'
        self.send(hello)
        self.assertEqual(self.receive(len(hello)), hello)
