"""Checks that idle replicas do not leak timers or connections."""

from collections import Counter
from typing import Final

from cartnet.shop.assembly.features import FEATURES
from cartnet.shop.jobs.base import ShardJob
from cartnet.verification.simulator.cluster import SimulatedCluster

IDLE_TIMERS_MAX: Final = 20
"""The most timers that an idle replica's host needs, besides those of the jobs' loops.

Sixteen are for ticks, pings, polls, feeds and the off-site backup. ``StripeJob`` and
``NoticeJob`` each have two more than :func:`_count_job_timers` counts.
"""


def find_leak(cluster: SimulatedCluster) -> str | None:
    """Describe a replica with more timers or connections than it needs, if any."""
    world = cluster.world
    # For discovery, each process has an extra client for every group.
    discovery_allowance = 2 if cluster.has_member_changes else 0
    topology = cluster.topology
    timers_max = IDLE_TIMERS_MAX + _count_job_timers(len(topology.shards))
    timers_max += discovery_allowance * len(topology.groups)
    for name in cluster.replicas:
        calls = len(world.hosts[name].environment.clock.getDelayedCalls())
        if calls > timers_max:
            return f"{name} has {calls} delayed calls"
        # Ignore half-open connections, which the kernel's keep-alive would close.
        established = [
            e for e in world.network.transports(name) if e.other.is_established
        ]
        others = Counter(end.remote for end in established)
        for other, ends in others.items():
            if ends > _connections_max(cluster, name, other) + discovery_allowance:
                return f"{name} has {ends} connections with {other}"
    return None


def _count_job_timers(shards: int) -> int:
    """Return how many timers the features' jobs need while they are idle.

    Each job has one for its main loop, and a ``ShardJob`` has another for each shard.
    """
    jobs = sum(len(feature.jobs) + len(feature.outside_jobs) for feature in FEATURES)
    return jobs + len(ShardJob.__subclasses__()) * shards


def _connections_max(cluster: SimulatedCluster, name: str, other: str) -> int:
    """Return how many connections a replica may have with another host.

    A client opens one connection. Two members of a group have two, one in each
    direction.
    """
    group = cluster.topology.group_of(name)
    if other not in group.names:
        # Shards are clients of the inventory, whose leader asks them for work. Every
        # replica follows the shard map, which the balancers store.
        return 2 if other in cluster.topology.names else 1
    # Balancers and inventory replicas are also clients of their own group, for the
    # directory and the settings. Two members may each believe that the other leads,
    # which adds a client connection in each direction.
    return 4 if group.name in ("lb", "it") else 2
