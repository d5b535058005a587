from typing import Any, override

from twisted.internet import error, reactor
from twisted.internet.defer import Deferred
from twisted.internet.endpoints import TCP4ClientEndpoint, TCP4ServerEndpoint
from twisted.internet.protocol import Factory, Protocol
from twisted.internet.task import Clock
from twisted.internet.testing import MemoryReactorClock
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase, TestCase

from cartnet.base.limits import HELLO_SECONDS_MAX
from cartnet.replication.replica.listener import Listener
from cartnet.replication.rpc.dialer import OutboundConnection, dial
from cartnet.replication.rpc.handshake import Handshake, HandshakeError
from cartnet.replication.rpc.replies import decode_reply
from cartnet.replication.rpc.requests import encode_request
from cartnet.shop.assembly.definitions import CALL_TABLE
from tests.replication.replica.listener_harness import (
    SECRETS,
    FakeResponder,
    Transport,
    fake_environment,
    identity,
    logger,
)


def client_handshake(secrets: tuple[bytes, ...] = SECRETS) -> Handshake:
    local = identity("lb0", group="lb", purpose="client")
    return Handshake("dialer", lambda: local, "c", secrets, lambda remote: None)


class DialTests(SynchronousTestCase):
    """The dialer's side of a connection, on an in-memory transport."""

    def setUp(self) -> None:
        self.clock = Clock()
        self.lines: list[bytes] = []
        self.lost: list[bool] = []
        self.authenticated: Deferred[OutboundConnection] = Deferred()
        self.connection = OutboundConnection(
            client_handshake(),
            self.clock,
            self.authenticated,
            self.lines.append,
            lambda: self.lost.append(True),
        )
        self.transport = Transport()

    def connect(self) -> None:
        self.connection.makeConnection(self.transport)

    def authenticate(self) -> None:
        """Complete the handshake, playing the listener."""
        self.connect()
        listener = Handshake(
            "listener", lambda: identity("s1r0"), "l", SECRETS, lambda remote: None
        )
        for _ in range(2):
            sent = self.transport.value().rstrip(b"\n")
            self.transport.clear()
            answer = listener.receive(sent)
            assert answer is not None
            self.connection.dataReceived(answer + b"\n")

    def test_lines_after_handshake(self) -> None:
        """After the handshake, each complete line is passed to the owner."""
        self.authenticate()
        connection = self.successResultOf(self.authenticated)
        self.assertEqual(connection.peer.replica, "s1r0")
        self.connection.dataReceived(b"a\nb\nc")

        self.assertEqual(self.lines, [b"a", b"b"])
        self.assertEqual(self.clock.getDelayedCalls(), [])
        self.connection.connectionLost(Failure(error.ConnectionDone()))
        self.assertEqual(self.lost, [True])

    def test_rejection_by_listener(self) -> None:
        """The listener's error reply becomes the handshake's failure."""
        self.connect()
        self.connection.dataReceived(
            b'{"id":null,"error":{"code":"forbidden","message":"no\\u001b"}}\n'
        )

        failure = self.failureResultOf(self.authenticated, HandshakeError)
        self.assertEqual(
            failure.getErrorMessage(), "rejected by the other side: no\\u001b"
        )
        self.assertTrue(self.transport.aborted)

    def test_garbage(self) -> None:
        """Garbage fails the handshake, with a printable message."""
        for line in [b"\xff\x00", b"{}", b'{"id":1,"ok":{}}', b"[" * 5_000, b""]:
            self.setUp()
            self.connect()
            self.connection.dataReceived(line + b"\n")

            failure = self.failureResultOf(self.authenticated, HandshakeError)
            self.assertTrue(failure.getErrorMessage().isprintable())

    def test_hang(self) -> None:
        """A listener that never replies causes a timeout."""
        self.connect()
        self.clock.advance(HELLO_SECONDS_MAX)

        self.failureResultOf(self.authenticated, error.TimeoutError)
        self.assertTrue(self.transport.aborted)
        self.connection.connectionLost(Failure(error.ConnectionAborted()))
        self.assertEqual(self.lost, [])

    def test_lost_during_handshake(self) -> None:
        """A connection that ends during the handshake fails without calling on_lost."""
        self.connect()
        self.connection.connectionLost(Failure(error.ConnectionDone()))

        self.failureResultOf(self.authenticated, error.ConnectionDone)
        self.assertEqual(self.lost, [])
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_unsent_bytes(self) -> None:
        """Bytes that are sent while the transport is paused are counted."""
        self.authenticate()
        self.connection.send(b"x" * 100)
        self.assertEqual(self.connection.unsent_bytes, 0)
        self.connection.pauseProducing()
        self.connection.send(b"x" * 100)
        self.assertEqual(self.connection.unsent_bytes, 100)
        self.connection.resumeProducing()
        self.assertEqual(self.connection.unsent_bytes, 0)

    def test_cancelled(self) -> None:
        """A cancelled attempt stops connecting, and leaves no timer."""
        memory = MemoryReactorClock()
        endpoint = TCP4ClientEndpoint(memory, "127.0.0.1", 5005)
        attempt = dial(
            endpoint, client_handshake(), memory, self.lines.append, lambda: None
        )
        attempt.addErrback(lambda failure: None)
        attempt.cancel()

        self.assertTrue(memory.connectors[0].stoppedConnecting)
        self.assertEqual(
            [call for call in memory.getDelayedCalls() if call.active()], []
        )


