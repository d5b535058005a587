"""The checks that compare tables with the reference models."""

import abc
from collections.abc import Iterable
from typing import Any, override

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.replication.objects.layout import create
from cartnet.replication.objects.machine import Machine
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage.apply import migrate
from cartnet.shop.assembly.machines import machine_for
from cartnet.verification.simulator.checks import tables
from cartnet.verification.simulator.checks.directory_model import DirectoryModel
from cartnet.verification.simulator.checks.inventory_model import InventoryModel
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.workload.findings import GuaranteeViolation, Tally
from tests.databases import empty_database


class Replayed:
    """A state machine's tables and a reference model, fed with the same log."""

    def __init__(self, machine: Machine, model: Any) -> None:
        connection = empty_database()
        self.cursor = connection.cursor()
        self.model = model
        self._machine = machine
        self._index = 0
        self._tables = Tables(self.cursor)
        create(self.cursor, machine.kinds)
        migrate(self._tables, versions.NEWEST)
        self.apply("found", group_id="g")

    def apply(self, do: str, **command: Any) -> None:
        self._index += 1
        payload = msgspec.json.encode([self._index, {"do": do, **command}])
        self._machine.apply(self._tables, self._index, payload)
        self._tables.flush()
        self.model.apply(self._index, payload)


class TablesTests(SynchronousTestCase, abc.ABC):
    """Base class: applies a log, then corrupts the tables."""

    replayed: Replayed

    def found(self, machine: Machine, model: Any) -> Replayed:
        self.replayed = Replayed(machine, model)
        self.addCleanup(self.replayed.cursor.connection.close)
        return self.replayed

    @abc.abstractmethod
    def check(self) -> None:
        """Compare the tables with the reference model.

        :raises GuaranteeViolation: they differ.
        """

    def assert_incorrect(self, sql: str, check: str) -> None:
        """Assert that ``check`` passes before ``sql`` is run, and fails after it."""
        self.check()
        self.replayed.cursor.execute(sql)
        self.assertRaisesRegex(GuaranteeViolation, check, self.check)

    def assert_each_incorrect(self, updates: Iterable[str], check: str) -> None:
        """Run :meth:`assert_incorrect` for each update, on fresh tables."""
        for sql in updates:
            with self.subTest(sql):
                self.setUp()
                self.assert_incorrect(sql, check)


class DirectoryTests(TablesTests):
    """Ann's username was assigned to s1, and then requested for s2."""

    def setUp(self) -> None:
        replayed = self.found(machine_for("balancer"), DirectoryModel())
        for shard in ("s1", "s2"):
            replayed.apply("assign_shard", username="ann", shard=shard)

    @override
    def check(self) -> None:
        model, cursor = self.replayed.model, self.replayed.cursor
        tables.check_entry(model, cursor, 3, Tally())

    def test_shard_assignment(self) -> None:
        """A shard other than the first one assigned is detected (D3)."""
        self.assert_incorrect("UPDATE homes SET shard = 's2'", "S9 D3 homes")


class InventoryTests(TablesTests):
    """Two units of A were sold, and ten units of B were added."""

    def setUp(self) -> None:
        replayed = self.found(machine_for("inventory"), InventoryModel())
        lines = [{"item": "A", "quantity": 2}]
        about = {"group_id": "s", "index": 7, "expected_total": None, "finished": 0}
        replayed.apply("take", lines=lines, **about)
        replayed.apply("set_stock", item="B", stock=110)
        replayed.apply("set_operator_password", password_hash="h")
        replayed.apply("set_operator_password", password_hash="other")

    @override
    def check(self) -> None:
        model, cursor = self.replayed.model, self.replayed.cursor
        tables.check_entry(model, cursor, 5, Tally())
        tables.check_allocations(model, cursor, Tally())

    def test_stock(self) -> None:
        """Wrong stock is detected even if the operator's changes match it (I1)."""
        sql = "UPDATE items SET stock = 1, operator_changes = 1 + 2 - initial_stock"
        self.assert_incorrect(f"{sql} WHERE item = 'A'", "S7 I1 the inventory")

    def test_changes(self) -> None:
        """Stock that the recorded changes do not account for is detected (I2)."""
        sql = "UPDATE items SET operator_changes = 9 WHERE item = 'B'"
        self.assert_incorrect(sql, "S7 I2 I6 initial")

    def test_allocations(self) -> None:
        """A missing allocation record is detected (I2)."""
        self.assert_incorrect("DELETE FROM taking_lines", "S7 I2 allocations")

    def test_operator(self) -> None:
        """An operator password other than the first one set is detected (S1)."""
        sql = "UPDATE accounts SET password_hash = 'other'"
        self.assert_incorrect(sql, "S1 D1 accounts")

    def test_time(self) -> None:
        """Log time that went backwards is detected (S6)."""
        self.assert_incorrect("UPDATE machine SET log_time = 2", "S6 log time")


