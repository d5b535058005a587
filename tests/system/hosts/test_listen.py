"""Replicas that listen on a different address from the one they advertise."""

from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.configuration import parse
from cartnet.config.printer import to_ini
from cartnet.config.sections import ConfigurationError
from tests.system.clusters import free_ports, temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.line_clients import LineClient, NoResponse

INI = """[balancer]
replicas = 127.0.0.1:1
[shard:s1]
replicas = 127.0.0.1:2
[inventory]
replicas = 127.0.0.1:3
[cluster]
listen = """


class ListenTests(SynchronousTestCase):
    def test_other_ports(self) -> None:
        """A process serves even if its advertised addresses do not lead back to it."""
        with temporary_cluster(
            Path(self.mktemp()), {"lb": 1, "s1": 1, "it": 1}
        ) as cluster:
            inner = free_ports(3)
            pairs = [f"{a}:{b}" for a, b in zip(cluster.ports[:3], inner, strict=True)]
            cluster.tls = f"listen = 127.0.0.1 {' '.join(pairs)}\n"
            cluster.configure()
            cluster.start("all")
            cluster.wait_for_output("all", "serving")
            with RetryingClient("ada", [f"127.0.0.1:{inner[0]}"]) as ada:
                ada.sign_up()
                ada.call("add_to_cart", {"item": "A", "quantity": 1})
                self.assertEqual(ada.call("checkout")["total"], 100)
            self.assertRaises(NoResponse, LineClient, cluster.balancers[0])
            cluster.stop()

    def test_settings(self) -> None:
        """``listen`` is validated, and needs a secret off loopback."""
        self.assertIn("listen = ::1 1:9\n", to_ini(parse(f"{INI}[::1] 1:9", "x")))
        for text in ("", "name", "::1 1", "::1 1:0", "::1 1:2:3", "127.0.0.1:1"):
            wrong = self.assertRaises(ConfigurationError, parse, INI + text, "x")
            self.assertIn("OUTER:INNER", str(wrong))
        exposed = self.assertRaises(ConfigurationError, parse, f"{INI}0.0.0.0", "x")
        self.assertIn("Set [cluster] secret", str(exposed))
