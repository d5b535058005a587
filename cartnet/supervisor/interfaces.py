"""The interfaces of a supervisor and of the replicas that it hosts."""

from collections.abc import Callable, Sequence
from typing import Any, Protocol

from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.replication.cluster.topology import Group
from cartnet.replication.objects.store import ClientProcess
from cartnet.replication.replica.fault_gate import Fault, FaultGate
from cartnet.replication.replica.status import Status

type ReadLog = Callable[[str, int], Deferred[list[str]]]
"""A function that reads the last lines of a replica's log file in a thread.

Its arguments are the replica's name and the number of lines.
"""


class HostedReplica(Protocol):
    """One run of a replica: it claims its resources, starts, then crashes or stops."""

    @property
    def failed(self) -> Deferred[Any]:
        """Fires with the reason if the replica has to stop itself, and never otherwise.

        The supervisor then calls :meth:`crash`.
        """

    @property
    def gate(self) -> FaultGate:
        """The fault injection switch that pauses or isolates the replica."""

    @property
    def restart_at_once(self) -> bool:
        """Whether to restart this replica immediately if it fails."""

    @property
    def restart_later(self) -> bool:
        """Whether the supervisor should restart this replica with backoff after a
        failure.
        """

    waits: str | None
    """The reason why the replica's start is being delayed, or None."""

    def claim(self) -> None:
        """Acquire the replica's lock, file and port without blocking.

        :raises cartnet.replication.storage.StartError: with a one-line message that
            says what to do.
        """

    def start(self) -> Deferred[None]:
        """Open the resources that :meth:`claim` acquired, and join the Raft group."""

    def crash(self) -> Deferred[None]:
        """Stop as ``kill -9`` would: abort all connections and do nothing more.

        The replica is dead when this returns. The Deferred fires when its threads and
        files are released too, so that a new incarnation may open them. This may also
        be called on a replica that is only claimed, is still starting, or has failed.
        """

    def drain(self) -> Deferred[None]:
        """Stop accepting client requests, and fire when in-flight ones are answered."""

    def stop(self, *, hand_over: bool = True) -> Deferred[None]:
        """Shut down gracefully, losing no acknowledged or in-flight request.

        :param hand_over: whether a leader should transfer leadership first. That is
            pointless if the whole group is stopping.
        """

    def status(self) -> Status:
        """Return the replica's status.

        Its ``state`` is ``dead`` only while the start is delayed (see ``waits``).
        """

    def list_refused_clients(self) -> tuple[ClientProcess, ...]:
        """Return the processes of older releases that it has just refused."""

    def transfer(self, target: str) -> None:
        """Begin a leadership transfer, or raise ``ApiError`` if it cannot begin."""


class Supervisor(Protocol):
    """Manages the replicas that this process is responsible for.

    Methods raise ``not_found`` for any other replica, and ``conflict`` if the replica's
    state does not allow the operation.
    """

    @property
    def names(self) -> Sequence[str]:
        """The replicas' names, in configuration order."""

    def host(self, group: Group, names: Sequence[str]) -> None:
        """Take charge of the members ``names`` of ``group``, without starting them.

        They replace any members of that group that this supervisor already hosts. Those
        earlier members must be dead.
        """

    def status(self, name: str) -> Status | None:
        """Return a replica's status, or None if it must be queried on its own port."""

    def kill(self, name: str) -> Deferred[None]:
        """Kill a running replica as a crash would. It is dead when this returns."""

    def start(self, name: str) -> Deferred[None]:
        """Start a dead replica."""

    def restart(self, name: str) -> Deferred[None]:
        """Kill a replica if it is running, then start it."""

    def inject(self, fault: Fault, name: str) -> bool:
        """Inject or end a fault, such as a pause, on a running replica.

        Return False, and do nothing, if the caller must send the request to the
        replica's own port instead.
        """

    def transfer(self, name: str, target: str) -> bool:
        """Make the leader ``name`` begin a leadership transfer to ``target``.

        Return False, and do nothing, if the caller must send the request to the
        leader's own port instead.
        """

    def log_lines(self, name: str, lines: int) -> Deferred[list[str]]:
        """Read the last lines of a replica's log, whether or not it is running."""

    def stop(self) -> Deferred[None]:
        """Shut down all replicas gracefully, and reject any later start."""


def require_hosted(name: str, names: Sequence[str]) -> None:
    """Raise ``not_found`` unless ``name`` is one of ``names``."""
    if name not in names:
        listed = ", ".join(names)
        raise ApiError(
            "not_found", f"this process has no replica called {name}; it runs {listed}"
        )
