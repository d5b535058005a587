"""Builds the observations of a live check from scripted operations."""

from copy import deepcopy
from dataclasses import replace
from typing import Any

from cartnet.base.errors import ApiError
from cartnet.verification.live.evaluation import evaluate
from cartnet.verification.live.observations import Observations
from cartnet.verification.live.options import LiveOptions
from cartnet.verification.workload.history import Operation, OperationHistory
from cartnet.verification.workload.scope import Scope

SCOPE = Scope.in_shared_shop("check-1-", " a secret ending")
A, B, C, D = SCOPE.items
USER = "check-1-user0"
DEVICE = "check-1-user0.0"


class ScriptedRun:
    """A scripted run with one user and the operator. Each operation takes 0.1 s.

    :ivar stock: the shop's current stock, by item.
    """

    def __init__(self, *, chaos: bool = False) -> None:
        self.now = 100.0
        self.history = OperationHistory(clock=lambda: self.now)
        self.observations = Observations(
            LiveOptions(seconds=10, users=1, chaos=chaos),
            "test",
            ("lb", "s1", "it"),
            SCOPE,
            self.history,
            began=100.0,
            stopped=110.0,
        )
        self.stock: dict[str, int] = {}
        self.revision = 0
        self.orders: list[Any] = []

    def record(
        self, user: str, call: str, result: Any = None, by: str = "", **args: Any
    ) -> Operation:
        """Add an operation that ends with a response, an error, or None for unknown."""
        operation = self.begin(user, call, by, **args)
        self.now += 0.1
        self.finish(operation, result)
        return operation

    def begin(self, user: str, call: str, by: str = "", **args: Any) -> Operation:
        """Start an operation now."""
        key = f"{by or user}-{len(self.history.operations)}"
        by = by or {USER: DEVICE, "": DEVICE}.get(user, f"check-1-{user}")
        operation = self.history.begin(user, call, args, key, by)
        operation.attempts = 1
        return operation

    def finish(self, operation: Operation, result: Any) -> None:
        """Finish an operation now. If ``result`` is None, its outcome stays unknown."""
        if isinstance(result, ApiError):
            operation.error = result
            self.history.end(operation, "refused")
        elif result is not None:
            operation.response = result
            self.history.end(operation, "ok")

    def inventory(self) -> dict[str, Any]:
        items = [
            {"id": item, "name": item, "price": 100, "stock": stock}
            for item, stock in sorted(self.stock.items())
        ]
        return {"revision": self.revision, "items": items}

    def put(self, item: str, stock: int) -> None:
        self.stock[item] = stock
        self.revision += 1
        args: dict[str, Any] = {"item": item, "name": item, "price": 100}
        self.record("operator", "put_item", self.inventory(), stock=stock, **args)

    def add(self, item: str, quantity: int, version: int) -> None:
        lines = [{"item": item, "quantity": quantity}]
        cart = {"version": version, "items": lines}
        self.record(USER, "add_to_cart", cart, item=item, quantity=quantity)

    def buy(self, item: str, quantity: int) -> Operation:
        """Check out a cart that contains only this item."""
        self.stock[item] -= quantity
        self.revision += 1
        line = {"item": item, "name": item, "quantity": quantity, "price": 100}
        order = {
            "id": f"s1-{len(self.orders) + 1}",
            "status": "placed",
            "lines": [line],
            "total": 100 * quantity,
            "placed_at": 1,
        }
        self.orders.append(order)
        return self.record(USER, "checkout", order)

    def read_inventory(self) -> Operation:
        return self.record("", "get_inventory", self.inventory())

    def shop(self) -> None:
        """Script a correct run: create an account, place an order, read the final
        state.
        """
        password = SCOPE.password("user0.0")
        for item in (A, B):
            self.put(item, 50)
        account = {"username": USER, "password": password}
        self.record(USER, "create_account", {"user": USER, "shard": "s1"}, **account)
        self.record(USER, "login", {"user": USER, "session": "s1.token"}, **account)
        self.add(A, 2, 1)
        self.buy(A, 2)
        self.read_inventory()
        self.record_end_state()

    def record_end_state(self) -> None:
        """Record the final orders and stock."""
        self.observations.orders = {USER: list(self.orders)}
        self.observations.stock = dict(self.stock)

    def problems(self) -> dict[str, list[str]]:
        """Evaluate the run and return its problems, by guarantee."""
        # Evaluation adds to the findings, so work on a copy.
        observations = replace(
            self.observations, findings=deepcopy(self.observations.findings)
        )
        sections = evaluate(observations).sections.items()
        return {
            name: section.problems for name, section in sections if section.problems
        }
