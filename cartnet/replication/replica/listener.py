"""A replica's port, which serves peers, other cluster processes and clients.

The listener never sends first. A connection that starts with a hello runs a handshake,
and any other first line is a client's request.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any

from twisted.internet.defer import Deferred, succeed
from twisted.internet.protocol import Factory
from twisted.python.failure import Failure
from typing_extensions import override

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    ANSWER_BACKSTOP_SECONDS,
    CONNECTIONS_MAX,
    CONNECTIONS_PER_ADDRESS_MAX,
    LISTENER_SWEEP_SECONDS,
    REQUESTS_PER_REPLICA_MAX,
    STRANGERS_WHEN_CROWDED,
    UNFINISHED_BYTES_PER_ADDRESS_MAX,
)
from cartnet.replication.cluster.address import is_loopback
from cartnet.replication.replica.fault_gate import Gate
from cartnet.replication.replica.inbound_connection import Conversation
from cartnet.replication.replica.refusals import Refusals
from cartnet.replication.rpc.direct_write import Outbox
from cartnet.replication.storage.owner import StartError

if TYPE_CHECKING:
    from twisted.internet.interfaces import (
        IAddress,
        IDelayedCall,
        IListeningPort,
        IProtocolFactory,
    )
    from twisted.logger import Logger

    from cartnet.base.environment import Network, Seams
    from cartnet.replication.replica.interfaces import Caller, Responder
    from cartnet.replication.rpc.handshake import Identity
    from cartnet.replication.rpc.requests import Request


def take_port(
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
        f"{name} cannot listen on {address}: {cause};"
        " stop what holds the port, or change the configuration"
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
        seams: Seams,
        logger: Logger,
        request_timeout: float,
        gate: Gate | None = None,
    ) -> None:
        """:param request_timeout: a request with no result after this many seconds,
            plus a grace period, gets a ``timeout`` error.
        :param gate: the replica's fault gate. By default no faults are injected.
        """
        self.gate = gate if gate is not None else Gate("", seams.clock, logger)
        self.gate.on_heal(self._mend)
        self.responder = responder
        self.clock = seams.clock
        self.token_bytes = seams.token_bytes
        self.edge = seams.edge
        self._crowded = seams.crowded
        self.logger = logger
        self.answer_seconds_max = request_timeout + ANSWER_BACKSTOP_SECONDS
        self.outbox = Outbox()
        self.in_flight = 0
        self.draining = False
        # Ordered by arrival, which is also the order in which they are closed.
        self._connections: dict[Conversation, str] = {}
        self._peers: dict[str, Conversation] = {}
        self._refusals = Refusals(logger, seams.clock)
        self._aborted = False
        self._per_address: dict[str, int] = {}
        self._unfinished: Counter[str] = Counter()
        self._drained: list[Deferred[None]] = []
        self._ended: list[Deferred[None]] = []
        self._sweeping: IDelayedCall | None = None
        self.factory = _Factory(self)

    @property
    def connections(self) -> int:
        return len(self._connections)

    def refusal(self, *, trusted: bool) -> Refused | None:
        """Return the error with which to reject new requests now, or None."""
        if self.draining and not trusted:
            return Refused("unavailable", "this replica is stopping; ask another")
        if self.in_flight >= REQUESTS_PER_REPLICA_MAX:
            many = f"{REQUESTS_PER_REPLICA_MAX} requests are in flight here already"
            return Refused("overloaded", many)
        return None

    def begin(self, request: Request, caller: Caller) -> Deferred[object]:
        """Pass a request to the responder, and count it as in flight."""
        self.in_flight += 1
        return self.responder.call(request, caller)

    def admit(self, address: IAddress) -> Conversation | None:
        """Create the protocol for a new connection, or return None if there are too
        many.
        """
        if self._aborted:
            return None
        host = str(getattr(address, "host", "local socket"))
        count = self._per_address.get(host, 0)
        crowded = count >= CONNECTIONS_PER_ADDRESS_MAX and not is_loopback(host)
        if crowded or not self._make_room():
            self.refused(host, "there are too many connections already")
            return None
        self._per_address[host] = count + 1
        conversation = Conversation(self, host)
        self._connections[conversation] = host
        if self._sweeping is None:
            self._sweep()
        return conversation

    def _make_room(self) -> bool:
        """Make room for a connection, so that untrusted clients cannot lock members
        out.

        :return: whether there is room.
        """
        full = len(self._connections) >= CONNECTIONS_MAX
        if not full and not self._crowded():
            return True
        # A connection aborted in this reactor turn is still listed, so skip it.
        strangers = [
            conversation
            for conversation in self._connections
            if not conversation.trusted and not conversation.ended
        ]
        if not full and len(strangers) < STRANGERS_WHEN_CROWDED:
            return True
        if strangers:
            # Evict the oldest. The newcomer may be a member that has not sent its hello
            # yet.
            strangers[0].abort()
        return bool(strangers)

    def left(self, conversation: Conversation) -> None:
        """Forget a connection that has ended."""
        host = self._connections.pop(conversation)
        peer = conversation.peer
        if peer is not None and self._peers.get(peer) is conversation:
            del self._peers[peer]
        self._per_address[host] -= 1
        if not self._per_address[host]:
            del self._per_address[host], self._unfinished[host]
        if not self._connections:
            self._stop_sweeping()
            ended, self._ended = self._ended, []
            for waiting in ended:
                waiting.callback(None)

    def unfinished(self, host: str, more: int) -> None:
        """Adjust a host's total of buffered incomplete lines, and enforce its limit."""
        self._unfinished[host] += more
        if self._unfinished[host] > UNFINISHED_BYTES_PER_ADDRESS_MAX:
            # Reject the largest, not the latest: a member may share an attacker's
            # address.
            longest = max(
                (each for each, at in self._connections.items() if at == host),
                key=lambda conversation: conversation.unfinished_bytes,
            )
            longest.turn_away("the unfinished lines of its address are too long")

    def peer_proven(self, conversation: Conversation, identity: Identity) -> None:
        """Register a member's connection, and abort its previous one."""
        former = self._peers.get(identity.replica)
        self._peers[identity.replica] = conversation
        if former is not None:
            former.abort()
        self._refusals.forget(identity.replica)
        self.responder.peer_connected(identity)

    def refused(self, who: str, reason: str) -> None:
        """Log a rejected connection, unless it repeats the last one from ``source``."""
        self._refusals.note(who, reason)

    def answered(self) -> None:
        """Count a request as finished, whether or not its client still waits."""
        self.in_flight -= 1
        if self._drained and not self.in_flight:
            drained, self._drained = self._drained, []
            for waiting in drained:
                waiting.callback(None)

    def drain(self) -> Deferred[None]:
        """Reject new requests, and fire when those in flight have finished."""
        self.draining = True
        if not self.in_flight:
            return succeed(None)
        waiting: Deferred[None] = Deferred()
        self._drained.append(waiting)
        return waiting

    def close(self) -> Deferred[None]:
        """Close every connection after sending its buffered data.

        A connection that does not read its data is aborted after ``CLOSE_SECONDS_MAX``.
        """
        if not self._connections:
            return succeed(None)
        waiting: Deferred[None] = Deferred()
        self._ended.append(waiting)
        for conversation in list(self._connections):
            conversation.close()
        return waiting

    def abort(self) -> None:
        """Abort every connection, as a crash would, and accept no more."""
        self._aborted = True
        self._stop_sweeping()
        for conversation in list(self._connections):
            conversation.abort()

    def _mend(self) -> None:
        """Notify every connection that the isolation has ended."""
        for conversation in list(self._connections):
            conversation.mend()

    def _sweep(self) -> None:
        """Check all connections for timeouts, instead of a timer for each."""
        self._sweeping = self.clock.callLater(LISTENER_SWEEP_SECONDS, self._sweep)
        now = self.clock.seconds()
        for conversation in list(self._connections):
            conversation.sweep(now)

    def _stop_sweeping(self) -> None:
        if self._sweeping is not None:
            self._sweeping.cancel()
            self._sweeping = None


class _Factory(Factory):
    noisy = False

    def __init__(self, listener: Listener) -> None:
        self._listener = listener

    @override
    def logPrefix(self) -> str:
        """Return the name in Twisted's "starting on" log line."""
        return "replica port"

    @override
    def buildProtocol(self, addr: Any) -> Conversation | None:
        return self._listener.admit(addr)
