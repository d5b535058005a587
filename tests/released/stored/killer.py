"""Runs a release under load, kills it, and archives its files."""

import shutil
import signal
import sqlite3
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import count
from pathlib import Path
from threading import Event
from typing import Final

import msgspec

from tests.released import source
from tests.released.stored.killed import (
    FILE_NAME,
    OPERATOR_PASSWORD,
    REPRICED,
    STEADY,
    STOCK,
    Acknowledged,
    Customer,
    cluster_in,
    find_weaknesses,
    host_options,
)
from tests.released.stored.record import CONTACT
from tests.released.stored.releases import write_archive
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import LineClient

ATTEMPTS_MAX: Final = 20
MOMENTS_MAX: Final = 200
CUSTOMERS_PER_SHARD: Final = 3
PAUSE_SECONDS: Final = 0.4
"""The clients' pause until the final rush. It gives the replicas time to flush."""


class _Killed(Exception):
    """Ends a client's retries."""


class Load:
    """Customers who keep buying, and an operator who keeps raising a price."""

    def __init__(self, cluster: ProcessCluster) -> None:
        self.acknowledged = Acknowledged({"contact": CONTACT})
        self._cluster = cluster
        self._rush, self._killed = Event(), Event()

    def run(self) -> None:
        """Fill the shop, and kill its processes while it sells."""
        with self._client("operator", OPERATOR_PASSWORD) as operator:
            operator.log_in()
            for item in (STEADY, REPRICED):
                fields = {"name": item, "price": self.acknowledged.price}
                operator.call("put_item", {"item": item, **fields, "stock": STOCK})
            self._register()
            customers = self.acknowledged.customers
            with ThreadPoolExecutor(len(customers) + 1) as pool:
                clients = [pool.submit(self._buy, each) for each in customers]
                clients.append(pool.submit(self._raise_price, operator))
                try:
                    self._wait_for_orders(15)
                    self._cluster.kill("host2")
                    self._wait_for_orders(45)
                    self._rush.set()
                    self._wait_for_orders(55)
                    self._freeze_at_a_hard_moment()
                finally:
                    self._killed.set()
                    self._cluster.kill_all()
                    for client in clients:
                        with suppress(_Killed):
                            client.result()
        self.acknowledged.killed_at = int(time.time())

    def _client(self, user: str, password: str = "a good password") -> RetryingClient:
        def connect(address: str, seconds: float) -> LineClient:
            if self._killed.is_set():
                raise _Killed
            return LineClient(address, seconds)

        balancers = self._cluster.balancers[:1]
        return RetryingClient(user, balancers, password, connect=connect)

    def _register(self) -> None:
        wanted = dict.fromkeys(("s1", "s2"), CUSTOMERS_PER_SHARD)
        names = (f"user{number}" for number in count())
        while any(wanted.values()):
            with self._client(next(names)) as client:
                client.sign_up()
                if wanted[shard := client.call("whoami")["shard"]]:
                    wanted[shard] -= 1
                    self.acknowledged.customers.append(Customer(client.session))

    def _buy(self, customer: Customer) -> None:
        with self._client("") as client:
            client.session = customer.session
            for number in count():
                client.call("add_to_cart", {"item": STEADY, "quantity": 1 + number % 3})
                client.call("add_to_cart", {"item": REPRICED, "quantity": 1})
                key, terms = f"order {number}", self.acknowledged.terms
                customer.orders[key] = client.call("checkout", terms, key=key)
                self._rush.wait(PAUSE_SECONDS)

    def _raise_price(self, operator: RetryingClient) -> None:
        for price in count(self.acknowledged.price + 1):
            operator.call("change_item", {"item": REPRICED, "price": price})
            self.acknowledged.price = price
            self._rush.wait(PAUSE_SECONDS)

    def _freeze_at_a_hard_moment(self) -> None:
        """Suspend the processes at a moment when their files have no weakness."""
        folder = self._cluster.folder
        for _ in range(MOMENTS_MAX):
            self._signal(signal.SIGSTOP)
            shutil.rmtree(folder / "probe", ignore_errors=True)
            copy_files(folder / "db", folder / "probe")
            with suppress(sqlite3.DatabaseError):  # A signal takes time to arrive.
                if not find_weaknesses(folder / "probe"):
                    return
            self._signal(signal.SIGCONT)
            time.sleep(0.005)

    def _signal(self, number: int) -> None:
        for process in self._cluster.processes.values():
            process.send_signal(number)

    def _wait_for_orders(self, orders: int) -> None:
        customers = self.acknowledged.customers
        eventually(lambda: sum(len(c.orders) for c in customers) >= orders, "orders")


def copy_files(folder: Path, to: Path) -> None:
    """Copy a data folder without the -shm files, which SQLite rebuilds."""
    shutil.copytree(folder, to, ignore=shutil.ignore_patterns("*-shm"))


def write_killed(folder: Path, release: str) -> None:
    """Write the killed shop's archive, with ``folder`` as scratch space."""
    for attempt in range(ATTEMPTS_MAX):
        kept = folder / f"kept-{attempt}"
        with cluster_in(folder / f"shop-{attempt}", release) as cluster:
            cluster.environment = {"PYTHONPATH": str(source(release))}
            for host in range(3):
                cluster.start(f"host{host}", *host_options(cluster, host))
            cluster.wait_until_serving()
            assert f"cartnet {release}," in cluster.out("host0")
            load = Load(cluster)
            load.run()
        copy_files(cluster.folder / "db", kept / "db")
        if weaknesses := find_weaknesses(cluster.folder / "db"):
            print(f"trying again, because {', and '.join(weaknesses)}")
            continue
        (kept / FILE_NAME).write_bytes(msgspec.json.encode(load.acknowledged))
        write_archive(f"killed-{release}", kept)
        return
    raise AssertionError("no kill left the files that the tests need")
