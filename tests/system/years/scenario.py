"""The maintenance steps, and the checks after each of them."""

import shutil
from concurrent.futures import ThreadPoolExecutor
from typing import Final

from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import LineClient
from tests.system.shoppers import ShopperGroup
from tests.system.years.hosts import GROUPS, STEMS, Hosts

SECRET: Final = "what the first hosts knew"
NEW_SECRET: Final = "what the last hosts know"


def cluster_lines(tls: str = "", secret: str = SECRET, other: str = "") -> str:
    """Return the ``[cluster]`` settings for secrets and TLS."""
    lines = [f"secret = {secret}"]
    if other:
        lines.append(f"other_secret = {other}")
    if tls:
        lines += [
            f"tls = {tls}",
            "tls_certificate = certs/{replica}.pem",
            "tls_key = certs/{replica}-key.pem",
            "tls_authority = certs/authority.pem",
        ]
    return "".join(f"{line}\n" for line in lines)


class MaintenanceScenario:
    """The steps, each of which starts and ends with healthy hosts, usually three."""

    def __init__(self, hosts: Hosts, shoppers: ShopperGroup) -> None:
        self._hosts = hosts
        self._cluster = hosts.cluster
        self._shoppers = shoppers

    def _lose_leader(self) -> None:
        self._hosts.kill_leader()
        self._hosts.wait_until_healthy()

    def upgrade(self) -> None:
        self._cluster.environment = {}
        self._hosts.restart_each()
        self._lose_leader()
        self._cluster.wait_until_upgraded()

    def switch_tls_on(self) -> None:
        self._hosts.tool("certs", "certs")
        for mode in ("offered", "required"):
            self._hosts.configure(cluster_lines(mode))
            self._hosts.restart_each()
            self._lose_leader()

    def back_up_and_restore(self) -> None:
        """Check that a backup holds every order acknowledged before it."""
        before = {one.name: set(one.orders) for one in self._shoppers.shoppers}
        file = str(self._cluster.folder / "shop.backup")
        with ThreadPoolExecutor() as pool:
            backup = pool.submit(self._hosts.tool, "backup", "--with-credentials", file)
            self._lose_leader()
            backup.result()
        folder = self._cluster.folder / "restored"
        with temporary_cluster(folder, dict.fromkeys(GROUPS, 1)) as restored:
            done = restored.tool("restore", file)
            assert done.returncode == 0, done.stderr
            restored.start_all()
            for user, orders in before.items():
                with RetryingClient(user, restored.balancers) as customer:
                    customer.log_in()
                    assert orders <= {each["id"] for each in customer.orders()}, user
            restored.stop()
            checked = restored.tool("check")
            assert checked.returncode == 0, checked.stdout
        shutil.rmtree(folder)

    def grow_to_five(self) -> None:
        """Grow to five hosts, and check that they survive the loss of two."""
        for _ in range(2):
            self._hosts.add()
            self._lose_leader()
        stopped_hosts = self._hosts.numbers[:2]
        self._cluster.kill(*(f"host{number}" for number in stopped_hosts))
        self._shoppers.wait_for_progress()
        for number in stopped_hosts:
            self._hosts.start(number)
        self._hosts.wait_until_healthy()

    def shrink_to_three(self) -> None:
        for number in self._hosts.numbers[3:]:
            self._hosts.remove(number)
            self._lose_leader()

    def replace_every_host(self) -> None:
        """Replace all hosts, one of them dead, without restarting the console."""
        dead, *living = self._hosts.numbers
        self._cluster.kill(f"host{dead}")
        self._hosts.add()
        self._hosts.wait_until_healthy()
        self._hosts.remove(dead)
        for number in living:
            self._hosts.add()
            self._lose_leader()
            self._hosts.remove(number)
        self._hosts.wait_until_healthy()
        url = f"http://127.0.0.1:{self._cluster.console_port}"

        def shows_only_new_hosts() -> bool:
            lines = self._hosts.tool("ctl", "--url", url, "list").splitlines()
            return {line.split()[0] for line in lines} == {*self._cluster.addresses}

        eventually(shows_only_new_hosts, "the console shows only the new hosts")

    def renew_certificates(self) -> None:
        for path in (self._cluster.folder / "certs").iterdir():
            if not path.name.startswith("authority"):
                path.unlink()
        self._hosts.tool("certs", "certs")
        self._lose_leader()

    def change_secret(self) -> None:
        for secrets in ((SECRET, NEW_SECRET), (NEW_SECRET, SECRET), (NEW_SECRET,)):
            self._hosts.configure(cluster_lines("required", *secrets))
            self._hosts.restart_each()
            self._lose_leader()

    def recover(self) -> None:
        """Recover from one host, and check that the other two are fenced."""
        cluster, hosts = self._cluster, self._hosts
        left, first, second = hosts.numbers
        # Kill them one by one, so that the last host has all data and any loss is a
        # bug.
        cluster.kill(f"host{first}")
        self._shoppers.wait_for_progress()
        for stem in STEMS.values():
            self._wait_until_caught_up_with(f"{stem}{left}", f"{stem}{second}")
        cluster.kill(f"host{second}", f"host{left}")
        for group, stem in STEMS.items():
            hosts.tool("recover", group, "--from", f"{stem}{left}", "--yes")
        hosts.start(left)
        self._shoppers.wait_for_progress()
        hosts.start(first)
        hosts.start(second)
        hosts.wait_until_healthy()
        fenced = {path.name for path in cluster.folder.glob("db/*.set-aside-?")}
        assert fenced == {
            f"{stem}{number}.db.set-aside-1"
            for stem in STEMS.values()
            for number in (first, second)
        }, fenced
        cluster.stop(f"host{left}")
        self._shoppers.wait_for_progress()

    def _wait_until_caught_up_with(self, name: str, other: str) -> None:
        def applied(replica: str) -> int:
            with LineClient(self._cluster.addresses[replica]) as line:
                return int(line.call("status")["applied"])

        index = applied(other)
        eventually(lambda: applied(name) >= index, f"{name} has caught up with {other}")

    def end(self) -> str:
        """Verify all acknowledged writes, stop, and return the output of ``check``."""
        self._shoppers.verify()
        self._cluster.stop()
        return self._hosts.tool("check")
