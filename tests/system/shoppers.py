"""Background clients that retry until acknowledged, then verify the results."""

import abc
import contextlib
import itertools
import threading
from collections.abc import Iterator, Sequence
from typing import Any

from tests.system.conditions import eventually
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.line_clients import ErrorResponse

TIMEOUT_SECONDS = 15.0
"""An isolated balancer drops requests silently, so try another after this long."""

PAUSE_SECONDS = 0.01
"""The pause between a shopper's steps, which leaves CPU time for the cluster."""


class ClientThread(threading.Thread, abc.ABC):
    """A thread that repeats :meth:`step` until it is stopped."""

    def __init__(self, customer: RetryingClient) -> None:
        super().__init__(name=customer.user)
        self.customer = customer
        self.stop_requested = threading.Event()
        self._failure: BaseException | None = None

    def run(self) -> None:
        try:
            with self.customer:
                self.begin()
                for number in itertools.count(1):
                    if self.stop_requested.is_set():
                        break
                    self.step(number)
        except BaseException as failure:
            self._failure = failure

    def begin(self) -> None:
        """Prepare for the first step."""

    @abc.abstractmethod
    def step(self, number: int) -> None:
        """Perform one action. Steps are numbered from 1."""

    @abc.abstractmethod
    def progress(self) -> tuple[int, ...]:
        """Return counters that all increase while the client makes progress."""

    def finish(self) -> None:
        """Stop after the current step and wait for the thread."""
        self.stop_requested.set()
        self.join()

    def check(self) -> None:
        """Re-raise the exception that ended the thread, if any."""
        if self._failure is not None:
            raise self._failure


class Shopper(ClientThread):
    """Adds one unit at a time, and periodically checks out or logs in again.

    Every acknowledged unit must end up exactly once in an order or in the cart.

    :ivar units: the number of acknowledged additions.
    :ivar orders: the acknowledged orders, by id.
    :ivar ended: the sessions whose logout was acknowledged.
    """

    CHECKOUT_STEPS = 6
    SESSION_STEPS = 55

    def __init__(self, customer: RetryingClient, item: str) -> None:
        super().__init__(customer)
        self.units = 0
        self.orders: dict[str, dict[str, Any]] = {}
        self.ended: list[str] = []
        self._item = item

    def begin(self) -> None:
        self.customer.sign_up()

    def step(self, number: int) -> None:
        if number % self.CHECKOUT_STEPS == 0 and self.units:
            order = self.customer.call("checkout")
            self.orders[order["id"]] = order
        elif number % self.SESSION_STEPS == 0:
            session = self.customer.session
            self.customer.log_out()
            self.ended.append(session)
            self.customer.log_in()
        else:
            self.customer.call("add_to_cart", {"item": self._item, "quantity": 1})
            self.units += 1
        self.stop_requested.wait(PAUSE_SECONDS)

    def progress(self) -> tuple[int, ...]:
        return self.units, len(self.orders)

    def verify(self) -> int:
        """Check that each write took effect once; return the units ordered."""
        self.check()
        with self.customer as customer:
            assert customer.call("whoami")["user"] == customer.user
            cart = customer.call("get_cart")
            orders = customer.orders()
            for session in self.ended:
                assert is_logged_out(customer, session), (customer.user, "logged out")
        in_cart = sum(each["quantity"] for each in cart["items"])
        ordered: int = sum(each["quantity"] for o in orders for each in o["lines"])
        assert in_cart + ordered == self.units, (in_cart, ordered, self.units)
        assert all(order["status"] == "placed" for order in orders), orders
        found = {order["id"]: order for order in orders}
        assert found.keys() == self.orders.keys(), (found, self.orders)
        # A newer release may add fields to an order.
        for name, order in self.orders.items():
            assert order.items() <= found[name].items(), (order, found[name])
        assert len(orders) == len(self.orders)
        return ordered


def is_logged_out(customer: RetryingClient, session: str) -> bool:
    """Return whether the server rejects a session."""
    try:
        customer.call("whoami", session=session)
    except ErrorResponse as error:
        return error.code == "unauthenticated"
    return False


class ShopperGroup:
    """A group of shoppers who all buy one item, which no other client buys."""

    ITEM = "crowded"
    STOCK = 1_000_000

    def __init__(self, balancers: Sequence[str], operator_password: str) -> None:
        self._balancers = balancers
        self._operator_password = operator_password
        self.shoppers: list[Shopper] = []

    @property
    def clients(self) -> Sequence[ClientThread]:
        """All background clients."""
        return self.shoppers

    def customer(self, user: str, password: str = PASSWORD) -> RetryingClient:
        """Return a client for ``user`` that is not logged in yet."""
        return RetryingClient(user, self._balancers, password, TIMEOUT_SECONDS)

    def open(self, count: int) -> None:
        """Create the item and start ``count`` shoppers."""
        with self.operator() as operator:
            item = {"item": self.ITEM, "name": "Crowded", "price": 5}
            operator.call("put_item", {**item, "stock": self.STOCK})
        self.shoppers = self.create_shoppers(count)
        for client in self.clients:
            client.start()

    def create_shoppers(self, count: int) -> list[Shopper]:
        """Create the shoppers without starting them."""
        return [Shopper(self.customer(f"shopper{n}"), self.ITEM) for n in range(count)]

    def wait_for_progress(self) -> None:
        """Wait until every progress counter of every client has increased."""
        before = self._progress()

        def all_progressed() -> bool:
            return all(
                now > then
                for counts_now, counts_before in zip(
                    self._progress(), before, strict=True
                )
                for now, then in zip(counts_now, counts_before, strict=True)
            )

        eventually(all_progressed, "every client makes progress")

    def _progress(self) -> list[tuple[int, ...]]:
        for client in self.clients:
            client.check()
        return [client.progress() for client in self.clients]

    def close(self) -> None:
        """Stop all clients."""
        for client in self.clients:
            client.stop_requested.set()
        for client in self.clients:
            client.finish()

    def verify(self) -> None:
        """Check that nothing was lost or done twice, and that stock is conserved."""
        self.close()
        ordered = sum(shopper.verify() for shopper in self.shoppers)
        with self.operator() as operator:
            stock = operator.item(self.ITEM)["stock"]
        assert ordered > 0
        supplied = self.STOCK + self.restocked()
        assert stock + ordered == supplied, (stock, ordered, supplied)

    def restocked(self) -> int:
        """Return the net number of units added to the item's stock since the start."""
        return 0

    @contextlib.contextmanager
    def operator(self) -> Iterator[RetryingClient]:
        """Provide a client that is logged in as the operator."""
        with self.customer("operator", self._operator_password) as operator:
            operator.log_in()
            yield operator
