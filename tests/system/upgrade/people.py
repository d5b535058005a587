"""The clients that shop during an upgrade, and the time that they wait."""

from __future__ import annotations

import http.client
import json
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from random import Random
from typing import Any, Final, NamedTuple
from urllib.parse import urlencode

from typing_extensions import override

from tests.system.clusters import Cluster
from tests.system.customers import PASSWORD, Customer
from tests.system.lines import TOKENS, Lost, Refused
from tests.system.shoppers import Shopper
from tests.system.storm.attempts import PATIENCE_SECONDS, Record, Watched
from tests.system.storm.clients import Market

THINKING_SECONDS: Final = 0.15
"""The pause between calls, which leaves CPU time for starting processes."""

ROUTES: Final = {
    "create_account": ("POST", "accounts"),
    "login": ("POST", "session"),
    "logout": ("DELETE", "session"),
    "whoami": ("GET", "session"),
    "get_cart": ("GET", "cart"),
    "add_to_cart": ("POST", "cart/items"),
    "checkout": ("POST", "checkout"),
    "list_orders": ("GET", "orders"),
}
"""The HTTP method and path of each call."""


class Wait(NamedTuple):
    """The duration of one call, including all its retries."""

    user: str
    call: str
    began: float
    ended: float
    attempts: int

    def seconds(self, given: Callable[[float], float]) -> float:
        """Return the duration on ``cpu_clock``."""
        return given(self.ended) - given(self.began)


class Waits(list[Wait]):
    """The durations of all calls."""

    def longest(self, given: Callable[[float], float]) -> Wait:
        return max(self, key=lambda wait: wait.seconds(given))

    def table(self, given: Callable[[float], float]) -> Iterator[str]:
        """Tabulate the number of calls and the slowest one, by call name."""
        seconds = defaultdict(list)
        for wait in self:
            seconds[wait.call].append(wait.seconds(given))
        yield f"{'asked for':22}{'calls':>8}{'slowest':>10}"
        for call, took in sorted(seconds.items()):
            yield f"{call:22}{len(took):8}{max(took):8.2f} s"


class Patient(Customer):
    """A client that records the duration of each call.

    :ivar waits: the list to append to, which the creator must set.
    """

    waits: Waits
    thinking_seconds = THINKING_SECONDS

    @override
    def call(
        self, call: str, args: dict[str, Any] | None = None, **fields: Any
    ) -> dict[str, Any]:
        began = time.monotonic()
        try:
            return super().call(call, args, **fields)
        finally:
            ended = time.monotonic()
            self.waits.append(Wait(self.user, call, began, ended, self.attempts))
            time.sleep(self.thinking_seconds)


class Roaming(Patient):
    """A client that switches to another balancer after ``unavailable``."""

    @override
    def _attempt(
        self, balancer: str, call: str, args: dict[str, Any], fields: dict[str, Any]
    ) -> dict[str, Any]:
        try:
            return super()._attempt(balancer, call, args, fields)
        except Refused as refused:
            if refused.code == "unavailable":
                self.close()
            raise


class Regular(Roaming, Watched):
    """A client that also records each attempt."""


class Visitor(Patient):
    """A client that uses the console's HTTP API."""

    @override
    def _attempt(
        self, balancer: str, call: str, args: dict[str, Any], fields: dict[str, Any]
    ) -> dict[str, Any]:
        method, path = ROUTES[call]
        body = None
        headers = {"Authorization": f"Bearer {fields.get('session', '')}"}
        if method == "GET":
            path += f"?{urlencode(args)}"
        else:
            body = json.dumps(args)
            headers["Content-Type"] = "application/json"
            headers["Idempotency-Key"] = fields["key"]
        connection = http.client.HTTPConnection(balancer, timeout=self._patience)
        try:
            connection.request(method, f"/api/v1/{path}", body, headers)
            content = connection.getresponse().read()
        except (OSError, http.client.HTTPException) as error:
            raise Lost(str(error)) from None
        finally:
            connection.close()
        told: dict[str, Any] = json.loads(content or "{}")
        if "error" in told:
            raise Refused(told["error"])
        if call == "whoami" and told["user"] is None:
            raise Refused({"code": "unauthenticated", "message": "nobody"})
        if "session" in told:
            TOKENS.add(told["session"])
        return told


