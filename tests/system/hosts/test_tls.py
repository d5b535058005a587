"""A cluster whose processes use TLS with each other."""

import shutil
import ssl
import subprocess
import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.configuration import load
from cartnet.ops import ctl
from cartnet.ops.errors import ToolError
from cartnet.tools.certificates import create_missing
from cartnet.tools.line_client import UntrustedPeerError, connect, start_tls
from tests.system.clusters import temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient
from tests.system.https import REQUIRED

GROUPS = {"lb": 1, "s1": 3, "it": 1}


class TlsTests(SynchronousTestCase):
    def test_another_certificate(self) -> None:
        """Certificates from `cartnet certs` work, and another replica's is rejected."""
        with temporary_cluster(Path(self.mktemp()), GROUPS) as cluster:
            cluster.tls = REQUIRED
            cluster.configure()
            result = cluster.tool("certs", "certs")
            self.assertEqual(result.returncode, 0, result.stderr)
            cluster.start_all()
            with RetryingClient("ada", cluster.balancers) as ada:
                ada.sign_up()
                cluster.admin_command("kill s1r2")
                for end in (".pem", "-key.pem"):
                    own = cluster.folder / "certs" / f"s1r2{end}"
                    own.write_bytes((own.parent / f"s1r1{end}").read_bytes())
                cluster.start_replica("s1r2")
                rejection = "peer's certificate is for s1r1"
                eventually(lambda: rejection in cluster.logs(), rejection)
                ada.call("add_to_cart", {"item": "A", "quantity": 1})
                self.assertEqual(ada.call("checkout")["total"], 100)
            cluster.stop()

    def test_authority_replaced(self) -> None:
        """The manual's three rounds need no restart and lose no order.

        The test still restarts a replica after each step, because only new connections
        show that the hosts' files match.
        """
        with temporary_cluster(Path(self.mktemp()), GROUPS) as cluster:
            old, new, hosts = (cluster.folder / n for n in ("old", "new", "certs"))
            cluster.tls = REQUIRED.replace("authority.pem", "{replica}-authority.pem")
            cluster.configure()
            for folder in (old, new):
                self.assertEqual(cluster.tool("certs", folder.name).returncode, 0)
            shutil.copytree(old, hosts)
            names = (*cluster.addresses, "console")

            def trust(*folders: Path) -> Callable[[str], object]:
                text = "".join((each / "authority.pem").read_text() for each in folders)
                return lambda name: (hosts / f"{name}-authority.pem").write_text(text)

            def renew(name: str) -> None:
                for end in (".pem", "-key.pem"):
                    shutil.copy(new / f"{name}{end}", hosts)

            for name in names:
                trust(old)(name)
            cluster.start_all()
            with RetryingClient("ada", cluster.balancers) as ada:
                ada.sign_up()
                for change in (trust(old, new), renew, trust(new)):
                    for host in (names[:2], names[2:]):
                        for name in host:
                            change(name)
                        cluster.admin_command("kill s1r2")
                        ada.call("add_to_cart", {"item": "A", "quantity": 1})
                        self.assertEqual(ada.call("checkout")["total"], 100)
                        cluster.admin_command("start s1r2")
                        cluster.wait_until_caught_up("s1")
            self.assertNotIn("TLS:", cluster.logs())
            cluster.stop()

    def test_tools(self) -> None:
        """The commands use TLS and trust only the replica that they meant to reach."""
        with temporary_cluster(
            Path(self.mktemp()), {"lb": 1, "s1": 1, "it": 1}
        ) as cluster:
            cluster.tls = REQUIRED.replace("certs/", f"{cluster.folder}/certs/")
            cluster.configure()
            create_missing(cluster.folder / "certs", "test", cluster.addresses, 1)
            create_missing(cluster.folder / "other", "test", (), 1)
            cluster.start_all()
            cluster.wait_for_output("all", "serving")
            found, address = load(cluster.folder / "cartnet.ini"), cluster.balancers[0]
            assert found.tls is not None
            with connect(address, found) as connection:
                self.assertIsInstance(connection, ssl.SSLSocket)
            other = replace(found.tls, authority=cluster.folder / "other/authority.pem")
            for expected_address, tls in (
                (cluster.addresses["it0"], found.tls),
                (address, other),
            ):
                with (
                    connect(address, None) as clear,
                    self.assertRaises(UntrustedPeerError),
                ):
                    start_tls(clear, expected_address, tls, found.topology)
            talked = subprocess.run(
                [sys.executable, "-m", "cartnet", "talk"],
                input=b'{"id":1,"call":"watch_inventory"}\n\nno\n{"id":2,"call":"get_inventory"}',
                cwd=cluster.folder,
                capture_output=True,
                timeout=CONDITION_SECONDS_MAX,
                check=True,
            )
            self.assertIn(b'{"id":2,"ok":', talked.stdout)
            cluster.stop()

    def test_ssl_port_reloads_certificate(self) -> None:
        """An `ssl:` port loads a new certificate once its key matches."""
        with temporary_cluster(
            Path(self.mktemp()), {"lb": 1, "s1": 1, "it": 1}
        ) as cluster:
            folder = cluster.folder
            create_missing(folder, "test", ("own", "new"), 1)
            shutil.copy(folder / "own.pem", folder / "old.pem")
            port = f"ssl:{cluster.admin_port}:interface=127.0.0.1"
            cluster.start_all(
                "--admin", f"{port}:privateKey=own-key.pem:certKey=own.pem"
            )
            found = load(folder / "cartnet.ini")
            for end, shown, other in (
                (".pem", "old", "new"),
                ("-key.pem", "new", "old"),
            ):
                shutil.copy(folder / f"new{end}", folder / f"own{end}")
                listed, _ = ctl.run(
                    found, ["list"], f"{port}:certKey={folder}/{shown}.pem"
                )
                self.assertIn("s1r0", listed)
                with self.assertRaisesRegex(ToolError, "certificate is not the one in"):
                    ctl.run(found, ["list"], f"{port}:certKey={folder}/{other}.pem")
            cluster.stop()
