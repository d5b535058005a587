"""The seams of a replica: what its group's calls see of it, and what it asks of them.

A replica knows nothing of the shop; :class:`Calls` is the shop's side. The calls know
nothing of Raft: they see a :class:`~cartnet.replication.objects.store.Store`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from twisted.internet.defer import Deferred

    from cartnet.base.errors import Refused
    from cartnet.replication.raft.messages import PeerMessage
    from cartnet.replication.rpc.handshake import Identity
    from cartnet.replication.rpc.requests import Request


class Sink(Protocol):
    """Where a watcher's events go."""

    @property
    def writable(self) -> bool:
        """Whether the watcher keeps up; while it does not, events are to be merged."""

    def send(self, event: bytes) -> None:
        """Send one event, a JSON object already encoded (once for all watchers)."""

    def end(self, refused: Refused) -> None:
        """Say why the watch ends, and end it: its subscription is cancelled."""


class Subscription(Protocol):
    def wake(self) -> None:
        """The sink is writable again: send what has been merged meanwhile."""

    def cancel(self) -> None:
        """Nothing is sent after this."""


class Watching:
    """An answer that starts a watch: the listener answers ``{}``, then subscribes."""

    def __init__(self, subscribe: Callable[[Sink], Subscription]) -> None:
        self.subscribe = subscribe


class Caller(Protocol):
    """The connection that a request came by."""

    @property
    def trusted(self) -> bool:
        """Whether it proved that it knows the cluster's secret."""

    @property
    def address(self) -> str:
        """The host at its other end, such as ``127.0.0.1``; empty where that says
        nothing of who asks."""


class Calls(Protocol):
    """What one kind of group answers on its replica ports."""

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Do one request: fire with its ``ok`` (a Struct, a dict, Raw or Watching).

        ``request.session`` is filled in from the connection's last login where it was
        left out. Fails with :class:`~cartnet.base.errors.Refused`.
        """

    def led(self) -> None:
        """This replica leads from now on and may serve."""

    def deposed(self) -> None:
        """This replica leads no longer."""

    def applied(self, index: int) -> None:
        """The state machine has reached ``index``."""

    def stop(self) -> None:
        """The replica ends: release what was taken; nothing may be called after."""


class Responder(Protocol):
    """What a listener asks of its replica."""

    @property
    def secrets(self) -> tuple[bytes, ...]: ...

    def identity(self) -> Identity:
        """What this replica says of itself, now."""

    def unwelcome(self, identity: Identity) -> str | None:
        """Why whoever says to be ``identity`` must not come in, None if it may.

        :raises cartnet.replication.rpc.handshake.NotYet: it is to call again.
        """

    def peer_connected(self, identity: Identity) -> None:
        """A member has dialled this replica and proved itself."""

    def peer_message(self, sender: str, message: PeerMessage) -> None: ...

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Do one request; raises or fails with :class:`cartnet.base.errors.Refused`."""
