"""Tests of items and staff commands in the inventory's state machine."""

import msgspec
import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import (
    ITEM_NAME_CHARACTERS_MAX,
    LINE_BYTES_MAX,
    PRICE_MAX,
    SMALL_CATALOGUE_ITEMS_MAX,
    STOCK_MAX,
)
from cartnet.replication.objects.commands import Command, CommandRejected, InitGroup
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.catalogue import machine
from cartnet.shop.catalogue import rules as inventory
from cartnet.shop.catalogue.commands import (
    ChangeItem,
    ChangeStock,
    PutItem,
    RemoveItem,
    ResetInventory,
    SetStock,
)
from cartnet.shop.catalogue.machine import ITEM_UNKNOWN
from cartnet.shop.catalogue.results import (
    CatalogueChanges,
    Inventory,
    InventoryChanged,
    Item,
)
from cartnet.shop.catalogue.rules import INITIAL_ITEMS, STOCK_TOO_LARGE, STOCK_TOO_SMALL
from cartnet.shop.checkout.commands import AllocateStock, RequestedLine
from cartnet.shop.machines.idempotency import CONFLICT
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from tests.shop.log_fixture import inventory as inventory_group


class InventoryCase(SynchronousTestCase):
    """Base class with a new inventory, and helpers that change it without a session."""

    def setUp(self) -> None:
        self.group = inventory_group()

    def items(self) -> Inventory:
        return self.group.read(inventory.items)

    def stock(self) -> dict[str, int]:
        return {item.id: item.stock for item in self.items().items}

    def changes(self, from_revision: int | None) -> CatalogueChanges:
        return self.group.read(lambda c: inventory.changes(c, from_revision))

    def put(
        self, item: str, price: int = 100, stock: int = 1, name: str = ""
    ) -> CommandResult:
        name = name or f"Item {item}"
        return self.group.do(PutItem(None, None, item, name, price, stock))

    def change(self, item: str, quantity: int) -> CommandResult:
        return self.group.do(ChangeStock(None, None, item, quantity))

    def remove(self, item: str) -> CommandResult:
        return self.group.do(RemoveItem(None, None, item))

    def reset(self) -> CommandResult:
        return self.group.do(ResetInventory(None, None))


