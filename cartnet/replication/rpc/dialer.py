"""Connects to another process of the cluster, with mutual authentication."""

from collections.abc import Callable
from typing import Any, override

from twisted.internet import error
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import (
    IDelayedCall,
    IPushProducer,
    IReactorTime,
    IStreamClientEndpoint,
    ITCPTransport,
)
from twisted.internet.protocol import Factory, Protocol
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.base.escapes import one_line
from cartnet.base.limits import (
    HELLO_SECONDS_MAX,
    LINE_BYTES_MAX,
    UNAUTHENTICATED_LINE_BYTES_MAX,
)
from cartnet.replication.rpc.framing import LineSplitter, LineTooLong
from cartnet.replication.rpc.handshake import (
    Handshake,
    HandshakeError,
    Identity,
    PeerNotReady,
)
from cartnet.replication.rpc.replies import BadReply, decode_reply


@implementer(IPushProducer)
class OutboundConnection(Protocol):
    """An outbound connection that runs the handshake and then exchanges lines.

    :ivar peer: the remote identity, set once it is authenticated.
    :ivar eager: whether this connection's lines are few and urgent, so the transport
        should not batch them.
    """

    peer: Identity

    def __init__(
        self,
        handshake: Handshake,
        clock: IReactorTime,
        authenticated: Deferred[OutboundConnection],
        on_line: Callable[[bytes], None],
        on_lost: Callable[[], None],
        *,
        eager: bool = False,
    ) -> None:
        """
        :param authenticated: fires with this connection after the handshake, or
            fails.
        :param on_line: called with each line after the handshake.
        :param on_lost: called once when an authenticated connection ends.
        """
        self.eager = eager
        self._authenticated = authenticated
        self._handshake = handshake
        self._clock = clock
        self._on_line = on_line
        self._on_lost = on_lost
        self._splitter = LineSplitter(UNAUTHENTICATED_LINE_BYTES_MAX)
        self._handshake_timer: IDelayedCall | None = None
        self._ended = False
        self._paused = False
        self._bytes_while_paused = 0

    @property
    def _stream(self) -> Any:
        # Typed as Any, because the transport's methods span several Twisted interfaces.
        return self.transport

    # --- used by the owner -----------------------------------------------------------

    def send(self, line: bytes) -> None:
        """Send a line, adding its terminator."""
        if not self._ended:
            if self._paused:
                self._bytes_while_paused += len(line)
            self._stream.write(line + b"\n")

    @property
    def unsent_bytes(self) -> int:
        """Roughly how many bytes were sent since the remote side stopped reading."""
        return self._bytes_while_paused

    def abort(self) -> None:
        """Close at once, with no further callbacks."""
        self._end()
        if self.connected:
            self._stream.abortConnection()

    def close(self) -> None:
        """Close after sending the buffered data, with no further callbacks."""
        self._end()
        if self.connected:
            # With a paused producer, Twisted would resume it instead of closing.
            self._stream.unregisterProducer()
            self._stream.loseConnection()

    # --- transport events ------------------------------------------------------------

    @override
    def connectionMade(self) -> None:
        if ITCPTransport.providedBy(self.transport):
            self._stream.setTcpNoDelay(True)
            # These connections have no idle timeout, so keepalive must detect dead
            # hosts.
            self._stream.setTcpKeepAlive(True)
        self._stream.registerProducer(self, True)
        self._handshake_timer = self._clock.callLater(
            HELLO_SECONDS_MAX, self._on_handshake_timeout
        )
        self.send(self._handshake.start())

    @override
    def dataReceived(self, data: bytes) -> None:
        if self._ended:
            return
        try:
            lines = self._splitter.feed(data)
        except LineTooLong as too_long:
            lines = too_long.lines
            self._stream.abortConnection()
        self._handle_lines(lines)

    def _handle_lines(self, lines: list[bytes]) -> None:
        for line in lines:
            if self._ended:
                return
            if self._handshake.done:
                self._on_line(line)
            else:
                self._handle_handshake_line(line)

    def _handle_handshake_line(self, line: bytes) -> None:
        try:
            reply = self._handshake.receive(line)
        except HandshakeError as rejection:
            self._abort_with(_parse_rejection(line) or rejection)
            return
        if reply is not None:
            self.send(reply)
        if self._handshake.done:
            assert self._handshake.peer is not None
            self.peer = self._handshake.peer
            self._splitter.bytes_max = LINE_BYTES_MAX
            self._cancel_handshake_timer()
            self._authenticated.callback(self)

    def _on_handshake_timeout(self) -> None:
        self._abort_with(
            error.TimeoutError(string="the peer did not answer the handshake in time")
        )

    def _abort_with(self, cause: Exception) -> None:
        self.abort()
        self._fail(Failure(cause))

    @override
    def connectionLost(self, reason: Failure | None = None) -> None:
        # A TLS transport raises if it is closed twice.
        self.connected = False
        if self._ended:
            return
        self._end()
        if self._handshake.done:
            self._on_lost()
        else:
            assert reason is not None
            self._fail(reason)

    def _fail(self, reason: Failure) -> None:
        if not self._authenticated.called:
            self._authenticated.errback(reason)

    def _end(self) -> None:
        self._ended = True
        self._cancel_handshake_timer()

    def _cancel_handshake_timer(self) -> None:
        if self._handshake_timer is not None and self._handshake_timer.active():
            self._handshake_timer.cancel()

    # --- IPushProducer: backpressure -------------------------------------------------

    def pauseProducing(self) -> None:  # noqa: N802 # Twisted's name
        self._paused = True

    def resumeProducing(self) -> None:  # noqa: N802 # Twisted's name
        self._paused = False
        self._bytes_while_paused = 0

    def stopProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Do nothing, because :meth:`connectionLost` follows."""


def _parse_rejection(line: bytes) -> HandshakeError | None:
    """Return the remote side's rejection if ``line`` is an error reply, else None."""
    try:
        rejection = decode_reply(line).error
    except BadReply:
        return None
    if rejection is None:
        return None
    if rejection.code == "unavailable":
        return PeerNotReady(one_line(rejection.message))
    return HandshakeError(f"rejected by the other side: {one_line(rejection.message)}")


def dial(
    endpoint: IStreamClientEndpoint,
    handshake: Handshake,
    clock: IReactorTime,
    on_line: Callable[[bytes], None],
    on_lost: Callable[[], None],
    *,
    eager: bool = False,
) -> Deferred[OutboundConnection]:
    """Connect and run the handshake. Cancel the Deferred to abandon the attempt.

    It fails with the network's error, with ``TimeoutError`` if the remote side hangs,
    or with :class:`~cartnet.replication.rpc.handshake.HandshakeError`.
    """

    def cancel(_: object) -> None:
        connecting.cancel()
        connection.abort()

    def on_failed(reason: Failure) -> None:
        if not authenticated.called:
            authenticated.errback(reason)

    authenticated: Deferred[OutboundConnection] = Deferred(cancel)
    connection = OutboundConnection(
        handshake, clock, authenticated, on_line, on_lost, eager=eager
    )
    factory = Factory.forProtocol(lambda: connection)
    factory.noisy = False
    connecting: Deferred[Any] = endpoint.connect(factory)
    connecting.addErrback(on_failed)
    return authenticated