class ShardTests(TablesTests):
    """Ann has a pending order for two items."""

    def setUp(self) -> None:
        replayed = self.found(machine_for("shard"), ShardModel())
        account = {"username": "ann", "password_hash": "h"}
        replayed.apply("create_account", key="k", **account)
        replayed.apply("open_session", session="s", **account)
        for item in ("A", "B"):
            replayed.apply("add_to_cart", session="s", key=None, item=item, quantity=2)
        replayed.apply("begin_checkout", session="s", key="o", expected_total=None)

    @override
    def check(self) -> None:
        model, cursor = self.replayed.model, self.replayed.cursor
        tables.check_entry(model, cursor, 6, Tally())
        tables.check_orders(model, cursor, Tally())

    def test_account(self) -> None:
        """A wrong password, a wrong key and an extra account are detected (D1)."""
        updates = (
            "UPDATE accounts SET password_hash = 'other'",
            "UPDATE accounts SET creation_key = NULL",
            "INSERT INTO accounts (username, password_hash, created_at)"
            " VALUES ('bob', 'h', 1)",
        )
        self.assert_each_incorrect(updates, "S1 D1 accounts")

    def test_cart(self) -> None:
        """A cart with a wrong version, state or lines is detected (K1 K2 K5)."""
        updates = (
            "UPDATE carts SET version = 1",
            "UPDATE carts SET pending = NULL",
            "UPDATE cart_lines SET added_index = 9 WHERE item = 'A'",
            "UPDATE cart_lines SET quantity = 1 WHERE item = 'A'",
            "INSERT INTO cart_lines (username, item, quantity, added_index)"
            " VALUES ('bob', 'A', 1, 1)",
        )
        self.assert_each_incorrect(updates, "K1 K2 K5")

    def test_order(self) -> None:
        """An order with wrong fields or lines is detected (O1 O2 O5)."""
        changes = [
            "UPDATE orders SET username = 'bob'",
            "UPDATE orders SET key = 'other'",
            "UPDATE orders SET total = 7",
            "DELETE FROM orders",
            "UPDATE order_lines SET position = 9 WHERE item = 'A'",
            "UPDATE order_lines SET price = 1 WHERE item = 'A'",
            "INSERT INTO order_lines (log_index, position, item, quantity)"
            " VALUES (1, 1, 'A', 1)",
        ]
        for placed in (False, True):
            for sql in changes:
                with self.subTest(sql, placed=placed):
                    self.setUp()
                    if placed:
                        self.place(1000)
                    self.assert_incorrect(sql, "O1 O2 O5")

    def test_total(self) -> None:
        """A total that is not the sum of the order's lines is detected (O2)."""
        self.place(1001)

        self.assertRaisesRegex(GuaranteeViolation, "O2 a total", self.check)

    def place(self, total: int) -> None:
        """Place the order with ``total``. Its lines add up to 1000."""
        lines = [
            {"item": item, "name": item, "quantity": 2, "price": price}
            for item, price in (("A", 200), ("B", 300))
        ]
        taken = {"type": "taken", "lines": lines, "total": total, "taken_at": 6}
        self.replayed.apply("finish_checkout", order="g-6", decision=taken)
