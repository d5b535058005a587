"""Starved processes replace a silent leader (L1), and keep a healthy one (L3)."""

from dataclasses import replace

import pytest

from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.faults.starvation import SLICES, Slices, starve
from tests.simulator.profiles import DEFAULTS

TIMEOUTS_MAX = 10
"""A silent leader must be replaced within this many election timeouts."""

SEVERE = Slices(run=0.01, stall=0.24)
"""The process wakes only for one tick at a time."""

ALL_SLICES = pytest.mark.parametrize("slices", [*SLICES, SEVERE], ids=str)
LAYOUTS = pytest.mark.parametrize("in_step", [True, False], ids=["in step", "apart"])


def starved_shard(slices, *, in_step, seed=1, size=3, **timing):
    """Start a starved cluster, and run it until the preferred replica leads s1."""
    sizes = {**DEFAULTS.sizes, "s1": size}
    options = replace(DEFAULTS, lexical=True, sizes=sizes, **timing)
    cluster = SimulatedCluster(seed, options.configuration)
    names = cluster.topology.group("s1").names
    for machine in [names] if in_step else [[name] for name in names]:
        starve(cluster, machine, slices)
    cluster.start()
    cluster.run_until(lambda: cluster.leader("s1") == "s1r0", seconds_max=60)
    cluster.run_for(2)
    return cluster


def wait_for_successor(cluster):
    seconds_max = TIMEOUTS_MAX * cluster.configuration.timing.election_timeout
    cluster.run_until(
        lambda: cluster.leader("s1") not in (None, "s1r0"), seconds_max=seconds_max
    )


@ALL_SLICES
@LAYOUTS
@pytest.mark.parametrize("seed", range(2))
def test_silent_leader_is_replaced(slices, in_step, seed):
    cluster = starved_shard(slices, in_step=in_step, seed=seed)

    cluster.replicas["s1r0"].gate.inject("isolate")

    wait_for_successor(cluster)
    cluster.run_until(lambda: not cluster.replicas["s1r0"].is_leader, seconds_max=1)


@pytest.mark.standard
@pytest.mark.parametrize(("heartbeat", "timeout"), [(0.025, 0.3), (0.1, 0.6), (1, 2.1)])
def test_any_heartbeat(heartbeat, timeout):
    timing = {"heartbeat": heartbeat, "election_timeout": timeout, "request_timeout": 3}
    cluster = starved_shard(SLICES[0], in_step=True, **timing)

    cluster.replicas["s1r0"].gate.inject("isolate")

    wait_for_successor(cluster)


@ALL_SLICES
def test_leader_that_hears_nobody_is_replaced(slices):
    """Its heartbeats still arrive, so the followers wait until it steps down."""
    cluster = starved_shard(slices, in_step=True)

    cluster.world.network.cut(["s1r1", "s1r2"], ["s1r0"])

    wait_for_successor(cluster)


@ALL_SLICES
@LAYOUTS
def test_healthy_leader_is_kept(slices, in_step):
    cluster = starved_shard(slices, in_step=in_step)
    term = cluster.replicas["s1r0"].term

    cluster.run_for(300 if in_step and slices is not SEVERE else 60)

    assert (cluster.leader("s1"), cluster.replicas["s1r0"].term) == ("s1r0", term)


@pytest.mark.standard
def test_long_stalls_of_one_process_cause_no_election():
    cluster = starved_shard(Slices(run=0.06, stall=1.5), in_step=True)
    term = cluster.replicas["s1r0"].term

    cluster.run_for(60)

    assert (cluster.leader("s1"), cluster.replicas["s1r0"].term) == ("s1r0", term)


@pytest.mark.standard
def test_leader_that_stalls_almost_too_long_is_kept():
    """Each time that it wakes, it must send its heartbeat at once."""
    cluster = SimulatedCluster(1, replace(DEFAULTS, lexical=True).configuration)
    cluster.start()
    cluster.run_until(lambda: cluster.leader("s1") == "s1r0", seconds_max=10)
    term = cluster.replicas["s1r0"].term

    starve(cluster, ["s1r0"], Slices(run=0.01, stall=0.45))
    cluster.run_for(20)

    assert (cluster.leader("s1"), cluster.replicas["s1r0"].term) == ("s1r0", term)
