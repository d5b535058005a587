"""A replica's outbound connections, which carry its Raft messages to its peers."""

from __future__ import annotations

import errno
from functools import partial
from typing import TYPE_CHECKING, Protocol

from twisted.internet import error
from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.base.limits import (
    CHALLENGE_BYTES,
    RECONNECT_SECONDS_MAX,
    RECONNECT_SECONDS_MIN,
    SEND_BUFFER_BYTES_MAX,
)
from cartnet.replication.rpc.dialer import Connection, dial
from cartnet.replication.rpc.handshake import Handshake, HelloRefused, NotYet
from cartnet.replication.rpc.raft_messages import encode_message

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.interfaces import IDelayedCall
    from twisted.logger import Logger

    from cartnet.base.environment import Seams
    from cartnet.replication.cluster.topology import Group, Member
    from cartnet.replication.raft.messages import PeerMessage
    from cartnet.replication.rpc.handshake import Identity


def _is_absent(failure: Failure) -> bool:
    """Return whether a failed dial suggests a crash, not a hang or a partition."""
    why = failure.value
    # The port of a dying process accepts a connection, then resets it.
    if isinstance(why, error.ConnectError) and why.osError == errno.ECONNRESET:
        return True
    return isinstance(
        why, error.ConnectionRefusedError | error.ConnectionClosed | HelloRefused
    )


class PeerEvents(Protocol):
    """The callbacks from the outbound connections to their replica."""

    @property
    def secrets(self) -> tuple[bytes, ...]: ...

    def identity(self) -> Identity:
        """Return the identity that this replica currently presents in handshakes."""

    def mismatch(self, identity: Identity, name: str) -> str | None:
        """Return why the replica that answered cannot be ``name``, or None."""

    def peer_up(self, name: str, identity: Identity) -> None:
        """Handle an authenticated connection to ``name``."""

    def peer_lost(self, name: str) -> None:
        """Handle a lost connection to ``name``. Messages in flight may be lost."""

    def peer_absent(self, name: str) -> None:
        """Handle a hint that the process of ``name`` has crashed.

        It closed the connection, and no leader answers at its address.
        """


class Peers:
    """Keeps one connection to each peer, and reconnects whenever it is lost."""

    def __init__(
        self,
        events: PeerEvents,
        group: Group,
        name: str,
        seams: Seams,
        logger: Logger,
        unreached: Callable[[str], None] = lambda _: None,
    ) -> None:
        """:param group: the initial members.
        :param on_unreachable: called with a peer's name when connecting to it fails.
        """
        self._events = events
        self._make = partial(_Peer, events, seams, logger, unreached)
        self._ended = False
        self._peers = {
            member.name: self._make(member)
            for member in group.members
            if member.name != name
        }
        self._last: tuple[PeerMessage | None, bytes] = (None, b"")

    def start(self) -> None:
        """Start connecting to all peers."""
        for peer in list(self._peers.values()):
            peer.dial()

    def add(self, member: Member) -> None:
        """Add a peer, or reconnect to a known one whose address has changed."""
        known = self._peers.get(member.name)
        if not self._ended and (known is None or known.member != member):
            self.drop(member.name)
            peer = self._peers[member.name] = self._make(member)
            peer.dial()

    def drop(self, name: str) -> None:
        """Abort the connection to a peer, and stop reconnecting."""
        peer = self._peers.pop(name, None)
        if peer is not None:
            peer.end(Connection.abort)
            self._events.peer_lost(name)

    def file_of(self, name: str) -> str | None:
        """Return a connected peer's file id, or None if it is not connected."""
        peer = self._peers.get(name)
        return peer.connection.peer.file if peer and peer.connection else None

    def begin_anew(self) -> None:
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
        if self._last[0] is not message:  # Encode a broadcast only once.
            self._last = (message, encode_message(message))
        connection.send(self._last[1])
        return True

    def dial_anew(self, *names: str) -> None:
        """Reconnect to the named peers, or to all, to exchange current identities."""
        for name in names or list(self._peers):
            if name in self._peers:
                self._peers[name].dial_anew()

    def peer_called(self, name: str) -> None:
        """Skip the reconnection delay, because the peer has just connected to us."""
        peer = self._peers.get(name)
        if peer is not None and peer.connection is None:
            peer.dial()

    def abort(self) -> None:
        """Abort all connections."""
        self._ended = True
        for peer in self._peers.values():
            peer.end(Connection.abort)

    def close(self) -> None:
        """Close all connections after sending their buffered data."""
        self._ended = True
        for peer in self._peers.values():
            peer.end(Connection.close)


