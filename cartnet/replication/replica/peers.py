"""A replica's outbound connections, which carry its Raft messages to its peers."""

import errno
from collections.abc import Callable
from functools import partial
from typing import Final, Protocol

from twisted.internet import error
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.limits import CHALLENGE_BYTES, SEND_BUFFER_BYTES_MAX
from cartnet.replication.cluster.topology import Group, Member
from cartnet.replication.raft.messages import PeerMessage
from cartnet.replication.rpc.dialer import OutboundConnection, dial
from cartnet.replication.rpc.handshake import (
    Handshake,
    HandshakeError,
    Identity,
    PeerNotReady,
)
from cartnet.replication.rpc.raft_messages import encode_message

RECONNECT_SECONDS_MIN: Final = 0.02
RECONNECT_SECONDS_MAX: Final = 0.5
"""The longest delay in the exponential backoff before reconnecting to a peer."""


def _suggests_crash(failure: Failure) -> bool:
    """Return whether a failed dial suggests a crash, not a hang or a partition."""
    cause = failure.value
    # The port of a dying process accepts a connection, then resets it.
    if isinstance(cause, error.ConnectError) and cause.osError == errno.ECONNRESET:
        return True
    return isinstance(
        cause, error.ConnectionRefusedError | error.ConnectionClosed | HandshakeError
    )


class PeerEvents(Protocol):
    """The callbacks from the outbound connections to their replica."""

    @property
    def secrets(self) -> tuple[bytes, ...]: ...

    def identity(self) -> Identity:
        """Return the identity that this replica currently presents in handshakes."""

    def mismatch_reason(self, identity: Identity, name: str) -> str | None:
        """Return why the replica that answered cannot be ``name``, or None."""

    def on_peer_up(self, name: str, identity: Identity) -> None:
        """Handle an authenticated connection to ``name``."""

    def on_peer_lost(self, name: str) -> None:
        """Handle a lost connection to ``name``. Messages in flight may be lost."""

    def on_peer_crashed(self, name: str) -> None:
        """Handle a hint that the process of ``name`` has crashed.

        The hint is that the peer closed the connection, and no leader answers at its
        address.
        """


class Peers:
    """Keeps one connection to each peer, and reconnects whenever it is lost."""

    def __init__(
        self,
        events: PeerEvents,
        group: Group,
        name: str,
        environment: Environment,
        logger: Logger,
        on_unreachable: Callable[[str], None] = lambda _: None,
    ) -> None:
        """
        :param group: the initial members.
        :param on_unreachable: called with a peer's name when connecting to it fails.
        """
        self._events = events
        self._make_peer = partial(_Peer, events, environment, logger, on_unreachable)
        self._ended = False
        self._peers = {
            member.name: self._make_peer(member)
            for member in group.members
            if member.name != name
        }
        self._last_encoded: tuple[PeerMessage | None, bytes] = (None, b"")

    def start(self) -> None:
        for peer in list(self._peers.values()):
            peer.dial()

    def add(self, member: Member) -> None:
        """Add a peer, or reconnect to a known one whose address has changed."""
        known = self._peers.get(member.name)
        if not self._ended and (known is None or known.member != member):
            self.drop(member.name)
            peer = self._peers[member.name] = self._make_peer(member)
            peer.dial()

    def drop(self, name: str) -> None:
        """Abort the connection to a peer, and stop reconnecting."""
        peer = self._peers.pop(name, None)
        if peer is not None:
            peer.end(OutboundConnection.abort)
            self._events.on_peer_lost(name)

    def file_of(self, name: str) -> str | None:
        """Return the id of a peer's database file, or None if it is not connected."""
        peer = self._peers.get(name)
        return peer.connection.peer.file if peer and peer.connection else None

    def restart_all(self) -> None:
        """Reconnect to all peers, abandoning any handshakes in progress."""
        for name, peer in list(self._peers.items()):
            self.drop(name)
            self.add(peer.member)

    def send(self, name: str, message: PeerMessage) -> bool:
        """Send a message, and return whether it was written.

        The message is dropped if the peer is disconnected or its send buffer is full.
        """
        peer = self._peers.get(name)
        connection = None if peer is None else peer.connection
        if connection is None or connection.unsent_bytes > SEND_BUFFER_BYTES_MAX:
            return False
        if self._last_encoded[0] is not message:  # Encode a broadcast only once.
            self._last_encoded = (message, encode_message(message))
        connection.send(self._last_encoded[1])
        return True

    def reconnect(self, *names: str) -> None:
        """Reconnect to the named peers, or to all, to exchange current identities."""
        for name in names or list(self._peers):
            if name in self._peers:
                self._peers[name].reconnect()

    def connect_now(self, name: str) -> None:
        """Skip the reconnection delay, because the peer has just connected to us."""
        peer = self._peers.get(name)
        if peer is not None and peer.connection is None:
            peer.dial()

    def abort(self) -> None:
        self._ended = True
        for peer in self._peers.values():
            peer.end(OutboundConnection.abort)

    def close(self) -> None:
        """Close all connections after sending their buffered data."""
        self._ended = True
        for peer in self._peers.values():
            peer.end(OutboundConnection.close)


