"""Importing catalogue files into a real cluster with the command line."""

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import SMALL_CATALOGUE_ITEMS_MAX, STAGED_ITEMS_MAX
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX
from tests.system.line_clients import LineClient
from tests.tools.balancers import FakeBalancer

ITEMS = 7 * STAGED_ITEMS_MAX
REQUESTS = 15
"""Currency, login, currency, sales, listing, two lookups, each part, and commit."""

NAMES = ("สบู่มะลิอ่อน", "Синяя кружка 400", "陶瓷馬克杯藍色大號")
"""These names are short enough for 4,000 items with a picture each."""


class FullCatalogueTests(SynchronousTestCase):
    """A full small catalogue, with names in three scripts and pictures."""

    def test_import_and_export_round_trip(self) -> None:
        """It becomes large with longer names, and survives a round trip."""
        with temporary_cluster(
            Path(self.mktemp()), {"lb": 1, "s1": 1, "it": 3}
        ) as cluster:
            cluster.start_all()
            cluster.wait_until_upgraded()
            cluster.operator_password()
            self.write(cluster, "full.csv", 1)
            self.write(cluster, "long.csv", 10)
            (cluster.folder / "one.csv").write_text("id,price\nI7,7.77\n")
            for file, summary in (
                ("full.csv", f"{SMALL_CATALOGUE_ITEMS_MAX} new, 3 removed"),
                ("one.csv", "1 changed"),
                ("full.csv", f"1 changed, {SMALL_CATALOGUE_ITEMS_MAX - 1} unchanged"),
                ("long.csv", f"{SMALL_CATALOGUE_ITEMS_MAX} changed"),
            ):
                imported = cluster.tool("import-catalog", file)
                self.assertEqual((imported.returncode, imported.stderr), (0, ""))
                self.assertIn(f"\n{summary}\n", imported.stdout)

            exported = cluster.tool("export-catalog", "out.csv")
            self.assertEqual((exported.returncode, exported.stderr), (0, ""))
            back = cluster.tool("import-catalog", "--replace", "out.csv")
            self.assertIn(f"\n{SMALL_CATALOGUE_ITEMS_MAX} unchanged\n", back.stdout)
            cluster.stop()

    def write(self, cluster: ProcessCluster, name: str, times: int) -> None:
        rows = [
            f"I{at},{(NAMES[at % 3] * times)[:95]} {at},{at}.50,5,{at:032x}.jpg\n"
            for at in range(SMALL_CATALOGUE_ITEMS_MAX)
        ]
        text = "id,name,price,stock,picture\n" + "".join(rows)
        (cluster.folder / name).write_text(text, "utf-8")


class KilledImportTests(SynchronousTestCase):
    """``kill -9`` of ``cartnet import-catalog``."""

    def test_import_is_atomic_at_every_request(self) -> None:
        """A killed import leaves either the old or the new catalogue."""
        with temporary_cluster(
            Path(self.mktemp()), {"lb": 1, "s1": 1, "it": 3}
        ) as cluster:
            cluster.start_all()
            cluster.wait_until_upgraded()
            cluster.operator_password()
            old = self.write(cluster, "old.csv", 1)
            new = self.write(cluster, "new.csv", 2)
            imported = cluster.tool("import-catalog", "--replace", "old.csv")
            self.assertEqual((imported.returncode, imported.stderr), (0, ""))

            for request in range(1, REQUESTS + 1):
                is_last = self.last_request(cluster, request) == "import_items"
                self.assertEqual(is_last, request == REQUESTS)
                self.assertEqual(self.prices(cluster), new if is_last else old)

            imported = cluster.tool("import-catalog", "--replace", "old.csv")
            self.assertIn(f"{ITEMS // 2} new, {ITEMS // 2} changed", imported.stdout)
            self.assertEqual(self.prices(cluster), old)
            cluster.stop()

    def write(self, cluster: ProcessCluster, name: str, price: int) -> dict[str, int]:
        """Write a catalogue that shares half of its items with the other test file."""
        first = price * ITEMS // 2
        items = {f"I{at}": 100 * price for at in range(first, first + ITEMS)}
        rows = [f"{item},An item,{price}.00,5\n" for item in items]
        (cluster.folder / name).write_text("id,name,price,stock\n" + "".join(rows))
        return items

    def prices(self, cluster: ProcessCluster) -> dict[str, int]:
        with LineClient(cluster.balancers[0]) as line:
            items = line.call("get_inventory")["items"]
        return {item["id"]: item["price"] for item in items}

    def last_request(self, cluster: ProcessCluster, killed_at: int) -> str:
        """Kill an import during request ``killed_at``; return that call's name."""
        count = 0

        def relay_request(request: dict[str, Any]) -> dict[str, Any] | None:
            nonlocal count, line
            count += 1
            if request["id"] == 0:  # The command has opened a new connection.
                if count > 1:
                    line.close()
                line = LineClient(cluster.balancers[0])
            line.request(request["call"], request["args"])
            if count == killed_at:
                process.kill()
            response = line.receive()
            self.assertIn("ok", response)
            del response["id"]
            return None if count == killed_at else response

        line: LineClient
        ini = (cluster.folder / "cartnet.ini").read_text()
        with FakeBalancer(relay_request) as relay:
            ini = ini.replace(cluster.balancers[0], relay.address)
            relayed = cluster.folder / "relayed.ini"
            relayed.write_text(ini)
            command = ["import-catalog", "--config", relayed.name, "--replace"]
            process = subprocess.Popen(
                [sys.executable, "-m", "cartnet", *command, "new.csv"],
                cwd=cluster.folder,
                env={**os.environ, **cluster.environment},
            )
            self.assertEqual(process.wait(CONDITION_SECONDS_MAX), -9)
        line.close()
        last: str = relay.requests[-1]["call"]
        return last
