"""Compares the inventory with a simple model under random command sequences."""

from math import inf
from typing import NamedTuple

from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    invariant,
    rule,
    run_state_machine_as_test,
)
from msgspec.structs import replace
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects.commands import Command, CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.catalogue import rules as inventory
from cartnet.shop.catalogue.commands import (
    ChangeStock,
    PutItem,
    RemoveItem,
    ResetInventory,
    SetStock,
)
from cartnet.shop.catalogue.results import CatalogueChanges, Item
from cartnet.shop.catalogue.rules import INITIAL_ITEMS
from cartnet.shop.checkout.allocation import OTHER_ORDER
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocatedLine,
    AllocateStock,
    AlreadyFinished,
    Decision,
    OutOfStock,
    PriceChanged,
    RequestedLine,
    Restock,
    Shortage,
)
from cartnet.shop.orders import feed_offsets
from cartnet.shop.orders.commands import AssignOffsets
from tests import examples
from tests.shop.accounting import assert_conserved
from tests.shop.log_fixture import inventory as inventory_group

ITEMS = st.sampled_from(("A", "B", "D", "E"))
LINES = st.lists(
    st.tuples(ITEMS, st.integers(1, 60)),
    min_size=1,
    max_size=3,
    unique_by=lambda line: line[0],
)


class Terms(NamedTuple):
    """The shipping and tax fields of an allocation request."""

    shipping: int | None = None
    shipping_free_from: int | None = None
    tax: int | None = None


TERMS = st.sampled_from((None, Terms(), Terms(40), Terms(40, 50), Terms(tax=1900)))
"""None stands for a shard on an older format version, which sends no terms."""


