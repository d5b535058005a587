"""One inbound connection to a replica's port, from a client or another process.

The first line determines the kind of connection. A hello message starts a handshake,
and the purpose that it states determines whether Raft messages or trusted requests
follow. Any other line is a request from an untrusted client.
"""

from collections import deque
from collections.abc import Callable
from typing import Any, Final, Protocol, override

from twisted.internet import protocol
from twisted.internet.interfaces import (
    IHalfCloseableProtocol,
    IPushProducer,
    ITCPTransport,
)
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.base.environment import ServerTls
from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    CHALLENGE_BYTES,
    CLOSE_SECONDS_MAX,
    HELLO_SECONDS_MAX,
    IDLE_SECONDS_MAX,
    LINE_BYTES_MAX,
    REQUESTS_PER_CONNECTION_MAX,
    SEND_BUFFER_BYTES_MAX,
    UNAUTHENTICATED_LINE_BYTES_MAX,
    UNFINISHED_LINE_SECONDS_MAX,
)
from cartnet.replication.cluster.address import is_loopback
from cartnet.replication.replica.fault_gate import FaultGate
from cartnet.replication.replica.interfaces import Responder
from cartnet.replication.replica.older_clients import OlderClients
from cartnet.replication.replica.request_dispatcher import (
    ConnectionLimits,
    RequestDispatcher,
    RequestService,
)
from cartnet.replication.rpc.direct_write import DirectWriter, WriteBatcher
from cartnet.replication.rpc.framing import LineSplitter, LineTooLong, is_http, is_text
from cartnet.replication.rpc.handshake import (
    Handshake,
    HandshakeError,
    Identity,
    PeerNotReady,
    is_hello,
    is_supervisor_hello,
)
from cartnet.replication.rpc.raft_messages import BadMessage, decode_message
from cartnet.replication.rpc.replies import encode_error
from cartnet.replication.rpc.tls.peer_identity import (
    TLS_FIRST_BYTE,
    is_replica_name,
    peer_dns_names,
)
lazy from cartnet.replication.rpc.tls.negotiation import describe_failure

SEND_BUFFER_TRUSTED_BYTES_MAX: Final = 64 * 1024 * 1024
"""The most unsent bytes on a connection from another cartnet process. This is larger
than for a client, because the connection carries many users' responses.
"""

WATCHES_PER_CONNECTION_MAX: Final = 32
"""The most subscriptions on one client connection. Further ones get ``overloaded``."""

WATCHES_PER_TRUSTED_CONNECTION_MAX: Final = 4_096
"""The most subscriptions on a connection from another cartnet process, which carries
those of many users.
"""

ACTIVE_SECONDS: Final = 30.0
"""New features stay off while a process of an older release is connected. A process
that has been silent for this long no longer counts, because its host may have vanished
without closing the connection.
"""


_CLIENT_LIMITS: Final = ConnectionLimits(
    REQUESTS_PER_CONNECTION_MAX, WATCHES_PER_CONNECTION_MAX
)
_TRUSTED_LIMITS: Final = ConnectionLimits(
    REQUESTS_PER_CONNECTION_MAX, WATCHES_PER_TRUSTED_CONNECTION_MAX
)

_TOO_LONG: Final = b"\n"
"""A sentinel that is queued in place of an overlong line. No real line equals it."""

LINES_PER_TURN_MAX: Final = 512
"""The most lines of a client that are processed in one turn of the reactor."""


class ConnectionOwner(RequestService, Protocol):
    """The listener, as seen by the connections that it has accepted."""

    responder: Responder
    gate: FaultGate
    batcher: WriteBatcher
    older_clients: OlderClients
    server_tls: ServerTls | None
    token_bytes: Callable[[int], bytes]

    def on_peer_authenticated(
        self, connection: InboundConnection, identity: Identity
    ) -> None: ...

    def add_partial_bytes(self, host: str, delta: int) -> None: ...

    def log_rejection(self, source: str, reason: str) -> None: ...

    def on_connection_lost(self, connection: InboundConnection) -> None: ...


