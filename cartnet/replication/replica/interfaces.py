"""The interfaces between a replica and the application that it serves.

A replica knows nothing of the shop, which implements :class:`RequestHandler`. The
handler knows nothing of Raft, and sees only a
:class:`~cartnet.replication.objects.store.Store`.
"""

from collections.abc import Callable
from typing import Protocol

from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.replication.raft.messages import PeerMessage
from cartnet.replication.rpc.handshake import Identity
from cartnet.replication.rpc.requests import Request


class Sink(Protocol):
    """The destination of one subscriber's events."""

    @property
    def writable(self) -> bool:
        """Whether the subscriber is keeping up.

        While it is not, the sender should merge events instead of sending each one.
        """

    def send(self, event: bytes) -> None:
        """Send one event: a JSON object, encoded once for all subscribers."""

    def end(self, error: ApiError) -> None:
        """End the subscription, and send ``error`` to the subscriber."""


class Subscription(Protocol):
    def wake(self) -> None:
        """Send the events that were merged while the sink was not writable."""

    def cancel(self) -> None:
        """Stop sending events."""


class WatchResult:
    """A result that starts a subscription, after an empty reply has been sent."""

    def __init__(self, subscribe: Callable[[Sink], Subscription]) -> None:
        self.subscribe = subscribe


class Caller(Protocol):
    """The connection on which a request arrived."""

    @property
    def trusted(self) -> bool:
        """Whether the caller has proved that it knows the cluster's secret."""

    @property
    def address(self) -> str:
        """The remote host, such as ``127.0.0.1``; empty if it does not identify the
        caller.
        """


class RequestHandler(Protocol):
    """Handles the application's requests for one kind of group."""

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle a request, and fire with a Struct, a dict, Raw or
        :class:`WatchResult`.

        A missing ``request.session`` has been filled in from the connection's last
        login. The Deferred fails with :class:`~cartnet.base.errors.ApiError`.
        """

    def on_elected(self) -> None:
        """Handle this replica becoming a leader that may serve requests."""

    def on_step_down(self) -> None:
        """Handle this replica losing its leadership."""

    def on_applied(self, index: int) -> None:
        """Handle the state machine having applied all entries up to ``index``."""

    def stop(self) -> None:
        """Release all resources, because the replica is stopping. No calls follow."""


class Responder(Protocol):
    """The replica, as seen by its listener."""

    @property
    def secrets(self) -> tuple[bytes, ...]: ...

    def identity(self) -> Identity:
        """Return the identity that this replica currently presents in handshakes."""

    def rejection_reason(self, identity: Identity) -> str | None:
        """Return the reason to reject a connection that claims ``identity``, or None.

        :raises cartnet.replication.rpc.handshake.PeerNotReady: the remote side should
            retry.
        """

    def on_inbound_peer(self, identity: Identity) -> None:
        """Handle an authenticated inbound connection from a member."""

    def on_peer_message(self, sender: str, message: PeerMessage) -> None: ...

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle a request. Errors are :class:`cartnet.base.errors.ApiError`."""
