"""Tests for the simulator's decision that a cluster has converged."""

import pytest

from cartnet.verification.simulator.run import Simulation
from tests.simulator.profiles import DEFAULTS


def converged_cluster():
    simulation = Simulation(1, DEFAULTS)
    cluster, checks = simulation.cluster, simulation.checks
    cluster.start()
    cluster.run_until_serving()
    cluster.run_for(5)
    assert checks.unconverged() is None
    return cluster, checks


@pytest.mark.standard
def test_entry_that_is_committed_but_not_applied_delays_convergence() -> None:
    cluster, checks = converged_cluster()
    cluster.replicas["s1r0"].raft.commit_index += 1

    assert checks.unconverged() is not None


@pytest.mark.standard
def test_entry_that_the_checkers_have_not_observed_delays_convergence() -> None:
    cluster, checks = converged_cluster()
    for name in cluster.replicas:
        cluster.world.hosts[name].process.on_step = None

    account = {"username": "ada", "password": "a password"}
    client = cluster.client()
    cluster.run_until_complete(client.call("create_account", account, resend=False))

    assert checks.unconverged() is not None
