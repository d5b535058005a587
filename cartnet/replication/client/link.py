"""An authenticated connection to one replica, opened on demand and shared by calls."""

from collections.abc import Callable
from typing import Final, Protocol

import msgspec
from twisted.internet import defer, error
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.limits import CALLS_PER_LINK_MAX, HELLO_SECONDS_MAX
from cartnet.replication.client.member_dialer import Dial
from cartnet.replication.cluster.topology import Member
from cartnet.replication.rpc.dialer import OutboundConnection
from cartnet.replication.rpc.handshake import HandshakeError, PeerNotReady
from cartnet.replication.rpc.replies import BadReply, Reply, decode_reply

NO_ANSWER: Final = "no answer"
NOT_RUNNING: Final = "not running"
OWN_EXPIRED: Final = "this process's certificate or its issuer has expired"
THEIRS_EXPIRED: Final = "the replica's certificate or its issuer has expired"


class LinkLostError(Exception):
    """The connection ended, so the outcome of the request is unknown."""


class UnansweredError(Exception):
    """No reply arrived in time, so the outcome of the request is unknown."""


class UnreachableError(ApiError):
    """No connection to a member could be made.

    :ivar reason: the cause, in words that name neither the member nor its address.
    """

    reason = NO_ANSWER


class RejectedError(UnreachableError):
    """A member is unavailable because the handshake failed, as with a wrong secret."""


def _describe_rejection(cause: HandshakeError) -> str:
    if "alert certificate expired" in str(cause):
        return OWN_EXPIRED
    if str(cause).endswith("has expired"):
        return THEIRS_EXPIRED
    return f"the handshake failed: {cause}"


class Attempt(msgspec.Struct):
    """One request that was sent and awaits its reply.

    :ivar sent_at: a time on the real clock.
    :ivar deadline: a time on ``Environment.clock``, which leaves out stalls.
    :ivar resend: whether it may be sent again to another member.
    :ivar stale: whether that member need not be the leader.
    :ivar is_pinned: whether it is meant for this member, whoever leads.
    """

    result: Deferred[Reply]
    sent_at: float
    deadline: float
    resend: bool
    stale: bool
    is_pinned: bool


class LinkOwner(Protocol):
    """The callbacks through which a link reports changes of its state."""

    def on_link_up(self, link: Link, leads: bool) -> None:
        """Handle a completed handshake. ``leads`` is true if the peer is the leader."""

    def on_link_lost(self, link: Link) -> None:
        """Handle a connection that ended or could not be made."""

    def schedule_sweep(self) -> None:
        """Make sure that the timer which enforces deadlines is running."""


