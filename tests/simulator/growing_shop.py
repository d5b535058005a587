"""A simulated shop that gains a shard, and a base class for its tests."""

from collections.abc import Callable
from itertools import count
from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.config.configuration import parse
from cartnet.config.placement import ProcessPlan
from cartnet.server.clients import group_clients
from cartnet.verification.simulator.cluster import (
    OPERATOR_PASSWORD,
    SMALL_CONFIGURATION,
    SimulatedCluster,
)

OLD = SMALL_CONFIGURATION + "[shop]\nguests = yes\n"
ADDRESS = "10.0.3.1:5005"
NEW = f"{OLD}[shard:s2]\nreplicas = {ADDRESS}\n"
BALANCERS = ("lb0", "lb1", "lb2")


class GrowingShop(SimulatedCluster):
    """A shop with the shard s1. Only the host of s2r0 has a section for s2."""

    def __init__(self, **options: Any) -> None:
        super().__init__(1, NEW, **options)
        self.has_member_changes = True
        self._configuration_text = OLD
        self.first = [name for name in self.topology.names if name != "s2r0"]
        self.edit(OLD, *self.first)

    def edit(self, text: str, *hosts: str) -> None:
        """Replace the configuration file on some hosts."""
        configuration = parse(text, "simulated")
        for host in hosts:
            self._plans[host] = ProcessPlan(configuration, (host,))

    def restart(self, *names: str, wiped: bool = False) -> None:
        """:param wiped: whether the replicas start empty, on purpose."""
        self.kill(*names)
        for name in names if wiped else ():
            self.world.hosts[name].disk.wipe()
            self.allow_empty_start(name)
        self.start(*names)


class ShopTestCase(SynchronousTestCase):
    def start(self, shop: GrowingShop) -> None:
        self.shop, self.numbers = shop, count()
        shop.start(*shop.first)
        self.client = group_clients(
            shop.configuration, shop.environment("client"), "client"
        )["lb"]
        login = {"username": "operator", "password": OPERATOR_PASSWORD}
        self.until(lambda: self.error("login", **login) is None)
        self.operator = self.call("login", **login)["session"]

    def call(self, call: str, session: Any = None, via: str = "", **args: Any) -> Any:
        """Call the directory's leader, or the balancer ``via``."""
        response = (
            self.client.call_member(via, call, args, session=session, timeout=10)
            if via
            else self.client.call(call, args, session=session, resend=True)
        )
        return msgspec.json.decode(self.shop.run_until_complete(response))

    def error(self, *args: Any, **options: Any) -> str | None:
        try:
            self.call(*args, **options)
        except ApiError as error:
            return error.code
        return None

    def until(self, condition: Callable[[], object]) -> None:
        give_up_at = self.shop.world.clock.seconds() + 30
        while not condition():
            self.assertLess(self.shop.world.clock.seconds(), give_up_at)
            self.shop.run_for(0.05)

    def row(self) -> dict[str, Any]:
        rows = self.call("get_shard_map")["shards"]
        return next((row for row in rows if row["name"] == "s2"), {"state": None})

    def until_state(self, state: str) -> None:
        self.until(lambda: self.row()["state"] == state)

    def add(self) -> None:
        self.shop.start("s2r0")
        self.until(
            lambda: self.error("add_shard", name="s2", addresses=[ADDRESS]) is None
        )
        self.until_state("open")

    def new_homes(self) -> set[str]:
        """Return the shards that some new accounts and guests get."""
        homes = set()
        for _ in range(12):
            name = f"user{next(self.numbers)}"
            account = self.call("create_account", username=name, password="password1")
            guest = self.call("create_guest")["session"]
            homes |= {account["shard"], guest.partition(".")[0]}
        return homes

    def order_on_s2(self) -> tuple[str, str]:
        """Return a guest's session and order."""
        guests = (self.call("create_guest")["session"] for _ in range(50))
        session = next(each for each in guests if each.startswith("s2."))
        self.call("add_to_cart", session, item="A", quantity=1)
        order = self.call("checkout", session, contact={"email": "ann@example.com"})
        return session, order["id"]

    def feed(self, via: str = "") -> list[str | None] | None:
        """Return the ids of the orders in the feed, or None while the feed waits."""
        try:
            events = self.call("list_order_events", self.operator, via)["events"]
        except ApiError as error:
            self.assertIn(error.code, ("unavailable", "timeout"))
            return None
        return [each["order"] and each["order"]["id"] for each in events]

    def found(self, via: str = "") -> list[str]:
        orders = self.call("find_orders", self.operator, via)["orders"]
        return [each["id"] for each in orders]
