"""Hosts on loopback that sell, and are then restored."""

import os
import shutil
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from cartnet.config.configuration import load
from cartnet.tools.backup.restore import restore
from tests.system.clusters import FORBIDDEN_LOG_LINE, ProcessCluster, free_ports
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

GROUPS = {"lb": 3, "s1": 3, "it": 3}
STEMS = {"lb": "lb", "s1": "s1r", "it": "it"}
BACKUP = "shop.backup"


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
        """Replace host a with host d as the manual describes, through host b."""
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


def wait_until_rejected(hosts: Hosts, host: str, reason: str) -> None:
    """Wait until each replica of a host has logged a rejected peer."""
    logs = [hosts.data(host) / f"{name}.log" for name in hosts.replicas(host)]
    eventually(lambda: all(reason in log.read_text() for log in logs), reason)
