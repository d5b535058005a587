"""Hosts that are upgraded one by one while they sell."""

from __future__ import annotations

from functools import partial
from typing import Any

from cartnet import __version__
from tests.released import source
from tests.released.files import without_new_fields
from tests.released.stored.record import CONTACT
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

PASSWORD = "of the operator"
SETTINGS = f"""[operator]
password = {PASSWORD}
[shop]
currency = CHF
shipping = 590
tax = 8.1
payment = outside
"""


class Rollout:
    """Hosts that each run one replica of every group, and the orders sold through them.

    :ivar orders: the staff's last view of each order, by id.
    """

    def __init__(self, cluster: ProcessCluster, release: str) -> None:
        self.cluster = cluster
        self._release = release
        self.orders: dict[str, dict[str, Any]] = {}
        for host in range(len(cluster.balancers)):
            self._start(host, {"PYTHONPATH": str(source(release))})
            if "it" not in cluster.groups:
                # Processes of 0.5.0 log errors if they create the tables concurrently.
                cluster.wait_for_output(f"host{host}", "serving after")
        cluster.wait_until_serving()
        with RetryingClient("operator", cluster.balancers, PASSWORD) as operator:
            operator.log_in()
            rights = {"name": "office", "rights": ["orders", "payments"]}
            self._token = operator.call("create_token", rights)["token"]

    def _start(self, host: int, environment: dict[str, str]) -> None:
        cluster = self.cluster
        cluster.environment = environment
        names = [cluster.members(group)[host] for group in cluster.groups]
        options = [f"--replica={name}" for name in names]
        cluster.start(f"host{host}", *options, "--admin", "none")

    def replace(self, host: int) -> None:
        """Run today's version on a host, and wait until it serves."""
        name = f"host{host}"
        self.cluster.wait_for_output(name, f"cartnet {self._release},")
        self.cluster.stop(name)
        self._start(host, {})

        def serves() -> bool:
            self.cluster.check_running()
            output = self.cluster.out(name).partition(f"cartnet {__version__},")[2]
            return "serving after" in output

        eventually(serves, f"{name} serves")

    def _staff(self, balancer: str) -> RetryingClient:
        staff = RetryingClient("", [balancer])
        staff.session = self._token
        return staff

    def sell(self) -> None:
        """Through each balancer, sell to a guest; ship through the next balancer."""
        balancers = self.cluster.balancers
        for shop_at, ship_at in zip(
            balancers, [*balancers[1:], balancers[0]], strict=True
        ):
            with RetryingClient("", [shop_at]) as guest, self._staff(ship_at) as staff:
                guest.session = guest.call("create_guest")["session"]
                cart = guest.call("add_to_cart", {"item": "A", "quantity": 1})
                terms = {"version": cart["version"], "contact": CONTACT}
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
        with self._staff(self.cluster.balancers[0]) as staff:
            found = {each["id"]: each for each in staff.call("find_orders")["orders"]}
            assert found.keys() == self.orders.keys()
            assert without_new_fields(found, self.orders) == self.orders
            assert staff.call("get_item", {"item": "A"})["stock"] == 100 - len(found)
            feed = partial(staff.call, "list_order_events")
            eventually(lambda: len(feed()["events"]) >= 3 * len(found), "a whole feed")
            ids = [event["order"]["id"] for event in feed()["events"]]
            assert sorted(ids) == sorted(3 * list(found))