class ItemTests(InventoryCase):
    """Creating, changing and removing items."""

    def test_new_inventory_has_the_sample_items(self) -> None:
        self.assertEqual(
            [(item.id, item.price, item.stock) for item in self.items().items],
            [("A", 100, 100), ("B", 250, 100), ("C", 999, 100)],
        )
        self.assertEqual(self.items().revision, self.group.index)

    def test_second_init_changes_nothing(self) -> None:
        self.change("A", -1)
        before = self.items()

        self.group.do(InitGroup("again"))

        self.assertEqual(self.items(), before)

    def test_put_creates_or_updates_an_item(self) -> None:
        self.put("D", 5, 7)
        self.put("A", 1, 2)
        result = self.put("A", 1, 3)

        expected = Inventory(
            self.group.index,
            (
                Item("A", "Item A", 1, 3),
                Item("B", "Item B", 250, 100),
                Item("C", "Item C", 999, 100),
                Item("D", "Item D", 5, 7),
            ),
        )
        self.assertEqual(result, InventoryChanged(expected.revision))
        self.assertEqual(self.items(), expected)
        self.assertEqual(
            self.group.read(lambda c: inventory.find(c, "D")),
            Item("D", "Item D", 5, 7),
        )

    def test_change_keeps_the_omitted_fields(self) -> None:
        self.group.do(ChangeItem(None, None, "A", None, 777, None))
        self.group.do(ChangeItem(None, None, "B", "Bee", None, 3))

        items = {each.id: each for each in self.items().items}
        self.assertEqual(items["A"], Item("A", "Item A", 777, 100))
        self.assertEqual(items["B"], Item("B", "Bee", 250, 3))
        unknown = self.group.do(ChangeItem(None, None, "none", "None", None, None))
        self.assertEqual(unknown, ITEM_UNKNOWN)

    def test_command_without_effect_keeps_the_revision(self) -> None:
        self.put("D", 5, 7)
        before = self.items()

        self.put("D", 5, 7)
        self.change("D", 0)
        self.group.do(SetStock("D", 7))
        self.reset()
        self.reset()

        after = self.items()
        self.assertEqual(after.items, INITIAL_ITEMS)
        self.assertEqual(after.revision, before.revision + 4)

    def test_stock_change_stays_within_its_limits(self) -> None:
        self.change("A", -100)
        self.change("B", STOCK_MAX - 100)
        before = self.items()

        self.assertEqual(self.change("A", -1), STOCK_TOO_SMALL)
        self.assertEqual(self.change("B", 1), STOCK_TOO_LARGE)
        self.assertEqual(self.change("Z", 1), ITEM_UNKNOWN)
        self.assertEqual(self.items(), before)
        self.assertEqual(self.stock(), {"A": 0, "B": STOCK_MAX, "C": 100})

    def test_set_stock_needs_an_existing_item(self) -> None:
        result = self.group.do(SetStock("A", 5))

        self.assertIsInstance(result, InventoryChanged)
        self.assertEqual(self.stock()["A"], 5)
        self.assertEqual(self.group.do(SetStock("Z", 5)), ITEM_UNKNOWN)

    def test_removed_item_is_gone_and_can_be_recreated(self) -> None:
        self.remove("B")

        self.assertEqual(self.stock(), {"A": 100, "C": 100})
        self.assertIsNone(self.group.read(lambda c: inventory.find(c, "B")))
        self.assertEqual(self.remove("B"), ITEM_UNKNOWN)
        self.assertEqual(self.remove("Z"), ITEM_UNKNOWN)
        self.assertEqual(self.change("B", 1), ITEM_UNKNOWN)
        self.put("B", 1, 1)
        self.assertEqual(self.stock(), {"A": 100, "B": 1, "C": 100})

    def test_reset_restores_the_sample_items(self) -> None:
        self.put("D")
        self.put("A", 1, 1)
        self.remove("B")
        self.change("C", -50)

        self.reset()

        self.assertEqual(self.items(), Inventory(self.group.index, INITIAL_ITEMS))

    def test_full_catalogue_accepts_changes_but_no_new_item(self) -> None:
        self.fill("x", SMALL_CATALOGUE_ITEMS_MAX - len(INITIAL_ITEMS))

        self.assertIn("at most 4000 items", self.rejection_message("D"))
        self.assertIsInstance(self.put("A", 1, 1), InventoryChanged)
        self.remove("B")
        self.assertIsInstance(self.put("D"), InventoryChanged)
        self.assertIn("at most 4000 items", self.rejection_message("B"))

    def test_catalogue_with_long_names_still_fits_in_one_response(self) -> None:
        name = "ไ" * ITEM_NAME_CHARACTERS_MAX
        self.fill(name, 2_000)
        while isinstance(self.put(f"{self.group.index}", name=name), InventoryChanged):
            pass

        self.assertIn("too long together", self.rejection_message("D", name))
        self.assertLess(len(msgspec.json.encode(self.items())), LINE_BYTES_MAX)
        self.assertGreater(len(msgspec.json.encode(self.items())), LINE_BYTES_MAX // 2)
        self.assertIsInstance(self.put("A", 1, 1), InventoryChanged)

    def fill(self, name: str, count: int) -> None:
        for number in range(count):
            self.put(f"{number:032}", PRICE_MAX, STOCK_MAX, name)

    def rejection_message(self, item: str, name: str = "Other") -> str:
        result = self.put(item, name=name)
        assert isinstance(result, CommandRejected)
        return result.message


class ChangesTests(InventoryCase):
    """Queries for the changes since a revision."""

    def test_changes_include_updates_and_removals(self) -> None:
        start = self.items().revision
        self.put("D", 5, 7)
        self.remove("B")
        middle = self.items().revision
        self.group.do(AllocateStock("s1", 1, (RequestedLine("A", 3),), None, 0))

        self.assertEqual(
            self.changes(start),
            CatalogueChanges(
                self.group.index,
                False,
                (Item("A", "Item A", 100, 97), Item("D", "Item D", 5, 7)),
                ("B",),
            ),
        )
        self.assertEqual(
            self.changes(middle),
            CatalogueChanges(
                self.group.index, False, (Item("A", "Item A", 100, 97),), ()
            ),
        )
        self.assertEqual(
            self.changes(self.group.index),
            CatalogueChanges(self.group.index, False, (), ()),
        )

    def test_missing_or_invalid_revision_gets_everything(self) -> None:
        self.remove("B")
        everything = CatalogueChanges(
            self.group.index, True, (INITIAL_ITEMS[0], INITIAL_ITEMS[2]), ()
        )

        self.assertEqual(self.changes(None), everything)
        self.assertEqual(self.changes(self.group.index + 1), everything)
        self.assertEqual(self.changes(-1), everything)

    @pytest.mark.standard
    def test_too_many_changes_become_a_full_update(self) -> None:
        before = self.items().revision
        for at in range(SMALL_CATALOGUE_ITEMS_MAX + 1):
            self.put(f"i{at}")
            self.remove(f"i{at}")

        changed = self.changes(before)

        self.assertTrue(changed.full)
        self.assertEqual(changed.items, INITIAL_ITEMS)
        self.assertEqual(changed.removed, ())


class OperatorTests(InventoryCase):
    """Authorisation and idempotency of catalogue commands."""

    def commands(self, session: str | None, key: str | None) -> list[Command]:
        return [
            PutItem(session, key, "D", "Item D", 1, 1),
            RemoveItem(session, key, "A"),
            ChangeStock(session, key, "A", 1),
            ResetInventory(session, key),
        ]

    def test_unknown_session_is_rejected(self) -> None:
        before = self.items()

        for command in self.commands("another", "k"):
            self.assertEqual(self.group.do(command), UNAUTHENTICATED)

        self.assertEqual(self.items(), before)

    def test_retry_has_no_effect_and_returns_the_current_revision(self) -> None:
        session = self.group.log_in_operator()
        self.group.do(ChangeStock(session, "k1", "A", -10))
        self.group.do(ChangeStock(session, "k2", "A", -5))

        result = self.group.do(ChangeStock(session, "k1", "A", -10))

        now = self.items()
        self.assertEqual(result, InventoryChanged(now.revision))
        self.assertEqual(self.stock()["A"], 85)
        for command in self.commands(session, "k1"):
            self.assertEqual(self.group.do(command), CONFLICT)
        self.assertEqual(self.items(), now)

    def test_retry_returns_the_stored_rejection(self) -> None:
        session = self.group.log_in_operator()
        command = ChangeStock(session, "k", "A", -101)
        self.assertEqual(self.group.do(command), STOCK_TOO_SMALL)
        self.change("A", 100)

        self.assertEqual(self.group.do(command), STOCK_TOO_SMALL)
        self.assertEqual(self.stock()["A"], 200)

    def test_every_catalogue_command_stores_its_key(self) -> None:
        session = self.group.log_in_operator()
        for number, command in enumerate(self.commands(session, None)):
            keyed = msgspec.structs.replace(command, key=f"k{number}")
            self.group.do(keyed)
            self.put("A", 7, 7)
            before = self.items()

            result = self.group.do(keyed)

            self.assertEqual(result, InventoryChanged(before.revision))
            self.assertEqual(self.items(), before)

    def test_stored_outcome_can_be_read_without_a_write(self) -> None:
        session = self.group.log_in_operator()
        self.group.do(ChangeStock(session, "k", "A", -10))

        def ask(
            session: str | None, key: str | None, change: int
        ) -> CommandResult | None:
            command = ChangeStock(session, key, "A", change)
            return self.group.read(
                lambda c: machine.known_result(c, command, self.group.time)
            )

        self.assertIsInstance(ask(session, "k", -10), InventoryChanged)
        self.assertEqual(ask(session, "k", -11), CONFLICT)
        self.assertEqual(ask("another", "k", -10), UNAUTHENTICATED)
        self.assertIsNone(ask(session, "new", -10))
        self.assertIsNone(ask(session, None, -10))
        self.assertIsNone(ask(None, None, -10))