class InventoryModel(RuleBasedStateMachine):
    """Applies random commands to the inventory and to a model, and compares them."""

    def __init__(self) -> None:
        super().__init__()
        self.group = inventory_group()
        self.items = {item.id: item for item in INITIAL_ITEMS}
        self.decisions: dict[tuple[str, int], Decision] = {}
        self.finished: dict[str, int] = {}
        self.returned: set[tuple[str, int]] = set()
        self.numbers = 0
        self.feed: list[tuple[str, int]] = []
        self.watched: dict[str, Item] = {}
        self.revision: int | None = None

    @rule(item=ITEMS, price=st.integers(0, 2), stock=st.integers(0, 90))
    def put(self, item: str, price: int, stock: int) -> None:
        self.items[item] = Item(item, f"Item {item}", price, stock)
        self._do(PutItem(None, None, item, f"Item {item}", price, stock))

    @rule(item=ITEMS)
    def remove(self, item: str) -> None:
        error_code = "" if self.items.pop(item, None) else "not_found"
        self._do(RemoveItem(None, None, item), error_code)

    @rule(item=ITEMS, quantity=st.integers(-80, 80))
    def change(self, item: str, quantity: int) -> None:
        error_code = "not_found"
        if item in self.items:
            error_code = self._set(item, self.items[item].stock + quantity)
        self._do(ChangeStock(None, None, item, quantity), error_code)

    @rule(item=ITEMS, stock=st.integers(0, 90))
    def set_stock(self, item: str, stock: int) -> None:
        error_code = self._set(item, stock) if item in self.items else "not_found"
        self._do(SetStock(item, stock), error_code)

    @rule()
    def reset(self) -> None:
        self.items = {item.id: item for item in INITIAL_ITEMS}
        self._do(ResetInventory(None, None))

    @rule(
        shard=st.sampled_from(("s1", "s2")),
        index=st.integers(1, 12),
        lines=LINES,
        expected_total=st.sampled_from((None, None, 100)),
        finished=st.sampled_from((0, 0, 0, 1, 3, 6)),
        terms=TERMS,
    )
    def take(
        self,
        shard: str,
        index: int,
        lines: list[tuple[str, int]],
        expected_total: int | None,
        finished: int,
        terms: Terms | None,
    ) -> None:
        expected = self._expect(shard, index, lines, expected_total, finished, terms)

        take_lines = tuple(RequestedLine(*line) for line in lines)
        take = AllocateStock(shard, index, take_lines, expected_total, finished)
        if terms is not None:
            take = replace(take, numbered=True, **terms._asdict())
        result = self.group.do(take)

        assert result == expected, (result, expected)

    @rule(shard=st.sampled_from(("s1", "s2")), index=st.integers(1, 12))
    def take_back(self, shard: str, index: int) -> None:
        """Restock an order. This takes effect once, and skips removed items."""
        taken = self.decisions.get((shard, index))
        error_code = "" if isinstance(taken, Allocated) else "conflict"
        if isinstance(taken, Allocated) and (shard, index) not in self.returned:
            self.returned.add((shard, index))
            for line in taken.lines:
                if line.item in self.items:
                    self._set(line.item, self.items[line.item].stock + line.quantity)
        self._do(Restock(shard, index), error_code)

    @rule(shard=st.sampled_from(("s1", "s2")), events=st.integers(0, 9))
    def place(self, shard: str, events: int) -> None:
        """Report a shard's event count, possibly out of order."""
        known = [number for of, number in self.feed if of == shard]
        self.feed += [(shard, n) for n in range(len(known) + 1, events + 1)]
        self._do(AssignOffsets(shard, events))

    @rule(place=st.integers(0, 20), limit=st.integers(1, 5))
    def read_feed(self, place: int, limit: int) -> None:
        """Check that reading from any offset returns the next events without gaps."""
        parts = self.group.read(lambda c: feed_offsets.ranges_after(c, place, limit))
        found = [
            (part.group_id, number)
            for part in parts
            for number in range(part.after + 1, part.through + 1)
        ]
        assert found == self.feed[place : place + limit], (found, self.feed)
        lengths = [part.through - part.after for part in parts]
        expected = [place + sum(lengths[:n]) for n in range(len(parts))]
        assert [part.place for part in parts] == expected

    @rule()
    def watch(self) -> None:
        """Check that the changes since the last revision give the current items."""
        revision = self.revision
        changes: CatalogueChanges = self.group.read(
            lambda c: inventory.changes(c, revision)
        )
        if changes.full:
            self.watched.clear()
        self.watched.update({item.id: item for item in changes.items})
        for item in changes.removed:
            self.watched.pop(item, None)
        assert self.watched == self.items
        assert changes.full == (revision is None)
        self.revision = changes.revision

    def _set(self, item: str, stock: int) -> str:
        if stock < 0:
            return "conflict"
        old = self.items[item]
        self.items[item] = Item(item, old.name, old.price, stock)
        return ""

    def _expect(
        self,
        shard: str,
        index: int,
        lines: list[tuple[str, int]],
        expected_total: int | None,
        reported: int,
        terms: Terms | None,
    ) -> Decision | CommandRejected:
        finished = max(self.finished.get(shard, 0), reported)
        self.finished[shard] = finished
        for (of_shard, order), known in list(self.decisions.items()):
            if (
                of_shard == shard
                and order <= finished
                and not isinstance(known, Allocated)
            ):
                del self.decisions[of_shard, order]
        if (shard, index) in self.decisions:
            known = self.decisions[shard, index]
            return known if _matches(lines, known) else OTHER_ORDER
        if index <= finished:
            return AlreadyFinished()
        decision = self._decide(lines, expected_total, terms or Terms())
        if isinstance(decision, Allocated) and terms is not None:
            self.numbers += 1
            decision = replace(decision, number=self.numbers)
        self.decisions[shard, index] = decision
        if isinstance(decision, Allocated):
            for item, quantity in lines:
                self._set(item, self.items[item].stock - quantity)
        return decision

    def _decide(
        self, lines: list[tuple[str, int]], expected_total: int | None, terms: Terms
    ) -> Decision:
        stock = {item.id: item.stock for item in self.items.values()}
        shortages = tuple(
            Shortage(item, quantity, stock.get(item, 0))
            for item, quantity in lines
            if item not in stock or stock[item] < quantity
        )
        if shortages:
            return OutOfStock(shortages)
        order_lines = tuple(
            AllocatedLine(item, self.items[item].name, quantity, self.items[item].price)
            for item, quantity in lines
        )
        total = sum(line.quantity * line.price for line in order_lines)
        shipping = terms.shipping
        if shipping and total >= (terms.shipping_free_from or inf):
            shipping = 0
        total += shipping or 0
        if expected_total not in (None, total):
            return PriceChanged(total, order_lines)
        # Prices include tax, so a rate of 19 % is 19/119 of the total.
        tax = None if terms.tax is None else round(total * 19 / 119)
        return Allocated(order_lines, total, self.group.time, None, shipping, tax)

    def _do(self, command: Command, error_code: str = "") -> None:
        result: CommandResult = self.group.do(command)
        code = result.code if isinstance(result, CommandRejected) else ""
        assert code == error_code, (code, error_code)

    @invariant()
    def items_are_the_models(self) -> None:
        found = self.group.read(inventory.items).items
        assert list(found) == [self.items[item] for item in sorted(self.items)]

    @invariant()
    def stock_is_conserved(self) -> None:
        assert_conserved(self.group.replica.cursor)

    def teardown(self) -> None:
        assert self.group.replay().tables() == self.group.replica.tables()


def _matches(lines: list[tuple[str, int]], decision: Decision) -> bool:
    """Return whether a decision matches an order with these lines."""
    if isinstance(decision, OutOfStock):
        return {(each.item, each.wanted) for each in decision.shortages} <= {*lines}
    assert not isinstance(decision, AlreadyFinished)
    return [(line.item, line.quantity) for line in decision.lines] == lines


class InventoryModelTests(SynchronousTestCase):
    def test_inventory_matches_the_model(self) -> None:
        """All results match the model, and stock is conserved (S4, S7)."""
        run_state_machine_as_test(
            InventoryModel,
            settings=examples(60, stateful_step_count=40),
        )
