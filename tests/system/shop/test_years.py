"""A short part of ``python -m tests.system.years``."""

from contextlib import closing
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import temporary_cluster
from tests.system.years.clients import TimedShoppers
from tests.system.years.hosts import GROUPS, Hosts
from tests.system.years.scenario import MaintenanceScenario, cluster_lines


class YearsTests(SynchronousTestCase):
    def test_new_hosts_and_a_recovery(self) -> None:
        """A TLS cluster moves to new hosts, then recovers from a single host.

        Leaders are killed meanwhile, and the two hosts that return are fenced.
        """
        with temporary_cluster(Path(self.mktemp()), GROUPS) as cluster:
            hosts = Hosts(cluster)
            hosts.configure(cluster_lines("required"))
            hosts.tool("certs", "certs")
            hosts.open()
            password = cluster.operator_password()
            with closing(TimedShoppers(hosts.balancers, password)) as shoppers:
                shoppers.open(1)
                scenario = MaintenanceScenario(hosts, shoppers)
                scenario.replace_every_host()
                self.assertRegex(
                    cluster.admin_command("list"), r"(?m)^s1r0 +\S+ +\w+ +removed$"
                )
                scenario.recover()
                self.assertIn("9 files of 9", scenario.end())
