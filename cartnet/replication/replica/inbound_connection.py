"""One inbound connection to a replica's port, from a client or another process.

The first line determines the kind of connection. A hello starts a handshake, and its
purpose determines whether Raft messages or trusted requests follow. Any other line is a
request from an untrusted client.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Final, Protocol

from twisted.internet import protocol
from twisted.internet.interfaces import (
    IHalfCloseableProtocol,
    IPushProducer,
    ITCPTransport,
)
from twisted.python.failure import Failure
from typing_extensions import override
from zope.interface import implementer

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    CHALLENGE_BYTES,
    CLOSE_SECONDS_MAX,
    HELLO_SECONDS_MAX,
    IDLE_SECONDS_MAX,
    LINE_BYTES_MAX,
    REQUESTS_PER_CONNECTION_MAX,
    SEND_BUFFER_BYTES_MAX,
    SEND_BUFFER_TRUSTED_BYTES_MAX,
    STRANGER_LINE_BYTES_MAX,
    UNFINISHED_LINE_SECONDS_MAX,
    WATCHES_PER_CONNECTION_MAX,
    WATCHES_PER_TRUSTED_CONNECTION_MAX,
)
from cartnet.replication.cluster.address import is_loopback
from cartnet.replication.replica.request_dispatcher import Bounds, Service, Serving
from cartnet.replication.rpc.direct_write import Outbox, Outlet
from cartnet.replication.rpc.framing import LineSplitter, LineTooLong, is_http, is_text
from cartnet.replication.rpc.handshake import (
    Handshake,
    HelloRefused,
    NotYet,
    is_hello,
    is_supervisors_hello,
)
from cartnet.replication.rpc.raft_messages import BadMessage, decode_message
from cartnet.replication.rpc.replies import encode_error
from cartnet.replication.rpc.tls.peer_identity import (
    TLS_FIRST_BYTE,
    is_replicas,
    names_in,
)

if TYPE_CHECKING:
    from cartnet.base.environment import Edge
    from cartnet.replication.replica.fault_gate import Gate
    from cartnet.replication.replica.interfaces import Responder
    from cartnet.replication.rpc.handshake import Identity

_BOUNDS: Final = Bounds(REQUESTS_PER_CONNECTION_MAX, WATCHES_PER_CONNECTION_MAX)
_BOUNDS_OF_TRUSTED: Final = Bounds(
    REQUESTS_PER_CONNECTION_MAX, WATCHES_PER_TRUSTED_CONNECTION_MAX
)

_TOO_LONG: Final = b"\n"
"""A sentinel that is queued in place of an overlong line. No real line equals it."""


class Acceptor(Service, Protocol):
    """The listener, as seen by the connections that it has accepted."""

    responder: Responder
    gate: Gate
    outbox: Outbox
    edge: Edge | None
    token_bytes: Callable[[int], bytes]

    def peer_proven(self, conversation: Conversation, identity: Identity) -> None: ...

    def unfinished(self, host: str, more: int) -> None: ...

    def refused(self, who: str, reason: str) -> None: ...

    def left(self, conversation: Conversation) -> None: ...


@implementer(IPushProducer, IHalfCloseableProtocol)
class Conversation(protocol.Protocol):
    """Reads lines from one connection, and writes the replies in any order.

    :ivar trusted: the remote side has proved that it knows the cluster's secret.
    :ivar address: the remote host.
    :ivar peer: the name of the member that sends Raft messages here, or None.
    :ivar partial_line_bytes: the size of the buffered incomplete line; always 0 for a
        trusted connection.
    :ivar is_supervisor: the connection claims to carry supervisor commands. It may send
        nothing else, and it bypasses the fault gate.
    """

    def __init__(self, listener: Acceptor, address: str) -> None:
        self.trusted = False
        self.address = address
        self.peer: str | None = None
        self.supervises = False
        self.unfinished_bytes = 0
        self._listener = listener
        self._gate = listener.gate
        self._lost_its_hello = False
        self._lost_a_line = False
        self._splitter = LineSplitter(STRANGER_LINE_BYTES_MAX)
        self._take: Callable[[bytes], None] | None = None
        self._handshake: Handshake | None = None
        self._serving: Serving | None = None
        # Lines that wait until the client has read its replies, or earlier requests
        # finish.
        self._held: deque[bytes] = deque()
        self._holding = False
        self._taking = False
        self._paused = False
        self._bytes_while_paused = 0
        self._said_its_last = False
        self._ended = False
        self._is_over = False  # The connection has ended or is closing.
        self._heard_at = listener.clock.seconds()
        self._hello_since: float | None = None
        self._unfinished_since: float | None = None
        self._closing_since: float | None = None
        self._is_secure = False

    @property
    def _stream(self) -> Any:
        # Typed as Any, because the transport's methods span several Twisted interfaces.
        return self.transport

    @property
    def ended(self) -> bool:
        """Whether the connection was aborted or lost."""
        return self._ended

    # --- used by the listener and the dispatcher --------------------------------------

    @property
    def writable(self) -> bool:
        """Whether the remote side is keeping up with the data sent to it."""
        # Events must not be lost during isolation, so they are merged and sent later.
        isolated = self._gate.isolated and not self.supervises
        return not self._paused and not self._is_over and not isolated

    def write(self, line: bytes) -> None:
        """Send a line and its terminator. Abort if too much data is left unread."""
        if self._gate.shut and not self.supervises:
            self._gate.enter(self._write_if_reachable, line)
        else:
            self._send(line)

    def _write_if_reachable(self, line: bytes) -> None:
        if self._gate.isolated:
            self._lost_a_line = True
            self._take_held()
        else:
            self._send(line)

    def _send(self, line: bytes) -> None:
        if self._is_over:
            return
        self._listener.outbox.write(self._outlet, line + b"\n")
        if self._paused:
            self._bytes_while_paused += len(line) + 1
            bytes_max = (
                SEND_BUFFER_TRUSTED_BYTES_MAX if self.trusted else SEND_BUFFER_BYTES_MAX
            )
            if self._bytes_while_paused > bytes_max:
                self._listener.refused(self.address, "it does not read its answers")
                self.abort()
        if self._held:
            # This reply may have made room for the queued lines.
            self._take_held()

    def idle(self) -> None:
        """Close the connection if the remote side has finished sending."""
        if self._said_its_last and not self._held:
            self.close()

    def close(self) -> None:
        """Close the connection after sending all buffered data."""
        if self._is_over:
            return
        self._is_over = True
        self._closing_since = self._listener.clock.seconds()
        self._end_serving()
        self._listener.outbox.flush()
        # With a paused producer, Twisted would resume it instead of closing.
        self._stream.unregisterProducer()
        self._stream.loseConnection()

    def abort(self) -> None:
        """Close the connection at once, discarding further input and replies."""
        if not self._ended:
            self._end()
            self._listener.outbox.drop(self._outlet)
            self._stream.abortConnection()

    def sweep(self, now: float) -> None:
        """Enforce the timeouts for closing, requests, hellos, lines and idling."""
        if self._ended:
            return
        if self._closing_since is not None:
            if now - self._closing_since > CLOSE_SECONDS_MAX:
                self.abort()
            return
        if self._serving is not None:
            self._serving.expire(now)
        hello, line = self._hello_since, self._unfinished_since
        if hello is not None and now - hello > HELLO_SECONDS_MAX:
            self.turn_away("its handshake was not finished in time")
        elif line is not None and now - line > UNFINISHED_LINE_SECONDS_MAX:
            self.turn_away("its line was not finished in time")
        elif now - self._heard_at > IDLE_SECONDS_MAX and self._may_idle_out:
            self.close()

    @property
    def _may_idle_out(self) -> bool:
        """Whether the idle timeout applies.

        Trusted processes are exempt, as are clients that await a reply or event and
        keep reading.
        """
        if self.trusted:
            return False
        return self._paused or self._serving is None or not self._serving.busy

    def mend(self) -> None:
        """Resume after an isolation, or abort if data that matters was dropped."""
        if self.supervises:
            return
        # A process retries its requests, and a leader restarts a snapshot, only when
        # the connection ends. So a trusted connection that dropped a line must be
        # aborted.
        owes = self._lost_a_line and self.trusted
        if owes or self._lost_its_hello or self._hello_since is not None:
            self.abort()
        elif self._serving is not None and not self._is_over:
            self._serving.wake()

    # --- transport events -------------------------------------------------------------

    @override
    def connectionMade(self) -> None:
        if ITCPTransport.providedBy(self.transport):
            self._stream.setTcpNoDelay(True)
            # Trusted connections have no idle timeout, so keepalive must detect dead
            # hosts.
            self._stream.setTcpKeepAlive(True)
        self._stream.registerProducer(self, True)
        self._outlet = Outlet(self._stream)

    @override
    def dataReceived(self, data: bytes) -> None:
        if self._gate.paused and not self._may_pass(data.partition(b"\n")[0]):
            # Stop reading while the replica is paused.
            self._stream.pauseProducing()
            self._gate.enter(self._read_on, data)
        else:
            self._received(data)

    def _read_on(self, data: bytes) -> None:
        if not self._ended and not self._holding:
            self._stream.resumeProducing()
        self._received(data)

    def _received(self, data: bytes) -> None:
        if self._is_over:
            return
        self._heard_at = self._listener.clock.seconds()
        edge = self._listener.edge
        if edge is not None and not self._is_secure and data[0] == TLS_FIRST_BYTE:
            self._begin_tls(edge, data)
            return
        if self._take is None and not (self._splitter.unfinished or is_text(data)):
            self.turn_away("this port takes lines of JSON, not TLS or the like")
            return
        if self.trusted or (self._serving and self._serving.session):
            self._splitter.bytes_max = LINE_BYTES_MAX
        try:
            lines = self._splitter.feed(data)
        except LineTooLong as error:
            lines = [*error.lines, _TOO_LONG]
        unfinished = self._splitter.unfinished
        if not unfinished:
            self._unfinished_since = None
        elif lines or self._unfinished_since is None:
            self._unfinished_since = self._heard_at
        self._held.extend(lines)
        self._take_held()
        if unfinished != self.unfinished_bytes and not (self.trusted or self._is_over):
            self._count_unfinished(self._splitter.unfinished)

    def _begin_tls(self, edge: Edge, data: bytes) -> None:
        """Switch to TLS, passing it ``data`` as the start of its handshake."""
        self._is_secure = True
        self._listener.outbox.flush()
        self._stream.startTLS(edge.of_port())
        self._stream.protocol.dataReceived(data)

    def _count_unfinished(self, size: int) -> None:
        if size != self.unfinished_bytes:
            more, self.unfinished_bytes = size - self.unfinished_bytes, size
            self._listener.unfinished(self.address, more)

    @override
    def connectionLost(self, reason: Failure | None = None) -> None:
        if self._is_secure and reason is not None:
            # Imported here because it is slow to import, and few clusters have TLS.
            from cartnet.replication.rpc.tls.negotiation import describe_failure

            if (why := describe_failure(reason.value)) is not None:
                self._listener.refused(self.address, f"TLS: {why}")
        self._happens(self._lost)

    def _lost(self) -> None:
        self._end()
        self._listener.left(self)

    def _happens(self, what: Callable[[], None]) -> None:
        if self.supervises:
            what()
        else:
            self._gate.enter(what)

    def readConnectionLost(self) -> None:  # noqa: N802 # Twisted's name
        """Handle a half-close. The remote side may still be waiting for replies."""
        self._happens(self._has_said_its_last)

    def _has_said_its_last(self) -> None:
        self._said_its_last = True
        if self._splitter.unfinished and self._handshake is None:
            # Serve a client's last line even if it has no terminator.
            self._received(b"\n")
        if not self._held and (self._serving is None or not self._serving.in_hand):
            self.close()

    def writeConnectionLost(self) -> None:  # noqa: N802 # Twisted's name
        """Abort the connection, because no reply can be sent any more."""
        self._happens(self.abort)

    # --- IPushProducer: backpressure --------------------------------------------------

    def pauseProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Stop processing requests until the remote side has read its replies."""
        self._paused = True

    def resumeProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Continue with the queued lines, now that the send buffer has drained."""
        self._happens(self._go_on)

    def _go_on(self) -> None:
        self._paused = False
        self._bytes_while_paused = 0
        if self._serving is not None:
            self._serving.wake()
        self._take_held()

    def stopProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Do nothing, because :meth:`connectionLost` follows."""

    # --- lines ------------------------------------------------------------------------

    def _take_held(self) -> None:
        """Process as many queued lines as possible, then pause or resume reading."""
        if self._taking:
            return  # A synchronous reply has re-entered this method.
        self._taking = True
        try:
            while self._held and not self._paused:
                # A trusted connection carries many users' requests, so it is not
                # throttled.
                if not self.trusted and self._serving and self._serving.full:
                    break
                self._take_line(self._held.popleft())
        finally:
            self._taking = False
        if self._is_over:
            return
        if self._held:
            self._hold()
        elif self._holding:
            self._read_again()

    @property
    def _lacks_tls(self) -> bool:
        edge = self._listener.edge
        if edge is None or not edge.required or self._is_secure:
            return False
        # A local client that connects to this machine's own address comes from it too.
        own = self.address == self._stream.getHost().host
        return not (own or is_loopback(self.address))

    def _take_line(self, line: bytes) -> None:
        if line is _TOO_LONG:
            bytes_max = self._splitter.bytes_max
            before = "" if bytes_max == LINE_BYTES_MAX else ", before a login,"
            self.turn_away(f"a line may have{before} at most {bytes_max} bytes")
        elif is_http(line):
            # A web page must not be able to make a browser post requests here.
            self.turn_away("this port takes lines of JSON, not HTTP")
        elif self._gate.isolated and not self._may_pass(line):
            self._lost_a_line = True
            self._lost_its_hello |= self._take is None and is_hello(line)
        elif self._take is None and self._lacks_tls:
            self.turn_away("this port takes TLS alone from other machines")
        elif self._take is None:
            self._begin(line)
        else:
            self._take(line)

    def _may_pass(self, line: bytes) -> bool:
        """Return whether a line is a supervisor's, and so bypasses the gate."""
        if self._take is None and is_supervisors_hello(line):
            self.supervises = True
        return self.supervises

    def _hold(self) -> None:
        # Suspend the timeout for incomplete lines while reading is paused.
        self._unfinished_since = None
        if not self._holding:
            self._holding = True
            self._stream.pauseProducing()

    def _read_again(self) -> None:
        self._holding = False
        if self._said_its_last:
            self._has_said_its_last()
            return
        if self._splitter.unfinished:
            self._unfinished_since = self._listener.clock.seconds()
        self._stream.resumeProducing()

    def _begin(self, line: bytes) -> None:
        """Handle the first line: start a handshake, or serve a client's request."""
        if not is_hello(line):
            serving = Serving(self._listener, self, _BOUNDS)
            self._serve(serving)
            serving.take(line)
            return
        responder = self._listener.responder
        self.supervises = is_supervisors_hello(line)
        self._hello_since = self._listener.clock.seconds()
        self._handshake = Handshake(
            "listener",
            responder.identity,
            self._listener.token_bytes(CHALLENGE_BYTES).hex(),
            responder.secrets,
            responder.unwelcome,
        )
        self._take = self._shake
        self._shake(line)

    def _serve(self, serving: Serving) -> None:
        self._serving = serving
        self._take = serving.take

    def _shake(self, line: bytes) -> None:
        handshake = self._handshake
        assert handshake is not None
        try:
            answer = handshake.receive(line)
        except NotYet as refused:
            # The remote side will retry, so this is not worth logging.
            self.write(encode_error(None, Refused("unavailable", str(refused))))
            self.close()
            return
        except HelloRefused as refused:
            self.turn_away(str(refused))
            return
        proven = handshake.peer if handshake.done else None
        fault = proven and self._fault_of_certificate(proven)
        if fault:
            self.turn_away(fault)
            return
        if answer is not None:
            self.write(answer)
        if proven is not None:
            self._proven(proven)

    def _fault_of_certificate(self, identity: Identity) -> str | None:
        """Return why the TLS certificate does not match ``identity``, or None."""
        names = names_in(self.transport)
        if names is None:
            return None
        if not names:
            return "it shows no certificate, or one without a DNS subjectAltName"
        as_replica = identity.purpose == "peer" or is_replicas(identity.replica)
        if as_replica and identity.replica not in names:
            return f"its certificate is for {', '.join(sorted(names))}"
        return None

    def _proven(self, identity: Identity) -> None:
        self._hello_since = None
        self.trusted = True
        self._count_unfinished(0)
        if identity.purpose == "peer":
            self.peer = identity.replica
            self._take = self._take_message
            self._listener.peer_proven(self, identity)
        else:
            bounds, speaks = _BOUNDS_OF_TRUSTED, identity.speaks
            self._serve(Serving(self._listener, self, bounds, speaks=speaks))

    def _take_message(self, line: bytes) -> None:
        assert self.peer is not None
        try:
            message = decode_message(line)
        except BadMessage as error:
            self.turn_away(f"a bad message: {error}")
            return
        self._listener.responder.peer_message(self.peer, message)

    def turn_away(self, reason: str) -> None:
        """Log the reason, send it as an error reply, and close the connection."""
        if self._handshake is None:
            self._listener.refused(self.address, reason)
            refused = Refused("bad_request", reason)
        else:
            theirs = self._handshake.peer
            who = theirs.replica if theirs is not None else self.address
            self._listener.refused(who, reason)
            refused = Refused("forbidden", reason)
        self.write(encode_error(None, refused))
        self.close()

    # --- shutdown ---------------------------------------------------------------------

    def _end(self) -> None:
        self._ended = self._is_over = True
        self._end_serving()

    def _end_serving(self) -> None:
        self._held.clear()
        self._count_unfinished(0)
        if self._serving is not None:
            self._serving.end()
