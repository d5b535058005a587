"""The links between simulated hosts: delays, losses and cuts."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from random import Random
from typing import TYPE_CHECKING, Literal

if TYPE_CHECKING:
    from cartnet.verification.simulator.clock import SimulatedClock
    from cartnet.verification.simulator.process import Process

Cut = Literal["held", "lost"]
"""What a cut link does with bytes: hold them until it is healed, as TCP's repetitions
would, or lose them write by write, as a replica does that was told to be isolated."""


@dataclass
class Link:
    """One direction between two hosts.

    :ivar delay_min: seconds that everything takes.
    :ivar delay_mean: seconds, the mean of what comes on top (exponential).
    :ivar loss: how likely a write is lost whole: for protocols of one line a write.
    :ivar lost: what those begin with that may be; by default, whatever is sent.
    :ivar split: how likely a write arrives in two pieces.
    :ivar random: the link's own random stream, so that traffic on other links does not
        change its delays, losses and splits. :meth:`Links.link` sets it.
    """

    delay_min: float = 0.000_2
    delay_mean: float = 0.000_3
    loss: float = 0.0
    lost: bytes = b""
    split: float = 0.02
    cut: Cut | None = None
    held: deque[Callable[[], None]] = field(default_factory=deque)
    random: Random = field(init=False, repr=False, compare=False)


class Links:
    """What carries bytes between the hosts, and knows nothing of connections.

    :param random: returns the random stream of the given name.
    :ivar trace: told of all that arrives: from, to, bytes.
    :ivar writes: how many there were; ``writes_lost`` of them never arrive.
    :ivar processes: those of the hosts; one that sleeps is given nothing.
    :ivar user_timeout: seconds after which the end that dialled gives a connection up,
        if what it wrote cannot be acknowledged, or is not read (RFC 5482); None where
        operating systems know nothing of that, and it waits for the heal.
    :ivar heals: how often :meth:`heal` was called.
    :ivar before_write: hooks, by host, that are called with each of its writes before
        it is made, and may crash it; each is taken off by who added it.
    """

    def __init__(
        self,
        clock: SimulatedClock,
        random: Callable[[str], Random],
        trace: Callable[[str, str, bytes], None],
        new_link: Callable[[], Link] = Link,
    ) -> None:
        self.clock = clock
        self.trace = trace
        self.writes = self.writes_lost = 0
        self.user_timeout: float | None = None
        self.heals = 0
        self.processes: dict[str, Process] = {}
        self.before_write: dict[str, dict[Callable[[bytes], None], None]] = {}
        self._random = random
        self._new_link = new_link
        self._links: dict[tuple[str, str], Link] = {}

    def link(self, source: str, target: str) -> Link:
        """The link from one host to another (or to itself)."""
        found = self._links.get((source, target))
        if found is None:
            found = self._links[source, target] = self._new_link()
            found.random = self._random(f"link from {source} to {target}")
        return found

    def cut(
        self, sources: Iterable[str], targets: Iterable[str], how: Cut = "held"
    ) -> None:
        """Let nothing pass from ``sources`` to ``targets``; the way back stays open."""
        targets = tuple(targets)
        for source in sources:
            for target in targets:
                if source != target:
                    self.link(source, target).cut = how

    def partition(self, *sides: Iterable[str], how: Cut = "held") -> None:
        """Cut each two of these sides off from each other, both ways."""
        hosts = [tuple(side) for side in sides]
        for one in hosts:
            for other in hosts:
                if one is not other:
                    self.cut(one, other, how)

    def heal(self) -> None:
        """Restore every link; what was held arrives after a delay of its own."""
        self.heals += 1
        for link in self._links.values():
            link.cut = None
            while link.held:
                link.held.popleft()()

    def asleep(self, host: str) -> bool:
        return host in self.processes and self.processes[host].asleep

    def renew(self) -> None:
        """Have every link take as long as it did at first, and lose nothing."""
        for link in self._links.values():
            usual = self._new_link()
            link.delay_min, link.delay_mean = usual.delay_min, usual.delay_mean
            link.loss, link.lost = usual.loss, usual.lost

    # --- For endpoints and transports ----------------------------------------------

    def loses(self, source: str, target: str, data: bytes = b"") -> bool:
        """Decide whether what is sent now, data or a handshake's, will never arrive."""
        link = self.link(source, target)
        return link.cut == "lost" or (
            link.loss > 0
            and data.startswith(link.lost)
            and link.random.random() < link.loss
        )

    def holds(self, one: str, other: str) -> bool:
        """Whether what is sent between two hosts, or its acknowledgement, is held."""
        ways = self.link(one, other), self.link(other, one)
        return any(way.cut == "held" for way in ways)

    def carry(self, source: str, target: str, arrive: Callable[[], None]) -> None:
        """Let ``arrive`` happen after the link's delay, or after its heal."""
        link = self.link(source, target)
        if link.cut is not None:
            link.held.append(lambda: self.carry(source, target, arrive))
            return
        delay = link.delay_min + link.delay_mean * link.random.expovariate(1)
        self.clock.callLater(delay, arrive)
