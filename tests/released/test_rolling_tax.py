"""Release 0.6.0 is replaced host by host, in a shop whose tax on shipping changes."""

from __future__ import annotations

from functools import partial
from pathlib import Path

from tests.postgres.server import Server
from tests.released import BEFORE_V8, source
from tests.released.stored.record import CONTACT
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

PASSWORD = "of the operator"
OPERATOR = f"[operator]\npassword = {PASSWORD}\n"
OLD_TOTAL, NEW_TOTAL = 2380, 2606
"""An item for 10.00 and shipping for 11.90, plus 19 % on the item or on both."""


def start(cluster: ProcessCluster, host: int, *, is_old: bool) -> None:
    cluster.environment = {"PYTHONPATH": str(source(BEFORE_V8))} if is_old else {}
    options = [f"--replica={cluster.members(group)[host]}" for group in cluster.groups]
    cluster.start(f"host{host}", *options, "--admin", "none")


def replace(cluster: ProcessCluster, host: int) -> None:
    cluster.stop(f"host{host}")
    start(cluster, host, is_old=False)
    cluster.wait_until_serving()


def set_up_shop(cluster: ProcessCluster) -> None:
    cluster.wait_until_serving()
    with RetryingClient("operator", cluster.balancers, PASSWORD) as operator:
        operator.log_in()
        terms = {"shipping": 1190, "prices_include_tax": False}
        operator.call("change_settings", {"expected_version": 0, **terms})
        operator.call("change_item", {"item": "A", "price": 1000, "tax": "19"})


def sell(cluster: ProcessCluster, total: int) -> None:
    """Check that the cart, the quote and the order have one total on every host."""

    def shows_total(guest: RetryingClient) -> bool:
        return bool(guest.call("get_cart")["total"] == total)

    for balancer in cluster.balancers:
        with RetryingClient("", [balancer]) as guest:
            guest.session = guest.call("create_guest")["session"]
            guest.call("add_to_cart", {"item": "A", "quantity": 1})
            eventually(partial(shows_total, guest), f"a cart for {total}")
            assert guest.call("quote")["total"] == total
            assert guest.call("checkout", {"contact": CONTACT})["total"] == total


def test_replicas_change_the_rule_together(tmp_path: Path) -> None:
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "cluster", groups, extra=OPERATOR) as cluster:
        for host in range(3):
            start(cluster, host, is_old=True)
        set_up_shop(cluster)
        for host in range(3):
            sell(cluster, OLD_TOTAL)
            replace(cluster, host)
        cluster.wait_until_upgraded()

        sell(cluster, NEW_TOTAL)

        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")
        assert not list(cluster.folder.glob("db/*.set-aside-*"))


def test_postgresql_has_the_new_rule_after_the_upgrade(
    tmp_path: Path, server: Server
) -> None:
    engine = server.database("rolling_tax")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=OPERATOR
    ) as cluster:
        for host in range(2):
            start(cluster, host, is_old=True)
        set_up_shop(cluster)
        sell(cluster, OLD_TOTAL)
        for host in range(2):
            replace(cluster, host)

        sell(cluster, NEW_TOTAL)

        cluster.stop()
