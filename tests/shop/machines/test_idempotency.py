"""Tests of idempotency keys (S6)."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import KEY_SECONDS_MAX, KEYS_PER_USER_MAX, QUANTITY_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.carts import machine as shard
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.commands import AddToCart, RemoveFromCart, SetQuantity
from cartnet.shop.carts.machine import UNKNOWN_ITEM
from cartnet.shop.carts.results import Cart, CartFrozen, CartLine
from cartnet.shop.carts.rules import QUANTITY_TOO_LARGE
from cartnet.shop.carts.tables import CartLineRow, CartRow
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocatedLine,
    BeginCheckout,
    FinishCheckout,
    OutOfStock,
    PriceChanged,
    Shortage,
)
from cartnet.shop.checkout.machine import EMPTY_CART
from cartnet.shop.machines.idempotency import CONFLICT, KEYS_EXPIRED_AT_ONCE_MAX
from cartnet.shop.orders.results import Order
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from tests.shop.log_fixture import shard as shard_group

TAKEN = Allocated((AllocatedLine("A", "Item A", 1, 100),), 100, 1_700_000_000)


class KeyTests(SynchronousTestCase):
    """Calls with the same user, key, name and arguments take effect once."""

    def setUp(self) -> None:
        self.group = shard_group()
        self.session = self.group.log_in("ada")

    def add(self, key: str | None, item: str = "A", quantity: int = 1) -> CommandResult:
        return self.group.do(AddToCart(self.session, key, item, quantity))

    def begin(
        self, key: str | None, expected_total: int | None = None
    ) -> CommandResult:
        return self.group.do(BeginCheckout(self.session, key, expected_total))

    def quantity(self, item: str = "A") -> int:
        cart = self.group.read(lambda c: carts.read(c, "ada"))
        return {line.item: line.quantity for line in cart.items}.get(item, 0)

    def test_retried_add_returns_the_current_cart_unchanged(self) -> None:
        self.add("k1")
        self.add("k2", "B")

        result = self.add("k1")

        self.assertEqual(result, Cart(2, (CartLine("A", 1), CartLine("B", 1)), None))

    def test_calls_without_a_key_are_all_applied(self) -> None:
        self.add(None)
        self.add(None)

        self.assertEqual(self.quantity(), 2)
        self.assertEqual(self.group.replica.rows("remembered_keys"), [])

    def test_reusing_a_key_for_another_call_is_a_conflict(self) -> None:
        self.add("k", "A", 1)

        self.assertEqual(self.add("k", "A", 2), CONFLICT)
        self.assertEqual(self.add("k", "B", 1), CONFLICT)
        for other in (
            SetQuantity(self.session, "k", "A", 1),
            RemoveFromCart(self.session, "k", "A"),
            BeginCheckout(self.session, "k", None),
        ):
            self.assertEqual(self.group.do(other), CONFLICT)
        self.assertEqual(self.quantity(), 1)
        self.assertIsInstance(self.add("k", "A", 1), Cart)

    def test_two_users_may_use_the_same_key(self) -> None:
        other = self.group.log_in("bob")
        self.add("k", "A", 1)

        result = self.group.do(AddToCart(other, "k", "B", 2))

        self.assertEqual(result, Cart(1, (CartLine("B", 2),), None))

    def test_keys_outlive_the_session(self) -> None:
        self.add("k")
        self.group.log_in("ada", "next-session")

        self.group.do(AddToCart("next-session", "k", "A", 1))

        self.assertEqual(self.quantity(), 1)

    def test_session_is_checked_before_the_key(self) -> None:
        self.add("k")

        result = self.group.do(AddToCart("another", "k", "A", 1))

        self.assertEqual(result, UNAUTHENTICATED)

    def test_retry_returns_the_stored_rejection(self) -> None:
        self.add(None, "A", QUANTITY_MAX)
        self.assertEqual(self.add("k1"), QUANTITY_TOO_LARGE)
        unknown = AddToCart(self.session, "k2", "B", 1, unknown_item=True)
        self.assertEqual(self.group.do(unknown), UNKNOWN_ITEM)
        self.group.do(RemoveFromCart(self.session, None, "A"))
        self.assertEqual(self.begin("k3"), EMPTY_CART)

        self.assertEqual(self.add("k1"), QUANTITY_TOO_LARGE)
        self.assertEqual(self.add("k2", "B", 1), UNKNOWN_ITEM)
        self.add(None)
        self.assertEqual(self.begin("k3"), EMPTY_CART)
        self.assertEqual(self.quantity("B"), 0)

    def test_retry_succeeds_after_the_item_was_removed(self) -> None:
        self.add("k")

        again = AddToCart(self.session, "k", "A", 1, unknown_item=True)

        self.assertEqual(self.group.do(again), Cart(1, (CartLine("A", 1),), None))

    def test_retry_does_not_wait_for_a_frozen_cart(self) -> None:
        self.add("k")
        begun = self.begin("checkout")

        result = self.add("k")

        self.assertEqual(result, Cart(1, (CartLine("A", 1),), begun.order))

    def test_key_is_not_stored_while_the_cart_is_frozen(self) -> None:
        self.add(None)
        begun = self.begin("checkout")
        self.assertEqual(self.add("k"), CartFrozen(begun.order))
        self.group.do(FinishCheckout(begun.order, TAKEN))

        result = self.add("k")

        self.assertEqual(result, Cart(3, (CartLine("A", 1),), None))

    def test_retried_checkout_returns_the_same_order(self) -> None:
        self.add(None)
        begun = self.begin("k", 100)

        self.assertEqual(self.begin("k", 100), begun)
        self.assertEqual(self.begin("k", 101), CONFLICT)
        self.assertEqual(self.begin("k2", 100), CartFrozen(begun.order))
        placed = self.group.do(FinishCheckout(begun.order, TAKEN))
        self.add(None)
        again = self.begin("k", 100)

        assert isinstance(placed, Order)
        self.assertEqual(again, placed)
        self.assertEqual(self.quantity(), 1)

    def test_retried_checkout_returns_the_inventorys_rejection(self) -> None:
        decisions = (
            OutOfStock((Shortage("A", 1, 0),)),
            PriceChanged(100, (AllocatedLine("A", "Item A", 1, 100),)),
        )
        self.add(None)
        for number, decision in enumerate(decisions):
            begun = self.begin(f"k{number}")
            error = self.group.do(FinishCheckout(begun.order, decision))

            assert isinstance(error, CommandRejected)
            self.assertEqual(self.begin(f"k{number}"), error)

        self.assertEqual(
            self.begin("k0").details,
            {"shortages": [{"item": "A", "wanted": 1, "stock": 0}]},
        )
        self.assertEqual(
            self.begin("k1").details,
            {
                "total": 100,
                "lines": [{"item": "A", "name": "Item A", "quantity": 1, "price": 100}],
            },
        )

    def test_stored_outcome_can_be_read_without_a_write(self) -> None:
        self.add("k")
        before = self.group.replica.tables()

        def ask(command: shard.CartCommand) -> CommandResult | None:
            return self.group.read(
                lambda c: shard.known_result(c, command, self.group.time)
            )

        self.assertEqual(
            ask(AddToCart(self.session, "k", "A", 1)),
            CartRow("ada", 1, None, (CartLineRow("A", self.group.index, 1),)),
        )
        self.assertEqual(ask(AddToCart(self.session, "k", "A", 2)), CONFLICT)
        self.assertIsNone(ask(AddToCart(self.session, "new", "A", 1)))
        self.assertIsNone(ask(AddToCart(self.session, None, "A", 1)))
        self.assertEqual(ask(AddToCart("another", "k", "A", 1)), UNAUTHENTICATED)
        self.assertEqual(self.group.replica.tables(), before)


class ExpiryTests(SynchronousTestCase):
    """The limits on the number and age of stored keys."""

    def setUp(self) -> None:
        self.group = shard_group()
        self.session = self.group.log_in("ada")

    def set_to(self, key: str, quantity: int = 1, session: str = "") -> CommandResult:
        session = session or self.session
        return self.group.do(SetQuantity(session, key, "A", quantity))

    def test_only_a_users_newest_keys_are_kept(self) -> None:
        bob = self.group.log_in("bob")
        for number in range(KEYS_PER_USER_MAX):
            self.set_to(f"k{number}")
        self.set_to("of-bob", session=bob)
        self.assertEqual(self.set_to("k0", 2), CONFLICT)

        self.set_to("one-more")

        self.assertEqual(self.set_to("k1", 2), CONFLICT)
        self.assertEqual(self.set_to("of-bob", 2, session=bob), CONFLICT)
        self.assertIsInstance(self.set_to("k0", 2), Cart)
        self.assertEqual(
            len(self.group.replica.rows("remembered_keys")), KEYS_PER_USER_MAX + 1
        )

    def test_key_expires_after_exactly_one_day(self) -> None:
        self.set_to("k", 1)
        self.group.time += KEY_SECONDS_MAX - 1
        self.assertEqual(self.set_to("k", 2), CONFLICT)

        self.group.time += 1

        self.assertIsInstance(self.set_to("k", 2), Cart)
        self.assertEqual(self.set_to("k", 1), CONFLICT)
        self.assertEqual(len(self.group.replica.rows("remembered_keys")), 1)

    def test_expired_key_is_new_even_before_its_row_is_deleted(self) -> None:
        users = 5
        sessions = [self.group.log_in(f"user-{number}") for number in range(users)]
        each = KEYS_PER_USER_MAX - 1
        assert users * each > KEYS_EXPIRED_AT_ONCE_MAX
        for session in sessions:
            for number in range(each):
                self.set_to(f"k{number}", session=session)
        self.group.time += KEY_SECONDS_MAX

        result = self.set_to(f"k{each - 1}", 2, session=sessions[-1])

        self.assertEqual(result, Cart(2, (CartLine("A", 2),), None))
        left = len(self.group.replica.rows("remembered_keys"))
        self.assertEqual(left, users * each - KEYS_EXPIRED_AT_ONCE_MAX)
        self.group.time += 1
        self.set_to("last")
        self.assertEqual(len(self.group.replica.rows("remembered_keys")), 2)
