"""The clients that shop during an upgrade, and the time that they wait."""

import http.client
import json
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from random import Random
from typing import Any, Final, NamedTuple, override
from urllib.parse import urlencode

from tests.system.clusters import ProcessCluster
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.line_clients import TOKENS, ErrorResponse, NoResponse
from tests.system.shoppers import Shopper
from tests.system.storm.attempts import TIMEOUT_SECONDS, AttemptLog, RecordingClient
from tests.system.storm.clients import StormWorkload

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

    def seconds(self, cpu_clock: Callable[[float], float]) -> float:
        """Return the duration on ``cpu_clock``."""
        return cpu_clock(self.ended) - cpu_clock(self.began)


class Waits(list[Wait]):
    """The durations of all calls."""

    def longest(self, cpu_clock: Callable[[float], float]) -> Wait:
        return max(self, key=lambda wait: wait.seconds(cpu_clock))

    def table(self, cpu_clock: Callable[[float], float]) -> Iterator[str]:
        """Tabulate the number of calls and the slowest one, by call name."""
        seconds = defaultdict(list)
        for wait in self:
            seconds[wait.call].append(wait.seconds(cpu_clock))
        yield f"{'call':22}{'count':>8}{'slowest':>10}"
        for call, took in sorted(seconds.items()):
            yield f"{call:22}{len(took):8}{max(took):8.2f} s"


class TimedClient(RetryingClient):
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


class FailoverClient(TimedClient):
    """A client that switches to another balancer after ``unavailable``."""

    @override
    def _attempt(
        self, balancer: str, call: str, args: dict[str, Any], fields: dict[str, Any]
    ) -> dict[str, Any]:
        try:
            return super()._attempt(balancer, call, args, fields)
        except ErrorResponse as error:
            if error.code == "unavailable":
                self.close()
            raise


class RecordingFailoverClient(FailoverClient, RecordingClient):
    """A client that also records each attempt."""


class HttpClient(TimedClient):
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
        connection = http.client.HTTPConnection(balancer, timeout=self._timeout)
        try:
            connection.request(method, f"/api/v1/{path}", body, headers)
            content = connection.getresponse().read()
        except (OSError, http.client.HTTPException) as error:
            raise NoResponse(str(error)) from None
        finally:
            connection.close()
        response: dict[str, Any] = json.loads(content or "{}")
        if "error" in response:
            raise ErrorResponse(response["error"])
        if call == "whoami" and response["user"] is None:
            raise ErrorResponse({"code": "unauthenticated", "message": "nobody"})
        if "session" in response:
            TOKENS.add(response["session"])
        return response


class TwoWindows(Shopper):
    """A shopper with two browser windows on one cart.

    It passes the cart's version to ``checkout``. A checkout from the window with the
    outdated cart must be rejected.

    :ivar rejected_count: the number of such rejections.
    """

    def __init__(
        self, first: RetryingClient, second: RetryingClient, item: str
    ) -> None:
        super().__init__(first, item)
        self.rejected_count = 0
        self._second = second

    @override
    def run(self) -> None:
        with self._second:
            super().run()

    @override
    def verify(self) -> int:
        """Also check that at least one outdated checkout was rejected."""
        assert self.rejected_count > 0
        return super().verify()

    @override
    def begin(self) -> None:
        super().begin()
        self._second.log_in()

    @override
    def step(self, number: int) -> None:
        stale = self._add(self._second)
        cart = self._add(self.customer)
        error = _expect_error(self._second, "checkout", {"version": stale["version"]})
        assert error.code == "cart_changed", error
        shown = error.details["cart"]
        assert shown["version"] == cart["version"], (shown, cart)
        assert shown["items"] == cart["items"], (shown, cart)
        self.rejected_count += 1
        order = self.customer.call("checkout", {"version": cart["version"]})
        assert order["lines"] == cart["items"], (order, cart)
        assert order["cart_version"] == cart["version"], (order, cart)
        self.orders[order["id"]] = order

    def _add(self, window: RetryingClient) -> dict[str, Any]:
        cart = window.call("add_to_cart", {"item": self._item, "quantity": 1})
        self.units += 1
        return cart


def _expect_error(
    customer: RetryingClient, call: str, args: dict[str, Any]
) -> ErrorResponse:
    """Make a call that must fail, and return its error."""
    try:
        done = customer.call(call, args)
    except ErrorResponse as error:
        return error
    raise AssertionError(f"{call} {args} was not refused: {done}")


class UpgradeWorkload(StormWorkload):
    """A workload that adds a shopper with two windows and one who uses HTTP."""

    def __init__(self, cluster: ProcessCluster, random: Random) -> None:
        self.waits = Waits()
        self._console = f"127.0.0.1:{cluster.console_port}"
        entrances = {cluster.addresses[name]: name for name in cluster.members("lb")}
        super().__init__(cluster, entrances, AttemptLog(), random)

    @override
    def customer(self, user: str, password: str = PASSWORD) -> RetryingClient:
        names = list(self._names.items())
        self._random.shuffle(names)
        client = RecordingFailoverClient(
            user, password, dict(names), self._shards, self._record
        )
        client.waits = self.waits
        return client

    def report(self, cpu_clock: Callable[[float], float]) -> Iterator[str]:
        """Yield the table of calls, and the attempts of the slowest call."""
        yield from self.waits.table(cpu_clock)
        wait = self.waits.longest(cpu_clock)
        yield (
            f"longest wait: {wait.seconds(cpu_clock):.2f} s for {wait.call} by "
            f"{wait.user} ({wait.ended - wait.began:.2f} s of real time, "
            f"{wait.attempts} attempts)"
        )
        for attempt in self._record.noted:
            if attempt.user == wait.user and wait.began <= attempt.sent < wait.ended:
                yield f"  {attempt.seconds:.2f} s: {attempt.outcome} {attempt.message}"

    @override
    def create_shoppers(self, count: int) -> list[Shopper]:
        first, second = self.customer("windows"), self.customer("windows")
        windows = TwoWindows(first, second, self.ITEM)
        visitor = HttpClient("visitor", [self._console], timeout=TIMEOUT_SECONDS)
        visitor.waits = self.waits
        return [*super().create_shoppers(count), windows, Shopper(visitor, self.ITEM)]
