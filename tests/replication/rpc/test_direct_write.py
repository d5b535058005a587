"""Direct and batched socket writes."""

import contextlib
import socket
from typing import Any, override

from twisted.internet import reactor as _reactor
from twisted.internet.defer import Deferred
from twisted.internet.endpoints import TCP4ServerEndpoint
from twisted.internet.protocol import Factory, Protocol
from twisted.internet.task import deferLater
from twisted.internet.threads import deferToThread
from twisted.logger import Logger
from twisted.trial.unittest import TestCase

from cartnet.replication.replica.fault_gate import FaultGate
from cartnet.replication.replica.gated_environment import GatedNetwork
from cartnet.replication.rpc.direct_write import DirectWriter, WriteBatcher
from cartnet.server.system_environment import SocketNetwork

reactor: Any = _reactor


class DirectWriterTests(TestCase):
    """Writes over a real loopback connection."""

    async def connect(self) -> tuple[Any, socket.socket]:
        """Return the listening side's transport, and the other end."""
        connected: Deferred[Any] = Deferred()

        class Listening(Protocol):
            @override
            def connectionMade(self) -> None:
                connected.callback(self.transport)

        endpoint = TCP4ServerEndpoint(reactor, 0, interface="127.0.0.1")
        port = await endpoint.listen(Factory.forProtocol(Listening))
        self.addCleanup(port.stopListening)
        other = socket.create_connection(("127.0.0.1", port.getHost().port))
        self.addCleanup(other.close)
        other.settimeout(30)
        return await connected, other

    async def test_write_is_immediate(self) -> None:
        """A line is sent without waiting for the reactor."""
        stream, other = await self.connect()

        DirectWriter(stream).write(b"a line\n")

        self.assertEqual(other.recv(100), b"a line\n")
        stream.abortConnection()

    async def test_write_does_not_overtake_the_transport(self) -> None:
        stream, other = await self.connect()
        writer = DirectWriter(stream)

        stream.write(b"a")
        writer.write(b"b")
        self.assertEqual(await deferToThread(other.recv, 100), b"ab")

        writer.write(b"c")
        self.assertEqual(other.recv(100), b"c")
        stream.abortConnection()

    async def test_close_flushes_and_abort_drops(self) -> None:
        """Batched data is sent before a close, but dropped by an abort."""
        for end, expected in (("loseConnection", b"a\nb\n"), ("abortConnection", b"")):
            network = GatedNetwork(
                SocketNetwork(reactor), FaultGate("", reactor, Logger())
            )
            server = socket.create_server(("127.0.0.1", 0))
            self.addCleanup(server.close)
            endpoint = network.client(f"127.0.0.1:{server.getsockname()[1]}")
            stream = (await endpoint.connect(Factory.forProtocol(Protocol))).transport
            other = server.accept()[0]
            self.addCleanup(other.close)
            other.settimeout(30)

            stream.write(b"a\n")
            stream.write(b"b\n")
            getattr(stream, end)()

            received = b""
            with (
                contextlib.suppress(ConnectionResetError),
                other.makefile("rb", 0) as file,
            ):
                while more := await deferToThread(file.read, 100):
                    received += more
            self.assertEqual(received, expected)

    async def test_slow_reader(self) -> None:
        """A slow reader gets all the data in order, before the close."""
        stream, other = await self.connect()
        writer = DirectWriter(stream)
        lines = [b"%0999d\n" % number for number in range(10_000)]

        for line in lines:
            writer.write(line)
        stream.loseConnection()

        with other.makefile("rb") as file:
            self.assertEqual(await deferToThread(file.read), b"".join(lines))

    async def test_batched_writes(self) -> None:
        """The batcher sends everything in order, except what was dropped."""
        stream, other = await self.connect()
        batcher, writer = WriteBatcher(), DirectWriter(stream)
        lines = [b"%0999d\n" % number for number in range(10_000)]

        batcher.write(writer, b"dropped\n")
        batcher.drop(writer)
        for line in lines:
            batcher.write(writer, line)
        await deferLater(reactor, 0, stream.loseConnection)

        with other.makefile("rb") as file:
            self.assertEqual(await deferToThread(file.read), b"".join(lines))

    async def test_write_to_lost_connection(self) -> None:
        """A write to a lost connection does nothing, and does not raise."""
        stream, other = await self.connect()
        writer = DirectWriter(stream)
        stream.abortConnection()
        while stream.connected:
            await deferLater(reactor, 0)

        writer.write(b"a line\n")

        self.assertRaises(ConnectionResetError, other.recv, 1)
