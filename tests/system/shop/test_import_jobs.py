"""Imports of 10,000 items into a real cluster that is killed or interrupted."""

import os
import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.system import failpoint
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.line_clients import LineClient
from tests.system.shoppers import ShopperGroup
from tests.tools.balancers import FakeBalancer

ITEMS = 10_000
MERGE_FAILPOINT = failpoint.wrapper("cartnet.shop.catalogue.import_jobs:_merge_rows")

PATIENT_COMMAND = """
from cartnet.tools import main, operator_client
operator_client.STALL_SECONDS_MAX = 600
raise SystemExit(main.main())
"""
"""The command, made to wait for a relay that checks the shop before it answers."""

Moment = tuple[str, int | None]
"""A call of the importer, and the number of the part that it sends, if any."""

BEGIN: Moment = ("begin_import", None)
COMMIT: Moment = ("commit_import", None)


def part(number: int) -> Moment:
    return "add_import_items", number


def contents(version: int) -> dict[str, tuple[int, int]]:
    """Return prices and stocks by id. Consecutive versions share half of their ids."""
    first = version * ITEMS // 2
    return {f"I{n}": (100 * version, version) for n in range(first, first + ITEMS)}


def write(cluster: ProcessCluster, version: int) -> str:
    """Write a catalogue that keeps the shoppers' item, and does not set its stock."""
    rows = [f"{item},Item,{version}.00,{version}\n" for item in contents(version)]
    text = f"id,name,price,stock\n{ShopperGroup.ITEM},Crowded,0.0{version},\n"
    (cluster.folder / f"{version}.csv").write_text(text + "".join(rows))
    return f"{version}.csv"


