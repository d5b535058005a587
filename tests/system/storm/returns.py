"""Clients that cancel, pay and pack the same order concurrently during a storm."""

from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from random import Random
from typing import Any, Final, override

from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse
from tests.system.shoppers import ClientThread
from tests.system.storm.clients import StormWorkload

RETURNED: Final = "returned"
STOCK: Final = 100_000
PAUSE_SECONDS: Final = 0.2


class ReturnsClient(ClientThread):
    """Places orders, on each of which two staff clients act concurrently.

    In the end, the units of every cancelled order must be back in stock, unless they
    were marked as broken.

    :ivar orders: each order's state after both actions finished.
    :param staff: two staff clients that are not logged in yet.
    """

    def __init__(
        self,
        customer: RetryingClient,
        staff: tuple[RetryingClient, RetryingClient],
        random: Random,
    ) -> None:
        super().__init__(customer)
        self.orders: dict[str, dict[str, Any]] = {}
        self._staff = staff
        self._random = random

    @override
    def run(self) -> None:
        with self._staff[0], self._staff[1]:
            super().run()

    @override
    def begin(self) -> None:
        self.customer.sign_up()
        for each in self._staff:
            each.log_in()

    @override
    def step(self, number: int) -> None:
        self.customer.call("add_to_cart", {"item": RETURNED, "quantity": 1})
        order = self.customer.call("checkout")
        name = {"order": order["id"]}
        restock = self._random.random() < 0.7
        reason = "back" if restock else "broken"
        acts: dict[str, dict[str, Any]] = {
            "cancel_order": {
                **name,
                "restock": restock,
                "reason": reason,
                "returned": True,
            },
            "mark_order": {**name, "delivery": "packed"},
            "confirm_payment": {**name, "amount": order["total"], "reference": "r"},
        }
        chosen = [self._random.choice([*acts]) for _ in self._staff]
        with ThreadPoolExecutor(len(self._staff)) as both:
            for done in [
                both.submit(ignore_conflict, each.call, call, acts[call])
                for each, call in zip(self._staff, chosen, strict=True)
            ]:
                done.result()
        self.orders[order["id"]] = self.customer.call("get_order", name)
        self.stop_requested.wait(PAUSE_SECONDS)

    @override
    def progress(self) -> tuple[int, ...]:
        return (len(self.orders),)

    def verify(self, stock: int) -> None:
        """Check that no order has changed since, and that the stock adds up."""
        self.check()
        with self.customer as customer:
            found = {order["id"]: order for order in customer.orders()}
        assert found.keys() == self.orders.keys(), found.keys() ^ self.orders.keys()
        for name, order in self.orders.items():
            assert _unnumbered(found[name]) == _unnumbered(order), (found[name], order)
        sold = [order for order in found.values() if not _was_restocked(order)]
        assert stock == STOCK - len(sold), (stock, len(sold))
        for order in found.values():
            changes = [change["what"] for change in order["changes"]]
            assert changes.count("cancelled") == (order["status"] == "cancelled"), order
            paid = changes.count("paid") + changes.count("settled")
            assert paid <= 1, order
            due = order["status"] == "cancelled" and paid == 1
            assert ("refund" in order.get("payment", {})) == due, order


def _unnumbered(order: dict[str, Any]) -> dict[str, Any]:
    """Return an order without its documents' numbers and dates, which come later."""
    documents = order.get("documents", ())
    return order | {"documents": [(d["id"], d["kind"], d["total"]) for d in documents]}


def _was_restocked(order: dict[str, Any]) -> bool:
    """Return whether the order was cancelled with restocking."""
    notes = [each["note"] for each in order["changes"] if each["what"] == "cancelled"]
    return notes == ["back"]


def ignore_conflict(call: Callable[..., Any], *args: Any) -> Any:
    """Make a call. Return None if it conflicts with another change to the order."""
    try:
        return call(*args)
    except ErrorResponse as error:
        if error.code != "conflict":
            raise
        return None


class WorkloadWithReturns(StormWorkload):
    """A workload in which staff also process one customer's orders."""

    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        staff = [self.customer("operator", self._operator_password) for _ in "ab"]
        self._returns = ReturnsClient(
            self.customer("returner"), (staff[0], staff[1]), Random(RETURNED)
        )

    @property
    @override
    def clients(self) -> Sequence[ClientThread]:
        return [*super().clients, self._returns]

    @override
    def open(self, count: int) -> None:
        with self.operator() as operator:
            item = {"item": RETURNED, "name": "Returned", "price": 7}
            operator.call("put_item", {**item, "stock": STOCK})
        super().open(count)

    @override
    def verify(self) -> None:
        super().verify()
        with self.operator() as operator:
            stock = operator.item(RETURNED)["stock"]
        self._returns.verify(stock)