def _ignore_line(line: bytes) -> None:
    """Ignore a line. A peer replies on its own outbound connection."""


class _Peer:
    """The outbound connection to one peer, reconnecting with exponential backoff."""

    def __init__(
        self,
        events: PeerEvents,
        environment: Environment,
        logger: Logger,
        on_unreachable: Callable[[str], None],
        member: Member,
    ) -> None:
        self.connection: OutboundConnection | None = None
        self.member = member
        self._events = events
        self._environment = environment
        self._on_unreachable = on_unreachable
        self._logger = logger
        self._dialling: Deferred[OutboundConnection] | None = None
        self._handshake: Handshake | None = None
        self._retry_timer: IDelayedCall | None = None
        self._backoff_seconds = RECONNECT_SECONDS_MIN
        self._just_lost = False
        self._logged_rejection: str | None = None
        self._ended = False

    def dial(self) -> None:
        """Connect now, unless an attempt is in progress."""
        if self._ended or self._dialling is not None:
            return
        self._cancel_retry()
        events, name = self._events, self.member.name
        self._handshake = handshake = Handshake(
            "dialer",
            events.identity,
            self._environment.token_bytes(CHALLENGE_BYTES).hex(),
            events.secrets,
            lambda remote: events.mismatch_reason(remote, name),
        )
        self._dialling = dial(
            self._environment.network.client(self.member.address),
            handshake,
            self._environment.clock,
            _ignore_line,
            self._on_lost,
            eager=True,
        )
        self._dialling.addCallbacks(self._on_connected, self._on_dial_failed)

    def reconnect(self) -> None:
        """Close the current connection, if any, and open a new one."""
        connection, self.connection = self.connection, None
        if connection is not None:
            connection.close()
            self._events.on_peer_lost(self.member.name)
        self.dial()

    def end(self, close: Callable[[OutboundConnection], None]) -> None:
        """Stop reconnecting, and end the current connection with ``close``."""
        self._ended = True
        self._cancel_retry()
        if self._dialling is not None:
            self._dialling.cancel()
        connection, self.connection = self.connection, None
        if connection is not None:
            close(connection)

    def _on_connected(self, connection: OutboundConnection) -> None:
        self._dialling = None
        self._backoff_seconds = RECONNECT_SECONDS_MIN
        self._logged_rejection = None
        self.connection = connection
        just_lost, self._just_lost = self._just_lost, False
        self._logger.info("connected to {name}", name=self.member.name)
        if just_lost and not connection.peer.leads:
            self._events.on_peer_crashed(self.member.name)
        self._events.on_peer_up(self.member.name, connection.peer)

    def _on_lost(self) -> None:
        self.connection = None
        self._logger.info("lost the connection to {name}", name=self.member.name)
        self._events.on_peer_lost(self.member.name)
        # An immediate attempt distinguishes a crash from a broken connection.
        self._just_lost = True
        self.dial()

    def _on_dial_failed(self, failure: Failure) -> None:
        self._dialling = None
        if self._ended:
            return
        just_lost, self._just_lost = self._just_lost, False
        if failure.check(PeerNotReady):
            # The peer connects to us once it is ready, which cuts the delay short.
            self._log_once(self._logger.info, f"waiting: {failure.value}")
        elif failure.check(HandshakeError):
            self._backoff_seconds = RECONNECT_SECONDS_MAX
            peer = f"{self.member.name} at {self.member.address}"
            line = f"the handshake with {peer} failed: {failure.value}"
            self._log_once(self._logger.warn, line)
        identity = self._handshake.peer if self._handshake is not None else None
        leads = identity is not None and identity.leads
        if just_lost and not leads and _suggests_crash(failure):
            self._events.on_peer_crashed(self.member.name)
        self._schedule_retry()
        self._on_unreachable(self.member.name)

    def _log_once(self, log: Callable[..., None], line: str) -> None:
        if line != self._logged_rejection:
            self._logged_rejection = line
            log("{line}", line=line)

    def _schedule_retry(self) -> None:
        seconds = self._backoff_seconds * self._environment.random.uniform(0.5, 1)
        self._backoff_seconds = min(self._backoff_seconds * 2, RECONNECT_SECONDS_MAX)
        self._retry_timer = self._environment.clock.callLater(seconds, self._retry)

    def _retry(self) -> None:
        self._retry_timer = None
        self.dial()

    def _cancel_retry(self) -> None:
        if self._retry_timer is not None:
            self._retry_timer.cancel()
            self._retry_timer = None