def start_import(cluster: ProcessCluster, *arguments: str) -> subprocess.Popen[str]:
    return subprocess.Popen(
        [sys.executable, "-c", PATIENT_COMMAND, "import-catalog", *arguments],
        cwd=cluster.folder,
        env={**os.environ, **cluster.environment},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


class RelayedShop:
    """A cluster whose imports pass through a relay, which acts at chosen moments."""

    def __init__(self, cluster: ProcessCluster) -> None:
        self.cluster = cluster
        self.operator = cluster.operator()

    def items(self) -> dict[str, dict[str, Any]]:
        page = self.operator.call("list_items")
        items = page["items"]
        while page["next"] is not None:
            page = self.operator.call("list_items", {"after": page["next"]})
            items += page["items"]
        return {item["id"]: item for item in items}

    def version(self) -> int:
        """Return the catalogue's version, having checked that it is complete."""
        items = self.items()
        version: int = items.pop(ShopperGroup.ITEM)["price"]
        found = {name: (item["price"], item["stock"]) for name, item in items.items()}
        is_complete = found == contents(version)
        assert is_complete, (version, len(found))
        return version

    def job(self) -> dict[str, Any]:
        return self.operator.call("get_import")

    def await_merge(self) -> None:
        eventually(lambda: self.job()["state"] == "done", "the import is merged")

    def kill_leader(self) -> None:
        leader = self.cluster.wait_for_leader("it")
        self.cluster.kill(leader)
        self.cluster.start_replica(leader, MERGE_FAILPOINT)

    def run_import(
        self, version: int, actions: dict[Moment, Callable[[], object]]
    ) -> tuple[int, list[int]]:
        """Import a version, and run each action while its moment's call is in flight.

        Return the exit status, and the catalogue's version after each action.
        """
        cluster, pending, versions = self.cluster, dict(actions), []
        lines: list[LineClient] = []

        def relay(request: dict[str, Any]) -> dict[str, Any] | None:
            if request["id"] == 0:  # The command has opened a new connection.
                lines.append(LineClient(cluster.balancers[0]))
            lines[-1].request(request["call"], request["args"])
            action = pending.pop((request["call"], request["args"].get("part")), None)
            if action is not None:
                action()
            response = lines[-1].receive()
            del response["id"]
            if action is None:
                return response
            versions.append(self.version())
            return None

        with FakeBalancer(relay) as balancer:
            ini = (cluster.folder / "cartnet.ini").read_text()
            relayed = cluster.folder / "relayed.ini"
            ini = ini.replace(cluster.balancers[0], balancer.address)
            relayed.write_text(f"{ini}[timing]\nrequest_timeout = 600\n")
            arguments = "--config", relayed.name, "--replace", write(cluster, version)
            with start_import(cluster, *arguments) as self.importer:
                _, errors = self.importer.communicate(timeout=5 * CONDITION_SECONDS_MAX)
            assert not errors
            eventually(lambda: len(versions) == len(actions), "all actions have run")
        for line in lines:
            line.close()
        return self.importer.returncode, versions


def test_kill_at_ten_moments(tmp_path: Path) -> None:
    """Customers see the old catalogue or the new one, and no unit is lost."""
    with temporary_cluster(tmp_path / "shop", {"lb": 1, "s1": 1, "it": 3}) as cluster:
        cluster.start_each(MERGE_FAILPOINT)
        cluster.wait_until_upgraded()
        shop = RelayedShop(cluster)
        with shop.operator, cluster.crowd(2) as crowd:

            def kill_importer() -> None:
                shop.importer.kill()

            def restart_leader() -> None:
                cluster.wait_until_killed("it0")
                cluster.start_replica("it0")

            assert shop.run_import(1, {}) == (0, [])
            shop.await_merge()
            for moment in (BEGIN, part(7), part(20)):
                assert shop.run_import(2, {moment: kill_importer}) == (-9, [1])
                shop.operator.call("cancel_import", {"batch": shop.job()["batch"]})
            assert shop.run_import(2, {COMMIT: kill_importer}) == (-9, [2])
            shop.kill_leader()
            assert shop.version() == 2
            shop.await_merge()
            crowd.wait_for_progress()

            actions = dict.fromkeys(
                (BEGIN, part(2), part(17), COMMIT), shop.kill_leader
            )
            assert shop.run_import(3, actions) in ((0, [2, 2, 2, 2]), (0, [2, 2, 2, 3]))
            assert shop.version() == 3
            shop.await_merge()
            crowd.wait_for_progress()

            cluster.wait_until_leads("it0")
            failpoint.arm(cluster, "it0", after_calls=3)
            assert shop.run_import(4, {COMMIT: restart_leader}) == (0, [4])
            shop.await_merge()
            assert shop.version() == 4
            crowd.close()
            sold = sum(shopper.verify() for shopper in crowd.shoppers)
            assert shop.items()[crowd.ITEM]["stock"] == crowd.STOCK - sold < crowd.STOCK
        cluster.wait_until_caught_up("it")
        cluster.stop()
        checked = cluster.tool("check")
        assert checked.returncode == 0, checked.stdout


def test_waiting_interrupting_and_exporting(tmp_path: Path) -> None:
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        shop, url = (
            RelayedShop(cluster),
            f"--url=http://127.0.0.1:{cluster.console_port}",
        )
        with shop.operator as operator:
            operator.call("begin_import", {"batch": "other"})
            for options, interrupts in (([], True), ([url], True), ([url], False)):
                with start_import(cluster, *options, write(cluster, 1)) as importer:
                    assert importer.stderr is not None
                    assert "waiting for an earlier import" in importer.stderr.readline()
                    operator.call("begin_import", {"batch": "other"})  # Keep it alive.
                    if interrupts:
                        importer.send_signal(signal.SIGINT)
                    else:
                        operator.call("cancel_import", {"batch": "other"})
                    out, err = importer.communicate(timeout=CONDITION_SECONDS_MAX)
                expected = (130, "cartnet: interrupted\n") if interrupts else (0, "")
                assert (importer.returncode, err) == expected
            assert "; the inventory is at revision " in out
            assert f"\n{ITEMS + 1} new, 3 removed\n" in out
            assert shop.version() == 1

            exported = cluster.tool("export-catalog", "out.csv")
            assert (exported.returncode, exported.stderr) == (0, "")
            again = cluster.tool("import-catalog", "--replace", "--dry-run", "out.csv")
            assert f"\n{ITEMS + 1} unchanged\n" in again.stdout
        cluster.stop()