class TwoWindows(Shopper):
    """A shopper with two browser windows on one cart.

    It passes the cart's version to ``checkout`` if the release supports that. A
    checkout from the window with the outdated cart must then be rejected.

    :ivar rejected_count: the number of such rejections.
    """

    def __init__(self, first: Customer, second: Customer, item: str) -> None:
        super().__init__(first, item)
        self.refused = 0
        self._second = second

    @override
    def run(self) -> None:
        with self._second:
            super().run()

    @override
    def verify(self) -> int:
        """Also check that at least one outdated checkout was rejected."""
        assert self.refused > 0
        return super().verify()

    @override
    def begin(self) -> None:
        super().begin()
        self._second.log_in()

    @override
    def step(self, number: int) -> None:
        stale = self._add(self._second)
        cart = self._add(self.customer)
        if _takes_version(stale):
            refused = _refusal(self._second, "checkout", {"version": stale["version"]})
            assert refused.code == "cart_changed", refused
            shown = refused.details["cart"]
            assert shown["version"] == cart["version"], (shown, cart)
            assert shown["items"] == cart["items"], (shown, cart)
            self.refused += 1
        named = {"version": cart["version"]} if _takes_version(cart) else {}
        order = self.customer.call("checkout", named)
        assert order["lines"] == cart["items"], (order, cart)
        assert order.get("cart_version") == named.get("version"), (order, cart)
        self.orders[order["id"]] = order

    def _add(self, window: Customer) -> dict[str, Any]:
        cart = window.call("add_to_cart", {"item": self._item, "quantity": 1})
        self.units += 1
        return cart


def _refusal(customer: Customer, call: str, args: dict[str, Any]) -> Refused:
    """Make a call that must fail, and return its error."""
    try:
        done = customer.call(call, args)
    except Refused as refused:
        return refused
    raise AssertionError(f"{call} {args} was not refused: {done}")


def _takes_version(cart: dict[str, Any]) -> bool:
    return "version" in cart.get("checkout_takes", ())


class Clientele(Market):
    """A workload that adds a shopper with two windows and one who uses HTTP."""

    def __init__(self, cluster: Cluster, random: Random) -> None:
        self.waits = Waits()
        self._console = f"127.0.0.1:{cluster.console_port}"
        entrances = {cluster.addresses[name]: name for name in cluster.members("lb")}
        super().__init__(cluster, entrances, Record(), random)

    @override
    def customer(self, user: str, password: str = PASSWORD) -> Customer:
        names = list(self._names.items())
        self._random.shuffle(names)
        regular = Regular(user, password, dict(names), self._shards, self._record)
        regular.waits = self.waits
        return regular

    def report(self, given: Callable[[float], float]) -> Iterator[str]:
        """Yield the table of calls, and the attempts of the slowest call."""
        yield from self.waits.table(given)
        wait = self.waits.longest(given)
        yield (
            f"longest wait: {wait.seconds(given):.2f} s, {wait.user}'s for {wait.call},"
            f" {wait.ended - wait.began:.2f} s by the clock, {wait.attempts} attempts"
        )
        for attempt in self._record.noted:
            if attempt.user == wait.user and wait.began <= attempt.sent < wait.ended:
                yield f"  {attempt.seconds:.2f} s: {attempt.outcome} {attempt.said}"

    @override
    def invite(self, count: int) -> list[Shopper]:
        first, second = self.customer("windows"), self.customer("windows")
        windows = TwoWindows(first, second, self.ITEM)
        visitor = Visitor("visitor", [self._console], patience=PATIENCE_SECONDS)
        visitor.waits = self.waits
        return [*super().invite(count), windows, Shopper(visitor, self.ITEM)]
