"""Kills leaders while a test runs."""

from __future__ import annotations


def kill_leaders(cluster, groups):
    leaders = [cluster.wait_for_leader(group) for group in groups]
    cluster.kill(*leaders)
    for name in leaders:
        cluster.start_replica(name)
