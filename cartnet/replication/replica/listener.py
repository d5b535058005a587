"""A replica's port, which serves peers, other cluster processes and clients.

The listener never sends first. A connection that starts with a hello runs a handshake,
and any other first line is a client's request.
"""

from collections import Counter
from collections.abc import Callable
from typing import Any, Final, override

from twisted.internet.defer import Deferred, succeed
from twisted.internet.interfaces import (
    IAddress,
    IDelayedCall,
    IListeningPort,
    IProtocolFactory,
)
from twisted.internet.protocol import Factory
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment, Network
from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    CONNECTIONS_MAX,
    CONNECTIONS_PER_ADDRESS_MAX,
    LISTENER_SWEEP_SECONDS,
    RESPONSE_BACKSTOP_SECONDS,
    UNAUTHENTICATED_WHEN_LOW_ON_DESCRIPTORS_MAX,
)
from cartnet.replication.cluster.address import is_loopback
from cartnet.replication.replica.fault_gate import FaultGate
from cartnet.replication.replica.inbound_connection import InboundConnection
from cartnet.replication.replica.interfaces import Caller, Responder
from cartnet.replication.replica.older_clients import OlderClients
from cartnet.replication.rpc.call_table import CallTable
from cartnet.replication.rpc.direct_write import WriteBatcher
from cartnet.replication.rpc.handshake import Identity
from cartnet.replication.rpc.rejection_log import RejectionLog
from cartnet.replication.rpc.requests import Request
from cartnet.replication.storage.owner import StartError

PARTIAL_LINE_BYTES_PER_ADDRESS_MAX: Final = 8 * 1024 * 1024
"""The most bytes buffered in incomplete lines from one client address. Beyond this, the
connection with the longest line is closed. Authenticated peers are exempt.
"""

REQUESTS_PER_REPLICA_MAX: Final = 8_192
"""The most requests in flight on one replica. Further ones get ``overloaded``."""


def listen_on(
    network: Network, name: str, address: str, factory: IProtocolFactory
) -> IListeningPort:
    """Listen on a replica's address. These endpoints bind synchronously.

    :raises StartError: the address cannot be bound.
    """
    outcome: list[IListeningPort | Failure] = []
    network.server(address).listen(factory).addBoth(outcome.append)
    assert outcome, "an endpoint of this kind listens without waiting"
    if not isinstance(outcome[0], Failure):
        return outcome[0]
    reason = outcome[0].value
    cause = getattr(reason, "socketError", reason)
    raise StartError(
        f"{name} cannot listen on {address}: {cause}; stop the process that "
        "uses the port, or change the configuration"
    )


