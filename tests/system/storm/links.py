"""Network faults: partitions, and delayed, lost, damaged or duplicated messages."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from random import Random
from typing import Final

from tests.system.storm.network import OUTSIDE, Direction, FaultyNetwork, LinkFault

DELAYS_SECONDS: Final = (0.02, 0.1, 0.3)
LOST_SHARES: Final = (0.005, 0.05)
DAMAGED_SHARE: Final = 0.02
MIXED_UP: Final = {
    "doubled": LinkFault(doubled=0.3),
    "overtaken": LinkFault(overtaken=0.3),
    "replayed": LinkFault(replayed=0.3),
}

HELD: Final = LinkFault(held=True)
NONE: Final = LinkFault()


class LinkFaults:
    """Starts and ends faults on a replica's connections.

    :ivar faults: the actions that start and end each fault, by fault name.
    :param groups: the replica names of each group.
    """

    def __init__(
        self,
        network: FaultyNetwork,
        groups: Mapping[str, Sequence[str]],
        random: Random,
    ) -> None:
        self.faults = {
            kind: (partial(self._begin, kind), self._end) for kind in network.kinds
        }
        self._network = network
        self._groups = groups
        self._random = random
        self._begun: dict[str, tuple[list[Direction], LinkFault]] = {}

    def _begin(self, kind: str, name: str) -> None:
        self._begun[name] = directions, fault = self._choose_fault(kind, name)
        self._network.begin(directions, fault)
        if fault is NONE:
            self._end(name)

    def _end(self, name: str) -> None:
        if name in self._begun:
            self._heal(*self._begun.pop(name))

    def _choose_fault(self, kind: str, name: str) -> tuple[list[Direction], LinkFault]:
        others = self._others(name)
        peer = self._random.choice(self._peers(name))
        match kind:
            case "cut off":
                return _both(name, others), HELD
            case "deaf":
                return _from(others, name), HELD
            case "mute":
                return _to(name, others), HELD
            case "parted":
                return _both(name, [peer]), HELD
            case "one way":
                return _to(name, [peer]), HELD
            case "slow":
                delay = self._random.choice(DELAYS_SECONDS)
                return _both(name, others), LinkFault(delay_seconds_max=delay)
            case "lossy":
                share = self._random.choice(LOST_SHARES)
                return _both(name, others), LinkFault(lost=share)
            case "garbled":
                # Spare clients: their connections stay open after a bad line.
                replicas = [each for each in others if each not in OUTSIDE]
                return _both(name, replicas), LinkFault(damaged=DAMAGED_SHARE)
            case "doubled" | "overtaken" | "replayed":
                return _both(name, self._peers(name)), MIXED_UP[kind]
            case _:
                return _both(name, others), NONE

    def _heal(self, directions: list[Direction], fault: LinkFault) -> None:
        """End a fault, and deliver its held messages or reset its connections.

        Never reset after damage, because the receiver has to close those connections
        itself.
        """
        resets = not fault.damaged and self._random.random() < 0.5
        self._network.end(directions, fault, resets=resets or fault is NONE)

    @contextmanager
    def partition_from_group(self, name: str, group: str) -> Iterator[None]:
        """Partition a replica from another group, in one direction or both."""
        others = self._groups[group]
        directions = self._random.choice([_to(name, others), _from(others, name)])
        if self._random.random() < 0.5:
            directions = _both(name, others)
        self._network.begin(directions, HELD)
        try:
            yield
        finally:
            self._heal(directions, HELD)

    def _others(self, name: str) -> list[str]:
        """Return all other replicas and, for a balancer, the clients."""
        others = [each for group in self._groups.values() for each in group]
        others.remove(name)
        return (
            [*others, *self._network.outside] if name in self._groups["lb"] else others
        )

    def _peers(self, name: str) -> list[str]:
        """Return the other members of a replica's group."""
        (group,) = (group for group in self._groups.values() if name in group)
        return [each for each in group if each != name]


def _to(name: str, others: Iterable[str]) -> list[Direction]:
    return [(name, other) for other in others]


def _from(others: Iterable[str], name: str) -> list[Direction]:
    return [(other, name) for other in others]


def _both(name: str, others: Iterable[str]) -> list[Direction]:
    return [*_to(name, others), *_from(others, name)]