class Link:
    """A client's connection to one replica, which can be reopened after it is lost.

    :ivar attempts: the requests that await a reply, by request id.
    :ivar feeds: the callbacks of subscriptions and heartbeat probes, by request id.
    :ivar last_received_at: when the replica last sent a line.
    :ivar probed_at: when the wait for the outstanding heartbeat probe began, or None.
        Each reply to a call starts it again.
    :ivar is_excused: whether that probe has been given more time, after a stall.
    :ivar silent_since: when that probe became overdue, or None.
    :ivar silence_listeners: called when the member falls silent, by request id.
    :ivar connect_error: why the latest attempt to connect failed, or None.
    """

    def __init__(
        self, member: Member, dial: Dial, clock: IReactorTime, owner: LinkOwner
    ) -> None:
        self.member = member
        self.attempts: dict[int, Attempt] = {}
        self.feeds: dict[int, Callable[[Reply | None], None]] = {}
        self.last_received_at = 0.0
        self.probed_at: float | None = None
        self.is_excused = False
        self.silent_since: float | None = None
        self.silence_listeners: dict[int, Callable[[], None]] = {}
        self.connect_error: BaseException | None = None
        self._dial = dial
        self._clock = clock
        self._owner = owner
        self._dialing: Deferred[OutboundConnection] | None = None
        self._connection: OutboundConnection | None = None
        self._stopped = False

    @property
    def name(self) -> str:
        return self.member.name

    @property
    def connected(self) -> bool:
        return self._connection is not None

    @property
    def is_responsive(self) -> bool:
        """Whether the member is connected, and has no overdue probe."""
        return self._connection is not None and self.silent_since is None

    @property
    def has_timed_out(self) -> bool:
        """Whether the latest attempt to connect was neither accepted nor refused."""
        return isinstance(self.connect_error, error.TimeoutError | defer.TimeoutError)

    @property
    def peer_version(self) -> int:
        """The newest format version that the member supports."""
        assert self._connection is not None
        return self._connection.peer.speaks

    @property
    def is_full(self) -> bool:
        return len(self.attempts) >= CALLS_PER_LINK_MAX

    def connect(self) -> None:
        """Connect if necessary, and report the result to the owner."""
        if self._stopped or self._connection or self._dialing is not None:
            return
        self.connect_error = None
        self._dialing = dialing = self._dial(
            self.member, self._on_line, self._on_closed
        )
        # A slow handshake gets time to finish. Starting it again would add to the load
        # that made it slow, until no handshake finished at all.
        dialing.addTimeout(HELLO_SECONDS_MAX, self._clock)
        dialing.addCallbacks(self._on_connected, self._on_connect_failed)

    def _on_connected(self, connection: OutboundConnection) -> None:
        self._dialing = None
        if self._stopped:
            connection.abort()
            return
        self._connection = connection
        self.last_received_at = self._clock.seconds()
        self._owner.on_link_up(self, connection.peer.leads)

    def _on_connect_failed(self, failure: Failure) -> None:
        self._dialing = None
        self.connect_error = failure.value
        self._owner.on_link_lost(self)

    def unreachable_error(self) -> UnreachableError:
        """Return the error for a call that got no connection, with the reason."""
        cause, kind = self.connect_error, UnreachableError
        if isinstance(cause, PeerNotReady):
            reason = str(cause)
        elif isinstance(cause, HandshakeError):
            reason, kind = _describe_rejection(cause), RejectedError
        elif isinstance(cause, error.ConnectionRefusedError):
            reason = NOT_RUNNING
        elif isinstance(cause, error.DNSLookupError):
            reason = "the host name cannot be resolved"
        elif isinstance(cause, error.ConnectionClosed):
            reason = "the connection was closed in the handshake"
        else:
            reason = NO_ANSWER
        message = f"{self.name} cannot be reached at {self.member.address}: {reason}"
        unreachable = kind("unavailable", message)
        unreachable.reason = reason
        return unreachable

    def end_probe(self) -> None:
        """Forget the outstanding probe, and with it the member's silence."""
        self.probed_at = self.silent_since = None
        self.is_excused = False

    def send(
        self,
        request_id: int,
        line: bytes,
        deadline: float,
        *,
        resend: bool = False,
        stale: bool = False,
        is_pinned: bool = False,
    ) -> Deferred[Reply]:
        """Send a request, and return a Deferred that fires with its reply.

        The Deferred fails with :class:`LinkLostError` or :class:`UnansweredError`.
        """
        assert self._connection is not None
        assert request_id not in self.attempts
        result: Deferred[Reply] = Deferred()
        self.attempts[request_id] = Attempt(
            result, self._clock.seconds(), deadline, resend, stale, is_pinned
        )
        self._connection.send(line)
        self._owner.schedule_sweep()
        return result

    def send_line(self, line: bytes) -> None:
        """Send a line without awaiting a reply. Do nothing if disconnected."""
        if self._connection is not None:
            self._connection.send(line)

    def _on_line(self, line: bytes) -> None:
        self.last_received_at = self._clock.seconds()
        try:
            reply = decode_reply(line)
        except BadReply:
            # The line matches no request, so every outcome in flight is now unknown.
            self.drop()
            return
        request_id = reply.id
        if request_id is None:
            # The member could not parse one of our requests, which will never get a
            # reply.
            self.drop()
            return
        if not isinstance(request_id, int):
            return
        feed = self.feeds.get(request_id)
        if feed is not None:
            feed(reply)
            return
        attempt = self.attempts.pop(request_id, None)
        if attempt is None:
            return
        if self.probed_at is not None:
            # The probe is queued behind other requests. A feed's events do not count,
            # because they do not show that the member reads its requests.
            self.probed_at, self.silent_since = self.last_received_at, None
        attempt.result.callback(reply)

    def abandon(self, request_id: int, cause: Exception) -> None:
        """Fail a request with ``cause`` unless it has ended. Ignore any late reply."""
        if (attempt := self.attempts.pop(request_id, None)) is not None:
            attempt.result.errback(cause)

    def drop(self) -> None:
        """Abort the connection, because the member hangs or is no longer needed."""
        if self._connection is not None:
            connection, self._connection = self._connection, None
            connection.abort()
            self._fail_pending()

    def stop(self) -> None:
        """Drop the connection and never reconnect."""
        self._stopped = True
        if self._dialing is not None:
            self._dialing.cancel()
        self.drop()

    def _on_closed(self) -> None:
        if self._connection is not None:
            self._connection = None
            self._fail_pending()

    def _fail_pending(self) -> None:
        self.end_probe()
        self.silence_listeners.clear()
        attempts, self.attempts = self.attempts, {}
        feeds, self.feeds = self.feeds, {}
        # Notify the owner first, so that an immediate retry does not pick this link.
        self._owner.on_link_lost(self)
        for attempt in attempts.values():
            attempt.result.errback(LinkLostError(self.name))
        for feed in feeds.values():
            feed(None)
