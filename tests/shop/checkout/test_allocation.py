"""Tests of the inventory's decisions about checkouts."""

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects.commands import Command, InitGroup, TimestampedCommand
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.catalogue import rules as inventory
from cartnet.shop.catalogue.commands import (
    ChangeItem,
    ChangeStock,
    PutItem,
    RemoveItem,
    ResetInventory,
)
from cartnet.shop.checkout.allocation import OTHER_ORDER
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocatedLine,
    AllocateStock,
    AlreadyFinished,
    OutOfStock,
    PriceChanged,
    RequestedLine,
    Shortage,
)
from tests.shop.accounting import assert_conserved
from tests.shop.log_fixture import START, MachineFixture
from tests.shop.log_fixture import inventory as inventory_group


class UninitialisedTests(SynchronousTestCase):
    """An inventory that has not applied its first command yet."""

    def test_allocation_before_initialisation_is_postponed(self) -> None:
        replica = MachineFixture("inventory")

        def do(index: int, command: Command) -> CommandResult:
            payload = msgspec.json.encode(TimestampedCommand(START, command))
            return replica.apply(index, payload)

        take = AllocateStock("s1", 7, (RequestedLine("A", 1),), None, 0)
        self.assertEqual(do(1, take), NOT_BOOTSTRAPPED)
        do(2, InitGroup("it"))

        self.assertIsInstance(do(3, take), Allocated)


