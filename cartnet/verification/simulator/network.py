"""The links between simulated hosts, with their delays, losses and cuts."""

from collections import deque
from collections.abc import Callable, Container, Iterable
from dataclasses import dataclass, field
from random import Random
from typing import Literal

from cartnet.verification.simulator.clock import SimulatedClock
from cartnet.verification.simulator.process import SimulatedProcess

Cut = Literal["held", "lost"]
"""What happens to data on a disconnected link. ``held`` delays the data until the link
is healed, as TCP retransmission would. ``lost`` drops it, as the admin command
``isolate`` does.
"""


@dataclass
class NetworkLink:
    """One direction of the path between two hosts.

    :ivar delay_min: the minimum delay, in seconds.
    :ivar delay_mean: the mean of an additional, exponentially distributed delay.
    :ivar loss: the probability that a whole write is dropped. This suits protocols that
        send one line per write.
    :ivar loss_prefix: only writes that start with these bytes can be dropped.
    :ivar split: the probability that a write arrives in two parts.
    :ivar random: the link's own random stream, so that traffic on other links does not
        change its delays, losses and splits. :meth:`LinkLayer.link` sets it.
    """

    delay_min: float = 0.000_2
    delay_mean: float = 0.000_3
    loss: float = 0.0
    loss_prefix: bytes = b""
    split: float = 0.02
    cut: Cut | None = None
    held: deque[Callable[[], None]] = field(default_factory=deque)
    random: Random = field(init=False, repr=False, compare=False)


class LinkLayer:
    """Carries bytes between hosts. Connections are built on top of it.

    :param random: returns the random stream of the given name.
    :ivar trace: called with the source, target and data of every delivery.
    :ivar writes: the number of writes so far; ``writes_lost`` counts the dropped ones.
    :ivar processes: each host's process. Nothing is delivered to a paused process.
    :ivar user_timeout: the TCP user timeout (RFC 5482), in seconds. The connecting side
        closes a connection whose writes stay unacknowledged or unread for this long.
        None simulates a system without this timeout, where the connection waits until
        the link is healed.
    :ivar heal_count: the number of calls to :meth:`heal`.
    :ivar before_write: hooks by host, called before each of its writes. A hook may
        crash the host. Code that adds a hook must also remove it.
    """

    def __init__(
        self,
        clock: SimulatedClock,
        random: Callable[[str], Random],
        trace: Callable[[str, str, bytes], None],
        new_link: Callable[[], NetworkLink] = NetworkLink,
    ) -> None:
        self.clock = clock
        self.trace = trace
        self.writes = self.writes_lost = 0
        self.user_timeout: float | None = None
        self.heal_count = 0
        self.processes: dict[str, SimulatedProcess] = {}
        self.before_write: dict[str, dict[Callable[[bytes], None], None]] = {}
        self._random = random
        self._new_link = new_link
        self._links: dict[tuple[str, str], NetworkLink] = {}

    def link(self, source: str, target: str) -> NetworkLink:
        """Return the link from one host to another (or to itself), creating it if
        needed.
        """
        found = self._links.get((source, target))
        if found is None:
            found = self._links[source, target] = self._new_link()
            found.random = self._random(f"link from {source} to {target}")
        return found

    def cut(
        self, sources: Iterable[str], targets: Iterable[str], mode: Cut = "held"
    ) -> None:
        """Block traffic from ``sources`` to ``targets``, in that direction only."""
        targets = tuple(targets)
        for source in sources:
            for target in targets:
                if source != target:
                    self.link(source, target).cut = mode

    def partition(self, *sides: Iterable[str], mode: Cut = "held") -> None:
        """Block all traffic between the given sides, in both directions."""
        hosts = [tuple(side) for side in sides]
        for one in hosts:
            for other in hosts:
                if one is not other:
                    self.cut(one, other, mode)

    def heal(self, but: Container[tuple[str, str]] = ()) -> None:
        """Restore the links. Held data arrives after a newly drawn delay.

        :param but: the source and target of each link that is to stay as it is.
        """
        self.heal_count += 1
        for ends, link in self._links.items():
            if ends in but:
                continue
            link.cut = None
            while link.held:
                link.held.popleft()()

    def is_paused(self, host: str) -> bool:
        return host in self.processes and self.processes[host].paused

    def reset_links(self) -> None:
        """Reset every link's delay and loss rate to its initial value."""
        for link in self._links.values():
            initial = self._new_link()
            link.delay_min, link.delay_mean = initial.delay_min, initial.delay_mean
            link.loss, link.loss_prefix = initial.loss, initial.loss_prefix

    # --- For endpoints and transports ----------------------------------------------

    def should_drop(self, source: str, target: str, data: bytes = b"") -> bool:
        """Decide whether to drop a write or handshake packet that is sent now."""
        link = self.link(source, target)
        return link.cut == "lost" or (
            link.loss > 0
            and data.startswith(link.loss_prefix)
            and link.random.random() < link.loss
        )

    def is_holding(self, one: str, other: str) -> bool:
        """Return whether a disconnected link is delaying traffic between two hosts, in
        either direction.
        """
        directions = self.link(one, other), self.link(other, one)
        return any(direction.cut == "held" for direction in directions)

    def carry(self, source: str, target: str, arrive: Callable[[], None]) -> None:
        """Call ``arrive`` after the link's delay. If the link is cut, wait until it
        heals.
        """
        link = self.link(source, target)
        if link.cut is not None:
            link.held.append(lambda: self.carry(source, target, arrive))
            return
        delay = link.delay_min + link.delay_mean * link.random.expovariate(1)
        self.clock.callLater(delay, arrive)
