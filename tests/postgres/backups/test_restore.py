"""``cartnet restore`` into a database, and the files that are copied out of one."""

import os
import time
from contextlib import closing
from dataclasses import replace
from functools import partial
from pathlib import Path

from cartnet.replication.storage import owner
from cartnet.tools.backup import copy as copying
from tests.postgres.copied_shop import GROUPS, CopiedShop
from tests.replication.storage.doubles import sqlite
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient
from tests.tools.backup.small_disk import errors_until_space, quiet


def buy(customer: RetryingClient) -> str:
    customer.call("add_to_cart", {"item": "A", "quantity": 1})
    return str(customer.call("checkout")["id"])


def test_restore_and_shop(tmp_path: Path, engine: str) -> None:
    """The command fills the configured database, and refuses to do so twice."""
    backup = str(tmp_path / "shop.backup")
    with temporary_cluster(tmp_path / "files", GROUPS) as cluster:
        cluster.start_all()
        with RetryingClient("ada", cluster.balancers) as ada:
            ada.sign_up()
            kept = buy(ada)
            assert cluster.tool("backup", "--with-credentials", backup).returncode == 0
            lost = buy(ada)
        cluster.stop()

    with temporary_cluster(tmp_path / "database", GROUPS, engine=engine) as cluster:
        done = cluster.tool("restore", backup)
        assert (done.returncode, done.stderr) == (0, "")
        assert done.stdout.startswith("restored: 1 user, 3 items, 1 order\n")
        assert "already holds a shop" in cluster.tool("restore", backup).stderr
        cluster.start("all")
        with (
            RetryingClient("ada", cluster.balancers) as ada,
            RetryingClient("bob", cluster.balancers) as bob,
        ):
            ada.log_in()
            assert ada.call("get_order", {"order": kept})["id"] == kept
            new = buy(ada)
            assert new not in (kept, lost)
            assert [order["id"] for order in ada.orders()] == [new, kept]
            bob.sign_up()
            buy(bob)
        cluster.stop()


def test_copied_files_have_a_newer_epoch(shop: CopiedShop) -> None:
    """Files copied from a database fence off the shop's earlier replicas."""
    shop.files.close()
    shop.copy()
    before = int(time.time())

    shop.copy_back()

    for name in shop.target.topology.names:
        with closing(sqlite.connect(shop.target.data / f"{name}.db")) as file:
            assert owner.epoch(owner.read(file.cursor())) >= 1000 * before


def test_copy_onto_a_full_disk(shop: CopiedShop) -> None:
    shop.files.close()
    shop.copy()
    shop.target.data.mkdir(exist_ok=True)
    # Each further file costs several attempts, and all groups make theirs alike.
    topology = shop.target.topology
    for group in topology.groups[:-1]:
        topology = topology.with_group(replace(group, members=group.members[:1]))
    target = replace(shop.target, topology=topology)
    copy = partial(copying.into_files, target, shop.engine, quiet, os.urandom)

    errors = errors_until_space(shop.target.data, copy)

    assert any("disk is full; nothing was changed" in line for line in errors)
    assert any("No space left on device; nothing was" in line for line in errors)
