"""Regression tests for the defects that the original implementation had."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.carts.commands import AddToCart, SetQuantity
from cartnet.shop.catalogue import rules as inventory
from cartnet.shop.catalogue.commands import ChangeStock, SetStock
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocateStock,
    BeginCheckout,
    FinishCheckout,
    OutOfStock,
    RequestedLine,
)
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.orders.results import Order
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from tests.shop.accounting import assert_conserved
from tests.shop.log_fixture import inventory as inventory_group
from tests.shop.log_fixture import shard


class DefectTests(SynchronousTestCase):
    def test_last_unit_is_not_sold_twice(self) -> None:
        stock = inventory_group()
        stock.do(SetStock("A", 1))
        shop = shard("s1")
        begun = []
        for number in range(5):
            session = shop.log_in(f"user-{number}")
            shop.do(AddToCart(session, None, "A", 1))
            begun.append(shop.do(BeginCheckout(session, "k", None)))

        outcomes = []
        for checkout in begun:
            assert isinstance(checkout, CheckoutBegun)
            decision = stock.do(
                AllocateStock("s1", checkout.index, checkout.lines, None, 0)
            )
            assert isinstance(decision, Allocated | OutOfStock)
            outcomes.append(shop.do(FinishCheckout(checkout.order, decision)))

        self.assertIsInstance(outcomes[0], Order)
        for outcome in outcomes[1:]:
            assert isinstance(outcome, CommandRejected)
            self.assertEqual(outcome.code, "out_of_stock")
        self.assertEqual(stock.read(inventory.items).items[0].stock, 0)
        assert_conserved(stock.replica.cursor)

    def test_non_positive_quantity_cannot_create_stock(self) -> None:
        stock = inventory_group()
        shop = shard()
        session = shop.log_in("ada")
        before = stock.replica.tables(), shop.replica.tables()

        for quantity in (0, -1):
            lines = (RequestedLine("A", quantity),)
            with self.assertRaises(AssertionError):
                stock.do(AllocateStock("s1", 1, lines, None, 0))
            with self.assertRaises(AssertionError):
                shop.do(AddToCart(session, None, "A", quantity))
        with self.assertRaises(AssertionError):
            shop.do(SetQuantity(session, None, "A", -1))

        self.assertEqual((stock.replica.tables(), shop.replica.tables()), before)

    def test_repeated_checkout_takes_stock_once(self) -> None:
        stock = inventory_group()
        take = AllocateStock("s1", 7, (RequestedLine("A", 10),), None, 0)

        first = stock.do(take)
        again = stock.do(take)

        self.assertEqual(again, first)
        self.assertEqual(stock.read(inventory.items).items[0].stock, 90)

    def test_changing_stock_needs_the_operators_session(self) -> None:
        stock = inventory_group()
        session = stock.log_in_operator()

        self.assertEqual(
            stock.do(ChangeStock("guessed", None, "A", 5)), UNAUTHENTICATED
        )
        stock.do(ChangeStock(session, None, "A", -5))

        self.assertEqual(stock.read(inventory.items).items[0].stock, 95)
