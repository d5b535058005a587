"""Starves processes of CPU time, as a quota or an overloaded machine does."""

from collections.abc import Sequence
from typing import Final, NamedTuple

from cartnet.verification.simulator.cluster import SimulatedCluster


class Slices(NamedTuple):
    """The seconds for which a starved process runs, and then stalls, over and over."""

    run: float
    stall: float


SLICES: Final = (Slices(0.15, 0.1), Slices(0.1, 0.2), Slices(1 / 30, 2 / 30))

SLOWDOWN_MAX: Final = 3
"""A starved process runs for at least a third of the time, so its work may take this
many times as long.
"""


def starve_at_random(cluster: SimulatedCluster) -> None:
    """Starve some hosts or all, either in step or each at its own times."""
    random, names = cluster.world.random("starvation"), cluster.topology.names
    count = random.choice((len(names), random.randint(1, len(names))))
    starved = random.sample(names, count)
    # A longer stall may cost a leader its leadership (guarantee L3), because the stalls
    # of both sides hold up a reply.
    timing = cluster.configuration.timing
    stall_max = (timing.election_timeout - timing.heartbeat) / 2
    slices = random.choice([each for each in SLICES if each.stall < stall_max])
    jitter = random.choice((0.0, 0.5))
    for machine in random.choice(([starved], [[name] for name in starved])):
        starve(cluster, machine, slices, jitter)


def starve(
    cluster: SimulatedCluster, names: Sequence[str], slices: Slices, jitter: float = 0.0
) -> None:
    """Stall hosts in step, as if they were one process, for the rest of the run.

    :param jitter: the largest fraction by which a stall, and the run after it, are cut
        short at random.
    """
    world, period = cluster.world, slices.run + slices.stall
    random = world.random(f"{names} stalls")

    def stall() -> None:
        scale = 1 - jitter * random.random()
        for name in names:
            world.hosts[name].stall(scale * slices.stall)
        world.clock.callLater(scale * period, stall)

    world.clock.callLater(random.uniform(0, period), stall)
