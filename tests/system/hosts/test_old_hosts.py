"""Hosts of the old cluster return after the shop was restored without them."""

from __future__ import annotations

import os
import shutil
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from cartnet.config.configuration import load
from cartnet.tools.backup.restore import restore
from tests.released import BEFORE_V7, FIRST, source
from tests.system.clusters import FORBIDDEN_LOG_LINE, ProcessCluster, free_ports
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

GROUPS = {"lb": 3, "s1": 3, "it": 3}
STEMS = {"lb": "lb", "s1": "s1r", "it": "it"}
BACKUP = "shop.backup"
HOUR = 3600


class Hosts:
    """Hosts on loopback, each with one process that runs a replica of every group.

    :ivar line: one letter per host, in the order of ``replicas``. ``-`` is an empty
        slot.
    """

    def __init__(self, cluster: ProcessCluster) -> None:
        self.cluster = cluster
        self._options: dict[str, list[str]] = {}
        self._addresses = {
            (host, group): f"127.0.0.1:{port}"
            for group in GROUPS
            for host, port in zip("abcde", free_ports(5), strict=True)
        }
        self.configure("abc")

    def configure(self, line: str) -> None:
        """Write the configuration that hosts get from their next start on."""
        self.line = line
        self.cluster.addresses = {
            f"{STEMS[group]}{place}": self._addresses[host, group]
            for group in GROUPS
            for place, host in enumerate(line)
            if host != "-"
        }
        self.cluster.configure(places=len(line))

    @property
    def members(self) -> str:
        return self.line.replace("-", "")

    def replicas(self, host: str) -> list[str]:
        return [f"{stem}{self.line.index(host)}" for stem in STEMS.values()]

    def data(self, host: str) -> Path:
        return self.cluster.folder / host

    def address(self, host: str, group: str) -> str:
        return self._addresses[host, group]

    def start(self, hosts: str) -> None:
        """Copy the current configuration to hosts and start them."""
        folder = self.cluster.folder
        for host in hosts:
            shutil.copy(folder / "cartnet.ini", folder / f"{host}.ini")
            self._options[host] = [f"--replica={one}" for one in self.replicas(host)]
        self.start_again(hosts)

    def start_again(self, hosts: str) -> None:
        """Start hosts with the configuration that they had last."""
        for host in hosts:
            self.cluster.start(
                host,
                *self._options[host],
                f"--config={host}.ini",
                f"--data={host}",
                f"--logs={host}",
                *([] if host == "b" else ["--admin=none"]),
            )

    def add(self, host: str) -> None:
        """Add a host to all groups through host b's admin port."""
        for group in GROUPS:
            self._retry_command(
                f"add-replica {group} {self.address(host, group)}", "added"
            )
        self.configure(self.line + host)
        self.start(host)
        for name in self.replicas(host):
            self.cluster.wait_until_listed(name, r"alive +(follower|leader)")

    def replace_a_by_d(self) -> None:
        """Replace host a with host d as docs/members.md describes, through host b."""
        self.add("d")
        for name in self.replicas("a"):
            self._retry_command(f"remove-replica {name}", "removed")
        self.cluster.kill("a")
        self.configure("-bcd")

    def _retry_command(self, command: str, expected: str) -> None:
        eventually(lambda: expected in self.cluster.admin_command(command), command)

    def tool(self, *arguments: str) -> str:
        done = self.cluster.tool(*arguments)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def restore(self, line: str, *, only: str = "", clock: int = 0) -> None:
        """Restore the backup for the hosts in ``line`` and distribute the files.

        :param only: the hosts that get their files. The default is all of them.
        :param clock: the seconds by which the restoring host's clock is ahead.
        """
        self.configure(line)
        folder = self.cluster.folder
        configuration = replace(load(folder / "cartnet.ini"), data=folder / "restored")
        now = int(time.time()) + clock
        restore(configuration, folder / BACKUP, lambda step: None, os.urandom, now)
        self.distribute_files(only or self.members)

    def distribute_files(self, hosts: str) -> None:
        """Replace the hosts' data folders with their restored files."""
        for host in hosts:
            shutil.rmtree(self.data(host), ignore_errors=True)
            self.data(host).mkdir()
            for name in self.replicas(host):
                file = self.cluster.folder / "restored" / f"{name}.db"
                file.rename(self.data(host) / file.name)

    def quarantined_count(self, host: str) -> int:
        """Count a host's quarantined files."""
        return len(list(self.data(host).glob("*.db.set-aside-1")))


@pytest.fixture
def hosts(tmp_path: Path) -> Iterator[Hosts]:
    cluster = ProcessCluster(tmp_path, GROUPS)
    try:
        yield Hosts(cluster)
    finally:
        cluster.kill_all()
    for log in tmp_path.glob("?/*.log"):
        assert not FORBIDDEN_LOG_LINE.findall(log.read_text()), log


def buy(customer: RetryingClient) -> str:
    customer.call("add_to_cart", {"item": "A", "quantity": 1})
    return str(customer.call("checkout")["id"])


def sell(hosts: Hosts, user: str) -> dict[str, str]:
    """Start all hosts and place an order; return ``{user: order id}``."""
    hosts.start("".join(set(hosts.members) - set(hosts.cluster.processes)))
    hosts.cluster.wait_until_serving()
    with RetryingClient(user, hosts.cluster.balancers) as customer:
        customer.sign_up()
        return {user: buy(customer)}


def check_orders(hosts: Hosts, orders: dict[str, str]) -> None:
    """Check that the restored shop kept its orders and accepts new ones."""
    assert not any(map(hosts.quarantined_count, hosts.members))
    for user, order in orders.items():
        with RetryingClient(user, hosts.cluster.balancers) as customer:
            customer.log_in()
            assert [each["id"] for each in customer.orders()] == [order]
            assert customer.call("get_order", {"order": order})["id"] == order
            buy(customer)


def wait_until_fenced(hosts: Hosts, old: str) -> None:
    eventually(
        lambda: all(hosts.quarantined_count(host) == len(GROUPS) for host in old),
        "the old hosts have set their files aside",
    )


def wait_until_rejected(hosts: Hosts, host: str, reason: str) -> None:
    """Wait until each replica of a host has logged a rejected peer."""
    logs = [hosts.data(host) / f"{name}.log" for name in hosts.replicas(host)]
    eventually(lambda: all(reason in log.read_text() for log in logs), reason)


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
    """Hosts running the latest release cannot join, but are still fenced."""
    released = {"PYTHONPATH": str(source(BEFORE_V7))}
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


def test_hosts_of_the_first_release(hosts: Hosts) -> None:
    """Hosts running the first release have no epochs, so they are rejected."""
    released = {"PYTHONPATH": str(source(FIRST))}
    hosts.cluster.environment = released
    orders = sell(hosts, "ada")
    hosts.cluster.kill(*"abc")
    hosts.cluster.environment = {}
    for file in hosts.data("b").glob("*.db*"):
        shutil.copy(file, hosts.data("a"))
    hosts.tool("backup", "--data=a", "--with-credentials", BACKUP)
    hosts.restore("ade")
    orders |= sell(hosts, "bob")

    hosts.cluster.environment = released
    hosts.start_again("bc")

    wait_until_rejected(hosts, "a", "members of group")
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

    If the operator goes ahead anyway, the steps in docs/members.md bring the shop back.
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
