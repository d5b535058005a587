"""A process that keeps pausing starts, fails over and sells (L1, L3)."""

import pytest

from cartnet.verification.simulator.faults.starvation import SLICES
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.storm.cpu_meter import time_limit
from tests.system.throttle import throttled

ONE_SHARD = {"lb": 3, "s1": 3, "it": 3}

FAILOVER_SECONDS_MAX = 10 * 0.6
"""Ten election timeouts."""


def has_successor(shop):
    """Ask only the followers, because the isolated leader does not answer."""
    beats = [shop.heartbeat(name) for name in ("s1r1", "s1r2")]
    return any(beat and beat["role"] == "leader" for beat in beats)


@pytest.mark.parametrize("slices", SLICES, ids=str)
def test_isolated_leader_is_replaced(tmp_path, slices):
    with temporary_cluster(tmp_path / "shop", ONE_SHARD, extra="chaos = yes\n") as shop:
        with throttled(shop, slices):
            shop.start_all()
            shop.wait_until_leads("s1r0")
            with shop.crowd(2) as crowd:
                crowd.wait_for_progress()

                shop.admin_command("isolate s1r0")
                with time_limit(FAILOVER_SECONDS_MAX, tmp_path):
                    eventually(lambda: has_successor(shop), "another replica leads")

                crowd.wait_for_progress()
                shop.admin_command("heal s1r0")
                shop.wait_until_leads("s1r0")
                crowd.verify()
        shop.stop()
