"""Collecting a killed replica's garbage does not bring its code back to life.

Python closes a collected coroutine, which runs its ``finally`` blocks. One that fires
Deferreds would make a simulation's outcome depend on the garbage collector.
"""

import gc
import weakref

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.simulator.cluster import SimulatedCluster

TIMERS_SECONDS_MAX = 120
"""The simulated clock refers to a killed replica until its last timer is due."""


class KilledReplicaTests(SynchronousTestCase):
    def test_killed_while_it_asks_the_other_groups(self) -> None:
        cluster = SimulatedCluster(1)
        network = cluster.world.network
        network.cut(["s1r0"], cluster.topology.names)
        cluster.start("s1r0")
        cluster.run_for(0.5)
        killed = weakref.ref(cluster.replicas["s1r0"])

        with cluster.logs.collect_unhandled_errors():
            cluster.kill("s1r0")
            network.heal()
            cluster.run_for(TIMERS_SECONDS_MAX)
            gc.collect()

        self.assertIsNone(killed())
        cluster.check()
