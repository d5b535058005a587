"""Checkouts between shards and the inventory, with lost and repeated messages."""

import pytest
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    invariant,
    rule,
    run_state_machine_as_test,
)
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.carts.results import Cart
from cartnet.shop.catalogue.commands import (
    ChangeStock,
    PutItem,
    RemoveItem,
    ResetInventory,
)
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocateStock,
    AlreadyFinished,
    BeginCheckout,
    FinishCheckout,
    FinishRestock,
    OutOfStock,
    PriceChanged,
    Restock,
)
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import CancelOrder, ConfirmPayment, ExpireOrder
from cartnet.shop.orders.results import Order
from tests import examples
from tests.shop.accounting import assert_conserved
from tests.shop.log_fixture import LogFixture
from tests.shop.log_fixture import inventory as inventory_group
from tests.shop.log_fixture import shard as shard_group

pytestmark = pytest.mark.standard

USERS = ("ada", "bob", "eve")
ITEMS = st.sampled_from(("A", "B"))
ANY = st.integers(0, 10_000)
PAYMENT_SECONDS = 60
"""The payment period for the orders of the first shard."""


class Checkouts(RuleBasedStateMachine):
    """Three customers, two shards, one inventory and an unreliable network.

    A message that was sent once may arrive at any time, any number of times, or never,
    as if from a leader that does not know it was replaced. Some orders need payment,
    and some are paid or cancelled.
    """

    def __init__(self) -> None:
        super().__init__()
        self.stock = inventory_group()
        for item in ("A", "B"):
            self.stock.do(PutItem(None, None, item, item, 100, 6))
        self.shards = {"s1": shard_group("s1"), "s2": shard_group("s2")}
        self.sessions = {user: self.shard_of(user).log_in(user) for user in USERS}
        self.takes: list[tuple[str, CheckoutBegun, AllocateStock]] = []
        self.finishes: list[tuple[str, FinishCheckout]] = []
        self.returns: list[tuple[str, RestockBegun]] = []
        self.taken_back: list[tuple[str, RestockBegun]] = []
        self.carts_begun: dict[str, Cart] = {}
        self.attempts = 0

    def shard_of(self, user: str) -> LogFixture:
        return self.shards["s2" if user == "eve" else "s1"]

    @rule(user=st.sampled_from(USERS), item=ITEMS, quantity=st.integers(1, 4))
    def add(self, user: str, item: str, quantity: int) -> None:
        self.shard_of(user).do(AddToCart(self.sessions[user], None, item, quantity))

    @rule(user=st.sampled_from(USERS), total=st.sampled_from((None, None, 200)))
    def begin(self, user: str, total: int | None) -> None:
        self.attempts += 1
        cart = self.shard_of(user).read(lambda c: carts.read(c, user))
        result = self.shard_of(user).do(
            BeginCheckout(self.sessions[user], f"k{self.attempts}", total)
        )
        if isinstance(result, CheckoutBegun):
            self.carts_begun[result.order] = cart

    @rule(name=st.sampled_from(("s1", "s2")))
    def scan(self, name: str) -> None:
        """Scan a shard like its leader, and queue requests for unfinished orders."""
        group = self.shards[name]
        finished = group.read(orders.finished_index)
        for begun in group.read(orders.pending):
            take = AllocateStock(
                name, begun.index, begun.lines, begun.expected_total, finished
            )
            self.takes.append((name, begun, take))
        for ended in group.read(lambda c: orders.due_for_restock(c, group.time)):
            standing = group.do(ExpireOrder(ended.order))
            if isinstance(standing, RestockBegun):
                self.returns.append((name, standing))

    @rule(choice=ANY, by=st.sampled_from(("boss", None)))
    def cancel(self, choice: int, by: str | None) -> None:
        """Try to cancel an order, as staff or as its customer."""
        known = list(self.orders().values())
        if known:
            order = known[choice % len(known)]
            assert order.user is not None
            name = "s2" if order.user == "eve" else "s1"
            session = None if by else self.sessions[order.user]
            cancel = CancelOrder(session, None, order.id, by=by)
            result = self.shards[name].do(cancel)
            if isinstance(result, RestockBegun):
                self.returns.append((name, result))

    @rule(choice=ANY)
    def pay(self, choice: int) -> None:
        known = [each for each in self.orders().values() if each.total is not None]
        if known:
            order = known[choice % len(known)]
            name = "s2" if order.user == "eve" else "s1"
            assert order.total is not None
            pay = ConfirmPayment(None, None, order.id, order.total, "r", "boss")
            assert isinstance(self.shards[name].do(pay), Order)

    @rule(seconds=st.sampled_from((1, PAYMENT_SECONDS)))
    def wait(self, seconds: int) -> None:
        for group in (*self.shards.values(), self.stock):
            group.time += seconds

    @rule(choice=ANY)
    def take_back(self, choice: int) -> None:
        if self.returns:
            name, begun = self.returns[choice % len(self.returns)]
            assert self.stock.do(Restock(name, begun.index)) == NoResult()
            self.taken_back.append((name, begun))

    @rule(choice=ANY)
    def finish_return(self, choice: int) -> None:
        if self.taken_back:
            name, begun = self.taken_back[choice % len(self.taken_back)]
            self.shards[name].do(FinishRestock(begun.order))

    @rule(choice=ANY)
    def take(self, choice: int) -> None:
        if not self.takes:
            return
        name, begun, take = self.takes[choice % len(self.takes)]
        decision = self.stock.do(take)
        assert isinstance(
            decision, Allocated | OutOfStock | PriceChanged | AlreadyFinished
        )
        seconds = PAYMENT_SECONDS if name == "s1" else 0
        self.finishes.append((name, FinishCheckout(begun.order, decision, seconds)))

    @rule(choice=ANY)
    def finish(self, choice: int) -> None:
        if not self.finishes:
            return
        name, finish = self.finishes[choice % len(self.finishes)]
        group = self.shards[name]
        was_pending = finish.order in {
            begun.order for begun in group.read(orders.pending)
        }
        result = group.do(finish)
        if was_pending and isinstance(result, CommandRejected):
            before = self.carts_begun[finish.order]
            assert before in [
                group.read(lambda c, u=user: carts.read(c, u)) for user in USERS
            ], "a rejected checkout leaves the cart unchanged"

    @rule(item=ITEMS, quantity=st.integers(-3, 3))
    def change_stock(self, item: str, quantity: int) -> None:
        self.stock.do(ChangeStock(None, None, item, quantity))

    @rule(item=ITEMS)
    def remove(self, item: str) -> None:
        self.stock.do(RemoveItem(None, None, item))

    @rule()
    def reset(self) -> None:
        self.stock.do(ResetInventory(None, None))

    def taken(self) -> dict[str, list[tuple[str, str, int, int]]]:
        """Return the allocated lines, by order id."""
        cursor = self.stock.replica.cursor
        cursor.execute(
            "SELECT group_id, order_index, item, name, quantity, price"
            " FROM taking_lines ORDER BY group_id, order_index, position"
        )
        lines: dict[str, list[tuple[str, str, int, int]]] = {}
        for group_id, index, *line in cursor.fetchall():
            lines.setdefault(f"{group_id}-{index}", []).append(tuple(line))
        return lines

    def restocked(self) -> set[str]:
        """Return the ids of the restocked orders."""
        cursor = self.stock.replica.cursor
        cursor.execute("SELECT group_id, order_index FROM returns")
        return {f"{group_id}-{index}" for group_id, index in cursor.fetchall()}

    def orders(self) -> dict[str, Order]:
        """Return every user's orders, by id."""
        return {
            order.id: order
            for user in USERS
            for order in self.shard_of(user)
            .read(lambda c, u=user: orders.list_page(c, u, 1000, None))
            .orders
        }

    @invariant()
    def stock_is_conserved(self) -> None:
        assert_conserved(self.stock.replica.cursor)

    @invariant()
    def checkouts_are_atomic(self) -> None:
        """Every placed order is allocated, and every allocation has its order (S8).

        Every restocked order is cancelled.
        """
        taken, known = self.taken(), self.orders()
        for order_id in self.restocked():
            assert known[order_id].status == "cancelled"
        for order in known.values():
            if order.status != "pending":
                assert taken[order.id] == [
                    (line.item, line.name, line.quantity, line.price)
                    for line in order.lines
                ]
                total = sum(line.quantity * line.price for line in order.lines)
                assert order.total == total
        for order_id, lines in taken.items():
            assert [(line.item, line.quantity) for line in known[order_id].lines] == [
                (item, quantity) for item, _, quantity, _ in lines
            ]

    def teardown(self) -> None:
        """Deliver all messages, and check that nothing stays pending or held."""
        self.takes.clear()
        self._finish_all()
        self.wait(PAYMENT_SECONDS)
        self._finish_all()
        self.checkouts_are_atomic()
        for group in (*self.shards.values(), self.stock):
            if group is not self.stock:
                assert group.read(orders.pending) == ()
            assert group.replay().tables() == group.replica.tables()
        known = self.orders()
        assert known.keys() == self.taken().keys()
        assert {each.status for each in known.values()} <= {"placed", "cancelled"}
        cancelled = {each.id for each in known.values() if each.status == "cancelled"}
        assert cancelled == self.restocked()

    def _finish_all(self) -> None:
        for name in self.shards:
            self.scan(name)
        steps = (
            (self.takes, self.take),
            (self.finishes, self.finish),
            (self.returns, self.take_back),
            (self.taken_back, self.finish_return),
        )
        for messages, arrive in steps:
            for choice in range(len(messages)):
                arrive(choice)


class CheckoutModelTests(SynchronousTestCase):
    def test_any_interleaving_conserves_stock_and_orders(self) -> None:
        """Lost, late or repeated steps sell nothing twice (S7, S8)."""
        run_state_machine_as_test(
            Checkouts,
            settings=examples(60, stateful_step_count=40),
        )
