"""A new user's first session: starting the shop, buying, and using the tools."""

import json
import re
import stat
from pathlib import Path
from typing import Any

import pytest
from twisted.trial.unittest import SynchronousTestCase

import cartnet
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient

pytestmark = pytest.mark.usefixtures("cold_starts")

CATALOGUE = Path(__file__).resolve().parents[2] / "examples" / "catalogue.csv"

FRESH = {"A": (100, 100), "B": (250, 100), "C": (999, 100)}
"""The price and stock of each demo item."""


def prices_and_stock(inventory: dict[str, Any]) -> dict[str, tuple[int, int]]:
    return {item["id"]: (item["price"], item["stock"]) for item in inventory["items"]}


class FirstRunTests(SynchronousTestCase):
    """A cluster started with ``twistd -n cartnet --role all``."""

    def test_terminal(self) -> None:
        """The process prints only the expected lines, and its files are private."""
        with temporary_cluster(Path(self.mktemp())) as cluster:
            cluster.start_all()
            cluster.wait_for_output("all", "serving")
            self.assertTrue((cluster.folder / "db" / "operator-password").exists())
            balancer = cluster.balancers[0].replace(":", " ")
            password = cluster.operator_password()
            cluster.stop()

            self.assertRegex(
                cluster.out("all"),
                rf"\Acartnet {re.escape(cartnet.__version__)}, cluster test:"
                r" 12 replicas here\n"
                rf"shop     nc {re.escape(balancer)}"
                r"  \(the JSON API, for programs\)\n"
                rf"admin    telnet 127\.0\.0\.1 {cluster.admin_port},"
                r" or: cartnet ctl list\n"
                r"operator password in db/operator-password\n"
                r"serving after \d+\.\d s: lb\d s1r\d s2r\d it\d lead\n"
                r"stopped; data is in db/\n\Z",
            )
            self.assertGreaterEqual(len(password), 8)
            modes = {
                name: stat.S_IMODE((cluster.folder / name).stat().st_mode)
                for name in ("db", "logs", "db/operator-password", "db/s1r0.db")
            }
            self.assertEqual(
                modes,
                {
                    "db": 0o700,
                    "logs": 0o700,
                    "db/operator-password": 0o600,
                    "db/s1r0.db": 0o600,
                },
            )
            logs = {path.stem for path in (cluster.folder / "logs").iterdir()}
            self.assertEqual(logs, {"cartnet", "audit", *cluster.addresses})
            self.assertNotRegex(
                cluster.logs(), "failed|rejected|upgrade|format version|Factory"
            )

    @pytest.mark.standard
    def test_shop(self) -> None:
        """Every balancer sees the same session, cart and order, after restarts too."""
        with temporary_cluster(Path(self.mktemp())) as cluster:
            cluster.start_all()
            first, second, third = cluster.balancers
            with RetryingClient("Ada.L", [first]) as ada:
                ada.sign_up()
                self.assertEqual(prices_and_stock(ada.call("get_inventory")), FRESH)
                ada.call("add_to_cart", {"item": "B", "quantity": 2})
                ada.call("add_to_cart", {"item": "A", "quantity": 1})
                ada.call("add_to_cart", {"item": "B", "quantity": 1})
                token = ada.session

            with LineClient(second) as line:
                cart = line.call("get_cart", session=token)
                self.assertEqual(
                    [(each["item"], each["quantity"]) for each in cart["items"]],
                    [("B", 3), ("A", 1)],
                )
                self.assertEqual((cart["total"], cart["pending"]), (850, None))
            with RetryingClient("ada.l", [third]) as ada:
                ada.session = token
                order = ada.call("checkout", {"expected_total": 850}, key="mine")
                again = ada.call("checkout", {"expected_total": 850}, key="mine")
                with self.assertRaises(ErrorResponse) as caught:
                    ada.call("checkout")
            self.assertEqual(caught.exception.code, "empty_cart")
            self.assertEqual(again, order)
            self.assertEqual((order["status"], order["total"]), ("placed", 850))

            cluster.stop()
            cluster.start_all()
            with RetryingClient("ada.l", [second]) as ada:
                ada.session = token
                self.assertEqual(ada.call("whoami")["user"], "ada.l")
                self.assertEqual(ada.orders(), [order])
                self.assertEqual(ada.call("get_order", {"order": order["id"]}), order)
                self.assertEqual(ada.call("get_cart")["items"], [])
                left = prices_and_stock(ada.call("get_inventory"))
                self.assertEqual(left, FRESH | {"A": (100, 99), "B": (250, 97)})
                ada.call("logout")
                with self.assertRaises(ErrorResponse) as caught:
                    ada.call("whoami")
            self.assertEqual(caught.exception.code, "unauthenticated")

    def test_inventory_watch(self) -> None:
        """An inventory watch delivers a full snapshot, and then the changes."""
        with temporary_cluster(Path(self.mktemp())) as cluster:
            cluster.start_all()
            with (
                LineClient(cluster.balancers[1]) as line,
                cluster.operator() as operator,
            ):
                watch = line.request("watch_inventory", {})
                self.assertEqual(line.receive(), {"id": watch, "ok": {}})
                table: dict[str, int] = {}

                def follow() -> int:
                    event = line.receive()["event"]
                    if event["full"]:
                        table.clear()
                    table.update((each["id"], each["stock"]) for each in event["items"])
                    for removed in event["removed"]:
                        del table[removed]
                    return int(event["revision"])

                operator.call("update_inventory", {"item": "A", "quantity_change": -7})
                operator.call("remove_item", {"item": "B"})
                eventually(lambda: follow() and table == {"A": 93, "C": 100}, "changes")
                self.assertEqual(line.call("cancel", {"id": watch}), {})
            cluster.stop()

    def test_admin_line(self) -> None:
        """Every admin command works and gives exactly one reply."""
        with temporary_cluster(Path(self.mktemp())) as cluster:
            cluster.start_all()
            with cluster.admin() as admin:
                self.assertRegex(admin.greeting, r"\A.*cluster test.*\n\Z")
                self._assert_listing(cluster, admin.run("list"))
                leader = cluster.wait_for_leader("s1")
                self.assertEqual(admin.run("leader s1"), f"{leader}\n")
                self.assertEqual(admin.run(f"kill {leader}"), f"killed {leader}\n")
                self.assertIn(f"\n{leader}  ", "\n" + admin.run("list"))
                self.assertRegex(admin.run("list"), rf"(?m)^{leader} .* dead +-$")
                self.assertRegex(admin.run(f"kill {leader}"), r"\Aerror: .*\n\Z")
                self.assertRegex(admin.run("kill nobody"), r"\Aerror: .*\n\Z")
                other = cluster.wait_for_leader("s1", other_than=leader)
                self.assertEqual(admin.run("leader s1"), f"{other}\n")
                self.assertEqual(admin.run(f"start {leader}"), f"started {leader}\n")
                self.assertRegex(admin.run(f"start {leader}"), r"\Aerror: .*\n\Z")
                self.assertEqual(admin.run("restart lb2"), "restarted lb2\n")
                eventually(lambda: "dead" not in admin.run("list"), "all are alive")
                self.assertRegex(
                    admin.run("status it0"), r"\Ait0  127\S+  alive\n  role="
                )
                self.assertEqual(admin.run("status s2").count("alive\n"), 3)
                cluster.operator_password()
                self.assertEqual(admin.run("stock"), "A  100\nB  100\nC  100\n")
                self.assertEqual(admin.run("stock A 7"), "A  7\n")
                self.assertEqual(admin.run("stock A"), "A  7\n")
                self.assertRegex(admin.run("stock A -1"), r"\Aerror: .*\n\Z")
                reset = admin.run("reset-inventory")
                self.assertEqual(reset, "A  100\nB  100\nC  100\n")
                self.assertRegex(admin.run("sell everything"), r"\Aerror: .*\n\Z")
                stock = json.loads(admin.run("json stock"))
                self.assertEqual(stock, {"ok": {"A": 100, "B": 100, "C": 100}})
                self.assertIn("error", json.loads(admin.run("json kill nobody")))
                self.assertEqual(admin.run("help quit").count("\n"), 1)
                admin.run("quit")
            with cluster.admin() as admin:
                self.assertEqual(
                    admin.send(b"POST / HTTP/1.1\r\nHost: x\r\n\r\nexit\n"), b""
                )
            with cluster.admin() as admin:
                admin.run("exit")
            self.assertEqual(cluster.processes.pop("all").wait(), 0)
            self.assertRegex(cluster.out("all"), r"\nstopped; data is in db/\n\Z")

    def _assert_listing(self, cluster: ProcessCluster, listed: str) -> None:
        """Check that ``list`` prints one line per replica in the documented format."""
        lines = listed.splitlines()
        self.assertEqual([line.split()[0] for line in lines], [*cluster.addresses])
        for line, address in zip(lines, cluster.addresses.values(), strict=True):
            self.assertRegex(
                line,
                rf"\A\w+ +{re.escape(address)}  alive  (leader|follower|candidate) +"
                r"term=\d+ commit=\d+ applied=\d+ +version=\d+\Z",
            )

    def test_tools(self) -> None:
        """The commands work on a running cluster and report failure by exit status."""
        with temporary_cluster(Path(self.mktemp())) as cluster:
            self.assertEqual(cluster.tool("ctl", "list").returncode, 1)
            cluster.start_all()
            cluster.operator_password()

            listed = cluster.tool("ctl", "list")
            self.assertEqual((listed.returncode, listed.stderr), (0, ""))
            self._assert_listing(cluster, listed.stdout)
            rejected = cluster.tool("ctl", "kill", "nobody")
            self.assertEqual((rejected.returncode, rejected.stdout), (1, ""))
            self.assertRegex(rejected.stderr, r"\Aerror: .*\n\Z")

            config = cluster.tool("config")
            self.assertEqual(config.returncode, 0)
            self.assertIn(cluster.addresses["s2r1"], config.stdout)

            imported = cluster.tool("import-catalog", str(CATALOGUE))
            items = len(CATALOGUE.read_text("utf-8").splitlines()) - 1
            self.assertEqual((imported.returncode, imported.stderr), (0, ""))
            self.assertIn(f"imported {items} items", imported.stdout)
            with LineClient(cluster.balancers[2]) as line:
                sold = prices_and_stock(line.call("get_inventory"))
            self.assertGreaterEqual(len(sold), items)

            with RetryingClient("nina", cluster.balancers) as nina:
                nina.sign_up()
            databases = cluster.tool("databases")
            self.assertEqual((databases.returncode, databases.stderr), (0, ""))
            for name in cluster.addresses:
                self.assertIn(f"{name}.db", databases.stdout)
            self.assertIn("nina", databases.stdout)
            self.assertNotIn(PASSWORD, databases.stdout)
            self.assertNotIn("$argon2id", databases.stdout)
            cluster.stop()
            self.assertEqual(cluster.tool("databases").returncode, 0)
