"""``cartnet check --live`` against healthy and faulty clusters."""

import json
import re
import signal
import subprocess
import sys
import sysconfig
from contextlib import closing
from pathlib import Path
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from tests.replication.storage.doubles import sqlite
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.storm.imports import ImportClient

CHAOS = "chaos = yes\n"
CHECK_ITEM = re.compile(r"(?m)^check-\w+-[A-D] ")
"""Matches an item created by the live check in the output of ``stock``."""


class LiveCheckTests(SynchronousTestCase):
    """The command's output, exit status and clean-up."""

    def folder(self) -> Path:
        return Path(self.mktemp())

    def assert_cleaned_up(self, cluster: ProcessCluster) -> None:
        """Check that all replicas are alive and the check's items were removed."""
        for name in cluster.addresses:
            cluster.wait_until_listed(name, "alive")
        self.assertIsNone(CHECK_ITEM.search(cluster.admin_command("stock")))
        self.assertIn("A  77", cluster.admin_command("stock"))

    def assert_no_carts_or_sessions(self, cluster: ProcessCluster) -> None:
        """Check that no cart lines or sessions remain. Accounts and orders may."""
        for group in ("s1", "s2", "it"):
            cluster.wait_until_caught_up(group)
        for path in sorted((cluster.folder / "db").glob("*[0-9].db")):
            for table in ("cart_lines", "sessions"):
                eventually(
                    lambda path=path, table=table: not self.rows(path, table),
                    f"no row in {table} of {path.name}, whose tables follow the log",
                )

    def rows(self, path: Path, table: str) -> list[Any]:
        with closing(sqlite.connect(path)) as connection:
            known = connection.execute(
                "SELECT 1 FROM sqlite_master WHERE name = ?", (table,)
            )
            if known.fetchone() is None:
                return []
            return list(connection.execute(f"SELECT * FROM {table}"))

    def test_shop_that_requires_an_address(self) -> None:
        """Orders are placed and checked where they need an address and a payment."""
        with temporary_cluster(self.folder(), {"lb": 1, "s1": 1, "it": 1}) as cluster:
            self.start(cluster)
            post = {"id": "post", "name": "Post", "price": 500, "countries": ["US"]}
            tax = {"country": "US", "region": "NY", "class": "standard", "rate": "8"}
            with cluster.operator() as operator:
                settings = {
                    "expected_version": 0,
                    "ask": ["name", "email", "phone"],
                    "prices_include_tax": False,
                    "tax_rates": [tax],
                    "shipping_methods": [post],
                    "payment_methods": [{"id": "outside"}],
                }
                operator.call("change_settings", settings)

                def check_and_find_orders() -> Any:
                    """On a busy machine, one check may end before its first order."""
                    done = cluster.tool(
                        "check", "--live", "--seconds", "4", "--users", "8"
                    )
                    self.assertEqual(
                        (done.returncode, done.stderr), (0, ""), done.stdout
                    )
                    return operator.call("find_orders")["orders"]

                orders = eventually(check_and_find_orders, "an order")

            self.assertEqual(
                {(order["status"], order["address"]["name"]) for order in orders},
                {("unpaid", "Test order, do not ship")},
            )
            cluster.stop()

    def test_large_catalogue(self) -> None:
        """The check reads and watches only its own items."""
        with temporary_cluster(self.folder(), {"lb": 1, "s1": 1, "it": 1}) as cluster:
            self.start(cluster)
            with cluster.operator() as operator:
                ImportClient(operator, 4_001).open()
            done = cluster.tool("check", "--live", "--seconds", "4", "--users", "4")

            self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
            self.assertRegex(done.stdout, r"S7 .* ok .* sold")
            self.assertRegex(done.stdout, r"feeds .* ok .* to 3 watchers")
            cluster.stop()

    def test_healthy_cluster_passes(self) -> None:
        """A healthy cluster passes, and the check leaves other data untouched."""
        with temporary_cluster(
            self.folder(), {"lb": 3, "s1": 3, "s2": 1, "it": 3}
        ) as cluster:
            self.start(cluster)
            cluster.admin_command("stock A 77")
            done = cluster.tool(
                "check",
                "--live",
                *("--seconds", "15", "--users", "2", "--seed", "5"),
                *("--report", "report.html", "--history", "history.jsonl"),
            )
            self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
            lines = done.stdout.splitlines()
            self.assertIn("at test: 15 s, 2 users, seed 5, ", lines[0])
            self.assertEqual(lines[-1], "clean")
            for guarantee in ("S1", "S2", "S5", "S6", "S8", "S9", "S10", "L1"):
                (line,) = [each for each in lines if each.startswith(f"{guarantee} ")]
                self.assertRegex(line, r" ok +\S")
            self.assert_cleaned_up(cluster)
            html = (cluster.folder / "report.html").read_text("utf-8")
            self.assertIn("✓ clean", html)
            history = (cluster.folder / "history.jsonl").read_text("utf-8")
            operations = [json.loads(line) for line in history.splitlines()]
            self.assertGreater(len(operations), 10)
            self.assertLessEqual(
                {"add_to_cart", "login"}, {o["call"] for o in operations}
            )
            for text in (html, history, done.stdout):
                self.assertNotIn(cluster.operator_password(), text)
            self.assert_no_carts_or_sessions(cluster)
            cluster.stop()

    def test_chaos(self) -> None:
        """The check injects faults, heals them all and reports a clean result."""
        with temporary_cluster(self.folder(), extra=CHAOS) as cluster:
            self.start(cluster)
            cluster.admin_command("stock A 77")
            done = cluster.tool("check", "--live", "--chaos", "--seconds", "5")
            self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
            self.assertRegex(done.stdout, r"; faults: \w+ \d")
            self.assert_cleaned_up(cluster)
            cluster.stop()

    def test_interrupted(self) -> None:
        """After SIGINT or SIGHUP, the check cleans up and reports its result."""
        with temporary_cluster(self.folder(), extra=CHAOS) as cluster:
            self.start(cluster)
            cluster.admin_command("stock A 77")
            script = str(Path(sysconfig.get_path("scripts")) / "cartnet")
            arguments = ["check", "--live", "--chaos", "--seconds", "600"]
            for number in (signal.SIGINT, signal.SIGHUP):
                with subprocess.Popen(
                    [sys.executable, script, *arguments],
                    cwd=cluster.folder,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.PIPE,
                    text=True,
                ) as tool:
                    eventually(
                        lambda: CHECK_ITEM.search(cluster.admin_command("stock")),
                        "items are there",
                    )
                    tool.send_signal(number)
                    out, err = tool.communicate(timeout=CONDITION_SECONDS_MAX)
                self.assertEqual((tool.returncode, err), (130, ""), out)
                self.assertIn(", interrupted, 3 users", out)
                self.assertTrue(out.endswith("clean\n"), out)
                self.assert_cleaned_up(cluster)
            cluster.stop()

    def test_outage(self) -> None:
        """A crash and restart of the whole cluster is not a violation."""
        with temporary_cluster(self.folder(), {"lb": 3, "s1": 3, "it": 3}) as cluster:
            self.start(cluster)
            cluster.admin_command("stock A 77")
            script = str(Path(sysconfig.get_path("scripts")) / "cartnet")
            with subprocess.Popen(
                [sys.executable, script, "check", "--live", "--seconds", "6"],
                cwd=cluster.folder,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                text=True,
            ) as tool:
                eventually(
                    lambda: CHECK_ITEM.search(cluster.admin_command("stock")),
                    "items are there",
                )
                cluster.kill("all")
                self.start(cluster)
                out, err = tool.communicate(timeout=CONDITION_SECONDS_MAX)
            self.assertEqual((tool.returncode, err), (0, ""), out)
            self.assert_cleaned_up(cluster)
            cluster.stop()

    def test_failure_to_run_exits_with_2(self) -> None:
        """If the check cannot run, it prints one line and exits with status 2."""
        with temporary_cluster(self.folder(), {"lb": 1, "s1": 1, "it": 1}) as cluster:
            self.assert_line(
                cluster.tool("check", "--live"),
                "use --password-file to name another file",
            )

            wrong = cluster.folder / "wrong"
            wrong.write_text("no such password")
            options = ("check", "--live", "--password-file", str(wrong))
            gone = cluster.tool(*options)
            self.assert_line(
                gone,
                f"connection refused at {cluster.balancers[0]}, ",
                "is the cluster running",
            )

            self.start(cluster)
            kept = cluster.folder / "kept.html"
            kept.write_text("as it was")
            self.assert_line(
                cluster.tool(*options, "--report", str(kept)),
                "the operator's password was rejected",
            )
            self.assertEqual(kept.read_text(), "as it was")
            self.assert_line(
                cluster.tool("check", "--live", "--chaos"), "[admin] chaos = yes"
            )
            self.assert_line(
                cluster.tool("check", "--live", "--report", "no/such/folder.html"),
                "cannot write no/such/folder.html: No such file or directory",
            )
            self.assertIsNone(CHECK_ITEM.search(cluster.admin_command("stock")))
            cluster.stop()

    def start(self, cluster: ProcessCluster) -> None:
        """Start the cluster and wait for the operator's password file."""
        cluster.start_all()
        cluster.operator_password()

    def assert_line(self, done: subprocess.CompletedProcess[str], *parts: str) -> None:
        self.assertEqual((done.returncode, done.stdout), (2, ""), done.stderr)
        self.assertRegex(done.stderr, r"\Acartnet: [^\n]+\n\Z")
        for part in parts:
            self.assertIn(part, done.stderr)