class AllocationTests(SynchronousTestCase):
    """Stock is allocated for all lines of an order, or for none (S8)."""

    def setUp(self) -> None:
        self.group = inventory_group()

    def tearDown(self) -> None:
        assert_conserved(self.group.replica.cursor)

    def allocate(
        self,
        index: int,
        *lines: tuple[str, int],
        expected_total: int | None = None,
        finished: int = 0,
        group_id: str = "s1",
    ) -> CommandResult:
        take_lines = tuple(RequestedLine(item, quantity) for item, quantity in lines)
        return self.group.do(
            AllocateStock(group_id, index, take_lines, expected_total, finished)
        )

    def stock(self) -> dict[str, int]:
        items = self.group.read(inventory.items).items
        return {item.id: item.stock for item in items}

    def test_allocation_records_names_prices_and_line_order(self) -> None:
        result = self.allocate(7, ("B", 2), ("A", 1), expected_total=600)

        self.assertEqual(
            result,
            Allocated(
                (
                    AllocatedLine("B", "Item B", 2, 250),
                    AllocatedLine("A", "Item A", 1, 100),
                ),
                600,
                self.group.time,
            ),
        )
        self.assertEqual(self.stock(), {"A": 99, "B": 98, "C": 100})
        self.assertEqual(self.group.read(inventory.items).revision, self.group.index)

    def test_reused_order_id_does_not_get_the_stored_decision(self) -> None:
        """Ids can collide if a shard was reset to an old copy of its files."""
        decided = {
            7: self.allocate(7, ("A", 1), ("B", 1)),
            8: self.allocate(8, ("A", 1000), ("B", 1)),
            9: self.allocate(9, ("A", 1), ("B", 1), expected_total=1),
        }
        before = self.group.read(inventory.items)

        for index, decision in decided.items():
            self.assertEqual(self.allocate(index, ("A", 2)), OTHER_ORDER)
            self.assertEqual(self.allocate(index, ("B", 1), ("C", 1)), OTHER_ORDER)
            quantity = 1000 if index == 8 else 1
            again = self.allocate(index, ("A", quantity), ("B", 1))
            self.assertEqual(again, decision)
        self.assertEqual(self.group.read(inventory.items), before)

    def test_shortage_allocates_nothing_and_lists_all_short_lines(self) -> None:
        self.group.do(RemoveItem(None, None, "C"))
        before = self.group.read(inventory.items)

        result = self.allocate(7, ("Z", 1), ("A", 100), ("B", 101), ("C", 1))

        self.assertEqual(
            result,
            OutOfStock(
                (Shortage("Z", 1, 0), Shortage("B", 101, 100), Shortage("C", 1, 0))
            ),
        )
        self.assertEqual(self.group.read(inventory.items), before)

    def test_unexpected_total_allocates_nothing_and_returns_the_prices(self) -> None:
        before = self.group.read(inventory.items)

        result = self.allocate(7, ("A", 2), expected_total=199)

        self.assertEqual(
            result, PriceChanged(200, (AllocatedLine("A", "Item A", 2, 100),))
        )
        self.assertEqual(self.group.read(inventory.items), before)

    def test_stock_is_checked_before_prices(self) -> None:
        result = self.allocate(7, ("A", 101), ("B", 1), expected_total=1)

        self.assertEqual(result, OutOfStock((Shortage("A", 101, 100),)))

    def test_repeated_request_returns_the_original_allocation(self) -> None:
        first = self.allocate(7, ("A", 60), ("B", 1))
        self.group.do(PutItem(None, None, "A", "Renamed", 1, 50))
        self.group.do(RemoveItem(None, None, "B"))
        before = self.stock()
        self.group.time += 1000

        self.assertEqual(self.allocate(7, ("A", 60), ("B", 1)), first)
        self.assertEqual(self.allocate(7, ("A", 60), ("B", 1), finished=7), first)
        self.assertEqual(self.allocate(7, ("A", 60), ("B", 1)), first)
        self.assertEqual(self.stock(), before)

    def test_repeated_request_returns_the_original_rejection(self) -> None:
        error = self.allocate(7, ("A", 101))
        changed = self.allocate(8, ("A", 1), expected_total=1)
        self.group.do(ChangeStock(None, None, "A", 100))

        self.assertEqual(self.allocate(7, ("A", 101)), error)
        self.assertEqual(self.allocate(8, ("A", 1), expected_total=1), changed)
        self.assertEqual(self.stock()["A"], 200)

    def test_late_request_for_a_finished_order_allocates_nothing(self) -> None:
        self.allocate(7, ("A", 101))
        self.allocate(9, ("A", 101))
        self.allocate(7, ("A", 101), group_id="s2")
        self.allocate(10, ("B", 1), finished=8)
        self.group.do(ChangeStock(None, None, "A", 100))

        self.assertEqual(self.allocate(7, ("A", 101)), AlreadyFinished())
        self.assertEqual(self.allocate(8, ("A", 1)), AlreadyFinished())
        self.assertIsInstance(self.allocate(9, ("A", 101)), OutOfStock)
        self.assertIsInstance(self.allocate(7, ("A", 101), group_id="s2"), OutOfStock)
        self.assertEqual(self.stock()["A"], 200)
        self.assertEqual(len(self.group.replica.rows("refused_takes")), 2)

    def test_finished_index_never_decreases(self) -> None:
        self.allocate(10, ("B", 1), finished=8)
        self.allocate(11, ("B", 1), finished=3)

        self.assertEqual(self.allocate(8, ("A", 1)), AlreadyFinished())

    def test_equal_indexes_of_two_shards_are_different_orders(self) -> None:
        self.allocate(7, ("A", 1))
        self.allocate(7, ("A", 2), group_id="s2")

        self.assertEqual(self.stock()["A"], 97)

    def test_stock_is_conserved_across_reset_and_removal(self) -> None:
        cursor = self.group.replica.cursor
        self.group.do(PutItem(None, None, "D", "Item D", 5, 10))
        self.allocate(1, ("A", 3), ("D", 4))
        for command in (
            RemoveItem(None, None, "A"),
            PutItem(None, None, "A", "Item A", 1, 7),
            ResetInventory(None, None),
            PutItem(None, None, "D", "Item D", 5, 2),
        ):
            self.group.do(command)
            assert_conserved(cursor)
        self.allocate(2, ("A", 100), ("D", 2))

        self.assertEqual(self.stock(), {"A": 0, "B": 100, "C": 100, "D": 0})

    def test_hidden_item_is_out_of_stock(self) -> None:
        self.group.do(ChangeItem(None, None, "A", None, None, None, hidden=True))
        error = self.allocate(1, ("A", 1))
        self.group.do(ChangeItem(None, None, "A", None, None, None, hidden=False))

        self.assertEqual(error, OutOfStock((Shortage("A", 1, 0),)))
        self.assertIsInstance(self.allocate(2, ("A", 1)), Allocated)

    def test_tax_is_summed_per_rate_and_shipping_has_the_shops_rate(self) -> None:
        self.group.do(ChangeItem(None, None, "A", None, 10_260, None, tax="2,6"))
        self.group.do(ChangeItem(None, None, "B", None, 10_810, None))
        lines = (RequestedLine("A", 1), RequestedLine("B", 2))
        taxes = [
            self.group.do(
                AllocateStock("s1", index, lines, None, 0, shipping=shipping, tax=rate)
            ).tax
            for index, (shipping, rate) in enumerate(
                [(None, 810), (1_081, 810), (None, None)], 1
            )
        ]

        self.assertEqual(taxes, [260 + 2 * 810, 260 + 2 * 810 + 81, 260])