class _SlowReader(Protocol):
    """Completes the handshake, then stops reading until it is resumed."""

    def __init__(self) -> None:
        self.handshake = Handshake(
            "listener", lambda: identity("s1r0"), "l", SECRETS, lambda remote: None
        )
        self.gone: Deferred[int] = Deferred()
        self.received = 0

    @override
    def dataReceived(self, data: bytes) -> None:
        stream: Any = self.transport
        if self.handshake.done:
            self.received += len(data)
            return
        answer = self.handshake.receive(data.rstrip(b"\n"))
        assert answer is not None
        stream.write(answer + b"\n")
        if self.handshake.done:
            stream.pauseProducing()

    @override
    def connectionLost(self, reason: Failure | None = None) -> None:
        self.gone.callback(self.received)


class SocketTests(TestCase):
    """The dialer and the listener, over real loopback sockets."""

    async def listen(self, factory: Factory) -> TCP4ClientEndpoint:
        endpoint = TCP4ServerEndpoint(reactor, 0, interface="127.0.0.1")
        port = await endpoint.listen(factory)
        self.addCleanup(port.stopListening)
        return TCP4ClientEndpoint(reactor, "127.0.0.1", port.getHost().port)

    async def connect(
        self, endpoint: TCP4ClientEndpoint, lines: list[bytes], line: Deferred[None]
    ) -> OutboundConnection:
        def received(data: bytes) -> None:
            lines.append(data)
            line.callback(None)

        clock: Any = reactor
        return await dial(endpoint, client_handshake(), clock, received, lambda: None)

    async def test_request(self) -> None:
        """An authenticated connection carries a request and its reply."""
        host = FakeResponder()
        host.answers["whoami"] = lambda request: {"user": "ann"}
        clock: Any = reactor
        listener = Listener(host, CALL_TABLE, fake_environment(clock), logger([]), 3.0)
        endpoint = await self.listen(listener.factory)
        lines: list[bytes] = []
        line: Deferred[None] = Deferred()
        connection = await self.connect(endpoint, lines, line)

        connection.send(encode_request(1, "whoami"))
        await line
        await listener.close()

        ok = decode_reply(lines[0]).ok
        assert ok is not None
        self.assertEqual(bytes(ok), b'{"user":"ann"}')
        self.assertTrue(host.requests[0][1])

    async def test_half_close(self) -> None:
        """A client that half-closes after its requests still gets every reply."""
        host = FakeResponder()
        clock: Any = reactor
        listener = Listener(host, CALL_TABLE, fake_environment(clock), logger([]), 3.0)
        endpoint = await self.listen(listener.factory)
        received: list[bytes] = []
        gone: Deferred[None] = Deferred()

        class Hasty(Protocol):
            @override
            def connectionMade(self) -> None:
                stream: Any = self.transport
                stream.write(b'{"id":1,"call":"get_cart"}\n{"id":2,"call":"ping"}\n')
                stream.loseWriteConnection()

            @override
            def dataReceived(self, data: bytes) -> None:
                received.append(data)
                # The ping's reply shows that the first request has been dispatched.
                if len(host.waiting) == 1 and b'"id":2' in data:
                    clock.callLater(0, host.waiting[0].callback, {"version": 1})

            @override
            def connectionLost(self, reason: Failure | None = None) -> None:
                gone.callback(None)

        await endpoint.connect(Factory.forProtocol(Hasty))
        await gone

        self.assertEqual(
            b"".join(received), b'{"id":2,"ok":{}}\n{"id":1,"ok":{"version":1}}\n'
        )

    async def test_close_with_slow_reader(self) -> None:
        """All data arrives before the close, however late it is read."""
        reader = _SlowReader()
        endpoint = await self.listen(Factory.forProtocol(lambda: reader))
        connection = await self.connect(endpoint, [], Deferred())
        size = 4 * 1024 * 1024
        for _ in range(64):
            connection.send(b"x" * (size // 64 - 1))
        self.assertGreater(connection.unsent_bytes, 0)
        connection.close()
        stream: Any = reader.transport
        stream.resumeProducing()

        self.assertEqual(await reader.gone, size)
