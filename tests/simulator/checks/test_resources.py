"""The check for leaked resources in an idle cluster."""

from twisted.internet.protocol import Factory, Protocol
from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.simulator.checks.resources import find_leak
from cartnet.verification.simulator.cluster import SimulatedCluster


class ResourcesTests(SynchronousTestCase):
    """Leaked timers and connections, and half-open ones that only look leaked."""

    def test_timers(self) -> None:
        """The inventory's leader, which runs the jobs, cannot hide many timers."""
        cluster = SimulatedCluster(1)
        cluster.start()
        cluster.run_until_serving()
        cluster.run_for(5)
        self.assertIsNone(find_leak(cluster))

        leader = cluster.leader("it")
        clock = cluster.world.hosts[leader].environment.clock
        for _ in range(15):
            clock.callLater(60, lambda: None)
        self.assertRegex(find_leak(cluster), rf"{leader} has \d+ delayed calls")

    def test_connections(self) -> None:
        """Several connections from one host are a leak, unless they are half-open."""
        cluster = SimulatedCluster(1)
        cluster.start()
        cluster.run_until_serving()
        cluster.run_for(5)
        self.assertIsNone(find_leak(cluster))

        somebody = cluster.world.host("somebody")
        member = cluster.topology.group("s1").members[0]
        for _ in range(3):
            endpoint = somebody.environment.network.client(member.address)
            endpoint.connect(Factory.forProtocol(Protocol))
        cluster.run_for(1)
        self.assertEqual(
            find_leak(cluster), f"{member.name} has 3 connections with somebody"
        )

        cluster.world.network.cut(["somebody"], [member.name], "lost")
        somebody.crash()
        cluster.run_for(1)
        held = [end.remote for end in cluster.world.network.transports(member.name)]
        self.assertEqual(held.count("somebody"), 3)
        self.assertIsNone(find_leak(cluster))

    def test_half_a_connection(self) -> None:
        """Connections whose dialer died before they were established are no leak."""
        cluster = SimulatedCluster(1)
        cluster.start()
        cluster.run_until_serving()
        cluster.run_for(5)

        late = cluster.world.host("late")
        member = cluster.topology.group("s1").members[0]
        for _ in range(2):
            endpoint = late.environment.network.client(member.address)
            endpoint.connect(Factory.forProtocol(Protocol))
        late.pause()
        cluster.run_for(1)
        late.crash()
        cluster.run_for(1)
        held = [end.remote for end in cluster.world.network.transports(member.name)]
        self.assertEqual(held.count("late"), 2)
        self.assertIsNone(find_leak(cluster))
