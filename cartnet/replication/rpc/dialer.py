"""Connects to another process of the cluster, with mutual authentication."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from twisted.internet import error
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer, ITCPTransport
from twisted.internet.protocol import Factory, Protocol
from twisted.python.failure import Failure
from typing_extensions import override
from zope.interface import implementer

from cartnet.base.limits import (
    HELLO_SECONDS_MAX,
    LINE_BYTES_MAX,
    STRANGER_LINE_BYTES_MAX,
)
from cartnet.base.quoting import one_line
from cartnet.replication.rpc.framing import LineSplitter, LineTooLong
from cartnet.replication.rpc.handshake import Handshake, HelloRefused, Identity, NotYet
from cartnet.replication.rpc.replies import BadReply, decode_reply

if TYPE_CHECKING:
    from twisted.internet.interfaces import (
        IDelayedCall,
        IReactorTime,
        IStreamClientEndpoint,
    )


@implementer(IPushProducer)
class Connection(Protocol):
    """An outbound connection that runs the handshake and then exchanges lines.

    :ivar peer: the remote identity, set once it is authenticated.
    :ivar eager: its lines are few and urgent, so the transport should not batch them.
    """

    peer: Identity

    def __init__(
        self,
        handshake: Handshake,
        clock: IReactorTime,
        proven: Deferred[Connection],
        on_line: Callable[[bytes], None],
        on_lost: Callable[[], None],
        *,
        eager: bool = False,
    ) -> None:
        """:param authenticated: fires with this connection after the handshake, or
            fails.
        :param on_line: called with each line after the handshake.
        :param on_lost: called once when an authenticated connection ends.
        """
        self.eager = eager
        self._proven = proven
        self._handshake = handshake
        self._clock = clock
        self._on_line = on_line
        self._on_lost = on_lost
        self._splitter = LineSplitter(STRANGER_LINE_BYTES_MAX)
        self._too_late: IDelayedCall | None = None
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
        self._too_late = self._clock.callLater(HELLO_SECONDS_MAX, self._hangs)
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
        self._take(lines)

    def _take(self, lines: list[bytes]) -> None:
        for line in lines:
            if self._ended:
                return
            if self._handshake.done:
                self._on_line(line)
            else:
                self._shake(line)

    def _shake(self, line: bytes) -> None:
        try:
            answer = self._handshake.receive(line)
        except HelloRefused as refused:
            self._give_up(_said_by_the_other(line) or refused)
            return
        if answer is not None:
            self.send(answer)
        if self._handshake.done:
            assert self._handshake.peer is not None
            self.peer = self._handshake.peer
            self._splitter.bytes_max = LINE_BYTES_MAX
            self._cancel_too_late()
            self._proven.callback(self)

    def _hangs(self) -> None:
        self._give_up(error.TimeoutError(string="no answer to the hello"))

    def _give_up(self, why: Exception) -> None:
        self.abort()
        self._fail(Failure(why))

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
        if not self._proven.called:
            self._proven.errback(reason)

    def _end(self) -> None:
        self._ended = True
        self._cancel_too_late()

    def _cancel_too_late(self) -> None:
        if self._too_late is not None and self._too_late.active():
            self._too_late.cancel()

    # --- IPushProducer: backpressure -------------------------------------------------

    def pauseProducing(self) -> None:  # noqa: N802 # Twisted's name
        self._paused = True

    def resumeProducing(self) -> None:  # noqa: N802 # Twisted's name
        self._paused = False
        self._bytes_while_paused = 0

    def stopProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Do nothing, because :meth:`connectionLost` follows."""


def _said_by_the_other(line: bytes) -> HelloRefused | None:
    """Return the remote side's rejection if ``line`` is an error reply, else None."""
    try:
        refused = decode_reply(line).error
    except BadReply:
        return None
    if refused is None:
        return None
    kind = NotYet if refused.code == "unavailable" else HelloRefused
    return kind(f"it says: {one_line(refused.message)}")


def dial(
    endpoint: IStreamClientEndpoint,
    handshake: Handshake,
    clock: IReactorTime,
    on_line: Callable[[bytes], None],
    on_lost: Callable[[], None],
    *,
    eager: bool = False,
) -> Deferred[Connection]:
    """Connect and run the handshake. Cancel the Deferred to abandon the attempt.

    It fails with the network's error, with ``TimeoutError`` if the remote side hangs,
    or with :class:`~cartnet.replication.rpc.handshake.HelloRefused`.
    """

    def give_up(_: object) -> None:
        connecting.cancel()
        connection.abort()

    def failed(reason: Failure) -> None:
        if not proven.called:
            proven.errback(reason)

    proven: Deferred[Connection] = Deferred(give_up)
    connection = Connection(handshake, clock, proven, on_line, on_lost, eager=eager)
    factory = Factory.forProtocol(lambda: connection)
    factory.noisy = False
    connecting: Deferred[Any] = endpoint.connect(factory)
    connecting.addErrback(failed)
    return proven
