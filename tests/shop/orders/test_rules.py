"""Tests for the state machine rules that create, find and list orders."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.base.limits import CART_LINES_MAX, ORDERS_PAGE_BYTES_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED
from cartnet.shop.assembly.machines import ShardMachine
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.carts.results import Cart
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocatedLine,
    AlreadyFinished,
    BeginCheckout,
    FinishCheckout,
    OutOfStock,
    RequestedLine,
    Shortage,
)
from cartnet.shop.checkout.machine import EMPTY_CART
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import Order, Orders, ShownLine
from cartnet.shop.orders.views import for_download
from tests.shop.log_fixture import MachineFixture
from tests.shop.orders.cases import OrderCase

SHORT = OutOfStock((Shortage("B", 2, 1),))


class OrderTests(OrderCase):
    """A shard's side of a checkout."""

    def test_checkout_creates_a_pending_order(self) -> None:
        """A checkout creates a pending order with the cart's lines, in sequence."""
        begun = self.begin()

        self.assertEqual(
            begun,
            CheckoutBegun(
                f"feed-{self.group.index}",
                self.group.index,
                (RequestedLine("B", 2), RequestedLine("A", 1)),
                600,
            ),
        )
        self.assertEqual(self.pending(), (begun,))
        shown = Order(
            begun.order,
            "pending",
            (ShownLine("B", None, 2, None), ShownLine("A", None, 1, None)),
            None,
            None,
            user="ada",
            delivery="open",
            changes=(),
        )
        self.assertEqual(self.find(begun.order), shown)
        self.assertEqual(self.page(), Orders((for_download(shown),), None))

    def test_empty_cart_is_rejected(self) -> None:
        self.assertEqual(
            self.group.do(BeginCheckout(self.session, None, None)), EMPTY_CART
        )
        self.assertEqual(self.pending(), ())

    def test_allocated_order_is_placed(self) -> None:
        """An allocated order is placed, and its cart is emptied."""
        begun = self.begin()

        answer = self.finish(begun)

        expected = Order(
            begun.order,
            "placed",
            (ShownLine("B", "Item B", 2, 200), ShownLine("A", "Item A", 1, 200)),
            600,
            self.group.time + 5,
            user="ada",
            delivery="open",
            changes=(),
        )
        self.assertEqual(answer, expected)
        self.assertEqual(self.find(begun.order), expected)
        self.assertEqual(self.pending(), ())
        cart = self.group.read(lambda c: carts.read(c, "ada"))
        self.assertEqual(cart, Cart(3, (), None))

    def test_rejected_checkout_keeps_the_cart(self) -> None:
        """A rejected checkout leaves no order, and leaves the cart as it was (S8)."""
        before = None
        for decision, code in (
            (SHORT, "out_of_stock"),
            (AlreadyFinished(), "conflict"),
        ):
            begun = self.begin()
            before = self.group.read(lambda c: carts.read(c, "ada"))

            answer = self.finish(begun, decision)

            assert isinstance(answer, CommandRejected)
            self.assertEqual(answer.code, code)
            self.assertIsNone(self.find(begun.order))
            self.assertEqual(self.page(), Orders((), None))
            self.assertEqual(self.pending(), ())
            after = self.group.read(lambda c: carts.read(c, "ada"))
            self.assertEqual(after, Cart(before.version, before.items, None))

    def test_finish_is_idempotent(self) -> None:
        """Finishing an order that is already finished, or unknown, changes nothing."""
        placed = self.begin()
        order = self.finish(placed)
        refused = self.begin()
        self.finish(refused, SHORT)
        before = self.group.replica.tables()

        self.assertEqual(self.finish(placed, SHORT), order)
        self.assertEqual(self.finish(refused), NoResult())
        self.assertEqual(self.group.do(FinishCheckout("feed-999", SHORT)), NoResult())
        self.assertEqual(self.group.do(FinishCheckout("odd", SHORT)), NoResult())
        self.assertEqual(self.group.replica.tables(), before)

    def test_other_lines_than_ordered(self) -> None:
        """An order is never placed with other lines than were allocated for it."""
        begun = self.begin()
        other = Allocated((AllocatedLine("A", "Item A", 1, 200),), 200, self.group.time)

        self.assertRaises(AssertionError, self.finish, begun, other)

    def test_only_its_user_finds_an_order(self) -> None:
        begun = self.begin()
        self.group.log_in("bob")

        self.assertIsNotNone(self.find(begun.order))
        self.assertIsNone(self.find(begun.order, "bob"))

    def test_find_other_ids(self) -> None:
        """A malformed id finds no order, however similar it is to a real one."""
        index = self.begin().index
        for order in (
            "",
            "feed",
            str(index),
            f"-{index}",
            f"other-{index}",
            f"feed-0{index}",
            f"feed-{index} ",
            "feed-²",
            "feed-" + "9" * 18,
            "feed-" + "9" * 40,
            f"feed-{index}-{index}",
        ):
            self.assertIsNone(self.find(order), order)

    def test_finished_index(self) -> None:
        """The finished index stops just before the oldest pending order."""
        finished = []
        self.assertEqual(self.group.read(orders.finished_index), 0)
        first = self.begin()
        second = self.begin(self.group.log_in("bob"))
        for begun in (second, first):
            finished.append(self.group.read(orders.finished_index))
            self.finish(begun, SHORT)
        finished.append(self.group.read(orders.finished_index))

        self.assertEqual(finished, [first.index - 1, first.index - 1, second.index])

    def test_checkout_before_bootstrap(self) -> None:
        """Until the group has an id, a checkout is rejected and nothing is stored."""
        group = self.group
        group.replica, log = MachineFixture("shard"), group.log[1:]
        for index, payload in log:
            group.replica.apply(index, payload)
        group.do(AddToCart(self.session, None, "A", 1))

        answer = group.do(BeginCheckout(self.session, "k", None))

        assert isinstance(group.replica.machine, ShardMachine)
        self.assertEqual(answer, NOT_BOOTSTRAPPED)
        self.assertEqual(group.replica.rows("orders"), [])
        self.assertEqual(group.replica.rows("remembered_keys"), [])


