"""Interfaces to the clock, randomness, network, disk and threads.

Production code gets its implementations from :mod:`cartnet.server.system_environment`,
and the simulator supplies its own. No other module accesses a clock, a random number
generator or a socket directly.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from typing import Any, Protocol

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import (
    IReactorTime,
    IStreamClientEndpoint,
    IStreamServerEndpoint,
)

from cartnet.base.stripe_api import StripeApi


class Worker(Protocol):
    """A thread that runs jobs in order on its own database connection."""

    def run(self, job: Callable[[Any], Any]) -> Deferred[Any]:
        """Call ``job(connection)`` in the thread; fire with its result or failure."""

    def interrupt(self) -> None:
        """Interrupt the running SQL statement, if there is one."""

    def close(self) -> Deferred[None]:
        """Finish the running job, close the connection and stop the thread."""


class Disk(Protocol):
    """Opens SQLite files."""

    def open(self, path: Path, *, read_only: bool) -> Worker:
        """Open the database at ``path``, creating it unless ``read_only`` is set."""

    def open_scratch(self, path: Path) -> Worker:
        """Create a database that can sort in temporary files, instead of in memory.

        Nothing else may open it until the worker is closed.
        """

    def free_bytes(self, folder: Path) -> int:
        """Return the free space on a folder's disk. Call this in a worker thread."""

    def exists(self, path: Path) -> bool:
        """Return whether there is a database or a marker at ``path``."""

    def remove(self, path: Path) -> None:
        """Delete the database at ``path``, if there is one. It must not be open."""

    def replace(self, source: Path, target: Path) -> None:
        """Durably rename a database that has no WAL. Call this in a worker thread.

        A database at ``target`` is deleted. It must not be open.
        """

    def inode(self, path: Path) -> tuple[int, int] | None:
        """Return the device and inode numbers of a file, or None if there is none.

        :raises OSError: if the disk cannot tell.
        """

    def list_folder(self, folder: Path) -> list[str]:
        """Return the sorted names of the files in a folder, if it exists."""

    def create_marker(self, path: Path) -> None:
        """Durably create an empty file. Call this in a worker thread."""

    def delete_marker(self, path: Path) -> None:
        """Durably delete an empty file, if it exists. Call this in a worker thread."""

    def write_join_marker(self, path: Path, epoch: int) -> None:
        """Durably mark the database ``path`` as one that must join an existing group.

        Call this in a worker thread.
        """

    def read_join_marker(self, path: Path) -> int | None:
        """Return the epoch that :meth:`write_join_marker` stored, or None."""

    def yield_to_threads(self) -> None:
        """Pause a long job in a worker thread, so that other threads can run."""


class Stopwatch(Protocol):
    """A monotonic clock that counts seconds from an arbitrary origin."""

    def seconds(self) -> float: ...


class Network(Protocol):
    """Makes endpoints for ``host:port`` addresses."""

    def client(self, address: str) -> IStreamClientEndpoint: ...

    def server(self, address: str) -> IStreamServerEndpoint: ...


class ServerTls(Protocol):
    """The server-side TLS settings of a process's ports.

    :ivar required: whether connections from other machines must use TLS.
    """

    required: bool

    def server_options(self) -> Any:
        """Return the options to pass to Twisted's ``startTLS`` for a connection."""


@dataclass
class OutsideAccess:
    """A process's permission to contact mail servers, Stripe and other services.

    A rehearsal, which is a copy of a shop for practice, never has that permission.
    Both fields are false until the process has read whether its data is a rehearsal.
    """

    is_open: bool = True
    is_rehearsal: bool = False

    def decide(self, *, is_rehearsal: bool) -> None:
        """Record what the data says. A rehearsal stays one until the process ends."""
        self.is_rehearsal |= is_rehearsal
        self.is_open = not self.is_rehearsal


@dataclass(frozen=True)
class Environment:
    """The injected dependencies of one process or one simulated host.

    :ivar clock: monotonic time in seconds, and timers, for deadlines and most other
        waits. In a server it stands still while the process is stalled
        (:mod:`cartnet.base.process_clock`).
    :ivar real_clock: the same without regard to stalls, for times that matter to others
        too, such as a lease or a peer's silence. Never compare the two clocks' times.
        Both may stop while the machine is suspended.
    :ivar uptime: a monotonic clock that keeps running during suspension.
    :ivar wall: returns Unix time in seconds, which may jump.
    :ivar is_low_on_descriptors: returns whether the only free file descriptors are
        those reserved for cluster connections, files and the admin port.
    :ivar random: the source of jitter and random choices; seeded in the simulator.
    :ivar token_bytes: returns ``n`` cryptographically secure random bytes.
    :ivar in_thread: runs a CPU-intensive function outside the reactor thread.
    :ivar server_tls: the TLS settings of this process's ports, or None without TLS.
    :ivar stripe: the Stripe account that takes card payments, or None.
    :ivar outside: whether services outside the cluster may be contacted.
    :ivar setup_problems: the text of each problem that this process has noticed in its
        set-up, by kind (:mod:`cartnet.supervisor.problems`). Such a problem is listed
        until the process ends, because its remedy needs a restart.
    """

    clock: IReactorTime
    real_clock: IReactorTime
    uptime: Stopwatch
    wall: Callable[[], float]
    is_low_on_descriptors: Callable[[], bool]
    random: Random
    token_bytes: Callable[[int], bytes]
    network: Network
    disk: Disk
    in_thread: Callable[..., Deferred[Any]]
    server_tls: ServerTls | None = None
    stripe: StripeApi | None = None
    outside: OutsideAccess = field(default_factory=OutsideAccess)
    setup_problems: dict[str, str] = field(default_factory=dict)
