"""The orders that release 0.13.0 wrote pass to their customers, or are erased.

``copies-0.13.0.tar.xz`` has the shop of ``tests/shop/customers/copied_orders.py`` as
that release stored it: ``replicas/db/`` and ``postgresql/dump.sql``. Beside each is an
``orders.json`` with staff's view of each order and its future owner, by label. No later
release writes such orders, so the archive can never be made again.
"""

import json
import shutil
import sys
import time
from pathlib import Path
from typing import Any

import pytest

from tests.released import clock, extract
from tests.released.files import without_new_fields
from tests.released.rolling_shop import (
    ONE_REPLICA_EACH,
    OPERATOR,
    PASSWORD,
    start,
    wait_until_started,
)
from tests.released.stored.shop import set_database_clock
from tests.shop.customers.copied_orders import CopiedOrders
from tests.system.clusters import BOOKS_WARNINGS, ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

KILLED_MIDWAY = """
import os, runpy, signal, sys
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.customers import migration, migration_job
migration_job.PAUSE_SECONDS["waiting"] = 0.2
propose, steps = Dispatcher.propose, []
async def propose_and_die(self, command, deadline):
    result = await propose(self, command, deadline)
    if isinstance(command, migration.MigrateOrder):
        steps.append(command)
        if len(steps) == 13:
            os.kill(os.getpid(), signal.SIGKILL)
    return result
Dispatcher.propose = propose_and_die
_, _, *sys.argv = sys.argv
runpy.run_path(sys.argv[0], run_name="__main__")
"""
"""A wrapper whose process dies after it has migrated some orders."""


def connect(cluster: ProcessCluster) -> Any:
    def call(name: str, args: Any, session: str | None = "operator") -> Any:
        with RetryingClient("operator", cluster.balancers, PASSWORD) as client:
            if session == "operator":
                session = sessions.get("operator") or log_in(client)
            client.session = session
            return client.call(name, args)

    def log_in(client: RetryingClient) -> Any:
        client.log_in()
        return sessions.setdefault("operator", client.session)

    sessions: dict[str, Any] = {}
    return call


def comparable(order: Any) -> Any:
    """Leave out the parts that other orders or the numbering of documents change."""
    left_out = ("user", "documents", "copies", "shipping_holds")
    return {name: value for name, value in order.items() if name not in left_out}


@pytest.mark.parametrize("engine", ["replicas", "postgresql"])
def test_migration(engine: str, tmp_path: Path, request: pytest.FixtureRequest) -> None:
    extract("copies-0.13.0", tmp_path)
    stored = tmp_path / engine
    record = json.loads((stored / "orders.json").read_text())
    before, stopped_at = record["orders"], record["stopped_at"]
    groups, options = ONE_REPLICA_EACH, {}
    if engine == "postgresql":
        server = request.getfixturevalue("server")
        groups, options = {"lb": 1}, {"engine": server.database("order_migration")}
        server.sql((stored / "dump.sql").read_text("utf-8"), "order_migration")
        set_database_clock(server, "order_migration", stopped_at - time.time())
    folder = tmp_path / "cluster"
    with temporary_cluster(folder, groups, extra=OPERATOR, **options) as cluster:
        if engine == "replicas":
            shutil.copytree(stored / "db", cluster.folder / "db")
        else:
            cluster.warnings += BOOKS_WARNINGS  # Loading a dump is a restore.
        shop = CopiedOrders(connect(cluster), before, record["owners"])

        dated = sys.executable, clock.__file__, str(stopped_at)
        start(cluster, "all", wrapper=(sys.executable, "-c", KILLED_MIDWAY, *dated))
        cluster.wait_until_killed("all")
        start(cluster, "again", wrapper=dated)
        wait_until_started(cluster, "again")
        eventually(lambda: owners_of(shop.read()) == shop.owners, "the migration")

        check(shop, before)
        cluster.stop()
        if engine == "replicas":
            assert cluster.tool("check").stdout.endswith("clean\n")


def owners_of(orders: dict[str, Any]) -> dict[str, str]:
    return {label: order["user"] for label, order in orders.items()}


def check(shop: CopiedOrders, before: dict[str, Any]) -> None:
    after = without_new_fields(shop.read(), before)
    for label, order in shop.read().items():
        # Staff need the reference of the late payment to pay it back.
        if order["user"] != "~" or label == "paid late":
            assert comparable(after[label]) == comparable(before[label]), label
        else:
            assert "Quill" not in json.dumps(order), label
            assert (order["country"], order["total"]) == ("DE", before[label]["total"])
    assert "Quill" in after["paid late"]["payment"]["reference"]

    # The owner finds what the migration has skipped, and erases it once it is finished.
    email = {"email": "eve@example.org"}
    exported = shop.call("export_guest", email)["orders"]
    left = ("open addition", "owed addition", "copy of erased", "phone order")
    expected = {after[label]["id"] for label in (*left, "unsettled exchange")}
    assert {order["id"] for order in exported} == expected
    shop.call("cancel_order", {"order": after["open addition"]["id"]})
    shop.call("erase_order", {"order": after["open addition"]["id"]})
    assert "Quill" not in json.dumps(shop.read()["open addition"])
