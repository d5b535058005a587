"""Hosts that are upgraded one by one while they sell."""

from collections.abc import Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from threading import Event
from typing import Any

from tests.postgres.copied_orders import events
from tests.released import LATEST, source
from tests.released.files import without_new_fields
from tests.released.rolling_shop import (
    OPERATOR,
    PASSWORD,
    start_host,
    wait_until_started,
)
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

SETTINGS = f"""{OPERATOR}[shop]
currency = CHF
shipping = 590
tax = 8.1
payment = outside
"""
STOCK = 100_000
PAUSE_SECONDS = 0.2
"""The pause between a seller's orders, which leaves CPU time for starting hosts."""


class Rollout:
    """Hosts that each run one replica of every group, and the orders sold through them.

    The hosts begin with the previous release.

    :ivar orders: the staff's last view of each order, by id.
    """

    def __init__(self, cluster: ProcessCluster) -> None:
        self.cluster = cluster
        self.orders: dict[str, dict[str, Any]] = {}
        self._sellers: list[Future[None]] = []
        self._sold = [0] * len(cluster.balancers)
        for host in range(len(cluster.balancers)):
            start_host(cluster, host, source(LATEST))
        wait_until_started(cluster, *cluster.processes)
        with RetryingClient("operator", cluster.balancers, PASSWORD) as operator:
            operator.log_in()
            operator.call("change_item", {"item": "A", "stock": STOCK})
            rights = {"name": "office", "rights": ["orders", "payments"]}
            self._token = operator.call("create_token", rights)["token"]

    @contextmanager
    def selling(self) -> Iterator[None]:
        """Keep selling through every host until the block ends."""
        stop = Event()

        def keep_selling(host: int) -> None:
            while not stop.wait(PAUSE_SECONDS):
                self._sell(host)
                self._sold[host] += 1

        hosts = range(len(self._sold))
        with ThreadPoolExecutor(len(hosts)) as pool:
            self._sellers = [pool.submit(keep_selling, host) for host in hosts]
            try:
                yield
            finally:
                stop.set()
        for seller in self._sellers:
            seller.result()

    def wait_for_sales(self) -> None:
        """Wait until every host has begun and completed another sale."""
        before = list(self._sold)

        def have_sold() -> bool:
            for seller in filter(Future.done, self._sellers):
                seller.result()
            pairs = zip(self._sold, before, strict=True)
            return all(now >= then + 2 for now, then in pairs)

        eventually(have_sold, "every host sells")

    def _balancers_from(self, host: int) -> Sequence[str]:
        return self.cluster.balancers[host:] + self.cluster.balancers[:host]

    def _staff(self, host: int) -> RetryingClient:
        staff = RetryingClient("", self._balancers_from(host))
        staff.session = self._token
        return staff

    def _sell(self, host: int) -> None:
        """Sell to a guest through one host, and ship through the next."""
        with (
            RetryingClient("", self._balancers_from(host)) as guest,
            self._staff(host + 1) as staff,
        ):
            guest.session = guest.call("create_guest")["session"]
            cart = guest.call("add_to_cart", {"item": "A", "quantity": 1})
            contact = {"email": "guest@example.org"}
            terms = {"version": cart["version"], "contact": contact}
            terms["expected_delivery"] = guest.call("quote")["delivery_digest"]
            order = guest.call("checkout", terms)
            assert (order["status"], order["total"]) == ("unpaid", 690)
            named = {"order": order["id"]}
            payment = {"amount": 690, "reference": order["id"]}
            staff.call("confirm_payment", {**named, **payment})
            parcel = {"delivery": "shipped", "tracking": "T-1", "note": "By post"}
            staff.call("mark_order", {**named, **parcel})
            assert guest.call("get_order", named)["tracking"] == "T-1"
            self.orders[order["id"]] = staff.call("get_order", named)

    def verify(self) -> None:
        """Check that every order is unchanged, has its stock and has three events."""
        sold = self.orders
        with self._staff(0) as staff:
            found = {each: staff.call("get_order", {"order": each}) for each in sold}
            assert without_new_fields(found, sold) == sold
            assert staff.call("get_item", {"item": "A"})["stock"] == STOCK - len(sold)
            eventually(lambda: len(events(staff)) >= 3 * len(sold), "a whole feed")
            assert sorted(order for _, order in events(staff)) == sorted(3 * list(sold))
