"""Today's code opens the shops that were killed under load, and loses no order."""

import shutil
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from tests.released import LATEST, clock, extract
from tests.released.files import without_new_fields
from tests.released.stored.killed import (
    REPRICED,
    STEADY,
    STOCK,
    Acknowledged,
    Customer,
    cluster_in,
    find_weaknesses,
    host_options,
    read_progress,
)
from tests.released.stored.releases import FORMATS
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import LineClient


class KilledShop:
    """A cluster on a killed shop's files, at the date of the kill."""

    def __init__(self, cluster: ProcessCluster, release: str) -> None:
        extract(f"killed-{release}", cluster.folder)
        self.cluster = cluster
        self.acknowledged = Acknowledged.read(cluster.folder)
        # Release 0.1.0 could change a price only together with the stock.
        self._counted = [STEADY, REPRICED] if FORMATS[release] > 2 else [STEADY]

    def start(self, *hosts: int) -> None:
        dated = [sys.executable, clock.__file__, str(self.acknowledged.killed_at)]
        name = "hosts" + "".join(map(str, hosts))
        self.cluster.start(name, *host_options(self.cluster, *hosts), wrapper=dated)
        self.cluster.wait_until_serving()

    def client(self, customer: Customer) -> RetryingClient:
        client = RetryingClient("", self.cluster.balancers)
        client.session = customer.session
        return client

    def status(self, replica: str) -> dict[str, Any]:
        with LineClient(self.cluster.addresses[replica]) as line:
            return line.call("status")

    def verify(self) -> None:
        """Check the acknowledged orders and price, and that the stock adds up."""
        sold: Counter[str] = Counter()
        numbers = []
        for customer in self.acknowledged.customers:
            with self.client(customer) as client:
                eventually(lambda: not client.call("get_cart")["pending"], "a decision")
                orders = {order["id"]: order for order in client.orders()}
                for key, then in customer.orders.items():
                    now = client.call("checkout", self.acknowledged.terms, key=key)
                    assert without_new_fields(now, then) == then
                    assert without_new_fields(orders[then["id"]], then) == then
            # The kill may have cut off the response to one more order.
            assert len(orders) - len(customer.orders) in (0, 1)
            for order in orders.values():
                sold.update({line["item"]: line["quantity"] for line in order["lines"]})
                numbers += filter(None, [order.get("number")])
        assert len(numbers) == len(set(numbers))
        with RetryingClient("", self.cluster.balancers) as visitor:
            assert visitor.item(REPRICED)["price"] - self.acknowledged.price in (0, 1)
            for item in self._counted:
                assert visitor.item(item)["stock"] == STOCK - sold[item]

    def sell(self) -> None:
        """Place an order for each customer, which then counts as acknowledged."""
        for customer in self.acknowledged.customers:
            with self.client(customer) as client:
                # The client's own keys are numbered, and may repeat the stored ones.
                key = f"later order {len(customer.orders)}"
                line = {"item": STEADY, "quantity": 1}
                client.call("add_to_cart", line, key=f"cart for {key}")
                order = client.call("checkout", self.acknowledged.terms, key=key)
            assert order["status"] == "placed"
            customer.orders[key] = order

    def stop_and_check(self) -> None:
        """Check that every member has caught up, and has the same digests."""
        cluster = self.cluster
        cluster.wait_until_upgraded()
        for group in cluster.groups:
            cluster.wait_until_caught_up(group)
        cluster.stop()
        checked = cluster.tool("check")
        assert checked.stdout.endswith("clean\n"), checked
        assert "12 files of 12" in checked.stdout
        assert not list(cluster.folder.glob("db/*.set-aside-*"))


@contextmanager
def killed_shop(folder: Path, release: str, extra: str = "") -> Iterator[KilledShop]:
    with cluster_in(folder / "shop", release, extra) as cluster:
        yield KilledShop(cluster, release)


def test_latest_release_is_listed() -> None:
    assert list(FORMATS)[-1] == LATEST


@pytest.mark.parametrize("release", FORMATS)
def test_archive_has_unapplied_entries(release: str, tmp_path: Path) -> None:
    """Otherwise the members would agree even if today's rules applied old entries."""
    extract(f"killed-{release}", tmp_path)

    assert find_weaknesses(tmp_path / "db") == []
    assert all(customer.orders for customer in Acknowledged.read(tmp_path).customers)


@pytest.mark.parametrize("release", FORMATS)
def test_opening(release: str, tmp_path: Path) -> None:
    with killed_shop(tmp_path, release) as shop:
        shop.start(0, 1, 2)

        shop.verify()
        shop.sell()
        shop.verify()

        shop.stop_and_check()


@pytest.mark.parametrize("release", ["0.1.0", "0.4.0", "0.7.0", "0.12.0"])
@pytest.mark.parametrize(("absent", "by"), [(0, "log"), (2, "log"), (2, "snapshot")])
def test_absent_member(release: str, absent: int, by: str, tmp_path: Path) -> None:
    """Two hosts open the shop, and the third joins later with its old files.

    Host 0 led when the shop was killed, and host 2 lagged.
    """
    extra = "[timing]\nlog_kept = 5\n" if by == "snapshot" else ""
    with killed_shop(tmp_path, release, extra) as shop:
        copy = shutil.copytree(shop.cluster.folder / "db", tmp_path / "copy")
        ends = {
            stem: read_progress(copy / f"{stem}{absent}.db").last
            for stem in ("s1r", "s2r", "it")
        }
        present = [host for host in range(3) if host != absent]
        shop.start(*present)
        shop.verify()

        def is_compacted() -> bool:
            shop.sell()
            return all(
                shop.status(f"{stem}{host}")["first"] > end + 1
                for stem, end in ends.items()
                for host in present
            )

        if by == "snapshot":
            eventually(is_compacted, "the logs begin after those of the absent host")
        else:
            shop.sell()

        shop.start(absent)
        shop.cluster.wait_until_upgraded()
        for stem, end in ends.items():
            first = shop.status(f"{stem}{absent}")["first"]
            assert first > end if by == "snapshot" else first == 1
        shop.verify()
        shop.stop_and_check()
