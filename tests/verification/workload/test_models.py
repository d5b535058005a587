"""Tests for the sequential models of carts, usernames and the inventory (S5)."""

from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.verification.workload import models
from cartnet.verification.workload.findings import GuaranteeViolation, Tally
from cartnet.verification.workload.history import OperationHistory

LINE = {"item": "A", "name": "A", "quantity": 2, "price": 100}


class ModelTests(SynchronousTestCase):
    """Each test checks a history of sequential operations."""

    def setUp(self) -> None:
        self.history = OperationHistory()
        self.keys = 0

    def record(self, user: str, call: str, result: Any = None, **args: Any) -> None:
        """Add an operation that ends with a response, an error, or None for unknown."""
        self.keys += 1
        operation = self.history.begin(user, call, args, f"k{self.keys}")
        if isinstance(result, ApiError):
            operation.error = result
            self.history.end(operation, "refused")
        elif result is not None:
            operation.response = result
            self.history.end(operation, "ok")

    def record_repeat(self, user: str, call: str, result: Any, **args: Any) -> None:
        """Add an operation that repeats an earlier one's idempotency key."""
        self.record(user, call, result, **args)
        self.history.operations[-1].is_repeat = True

    def cart(self, version: int, *lines: tuple[str, int]) -> Any:
        return {
            "version": version,
            "items": [{"item": item, "quantity": count} for item, count in lines],
        }

    def stock(self, a: int, price: int = 100) -> Any:
        items = [("A", price, a), ("B", 250, 100), ("C", 999, 100)]
        return {
            "revision": 1,
            "items": [
                {"id": item, "price": price, "stock": stock}
                for item, price, stock in items
            ],
        }

    def check(self) -> None:
        models.check(self.history, Tally(), small_items=3)

    def assert_violation(self, pattern: str) -> None:
        with self.assertRaisesRegex(GuaranteeViolation, pattern):
            self.check()

    def fill(self) -> None:
        self.record("ada", "add_to_cart", self.cart(1, ("A", 2)), item="A", quantity=2)

    def test_cart(self) -> None:
        """Adds accumulate, a checkout empties the cart, and each change bumps the
        version.
        """
        self.fill()
        self.record("ada", "add_to_cart", self.cart(2, ("A", 5)), item="A", quantity=3)
        self.record("ada", "set_quantity", self.cart(3, ("A", 2)), item="A", quantity=2)
        self.record("ada", "checkout", {"id": "1", "lines": [LINE]})
        self.record("ada", "get_cart", self.cart(4))
        self.record("ada", "checkout", ApiError("empty_cart", ""))
        self.record("", "get_inventory", self.stock(98))

        self.check()

    def test_lost_add(self) -> None:
        """An acknowledged add must appear in the cart (K1)."""
        self.fill()
        self.record("ada", "get_cart", self.cart(0))

        self.assert_violation("the cart of ada")

    def test_unknown_add(self) -> None:
        """An add with an unknown outcome may appear later, but only once."""
        self.record("ada", "add_to_cart", None, item="A", quantity=2)
        self.record("ada", "get_cart", self.cart(0))
        self.record("ada", "get_cart", self.cart(1, ("A", 2)))
        self.check()

        self.record("ada", "get_cart", self.cart(2, ("A", 4)))
        self.assert_violation("the cart of ada")

    def test_repeated_add(self) -> None:
        """A repeated add changes nothing and returns the current cart."""
        self.fill()
        self.record("ada", "add_to_cart", self.cart(2, ("A", 5)), item="A", quantity=3)
        self.record_repeat(
            "ada", "add_to_cart", self.cart(2, ("A", 5)), item="A", quantity=2
        )
        self.check()

        self.record_repeat(
            "ada", "add_to_cart", self.cart(1, ("A", 2)), item="A", quantity=2
        )
        self.assert_violation("the cart of ada")

    def test_repeated_change(self) -> None:
        """A repeated stock change does nothing and returns the current inventory."""
        args = {"item": "A", "quantity_change": 5}
        self.record("operator", "update_inventory", self.stock(105), **args)
        self.record_repeat("operator", "update_inventory", self.stock(105), **args)
        self.check()

        self.record_repeat("operator", "update_inventory", self.stock(110), **args)
        self.assert_violation("the inventory")

    def test_line_in_order_and_cart(self) -> None:
        """An ordered line must leave the cart (K5)."""
        self.fill()
        self.record("ada", "checkout", {"id": "1", "lines": [LINE]})
        self.record("ada", "get_cart", self.cart(1, ("A", 2)))

        self.assert_violation("the cart of ada")

    def test_oversold(self) -> None:
        """Orders cannot exceed the stock (I1)."""
        many = {**LINE, "quantity": 60}
        for user in ("ada", "bob"):
            added = self.cart(1, ("A", 60))
            self.record(user, "add_to_cart", added, item="A", quantity=60)
            self.record(user, "checkout", {"id": user, "lines": [many]})

        self.assert_violation("the inventory")

    def test_stale_read(self) -> None:
        """A read must reflect every previously acknowledged write (R12)."""
        self.fill()
        self.record("ada", "checkout", {"id": "1", "lines": [LINE]})
        self.record("", "get_inventory", self.stock(100))

        self.assert_violation("the inventory")

    def test_too_large(self) -> None:
        """A catalogue is only ``too_large`` while it is above the limit."""
        too_large = ApiError("too_large", "no")
        new = {"item": "D", "price": 1, "stock": 1}
        shown = {"id": "D", "price": 1, "stock": 1}
        partial = {"revision": 1, "items": [shown], "partial": True}
        self.record("operator", "put_item", partial, **new)
        self.record("", "get_inventory", too_large)
        self.check()

        self.record("operator", "remove_item", self.stock(100), item="D")
        self.record("", "get_inventory", too_large)
        self.assert_violation("the inventory")

    def test_import_job_is_atomic(self) -> None:
        """A read may miss a commit whose outcome is unknown, but not half of it."""
        changes = [{"item": "A", "stock": 5}]
        self.record("operator", "begin_import", {}, batch="b", replace=True)
        self.record("operator", "add_import_items", {}, batch="b", items=changes)
        self.record("operator", "commit_import", None, batch="b", count=1)
        self.record("", "get_inventory", self.stock(100))
        only_a = {"revision": 1, "items": self.stock(5)["items"][:1]}
        self.record("", "get_items", only_a, ids=["A", "B"])
        self.check()

        self.record("", "get_inventory", self.stock(5))
        self.assert_violation("the inventory")

    def test_wrong_price(self) -> None:
        """An order must use the prices at the time of its checkout."""
        args = {"item": "A", "name": "A", "price": 7, "stock": 50}
        self.record("operator", "put_item", self.stock(50, price=7), **args)
        self.fill()
        self.record("ada", "checkout", {"id": "1", "lines": [LINE]})

        self.assert_violation("the inventory")

    def test_shortage(self) -> None:
        """An ``out_of_stock`` error must report the real stock."""
        short = [{"item": "A", "wanted": 200, "stock": 100}]
        self.record(
            "ada", "checkout", ApiError("out_of_stock", "", {"shortages": short})
        )
        self.check()

        short = [{"item": "A", "wanted": 200, "stock": 200}]
        self.record(
            "ada", "checkout", ApiError("out_of_stock", "", {"shortages": short})
        )
        self.assert_violation("the inventory")

    def test_username(self) -> None:
        """A username is created once (D1), and then only its password logs in."""
        owner, rival = ({"username": "x", "password": each} for each in ("m", "t"))
        self.record("x", "login", ApiError("unauthenticated", ""), **owner)
        self.record("x", "create_account", {}, **owner)
        self.record("x", "create_account", ApiError("username_taken", ""), **rival)
        self.record("x", "login", {}, **owner)
        self.record("x", "login", ApiError("unauthenticated", ""), **rival)
        self.check()

        self.record("x", "create_account", {}, **rival)
        self.assert_violation("the username x")