class ListingTests(OrderCase):
    """Paging through a user's orders."""

    def ids(self, page: Orders) -> list[str]:
        return [order.id for order in page.orders]

    def test_newest_first(self) -> None:
        """Pages go from newest to oldest, and the last one has no ``next``."""
        begun = []
        for _ in range(5):
            begun.append(self.begin())
            self.finish(begun[-1])
            self.finish(self.begin(self.group.log_in("bob")))
        newest_first = [order.order for order in reversed(begun)]

        first = self.page(2)
        second = self.page(2, first.next)
        third = self.page(2, second.next)

        self.assertEqual(self.ids(first), newest_first[:2])
        self.assertEqual(self.ids(second), newest_first[2:4])
        self.assertEqual(self.ids(third), newest_first[4:])
        self.assertEqual(third.next, None)
        self.assertEqual(self.page(5).next, None)
        self.assertEqual(self.page(4).next, newest_first[3])

    def test_paging_continues_after_a_rejected_order(self) -> None:
        """A page may start after an order that has since been rejected."""
        placed = self.begin()
        self.finish(placed)
        refused = self.begin()
        page = self.page(1)
        self.assertEqual(page.next, refused.order)
        self.finish(refused, SHORT)

        self.assertEqual(self.ids(self.page(1, page.next)), [placed.order])

    def test_invalid_cursor_is_not_found(self) -> None:
        self.finish(self.begin())
        for before in ("", "odd", "feed-", "other-9"):
            with self.assertRaises(ApiError) as caught:
                self.page(1, before)
            self.assertEqual(caught.exception.code, "not_found")

    @pytest.mark.standard
    def test_page_size_is_limited(self) -> None:
        """A page ends before it would exceed the size limit of a response."""
        lines = [(f"{number:032}", 1_000_000) for number in range(CART_LINES_MAX)]
        begun = 0
        for _ in range(45):
            for item, quantity in lines:
                self.group.do(AddToCart(self.session, None, item, quantity))
            order = self.group.do(BeginCheckout(self.session, None, None))
            assert isinstance(order, CheckoutBegun)
            taken = Allocated(
                tuple(
                    AllocatedLine(item, "€" * 50, quantity, 10_000_000)
                    for item, quantity in lines
                ),
                10**15,
                self.group.time,
            )
            self.finish(order, taken)
            begun += 1

        seen = 0
        before = None
        pages = 0
        while True:
            page = self.page(1_000, before)
            self.assertLess(len(msgspec.json.encode(page)), ORDERS_PAGE_BYTES_MAX + 64)
            seen += len(page.orders)
            pages += 1
            before = page.next
            if before is None:
                break

        self.assertEqual(seen, begun)
        self.assertGreater(pages, 1)