class Listener:
    """Accepts and tracks all connections to one replica's port.

    :ivar factory: the protocol factory to listen with.
    :ivar in_flight: the number of requests that the responder is still handling.
    :ivar draining: whether new requests from outside the cluster are rejected.
    """

    def __init__(
        self,
        responder: Responder,
        calls: CallTable,
        environment: Environment,
        logger: Logger,
        request_timeout: float,
        gate: FaultGate | None = None,
        minimum_version: Callable[[], int] = lambda: 0,
    ) -> None:
        """
        :param calls: describes the application's calls.
        :param request_timeout: a request with no result after this many seconds,
            plus a grace period, gets a ``timeout`` error.
        :param gate: the replica's fault gate. By default no faults are injected.
        :param minimum_version: returns the format version that clients must support.
        """
        self.gate = (
            gate if gate is not None else FaultGate("", environment.clock, logger)
        )
        self.gate.on_heal(self._on_healed)
        self.responder = responder
        self.calls = calls
        self.clock = environment.clock
        self.token_bytes = environment.token_bytes
        self.server_tls = environment.server_tls
        self._crowded = environment.is_low_on_descriptors
        self.logger = logger
        self.request_seconds_max = request_timeout + RESPONSE_BACKSTOP_SECONDS
        self.batcher = WriteBatcher()
        self.in_flight = 0
        self.draining = False
        self.older_clients = OlderClients(environment.clock, minimum_version)
        # Ordered by arrival, which is also the order in which they are closed.
        self._connections: dict[InboundConnection, str] = {}
        self._peers: dict[str, InboundConnection] = {}
        self._rejection_log = RejectionLog(logger, environment.clock)
        self._aborted = False
        self._per_address: dict[str, int] = {}
        self._partial_bytes: Counter[str] = Counter()
        self._drain_waiters: list[Deferred[None]] = []
        self._close_waiters: list[Deferred[None]] = []
        self._sweep_timer: IDelayedCall | None = None
        self.factory = _ListenerFactory(self)

    @property
    def connection_count(self) -> int:
        return len(self._connections)

    def admission_error(self, *, trusted: bool) -> ApiError | None:
        """Return the error with which to reject new requests now, or None."""
        if self.draining and not trusted:
            return ApiError("unavailable", "this replica is stopping; try another")
        if self.in_flight >= REQUESTS_PER_REPLICA_MAX:
            message = (
                f"this replica already has {REQUESTS_PER_REPLICA_MAX} requests in "
                "flight"
            )
            return ApiError("overloaded", message)
        return None

    def start_request(self, request: Request, caller: Caller) -> Deferred[object]:
        """Pass a request to the responder, and count it as in flight."""
        self.in_flight += 1
        return self.responder.call(request, caller)

    def accept(self, address: IAddress) -> InboundConnection | None:
        """Create the protocol for a new connection, or return None if there are too
        many.
        """
        if self._aborted:
            return None
        host = str(getattr(address, "host", "local socket"))
        count = self._per_address.get(host, 0)
        host_at_limit = count >= CONNECTIONS_PER_ADDRESS_MAX and not is_loopback(host)
        if host_at_limit or not self._make_room():
            self.log_rejection(host, "there are too many connections already")
            return None
        self._per_address[host] = count + 1
        connection = InboundConnection(self, host)
        self._connections[connection] = host
        if self._sweep_timer is None:
            self._sweep()
        return connection

    def _make_room(self) -> bool:
        """Abort the oldest untrusted connection if there is no room for a new one.

        Otherwise, untrusted clients could lock the group's members out.

        :return: whether there is room.
        """
        full = len(self._connections) >= CONNECTIONS_MAX
        if not full and not self._crowded():
            return True
        # A connection aborted in this reactor turn is still listed, so skip it.
        untrusted = [
            connection
            for connection in self._connections
            if not connection.trusted and not connection.ended
        ]
        if not full and len(untrusted) < UNAUTHENTICATED_WHEN_LOW_ON_DESCRIPTORS_MAX:
            return True
        if untrusted:
            # Evict the oldest. The newcomer may be a member that has not sent its hello
            # yet.
            untrusted[0].abort()
        return bool(untrusted)

    def on_connection_lost(self, connection: InboundConnection) -> None:
        """Forget a connection that has ended."""
        host = self._connections.pop(connection)
        self.older_clients.forget(connection)
        peer = connection.peer
        if peer is not None and self._peers.get(peer) is connection:
            del self._peers[peer]
        self._per_address[host] -= 1
        if not self._per_address[host]:
            del self._per_address[host], self._partial_bytes[host]
        if not self._connections:
            self._stop_sweeping()
            ended, self._close_waiters = self._close_waiters, []
            for waiting in ended:
                waiting.callback(None)

    def add_partial_bytes(self, host: str, delta: int) -> None:
        """Adjust a host's total of buffered incomplete lines, and enforce its limit."""
        self._partial_bytes[host] += delta
        if self._partial_bytes[host] > PARTIAL_LINE_BYTES_PER_ADDRESS_MAX:
            # Reject the connection with the most buffered bytes, not the one that sent
            # last. That one could be a group member that shares an attacker's address.
            longest = max(
                (
                    each
                    for each, its_host in self._connections.items()
                    if its_host == host
                ),
                key=lambda connection: connection.partial_line_bytes,
            )
            longest.reject(
                "this client address has sent too much data in incomplete lines"
            )

    def on_peer_authenticated(
        self, connection: InboundConnection, identity: Identity
    ) -> None:
        """Register a member's connection, and abort its previous one."""
        previous = self._peers.get(identity.replica)
        self._peers[identity.replica] = connection
        if previous is not None:
            previous.abort()
        self._rejection_log.forget(identity.replica)
        self.responder.on_inbound_peer(identity)

    def log_rejection(self, source: str, reason: str) -> None:
        """Log a rejected connection, unless it repeats the last one from ``source``."""
        self._rejection_log.log(source, reason)

    def finish_request(self) -> None:
        """Count a request as finished, whether or not its client still waits."""
        self.in_flight -= 1
        if self._drain_waiters and not self.in_flight:
            drained, self._drain_waiters = self._drain_waiters, []
            for waiting in drained:
                waiting.callback(None)

    def drain(self) -> Deferred[None]:
        """Reject new requests, and fire when those in flight have finished."""
        self.draining = True
        if not self.in_flight:
            return succeed(None)
        waiting: Deferred[None] = Deferred()
        self._drain_waiters.append(waiting)
        return waiting

    def close(self) -> Deferred[None]:
        """Close every connection after sending its buffered data.

        A connection that does not read its data is aborted after ``CLOSE_SECONDS_MAX``.
        """
        if not self._connections:
            return succeed(None)
        waiting: Deferred[None] = Deferred()
        self._close_waiters.append(waiting)
        for connection in list(self._connections):
            connection.close()
        return waiting

    def abort(self) -> None:
        """Abort every connection, as a crash would, and accept no more."""
        self._aborted = True
        self._stop_sweeping()
        for connection in list(self._connections):
            connection.abort()

    def _on_healed(self) -> None:
        """Notify every connection that the replica's injected isolation has ended."""
        for connection in list(self._connections):
            connection.on_healed()

    def _sweep(self) -> None:
        """Check all connections for timeouts, so that none needs its own timer."""
        self._sweep_timer = self.clock.callLater(LISTENER_SWEEP_SECONDS, self._sweep)
        now = self.clock.seconds()
        for connection in list(self._connections):
            connection.sweep(now)
        self.older_clients.disconnect_shut_out()

    def _stop_sweeping(self) -> None:
        if self._sweep_timer is not None:
            self._sweep_timer.cancel()
            self._sweep_timer = None


class _ListenerFactory(Factory):
    noisy = False

    def __init__(self, listener: Listener) -> None:
        self._listener = listener

    @override
    def logPrefix(self) -> str:
        """Return the name in Twisted's "starting on" log line."""
        return "replica port"

    @override
    def buildProtocol(self, addr: Any) -> InboundConnection | None:
        return self._listener.accept(addr)
