"""Tracks the clients that run an older release, and refuses those that are shut out."""

from collections.abc import Callable
from typing import Final

from twisted.internet.interfaces import IReactorTime

from cartnet import __version__
from cartnet.base import versions
from cartnet.replication.objects.store import ClientProcess
from cartnet.replication.rpc.handshake import Identity, unsupported_release_reason
lazy from cartnet.replication.replica.inbound_connection import InboundConnection

REFUSAL_REMEMBERED_SECONDS: Final = 15.0
"""A refused process is reported for this long after its last attempt. A process that is
still running tries again much sooner.
"""


def is_backup(client: Identity) -> bool:
    """Return whether a client is the command ``cartnet backup``."""
    return client.replica == "backup"


class OlderClients:
    """The older processes that use one port, or have tried to.

    Only processes that have proved the cluster's secret count, so that a stranger can
    neither delay an upgrade nor raise an alert.

    :param minimum_version: returns the format version that every client must support.
    """

    def __init__(self, clock: IReactorTime, minimum_version: Callable[[], int]) -> None:
        self._clock = clock
        self._minimum_version = minimum_version
        self._connected: dict[InboundConnection, ClientProcess] = {}
        self._refused_at: dict[ClientProcess, float] = {}
        self._last_left_at = clock.seconds()

    def is_shut_out(self, newest_version: int) -> bool:
        """Return whether a client's newest format version is too old for this port."""
        return newest_version < max(self._minimum_version(), versions.OLDEST_SERVED)

    def admit(self, connection: InboundConnection, client: Identity) -> bool:
        """Return whether an authenticated client may stay. If not, disconnect it."""
        if client.speaks >= versions.NEWEST:
            return True
        process = ClientProcess(client.replica, connection.address, client.speaks)
        if self.is_shut_out(client.speaks):
            # `cartnet backup` shows a call's error, but not a handshake's. So it is
            # admitted, and its calls are refused.
            if is_backup(client):
                return True
            self._refused_at[process] = self._clock.seconds()
            self._refuse(connection, process)
            return False
        self._connected[connection] = process
        return True

    def forget(self, connection: InboundConnection) -> None:
        """Record that a connection has ended."""
        if self._connected.pop(connection, None) is not None:
            self._last_left_at = self._clock.seconds()

    def disconnect_shut_out(self) -> None:
        """Disconnect the clients that were admitted before they were shut out."""
        for connection, process in list(self._connected.items()):
            if self.is_shut_out(process.speaks):
                self.forget(connection)
                self._refuse(connection, process)

    def _refuse(self, connection: InboundConnection, process: ClientProcess) -> None:
        reason = unsupported_release_reason(process.name, process.speaks) or (
            f"the shop uses features of format version {self._minimum_version()}, but"
            f" this client's release supports only version {process.speaks}: restart"
            f" the client with cartnet {__version__}"
        )
        connection.reject(reason, source=process.host)

    def list_active(self) -> tuple[ClientProcess, ...]:
        """Return the connected processes, apart from those that have fallen silent."""
        active = [each for each in self._connected if each.is_active and each.client]
        return tuple(dict.fromkeys(self._connected[each] for each in active))

    def list_refused(self) -> tuple[ClientProcess, ...]:
        """Return the processes that were refused recently, and forget the others."""
        since = self._clock.seconds() - REFUSAL_REMEMBERED_SECONDS
        self._refused_at = {p: at for p, at in self._refused_at.items() if at > since}
        return tuple(self._refused_at)

    def seconds_without_any(self) -> int:
        """Return for how long the port has been open without any older process."""
        return 0 if self._connected else int(self._clock.seconds() - self._last_left_at)
