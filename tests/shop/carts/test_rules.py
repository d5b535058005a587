"""Tests of carts in the state machine."""

from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import CART_LINES_MAX, QUANTITY_MAX, SESSION_SECONDS_MAX
from cartnet.replication.objects.tables import Memory, Tables
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.rules import UNAUTHENTICATED
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.rules import LINES_TOO_MANY, QUANTITY_TOO_LARGE
from cartnet.shop.machines.commands import (
    AddToCart,
    BeginCheckout,
    CartItem,
    MergeCart,
    RemoveFromCart,
    SetQuantity,
)
from cartnet.shop.machines.results import Cart, CartLine, Frozen, Refusal
from cartnet.shop.machines.shard import UNKNOWN_ITEM
from tests.shop.feeding import Group, shard


def cart_of(group: Group, username: str) -> Cart:
    return group.read(lambda c: carts.read(c, username))


class CartTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.group = shard()
        self.session = self.group.log_in("ada")

    def add(self, item: str, quantity: int) -> object:
        return self.group.do(AddToCart(self.session, None, item, quantity))

    def test_never_used(self) -> None:
        self.assertEqual(cart_of(self.group, "ada"), Cart(0, (), None))

    def test_accumulates_in_the_order_added(self) -> None:
        self.add("B", 1)
        self.add("A", 2)
        answer = self.add("B", 3)

        expected = Cart(3, (CartLine("B", 4), CartLine("A", 2)), None)
        self.assertEqual(answer, expected)
        self.assertEqual(cart_of(self.group, "ada"), expected)

        self.group.do(RemoveFromCart(self.session, None, "B"))
        answer = self.add("B", 1)

        self.assertEqual(answer, Cart(5, (CartLine("A", 2), CartLine("B", 1)), None))

    def test_set_quantity(self) -> None:
        made = self.group.do(SetQuantity(self.session, None, "A", 5))
        lowered = self.group.do(SetQuantity(self.session, None, "A", 2))
        gone = self.group.do(SetQuantity(self.session, None, "A", 0))
        still_gone = self.group.do(SetQuantity(self.session, None, "A", 0))

        self.assertEqual(made, Cart(1, (CartLine("A", 5),), None))
        self.assertEqual(lowered, Cart(2, (CartLine("A", 2),), None))
        self.assertEqual(gone, Cart(3, (), None))
        self.assertEqual(still_gone, gone)

    def test_quantity_bound(self) -> None:
        self.add("A", QUANTITY_MAX - 1)
        self.add("A", 1)

        answer = self.add("A", 1)

        self.assertEqual(answer, QUANTITY_TOO_LARGE)
        self.assertEqual(
            cart_of(self.group, "ada").items, (CartLine("A", QUANTITY_MAX),)
        )

    def test_merged(self) -> None:
        self.add("A", 1)

        def merge(*items: tuple[str, int], unknown: tuple[str, ...] = ()) -> object:
            wanted = tuple(CartItem(*each) for each in items)
            return self.group.do(MergeCart(self.session, None, wanted, unknown))

        whole = Cart(2, (CartLine("A", 3), CartLine("B", 4)), None)
        self.assertEqual(merge(("A", 2), ("B", 4)), whole)
        too_many = merge(("C", 1), ("B", QUANTITY_MAX))
        self.assertEqual(too_many, QUANTITY_TOO_LARGE)
        unknown = merge(("C", 1), ("Z", 1), unknown=("Z",))
        assert isinstance(unknown, Refusal)
        self.assertEqual(unknown.details, {"items": ["Z"]})
        self.assertEqual(cart_of(self.group, "ada"), whole)

    def test_lines_bound(self) -> None:
        for number in range(CART_LINES_MAX):
            self.add(f"item-{number}", 1)

        self.assertEqual(self.add("one-more", 1), LINES_TOO_MANY)
        self.assertIsInstance(self.add("item-7", 1), Cart)
        self.group.do(RemoveFromCart(self.session, None, "item-3"))
        self.assertIsInstance(self.add("one-more", 1), Cart)
        self.assertEqual(len(cart_of(self.group, "ada").items), CART_LINES_MAX)

    def test_unknown_item(self) -> None:
        self.add("A", 1)
        unknown = AddToCart(self.session, None, "A", 1, unknown_item=True)
        raised = SetQuantity(self.session, None, "A", 9, unknown_item=True)
        removed = SetQuantity(self.session, None, "A", 0, unknown_item=True)

        self.assertEqual(self.group.do(unknown), UNKNOWN_ITEM)
        self.assertEqual(self.group.do(raised), UNKNOWN_ITEM)
        self.assertEqual(self.group.do(removed), Cart(2, (), None))

    def test_frozen(self) -> None:
        self.add("A", 1)
        before = cart_of(self.group, "ada")

        begun = self.group.do(BeginCheckout(self.session, None, None))
        order = f"feed-{self.group.index}"

        frozen = Cart(before.version, before.items, order)
        self.assertEqual(begun.order, order)
        self.assertEqual(self.add("A", 1), Frozen(order))
        self.assertEqual(
            self.group.do(SetQuantity(self.session, None, "A", 0)), Frozen(order)
        )
        self.assertEqual(
            self.group.do(RemoveFromCart(self.session, None, "A")), Frozen(order)
        )
        self.assertEqual(
            self.group.do(BeginCheckout(self.session, None, None)), Frozen(order)
        )
        self.assertEqual(cart_of(self.group, "ada"), frozen)

    def test_unknown_session(self) -> None:
        answer = self.group.do(AddToCart("another", None, "A", 1))

        self.assertEqual(answer, UNAUTHENTICATED)
        assert isinstance(answer, Refusal)
        self.assertEqual(answer.refused().code, "unauthenticated")

    def test_carts_are_apart(self) -> None:
        other = self.group.log_in("bob")
        self.add("A", 1)

        self.group.do(AddToCart(other, None, "B", 2))

        self.assertEqual(cart_of(self.group, "ada").items, (CartLine("A", 1),))
        self.assertEqual(cart_of(self.group, "bob").items, (CartLine("B", 2),))


class StatesTests(SynchronousTestCase):
    """Looking up the cart state of several sessions at once."""

    def setUp(self) -> None:
        self.group = shard()

    def states(self, *sessions: str) -> dict[str, carts.State]:
        now = self.group.time

        def both_ways(tables: Tables) -> dict[str, carts.State]:
            searched = carts.states(tables, sessions, now)
            for session in sessions:
                carts.find(tables, accounts.session_user(tables, session, now) or "")
            self.assertEqual(carts.states(Memory(tables), sessions, now), searched)
            return searched

        return self.group.read(both_ways)

    def test_states(self) -> None:
        ada, bob = self.group.log_in("ada"), self.group.log_in("bob")
        self.group.do(AddToCart(ada, None, "A", 2))
        self.assertEqual(
            self.states(ada, bob, "unknown"),
            {ada: carts.State("ada", 1, None), bob: carts.State("bob", 0, None)},
        )

        self.group.do(BeginCheckout(ada, None, None))

        ((_, version, pending),) = self.states(ada).values()
        self.assertEqual((version, pending), (1, cart_of(self.group, "ada").pending))
        self.assertIsNotNone(pending)

    def test_many(self) -> None:
        ada = self.group.log_in("ada")
        made_up = [f"made-up-{at}" for at in range(1_200)]

        self.assertEqual(list(self.states(*made_up, ada)), [ada])

    def test_ended(self) -> None:
        ada = self.group.log_in("ada")
        self.group.time += SESSION_SECONDS_MAX

        self.assertEqual(self.states(ada), {})
