"""The interface of a network that can inject faults between replicas."""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Protocol

CLIENTS: Final = "clients"
JUDGE: Final = "judge"
OUTSIDE: Final = (CLIENTS, JUDGE)
"""The clients outside the cluster that connect to balancers."""

type Direction = tuple[str, str]
"""The names of a sender and a receiver, regardless of which opened the connection."""


@dataclass(frozen=True, eq=False)
class LinkFault:
    """One fault that affects the messages in a direction. Compared by identity.

    :ivar held: no message passes until the fault ends.
    :ivar delay_seconds_max: the maximum extra delay of each message.
    :ivar lost: the probability that a message is lost, together with its connection.
    :ivar damaged: the probability that a message is damaged.
    :ivar doubled: the probability that a Raft message is delivered twice.
    :ivar overtaken: the probability that a Raft message arrives after later ones.
    :ivar replayed: the probability that a Raft message triggers a replay of an old one.
    """

    held: bool = False
    delay_seconds_max: float = 0.0
    lost: float = 0.0
    damaged: float = 0.0
    doubled: float = 0.0
    overtaken: float = 0.0
    replayed: float = 0.0


@dataclass(frozen=True)
class UndetectedDamage:
    """A damaged message whose receiver did not close the connection promptly.

    :ivar since: when the message was delivered, on the monotonic clock.
    :ivar until: when the connection closed, or the current time if it is still open.
    """

    what: str
    receiver: str
    since: float
    until: float


class FaultyNetwork(Protocol):
    """A network that can inject faults.

    :ivar kinds: the supported faults from :mod:`tests.system.storm.links`.
    :ivar outside: the clients whose connections can also have faults.
    :ivar counts: the number of times that each effect occurred.
    """

    kinds: Sequence[str]
    outside: Sequence[str]
    counts: Counter[str]

    def start(self) -> None:
        """Set up the network. Call this before starting any process."""

    def stop(self) -> None:
        """Tear down the network after all processes have stopped."""

    def wrapper(self, dialer: str) -> list[str]:
        """Return the command prefix that attaches a process to this network."""

    def entrances(self, names: Iterable[str]) -> dict[str, str]:
        """Return the replicas' names, by the address that clients connect to."""

    def admin(self, name: str) -> tuple[str, str | int]:
        """Return a replica's admin endpoint, and its port or socket path."""

    def files(self, name: str) -> Path:
        """Return the folder of a replica's files, as seen by the test."""

    def begin(self, directions: Iterable[Direction], fault: LinkFault) -> None:
        """Apply a fault to all messages in these directions."""

    def end(
        self, directions: Iterable[Direction], fault: LinkFault, *, resets: bool
    ) -> None:
        """End a fault. Deliver its held messages, or drop them if ``resets``."""

    def clear(self) -> None:
        """End all faults."""

    def undetected_damage(self) -> list[UndetectedDamage]:
        """Return the damaged messages whose connections stayed open for a while."""
