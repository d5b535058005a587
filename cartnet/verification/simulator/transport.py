"""A simulated TCP transport for Twisted protocols."""

# ruff: noqa: N802 - the names are those of Twisted's interfaces.

from collections import deque
from collections.abc import Callable, Iterable
from typing import Final

from twisted.internet.address import IPv4Address
from twisted.internet.error import ConnectionAborted, ConnectionDone, ConnectionLost
from twisted.internet.interfaces import (
    IConsumer,
    IProducer,
    IProtocol,
    IPushProducer,
    ITCPTransport,
)
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.verification.simulator.network import LinkLayer

SOCKET_BUFFER_BYTES: Final = 64 * 1024
"""The bytes that fit in a connection's kernel buffers. The sender buffers the rest."""

PRODUCER_BUFFER_BYTES: Final = 64 * 1024
"""As in Twisted, a producer is paused once the sender has buffered more than this."""


@implementer(ITCPTransport, IConsumer, IPushProducer)
class SimulatedTransport:
    """One side of a connection. Writes arrive in order, after the link's delay.

    :param open_transports: the set of established transports. This one adds and removes
        itself.
    :ivar local: this side's host; ``remote`` is the other side's host.
    :ivar is_client: whether this side opened the connection.
    :ivar unread: the number of bytes written here and not yet delivered to the other
        side.
    :ivar tamper: if set, transforms the next write before it is sent.
    """

    def __init__(
        self,
        network: LinkLayer,
        open_transports: dict[SimulatedTransport, None],
        local: str,
        remote: str,
        host: IPv4Address,
        peer: IPv4Address,
    ) -> None:
        self.local, self.remote = local, remote
        self.is_client = False
        self.unread = 0
        self.disconnecting = self.disconnected = False
        self.other: SimulatedTransport
        self.tamper: Callable[[SimulatedTransport, bytes], bytes] | None = None
        self._network = network
        self._open_transports = open_transports
        self._host, self._peer = host, peer
        self._protocol: IProtocol | None = None
        # Data in flight to this side, in order. Each arrival releases the next item,
        # whichever write it was scheduled for, so random delays never reorder the
        # stream.
        self._incoming: deque[bytes | type[Exception]] = deque()
        self._arrived = 0
        self._paused = False
        self._producer: IPushProducer | None = None
        self._producer_paused = False
        # The number of bytes that the peer has consumed, and the network's heal count
        # when this side last wrote to a cut link.
        self._consumed_bytes, self._heal_count_at_cut_write = 0, -1
        self._unacknowledged: tuple[str, int] | None = None

    def establish(self, protocol: IProtocol) -> None:
        """Connect ``protocol``, then deliver any data that has already arrived."""
        self._open_transports[self] = None
        self._protocol = protocol
        protocol.makeConnection(self)
        self.deliver()

    # --- Writing -------------------------------------------------------------------

    def write(self, data: bytes) -> None:
        assert isinstance(data, bytes)
        network = self._network
        for hook in tuple(network.before_write.get(self.local, ())):
            if not self.disconnected:
                hook(data)
        if self.disconnected or not data:
            return
        network.writes += 1
        if network.should_drop(self.local, self.remote, data):
            network.writes_lost += 1
            return
        if self.tamper is not None:
            tamper, self.tamper = self.tamper, None
            data = tamper(self, data)
        link = network.link(self.local, self.remote)
        if len(data) > 1 and link.random.random() < link.split:
            middle = link.random.randrange(1, len(data))
            self._send(data[:middle])
            data = data[middle:]
        self._send(data)
        waiting = self.unread - SOCKET_BUFFER_BYTES
        if waiting > PRODUCER_BUFFER_BYTES and not self._producer_paused:
            self._pause_producer()

    def writeSequence(self, data: Iterable[bytes]) -> None:
        self.write(b"".join(data))

    def registerProducer(self, producer: IProducer, streaming: bool) -> None:
        assert streaming, "pull producers are not simulated"
        assert self._producer is None
        assert IPushProducer.providedBy(producer)
        if self.disconnected:
            producer.stopProducing()
            return
        self._producer = producer
        self._producer_paused = False

    def unregisterProducer(self) -> None:
        self._producer = None
        self._producer_paused = False

    # --- Reading -------------------------------------------------------------------

    def pauseProducing(self) -> None:
        self._paused = True

    def resumeProducing(self) -> None:
        self._paused = False
        self._network.clock.callLater(0, self.deliver)

    def stopProducing(self) -> None:
        self.loseConnection()

    # --- Closing -------------------------------------------------------------------

    def loseConnection(self) -> None:
        if not self.disconnecting:
            self.disconnecting = True
            self._network.clock.callLater(0, self._close)

    def abortConnection(self) -> None:
        self.disconnecting = True
        self._paused = True
        self._network.clock.callLater(0, self._abort)

    def reset(self) -> None:
        """Break the connection on both sides, as a router sending RST would."""
        for end in (self, self.other):
            self._network.clock.callLater(0, end._lose, ConnectionLost)

    def close_one_side(self) -> None:
        """Close this side only. The peer finds out after the data in flight arrives."""
        if not self.disconnected:
            self._send_close(ConnectionLost)
            self._lose(ConnectionLost)

    def close_silently(self) -> None:
        """Reset the connection without notifying the local protocol, whose process
        died.
        """
        if not self.disconnected:
            self._end()
            self._send_close(ConnectionLost)

    # --- Properties ----------------------------------------------------------------

    @property
    def is_established(self) -> bool:
        """Whether a protocol is connected to this transport and it is still open."""
        return self._protocol is not None and not self.disconnected

    def getPeer(self) -> IPv4Address:
        return self._peer

    def getHost(self) -> IPv4Address:
        return self._host

    def setTcpNoDelay(self, enabled: bool) -> None:
        """Do nothing: simulated writes are never coalesced."""

    def getTcpNoDelay(self) -> bool:
        return True

    def setTcpKeepAlive(self, enabled: bool) -> None:
        """Do nothing: in the simulation, only a write detects a dead peer."""

    def getTcpKeepAlive(self) -> bool:
        return False

    def loseWriteConnection(self) -> None:
        self.loseConnection()

    # --- Internals -----------------------------------------------------------------

    def _send(self, item: bytes | type[Exception]) -> None:
        if isinstance(item, bytes):
            self.unread += len(item)
            if self.is_client and self._network.is_holding(self.local, self.remote):
                self._heal_count_at_cut_write = self._network.heal_count
            self._wait_for_acknowledgement()
        self.other._incoming.append(item)
        self._network.carry(self.local, self.remote, self.other._arrive)

    def _wait_for_acknowledgement(self) -> None:
        seconds = self._network.user_timeout
        if seconds is None or not self.is_client or self._unacknowledged is not None:
            return
        self._unacknowledged = self._acknowledgement_state()
        if self._unacknowledged is not None:
            self._network.clock.callLater(seconds, self._on_user_timeout)

    def _on_user_timeout(self) -> None:
        before, self._unacknowledged = self._unacknowledged, None
        if self._acknowledgement_state() == before:
            # The peer finds out when it next writes. Data held up by a cut link still
            # arrives once the link heals, which is harsher than real TCP.
            self._lose(ConnectionLost)
        elif not self.disconnected:
            self._wait_for_acknowledgement()

    def _acknowledgement_state(self) -> tuple[str, int] | None:
        """Return a value that changes whenever a blocked connection makes progress.

        Return None unless writes are blocked by a cut link or a full buffer.
        """
        heal_count = self._network.heal_count
        if self._heal_count_at_cut_write == heal_count:
            return "cut", heal_count
        if self.unread > SOCKET_BUFFER_BYTES:
            return "full", self._consumed_bytes
        return None

    def _send_close(self, reason: type[Exception]) -> None:
        """Notify the peer of the close, unless the link drops the packet."""
        if not self.other.disconnected and not self._network.should_drop(
            self.local, self.remote
        ):
            self._send(reason)

    def _arrive(self) -> None:
        self._arrived += 1
        self.deliver()

    def deliver(self) -> None:
        """Pass the data that has arrived to the protocol, if it is reading."""
        while self._arrived and (self.disconnected or self._is_reading):
            self._arrived -= 1
            item = self._incoming.popleft()
            if isinstance(item, bytes):
                self._deliver_bytes(item)
            elif not self.disconnected:
                self._lose(item)

    @property
    def _is_reading(self) -> bool:
        return (
            self._protocol is not None
            and not self._paused
            and not self._network.is_paused(self.local)
        )

    def _deliver_bytes(self, data: bytes) -> None:
        self.other._consumed(len(data))
        if self.disconnected:
            # The kernel resets a connection whose process is gone.
            self._send_close(ConnectionLost)
            return
        self._network.trace(self.remote, self.local, data)
        assert self._protocol is not None
        self._network.processes[self.local].enter(self._protocol.dataReceived, data)

    def _consumed(self, count: int) -> None:
        self.unread -= count
        self._consumed_bytes += count
        waits = self._producer_paused or self.disconnecting
        if waits and not self.disconnected and self.unread <= SOCKET_BUFFER_BYTES:
            self._network.carry(self.remote, self.local, self._drained)

    def _drained(self) -> None:
        if self.disconnected or self.unread > SOCKET_BUFFER_BYTES:
            return
        if self._producer_paused and self._producer is not None:
            self._producer_paused = False
            self._producer.resumeProducing()
        elif self.disconnecting:
            self._close()

    def _pause_producer(self) -> None:
        if self._producer is not None:
            self._producer_paused = True
            self._producer.pauseProducing()

    def _close(self) -> None:
        if self.disconnected or self.unread > SOCKET_BUFFER_BYTES:
            return  # _drained() closes it once the peer has consumed the rest.
        self._send_close(ConnectionDone)
        self._lose(ConnectionDone)

    def _abort(self) -> None:
        if not self.disconnected:
            self._send_close(ConnectionLost)
            self._lose(ConnectionAborted)

    def _lose(self, reason: type[Exception]) -> None:
        if self.disconnected:
            return
        if self._network.is_paused(self.local):
            self._network.processes[self.local].enter(self._lose, reason)
            return
        producer = self._producer
        self._end()
        if producer is not None:
            producer.stopProducing()
        if self._protocol is not None:
            self._protocol.connectionLost(Failure(reason()))

    def _end(self) -> None:
        self.disconnected = self.disconnecting = True
        self._producer = None
        self._open_transports.pop(self, None)
        self.deliver()
