"""Leadership changes rarely, and only for a reason (R11, L2)."""

from collections.abc import Iterable, Iterator
from itertools import combinations, islice, pairwise, permutations
from typing import Final

from twisted.internet.defer import Deferred
from twisted.internet.task import LoopingCall
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.options import OPERATOR_PASSWORD

WATCHED_SECONDS: Final = 30
"""The time for which each partial partition lasts and is observed."""

TERMS_MAX: Final = 2
"""Elections allowed in that time, as the leader may start on the wrong side."""

GAP_SECONDS_MAX: Final = 5.0
"""The longest time between two replies while a majority is connected. It allows for an
election, and for one call that gets no reply.
"""


def configuration(replicas: int) -> str:
    hosts = " ".join(f"10.0.2.{number + 1}:7105" for number in range(replicas))
    return (
        "[cluster]\nname = simulated\ndata = nowhere\n"
        "secret = a secret of simulated replicas only\n"
        "[balancer]\nreplicas = 10.0.0.1:8005\n"
        "[shard:s1]\nreplicas = 10.0.1.1:5005\n"
        f"[inventory]\nreplicas = {hosts}\n"
        f"[operator]\npassword = {OPERATOR_PASSWORD}\n"
    )


class ProbedGroup:
    """An inventory group that gets a read twice a second."""

    def __init__(self, replicas: int) -> None:
        self.cluster = SimulatedCluster(11, configuration(replicas))
        self.names = [f"it{number}" for number in range(replicas)]
        self.answered_at: list[float] = []
        self.cluster.start()
        self.cluster.run_until_serving()
        self._client = self.cluster.client("it")
        reader = LoopingCall(self._start_read)
        reader.clock = self.cluster.world.clock
        reader.start(0.5)
        self.cluster.run_for(15)

    def _start_read(self) -> None:
        # Do not wait for the read, so that a hung one does not delay the next.
        Deferred.fromCoroutine(self._read()).addErrback(lambda f: f.trap(ApiError))

    async def _read(self) -> None:
        """Make a linearizable read, which needs a majority."""
        await self._client.call("get_inventory", resend=True)
        self.answered_at.append(self.cluster.world.clock.seconds())

    @property
    def term(self) -> int:
        return max(replica.term for replica in self.cluster.replicas.values())

    def watch(self) -> tuple[int, float]:
        """Run for a while. Return the number of new terms and the longest reply gap."""
        clock, term = self.cluster.world.clock, self.term
        start = clock.seconds()
        self.cluster.run_for(WATCHED_SECONDS)
        times = [start, *(t for t in self.answered_at if t > start), clock.seconds()]
        gaps = [later - earlier for earlier, later in pairwise(times)]
        return self.term - term, max(gaps)

    def heal(self) -> None:
        self.cluster.world.network.heal()
        self.cluster.run_for(5)


def cuts(names: list[str]) -> Iterator[tuple[str, list[tuple[str, str]]]]:
    """Yield partial partitions that leave a fully connected majority."""
    for one, other in permutations(names, 2):
        yield f"{one} cannot reach {other}", [(one, other)]
    for one, other in combinations(names, 2):
        yield f"{one} and {other} are disconnected", [(one, other), (other, one)]
    for one in names:
        others = [name for name in names if name != one]
        yield f"{one} cannot send", [(one, other) for other in others]
        yield f"{one} cannot receive", [(other, one) for other in others]


class LeaderStabilityTests(SynchronousTestCase):
    """The number of elections, and the length of outages."""

    def test_without_faults(self) -> None:
        """Without faults, the preferred leader keeps its term."""
        group = ProbedGroup(5)

        terms, gap = group.watch()

        self.assertEqual(terms, 0)
        self.assertLess(gap, 1)
        self.assertEqual(group.cluster.leader("it"), "it0")

    def test_partial_cuts_of_three(self) -> None:
        """No partial partition of three causes endless elections or a long outage."""
        group = ProbedGroup(3)
        self.assert_stable(group, cuts(group.names))

    def test_partial_cuts_of_five(self) -> None:
        """A sample of the partial partitions of five does not either."""
        group = ProbedGroup(5)
        self.assert_stable(group, islice(cuts(group.names), None, None, 5))

    def assert_stable(
        self, group: ProbedGroup, cut: Iterable[tuple[str, list[tuple[str, str]]]]
    ) -> None:
        for description, ways in cut:
            for source, target in ways:
                group.cluster.world.network.cut([source], [target])

            terms, gap = group.watch()

            self.assertLessEqual(terms, TERMS_MAX, description)
            self.assertLess(gap, GAP_SECONDS_MAX, description)
            group.heal()

    def test_hand_overs_back_off(self) -> None:
        """A preferred replica that keeps disconnecting gets leadership less often."""
        group = ProbedGroup(3)
        network = group.cluster.world.network
        term_counts: list[int] = []
        for _ in range(4):
            before = group.term
            end = group.cluster.world.clock.seconds() + 60
            while group.cluster.world.clock.seconds() < end:
                network.partition(["it0"], ["it1", "it2"])
                group.cluster.run_for(2)
                network.heal()
                group.cluster.run_for(4)
            term_counts.append(group.term - before)

        # Each time it leads costs two terms: one to take over, and one to be replaced.
        self.assertLessEqual(term_counts[-1], 2 * 2, term_counts)
        self.assertLess(term_counts[-1], term_counts[0], term_counts)
