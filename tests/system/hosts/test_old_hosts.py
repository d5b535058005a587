"""Hosts of the old cluster return after the shop was restored without them."""

import shutil

import pytest

from tests.released import LATEST, source
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.hosts.loopback_hosts import (
    BACKUP,
    GROUPS,
    Hosts,
    check_orders,
    hosts,
    sell,
    wait_until_rejected,
)

__all__ = ["hosts"]

HOUR = 3600


def wait_until_fenced(hosts: Hosts, old: str) -> None:
    eventually(
        lambda: all(hosts.quarantined_count(host) == len(GROUPS) for host in old),
        "the old hosts have set their files aside",
    )


@pytest.mark.parametrize(
    "line",
    ["---d", "d", "ade"],
    ids=["same name", "new name", "names of the old hosts"],
)
def test_after_a_recovery(hosts: Hosts, line: str) -> None:
    """Two of three hosts are lost, and return after a recovery and a restore."""
    orders = sell(hosts, "ada")
    hosts.replace_a_by_d()
    # The restart raises the terms above those of a restored group.
    hosts.cluster.kill(*"bcd")
    hosts.start("bcd")
    hosts.cluster.wait_until_serving()
    for group in GROUPS:
        hosts.cluster.wait_until_caught_up(group)
    hosts.cluster.kill(*"bcd")
    for group in GROUPS:
        hosts.tool("recover", "--data=d", "--yes", group)
    hosts.tool("backup", "--data=d", "--with-credentials", BACKUP)
    hosts.restore(line)
    orders |= sell(hosts, "bob")

    hosts.start_again("bc")

    wait_until_fenced(hosts, "bc")
    check_orders(hosts, orders)


def test_hosts_of_the_latest_release(hosts: Hosts) -> None:
    """Hosts running the latest release are fenced too."""
    released = {"PYTHONPATH": str(source(LATEST))}
    hosts.cluster.environment = released
    orders = sell(hosts, "ada")
    hosts.tool("backup", "--with-credentials", BACKUP)
    hosts.cluster.kill(*"abc")
    hosts.cluster.environment = {}
    hosts.restore("a")
    orders |= sell(hosts, "bob")

    hosts.cluster.environment = released
    hosts.start_again("bc")

    wait_until_fenced(hosts, "bc")
    check_orders(hosts, orders)


def test_old_majority_at_the_addresses_of_members(hosts: Hosts) -> None:
    """Two hosts that missed the restore serve old data until the third one starts."""
    orders = sell(hosts, "ada")
    hosts.tool("backup", "--with-credentials", BACKUP)
    hosts.cluster.kill("a")
    hosts.restore("abc", only="a")
    hosts.cluster.wait_until_serving()

    hosts.start("a")

    wait_until_fenced(hosts, "bc")
    assert not any(map(hosts.cluster.leader, GROUPS))
    hosts.cluster.kill(*"bc")
    hosts.distribute_files("bc")
    orders |= sell(hosts, "bob")
    check_orders(hosts, orders)


def test_growing_again(hosts: Hosts) -> None:
    """A host can be added to the restored shop while the old hosts are back."""
    orders = sell(hosts, "ada")
    hosts.tool("backup", "--with-credentials", BACKUP)
    hosts.cluster.kill(*"abc")
    hosts.restore("-b-")
    orders |= sell(hosts, "bob")
    hosts.start_again("ac")
    wait_until_fenced(hosts, "ac")

    hosts.add("d")

    check_orders(hosts, orders)


@pytest.mark.parametrize("first", [-HOUR, HOUR], ids=["right clocks", "wrong clock"])
def test_same_backup_twice(hosts: Hosts, first: int) -> None:
    """A second restore survives the hosts of the first, even with an earlier date."""
    orders = sell(hosts, "ada")
    hosts.tool("backup", "--with-credentials", BACKUP)
    hosts.cluster.kill(*"abc")
    hosts.restore("abc", clock=first)
    sell(hosts, "lost")
    hosts.cluster.kill(*"abc")
    hosts.restore("a")
    orders |= sell(hosts, "bob")

    hosts.start_again("bc")

    if first < 0:
        wait_until_fenced(hosts, "bc")
    else:
        wait_until_rejected(hosts, "a", "different, later restore")
    check_orders(hosts, orders)


def test_restore_beside_a_running_shop(hosts: Hosts) -> None:
    """Restoring one host of a running shop is refused or warned about.

    If the operator goes ahead anyway, the steps in the manual bring the shop back.
    """
    orders = sell(hosts, "ada")
    hosts.tool("backup", "--with-credentials", BACKUP)
    orders |= sell(hosts, "bob")
    for group in GROUPS:
        hosts.cluster.wait_until_caught_up(group)
    hosts.cluster.kill("c")
    shutil.rmtree(hosts.data("c"))

    rejected = hosts.cluster.tool("restore", BACKUP)
    assert (rejected.returncode, "start it empty" in rejected.stderr) == (1, True)
    assert "Warning: a shop is running" in hosts.tool("restore", "--data=c", BACKUP)

    hosts.start("c")
    wait_until_fenced(hosts, "ab")
    hosts.cluster.kill(*"abc")
    shutil.rmtree(hosts.data("c"))
    for group, name in zip(GROUPS, hosts.replicas("a"), strict=True):
        hosts.tool(
            "recover", "--data=a", "--yes", f"--from={name}.db.set-aside-1", group
        )
    hosts.start("abc")
    hosts.cluster.wait_until_serving()

    for user, order in orders.items():
        with RetryingClient(user, hosts.cluster.balancers) as customer:
            customer.log_in()
            assert [each["id"] for each in customer.orders()] == [order]