def _nothing_to_hear(line: bytes) -> None:
    """Ignore a line. A peer replies on its own outbound connection."""


class _Peer:
    """The outbound connection to one peer, reconnecting with exponential backoff."""

    def __init__(
        self,
        events: PeerEvents,
        seams: Seams,
        logger: Logger,
        unreached: Callable[[str], None],
        member: Member,
    ) -> None:
        self.connection: Connection | None = None
        self.member = member
        self._events = events
        self._seams = seams
        self._unreached = unreached
        self._logger = logger
        self._dialling: Deferred[Connection] | None = None
        self._handshake: Handshake | None = None
        self._again: IDelayedCall | None = None
        self._seconds = RECONNECT_SECONDS_MIN
        self._just_lost = False
        self._refusal: str | None = None
        self._ended = False

    def dial(self) -> None:
        """Connect now, unless an attempt is in progress."""
        if self._ended or self._dialling is not None:
            return
        self._stop_waiting()
        events, name = self._events, self.member.name
        self._handshake = handshake = Handshake(
            "dialer",
            events.identity,
            self._seams.token_bytes(CHALLENGE_BYTES).hex(),
            events.secrets,
            lambda theirs: events.mismatch(theirs, name),
        )
        self._dialling = dial(
            self._seams.network.client(self.member.address),
            handshake,
            self._seams.clock,
            _nothing_to_hear,
            self._lost,
            eager=True,
        )
        self._dialling.addCallbacks(self._proven, self._failed)

    def dial_anew(self) -> None:
        """Close the current connection, if any, and open a new one."""
        connection, self.connection = self.connection, None
        if connection is not None:
            connection.close()
            self._events.peer_lost(self.member.name)
        self.dial()

    def end(self, close: Callable[[Connection], None]) -> None:
        """Stop reconnecting, and end the current connection with ``close``."""
        self._ended = True
        self._stop_waiting()
        if self._dialling is not None:
            self._dialling.cancel()
        connection, self.connection = self.connection, None
        if connection is not None:
            close(connection)

    def _proven(self, connection: Connection) -> None:
        self._dialling = None
        self._seconds = RECONNECT_SECONDS_MIN
        self._refusal = None
        self.connection = connection
        just_lost, self._just_lost = self._just_lost, False
        self._logger.info("connected to {name}", name=self.member.name)
        if just_lost and not connection.peer.leads:
            self._events.peer_absent(self.member.name)
        self._events.peer_up(self.member.name, connection.peer)

    def _lost(self) -> None:
        self.connection = None
        self._logger.info("lost the connection to {name}", name=self.member.name)
        self._events.peer_lost(self.member.name)
        # An immediate attempt distinguishes a crash from a broken connection.
        self._just_lost = True
        self.dial()

    def _failed(self, failure: Failure) -> None:
        self._dialling = None
        if self._ended:
            return
        just_lost, self._just_lost = self._just_lost, False
        if failure.check(NotYet):
            # The peer connects to us once it is ready, which cuts the delay short.
            self._note_refusal(str(failure.value), self._logger.info)
        elif failure.check(HelloRefused):
            self._seconds = RECONNECT_SECONDS_MAX
            self._note_refusal(str(failure.value), self._logger.warn)
        met = self._handshake.peer if self._handshake is not None else None
        leads = met is not None and met.leads
        if just_lost and not leads and _is_absent(failure):
            self._events.peer_absent(self.member.name)
        self._wait()
        self._unreached(self.member.name)

    def _note_refusal(self, reason: str, tell: Callable[..., None]) -> None:
        if reason != self._refusal:
            self._refusal = reason
            tell(
                "{name} at {address} is not met: {reason}",
                name=self.member.name,
                address=self.member.address,
                reason=reason,
            )

    def _wait(self) -> None:
        seconds = self._seconds * self._seams.random.uniform(0.5, 1)
        self._seconds = min(self._seconds * 2, RECONNECT_SECONDS_MAX)
        self._again = self._seams.clock.callLater(seconds, self._waited)

    def _waited(self) -> None:
        self._again = None
        self.dial()

    def _stop_waiting(self) -> None:
        if self._again is not None:
            self._again.cancel()
            self._again = None
