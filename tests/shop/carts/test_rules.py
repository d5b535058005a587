"""Tests of carts in the state machine."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import CART_LINES_MAX, QUANTITY_MAX, SESSION_SECONDS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import CacheView, Tables
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.commands import (
    AddToCart,
    CartItem,
    MergeCart,
    RemoveFromCart,
    SetQuantity,
)
from cartnet.shop.carts.machine import UNKNOWN_ITEM
from cartnet.shop.carts.results import Cart, CartFrozen, CartLine
from cartnet.shop.carts.rules import LINES_TOO_MANY, QUANTITY_TOO_LARGE
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.sessions.rules import UNAUTHENTICATED, session_user
from tests.shop.log_fixture import LogFixture, shard


def cart_of(group: LogFixture, username: str) -> Cart:
    return group.read(lambda c: carts.read(c, username))


class CartTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.group = shard()
        self.session = self.group.log_in("ada")

    def add(self, item: str, quantity: int) -> object:
        return self.group.do(AddToCart(self.session, None, item, quantity))

    def test_unused_cart_is_empty(self) -> None:
        self.assertEqual(cart_of(self.group, "ada"), Cart(0, (), None))

    def test_quantities_accumulate_and_lines_keep_their_order(self) -> None:
        self.add("B", 1)
        self.add("A", 2)
        result = self.add("B", 3)

        expected = Cart(3, (CartLine("B", 4), CartLine("A", 2)), None)
        self.assertEqual(result, expected)
        self.assertEqual(cart_of(self.group, "ada"), expected)

        self.group.do(RemoveFromCart(self.session, None, "B"))
        result = self.add("B", 1)

        self.assertEqual(result, Cart(5, (CartLine("A", 2), CartLine("B", 1)), None))

    def test_set_quantity_adds_changes_and_removes_a_line(self) -> None:
        made = self.group.do(SetQuantity(self.session, None, "A", 5))
        lowered = self.group.do(SetQuantity(self.session, None, "A", 2))
        gone = self.group.do(SetQuantity(self.session, None, "A", 0))
        still_gone = self.group.do(SetQuantity(self.session, None, "A", 0))

        self.assertEqual(made, Cart(1, (CartLine("A", 5),), None))
        self.assertEqual(lowered, Cart(2, (CartLine("A", 2),), None))
        self.assertEqual(gone, Cart(3, (), None))
        self.assertEqual(still_gone, gone)

    def test_line_cannot_exceed_the_quantity_limit(self) -> None:
        self.add("A", QUANTITY_MAX - 1)
        self.add("A", 1)

        result = self.add("A", 1)

        self.assertEqual(result, QUANTITY_TOO_LARGE)
        self.assertEqual(
            cart_of(self.group, "ada").items, (CartLine("A", QUANTITY_MAX),)
        )

    def test_merge_adds_all_items_or_none(self) -> None:
        self.add("A", 1)

        def merge(*items: tuple[str, int], unknown: tuple[str, ...] = ()) -> object:
            wanted = tuple(CartItem(*each) for each in items)
            return self.group.do(MergeCart(self.session, None, wanted, unknown))

        whole = Cart(2, (CartLine("A", 3), CartLine("B", 4)), None)
        self.assertEqual(merge(("A", 2), ("B", 4)), whole)
        too_many = merge(("C", 1), ("B", QUANTITY_MAX))
        self.assertEqual(too_many, QUANTITY_TOO_LARGE)
        unknown = merge(("C", 1), ("Z", 1), unknown=("Z",))
        assert isinstance(unknown, CommandRejected)
        self.assertEqual(unknown.details, {"items": ["Z"]})
        self.assertEqual(cart_of(self.group, "ada"), whole)

    def test_full_cart_accepts_only_items_it_already_has(self) -> None:
        for number in range(CART_LINES_MAX):
            self.add(f"item-{number}", 1)

        self.assertEqual(self.add("one-more", 1), LINES_TOO_MANY)
        self.assertIsInstance(self.add("item-7", 1), Cart)
        self.group.do(RemoveFromCart(self.session, None, "item-3"))
        self.assertIsInstance(self.add("one-more", 1), Cart)
        self.assertEqual(len(cart_of(self.group, "ada").items), CART_LINES_MAX)

    def test_unknown_item_can_be_removed_but_not_added(self) -> None:
        self.add("A", 1)
        unknown = AddToCart(self.session, None, "A", 1, unknown_item=True)
        raised = SetQuantity(self.session, None, "A", 9, unknown_item=True)
        removed = SetQuantity(self.session, None, "A", 0, unknown_item=True)

        self.assertEqual(self.group.do(unknown), UNKNOWN_ITEM)
        self.assertEqual(self.group.do(raised), UNKNOWN_ITEM)
        self.assertEqual(self.group.do(removed), Cart(2, (), None))

    def test_frozen_cart_can_be_read_but_not_changed(self) -> None:
        self.add("A", 1)
        before = cart_of(self.group, "ada")

        begun = self.group.do(BeginCheckout(self.session, None, None))
        order = f"feed-{self.group.index}"

        frozen = Cart(before.version, before.items, order)
        self.assertEqual(begun.order, order)
        self.assertEqual(self.add("A", 1), CartFrozen(order))
        self.assertEqual(
            self.group.do(SetQuantity(self.session, None, "A", 0)), CartFrozen(order)
        )
        self.assertEqual(
            self.group.do(RemoveFromCart(self.session, None, "A")), CartFrozen(order)
        )
        self.assertEqual(
            self.group.do(BeginCheckout(self.session, None, None)), CartFrozen(order)
        )
        self.assertEqual(cart_of(self.group, "ada"), frozen)

    def test_unknown_session_is_rejected(self) -> None:
        result = self.group.do(AddToCart("another", None, "A", 1))

        self.assertEqual(result, UNAUTHENTICATED)
        assert isinstance(result, CommandRejected)
        self.assertEqual(result.to_error().code, "unauthenticated")

    def test_users_have_separate_carts(self) -> None:
        other = self.group.log_in("bob")
        self.add("A", 1)

        self.group.do(AddToCart(other, None, "B", 2))

        self.assertEqual(cart_of(self.group, "ada").items, (CartLine("A", 1),))
        self.assertEqual(cart_of(self.group, "bob").items, (CartLine("B", 2),))


class StatesTests(SynchronousTestCase):
    """Looking up the cart state of several sessions at once."""

    def setUp(self) -> None:
        self.group = shard()

    def states(self, *sessions: str) -> dict[str, carts.CartState]:
        now = self.group.time

        def both_ways(tables: Tables) -> dict[str, carts.CartState]:
            searched = carts.states(tables, sessions, now)
            for session in sessions:
                carts.find(tables, session_user(tables, session, now) or "")
            self.assertEqual(carts.states(CacheView(tables), sessions, now), searched)
            return searched

        return self.group.read(both_ways)

    def test_each_valid_session_gets_its_users_cart_state(self) -> None:
        ada, bob = self.group.log_in("ada"), self.group.log_in("bob")
        self.group.do(AddToCart(ada, None, "A", 2))
        self.assertEqual(
            self.states(ada, bob, "unknown"),
            {
                ada: carts.CartState("ada", 1, None),
                bob: carts.CartState("bob", 0, None),
            },
        )

        self.group.do(BeginCheckout(ada, None, None))

        ((_, version, pending),) = self.states(ada).values()
        self.assertEqual((version, pending), (1, cart_of(self.group, "ada").pending))
        self.assertIsNotNone(pending)

    def test_sessions_beyond_one_batch_are_found(self) -> None:
        ada = self.group.log_in("ada")
        made_up = [f"made-up-{at}" for at in range(1_200)]

        self.assertEqual(list(self.states(*made_up, ada)), [ada])

    def test_expired_session_is_omitted(self) -> None:
        ada = self.group.log_in("ada")
        self.group.time += SESSION_SECONDS_MAX

        self.assertEqual(self.states(ada), {})