@implementer(IPushProducer, IHalfCloseableProtocol)
class InboundConnection(protocol.Protocol):
    """Reads lines from one connection, and writes the replies in any order.

    :ivar trusted: the remote side has proved that it knows the cluster's secret.
    :ivar address: the remote host.
    :ivar peer: the name of the member that sends Raft messages here, or None.
    :ivar partial_line_bytes: the size of the buffered incomplete line; always 0 for a
        trusted connection.
    :ivar is_supervisor: the connection claims to carry supervisor commands. It may send
        nothing else, and injected faults do not affect it.
    """

    def __init__(self, listener: ConnectionOwner, address: str) -> None:
        self.trusted = False
        self.address = address
        self.peer: str | None = None
        self.is_supervisor = False
        self.partial_line_bytes = 0
        self._listener = listener
        self._gate = listener.gate
        self._dropped_hello = False
        self._dropped_line = False
        self._splitter = LineSplitter(UNAUTHENTICATED_LINE_BYTES_MAX)
        self._line_handler: Callable[[bytes], None] | None = None
        self._handshake: Handshake | None = None
        self._dispatcher: RequestDispatcher | None = None
        # Received lines that wait until the client has read its replies, or earlier
        # requests finish.
        self._queued_lines: deque[bytes] = deque()
        self._reading_paused = False
        self._processing = False
        self._awaits_turn = False
        self._writing_paused = False
        self._bytes_while_paused = 0
        self._half_closed = False
        self._ended = False
        self._closing = False  # The connection has ended or is closing.
        self._last_received_at = listener.clock.seconds()
        self._hello_since: float | None = None
        self._partial_line_since: float | None = None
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
    def client(self) -> Identity | None:
        """The identity in the hello of a process that sends requests, or None.

        It is authenticated only if the connection is :attr:`trusted`.
        """
        remote = None if self._handshake is None else self._handshake.peer
        return (
            None if self._closing or not remote or remote.purpose == "peer" else remote
        )

    @property
    def is_active(self) -> bool:
        """Whether the remote side has sent data lately, or awaits a reply or event."""
        silent_seconds = self._listener.clock.seconds() - self._last_received_at
        is_busy = self._dispatcher is not None and self._dispatcher.is_busy
        return is_busy or silent_seconds < ACTIVE_SECONDS

    @property
    def writable(self) -> bool:
        """Whether the remote side is keeping up with the data sent to it."""
        # Events must not be lost during isolation, so they are merged and sent later.
        isolated = self._gate.isolated and not self.is_supervisor
        return not self._writing_paused and not self._closing and not isolated

    def write(self, line: bytes) -> None:
        """Send a line and its terminator. Abort if too much data is left unread."""
        if self._gate.is_closed and not self.is_supervisor:
            self._gate.run_or_queue(self._write_if_reachable, line)
        else:
            self._send(line)

    def _write_if_reachable(self, line: bytes) -> None:
        if self._gate.isolated:
            self._dropped_line = True
            self._process_queue()
        else:
            self._send(line)

    def _send(self, line: bytes) -> None:
        if self._closing:
            return
        self._listener.batcher.write(self._writer, line + b"\n")
        if self._writing_paused:
            self._bytes_while_paused += len(line) + 1
            bytes_max = (
                SEND_BUFFER_TRUSTED_BYTES_MAX if self.trusted else SEND_BUFFER_BYTES_MAX
            )
            if self._bytes_while_paused > bytes_max:
                self._listener.log_rejection(
                    self.address, "the client does not read its replies"
                )
                self.abort()
        if self._queued_lines:
            # This reply may have made room for the queued lines.
            self._process_queue()

    def on_idle(self) -> None:
        """Close the connection if the remote side has finished sending."""
        if self._half_closed and not self._queued_lines:
            self.close()

    def close(self) -> None:
        """Close the connection after sending all buffered data."""
        if self._closing:
            return
        self._closing = True
        self._closing_since = self._listener.clock.seconds()
        self._stop_dispatching()
        self._listener.batcher.flush()
        # With a paused producer, Twisted would resume it instead of closing.
        self._stream.unregisterProducer()
        self._stream.loseConnection()

    def abort(self) -> None:
        """Close the connection at once, discarding further input and replies."""
        if not self._ended:
            self._end()
            self._listener.batcher.drop(self._writer)
            self._stream.abortConnection()

    def sweep(self, now: float) -> None:
        """Enforce the timeouts for closing, requests, hellos, lines and idling."""
        if self._ended:
            return
        if self._closing_since is not None:
            if now - self._closing_since > CLOSE_SECONDS_MAX:
                self.abort()
            return
        if self._dispatcher is not None:
            self._dispatcher.expire(now)
        hello, line = self._hello_since, self._partial_line_since
        if hello is not None and now - hello > HELLO_SECONDS_MAX:
            self.reject("the handshake was not finished in time")
        elif line is not None and now - line > UNFINISHED_LINE_SECONDS_MAX:
            self.reject("the rest of an incomplete line did not arrive in time")
        elif now - self._last_received_at > IDLE_SECONDS_MAX and self._may_idle_out:
            self.close()

    @property
    def _may_idle_out(self) -> bool:
        """Whether the idle timeout applies.

        Trusted processes are exempt, as are clients that await a reply or event and
        keep reading.
        """
        if self.trusted:
            return False
        return (
            self._writing_paused
            or self._dispatcher is None
            or not self._dispatcher.is_busy
        )

    def on_healed(self) -> None:
        """Resume after an injected partition, or abort if needed data was dropped."""
        if self.is_supervisor:
            return
        # A process retries its requests, and a leader restarts a snapshot, only when
        # the connection ends. So a trusted connection that dropped a line must be
        # aborted.
        lost_reply = self._dropped_line and self.trusted
        if lost_reply or self._dropped_hello or self._hello_since is not None:
            self.abort()
        elif self._dispatcher is not None and not self._closing:
            self._dispatcher.wake()

    # --- transport events -------------------------------------------------------------

    @override
    def connectionMade(self) -> None:
        if ITCPTransport.providedBy(self.transport):
            self._stream.setTcpNoDelay(True)
            # Trusted connections have no idle timeout, so keepalive must detect dead
            # hosts.
            self._stream.setTcpKeepAlive(True)
        self._stream.registerProducer(self, True)
        self._writer = DirectWriter(self._stream)

    @override
    def dataReceived(self, data: bytes) -> None:
        if self._gate.paused and not self._bypasses_gate(data.partition(b"\n")[0]):
            # Stop reading while the replica is paused.
            self._stream.pauseProducing()
            self._gate.run_or_queue(self._resume_after_pause, data)
        else:
            self._process_data(data)

    def _resume_after_pause(self, data: bytes) -> None:
        if not self._ended and not self._reading_paused:
            self._stream.resumeProducing()
        self._process_data(data)

    def _process_data(self, data: bytes) -> None:
        if self._closing:
            return
        self._last_received_at = self._listener.clock.seconds()
        server_tls = self._listener.server_tls
        if server_tls is not None and not self._is_secure and data[0] == TLS_FIRST_BYTE:
            self._begin_tls(server_tls, data)
            return
        if self._line_handler is None and not (
            self._splitter.partial_bytes or is_text(data)
        ):
            self.reject("this port expects lines of JSON, not TLS or other binary data")
            return
        if self.trusted or (self._dispatcher and self._dispatcher.session):
            self._splitter.bytes_max = LINE_BYTES_MAX
        try:
            lines = self._splitter.feed(data)
        except LineTooLong as error:
            lines = [*error.lines, _TOO_LONG]
        unfinished = self._splitter.partial_bytes
        if not unfinished:
            self._partial_line_since = None
        elif lines or self._partial_line_since is None:
            self._partial_line_since = self._last_received_at
        self._queued_lines.extend(lines)
        self._process_queue()
        if unfinished != self.partial_line_bytes and not (
            self.trusted or self._closing
        ):
            self._set_partial_bytes(self._splitter.partial_bytes)

    def _begin_tls(self, server_tls: ServerTls, data: bytes) -> None:
        """Switch to TLS, passing it ``data`` as the start of its handshake."""
        self._is_secure = True
        self._listener.batcher.flush()
        self._stream.startTLS(server_tls.server_options())
        self._stream.protocol.dataReceived(data)

    def _set_partial_bytes(self, size: int) -> None:
        if size != self.partial_line_bytes:
            delta, self.partial_line_bytes = size - self.partial_line_bytes, size
            self._listener.add_partial_bytes(self.address, delta)

    @override
    def connectionLost(self, reason: Failure | None = None) -> None:
        if self._is_secure and reason and (fault := describe_failure(reason.value)):
            self._listener.log_rejection(self.address, f"TLS: {fault}")
        self._through_gate(self._on_lost)

    def _on_lost(self) -> None:
        self._end()
        self._listener.on_connection_lost(self)

    def _through_gate(self, action: Callable[[], None]) -> None:
        if self.is_supervisor:
            action()
        else:
            self._gate.run_or_queue(action)

    def readConnectionLost(self) -> None:  # noqa: N802 # Twisted's name
        """Handle a half-close. The remote side may still be waiting for replies."""
        self._through_gate(self._on_half_closed)

    def _on_half_closed(self) -> None:
        self._half_closed = True
        if self._splitter.partial_bytes and self._handshake is None:
            # Serve a client's last line even if it has no terminator.
            self._process_data(b"\n")
        if not self._queued_lines and (
            self._dispatcher is None or not self._dispatcher.in_flight
        ):
            self.close()

    def writeConnectionLost(self) -> None:  # noqa: N802 # Twisted's name
        """Abort the connection, because no reply can be sent any more."""
        self._through_gate(self.abort)

    # --- IPushProducer: backpressure --------------------------------------------------

    def pauseProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Stop processing requests until the remote side has read its replies."""
        self._writing_paused = True

    def resumeProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Continue with the queued lines, now that the send buffer has drained."""
        self._through_gate(self._on_writable)

    def _on_writable(self) -> None:
        self._writing_paused = False
        self._bytes_while_paused = 0
        if self._dispatcher is not None:
            self._dispatcher.wake()
        self._process_queue()

    def stopProducing(self) -> None:  # noqa: N802 # Twisted's name
        """Do nothing, because :meth:`connectionLost` follows."""

    # --- lines ------------------------------------------------------------------------

    def _process_queue(self) -> None:
        """Process as many queued lines as possible, then pause or resume reading."""
        if self._processing or self._awaits_turn:
            return  # A synchronous reply may have re-entered this method.
        self._processing, count = True, 0
        try:
            while self._queued_lines and not self._writing_paused:
                # A trusted connection carries many users' requests, so it is not
                # throttled.
                if not self.trusted and self._dispatcher and self._dispatcher.is_full:
                    break
                count += 1
                if count > LINES_PER_TURN_MAX and not self.trusted:
                    self._awaits_turn = True
                    self._listener.clock.callLater(0, self._through_gate, self._on_turn)
                    break
                self._process_line(self._queued_lines.popleft())
        finally:
            self._processing = False
        if self._closing:
            return
        if self._queued_lines:
            self._pause_reading()
        elif self._reading_paused:
            self._resume_reading()

    def _on_turn(self) -> None:
        self._awaits_turn = False
        self._process_queue()

    @property
    def _lacks_tls(self) -> bool:
        server_tls = self._listener.server_tls
        if server_tls is None or not server_tls.required or self._is_secure:
            return False
        # A local client that connects to one of this machine's addresses has that same
        # address as its source, so it counts as local too.
        is_own_address = self.address == self._stream.getHost().host
        return not (is_own_address or is_loopback(self.address))

    def _process_line(self, line: bytes) -> None:
        if line is _TOO_LONG:
            bytes_max = self._splitter.bytes_max
            before = "" if bytes_max == LINE_BYTES_MAX else " before a login"
            self.reject(f"a line may have at most {bytes_max} bytes{before}")
        elif is_http(line):
            # A web page must not be able to make a browser post requests here.
            self.reject("this port expects lines of JSON, not HTTP")
        elif self._gate.isolated and not self._bypasses_gate(line):
            self._dropped_line = True
            self._dropped_hello |= self._line_handler is None and is_hello(line)
        elif self._line_handler is None and self._lacks_tls:
            self.reject("this port requires TLS from other machines")
        elif self._line_handler is None:
            self._handle_first_line(line)
        else:
            self._line_handler(line)

    def _bypasses_gate(self, line: bytes) -> bool:
        """Return whether a line is from a supervisor, and so exempt from faults."""
        if self._line_handler is None and is_supervisor_hello(line):
            self.is_supervisor = True
        return self.is_supervisor

    def _pause_reading(self) -> None:
        # Suspend the timeout for incomplete lines while reading is paused.
        self._partial_line_since = None
        if not self._reading_paused:
            self._reading_paused = True
            self._stream.pauseProducing()

    def _resume_reading(self) -> None:
        self._reading_paused = False
        if self._half_closed:
            self._on_half_closed()
            return
        if self._splitter.partial_bytes:
            self._partial_line_since = self._listener.clock.seconds()
        self._stream.resumeProducing()

    def _handle_first_line(self, line: bytes) -> None:
        """Handle the first line: start a handshake, or serve a client's request."""
        if not is_hello(line):
            dispatcher = RequestDispatcher(self._listener, self, _CLIENT_LIMITS)
            self._set_dispatcher(dispatcher)
            dispatcher.handle_line(line)
            return
        responder = self._listener.responder
        self.is_supervisor = is_supervisor_hello(line)
        self._hello_since = self._listener.clock.seconds()
        self._handshake = Handshake(
            "listener",
            responder.identity,
            self._listener.token_bytes(CHALLENGE_BYTES).hex(),
            responder.secrets,
            responder.rejection_reason,
        )
        self._line_handler = self._handle_handshake_line
        self._handle_handshake_line(line)

    def _set_dispatcher(self, dispatcher: RequestDispatcher) -> None:
        self._dispatcher = dispatcher
        self._line_handler = dispatcher.handle_line

    def _handle_handshake_line(self, line: bytes) -> None:
        handshake = self._handshake
        assert handshake is not None
        try:
            reply = handshake.receive(line)
        except PeerNotReady as error:
            # The remote side will retry, so this is not worth logging.
            self.write(encode_error(None, ApiError("unavailable", str(error))))
            self.close()
            return
        except HandshakeError as error:
            self.reject(str(error))
            return
        authenticated = handshake.peer if handshake.done else None
        problem = authenticated and self._certificate_problem(authenticated)
        if problem:
            self.reject(problem)
            return
        client = authenticated and self.client
        if client and not self._listener.older_clients.admit(self, client):
            return
        if reply is not None:
            self.write(reply)
        if authenticated is not None:
            self._on_authenticated(authenticated)

    def _certificate_problem(self, identity: Identity) -> str | None:
        """Return why the TLS certificate does not match ``identity``, or None."""
        names = peer_dns_names(self.transport)
        if names is None:
            return None
        if not names:
            return (
                "the peer presented no certificate, or one without a DNS subjectAltName"
            )
        as_replica = identity.purpose == "peer" or is_replica_name(identity.replica)
        if as_replica and identity.replica not in names:
            return f"the peer's certificate is for {', '.join(sorted(names))}"
        return None

    def _on_authenticated(self, identity: Identity) -> None:
        self._hello_since = None
        self.trusted = True
        self._set_partial_bytes(0)
        if identity.purpose == "peer":
            self.peer = identity.replica
            self._line_handler = self._handle_raft_message
            self._listener.on_peer_authenticated(self, identity)
        else:
            self._set_dispatcher(
                RequestDispatcher(self._listener, self, _TRUSTED_LIMITS)
            )

    def _handle_raft_message(self, line: bytes) -> None:
        assert self.peer is not None
        try:
            message = decode_message(line)
        except BadMessage as error:
            self.reject(f"a bad message: {error}")
            return
        self._listener.responder.on_peer_message(self.peer, message)

    def reject(self, reason: str, *, source: str = "") -> None:
        """Log the reason, send it as an error reply, and close the connection.

        :param source: names the remote side in the log, in place of its own name.
        """
        if self._handshake is None:
            self._listener.log_rejection(self.address, reason)
            error = ApiError("bad_request", reason)
        else:
            remote = self._handshake.peer
            name = remote.replica if remote is not None else self.address
            self._listener.log_rejection(source or name, reason)
            error = ApiError("forbidden", reason)
        self.write(encode_error(None, error))
        self.close()

    # --- shutdown ---------------------------------------------------------------------

    def _end(self) -> None:
        self._ended = self._closing = True
        self._stop_dispatching()

    def _stop_dispatching(self) -> None:
        self._queued_lines.clear()
        self._set_partial_bytes(0)
        if self._dispatcher is not None:
            self._dispatcher.end()
