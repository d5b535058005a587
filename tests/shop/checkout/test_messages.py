"""Tests of the commands that pass between a shard and the inventory."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.shop import Terms
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.checkout import messages
from cartnet.shop.checkout.commands import Allocated, BeginCheckout, FinishRestock
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import CancelOrder
from cartnet.shop.orders.results import Order
from tests.shop.log_fixture import inventory, shard

TERMS = Terms(payment_seconds=60, shipping=500, tax=800)


class CheckoutTests(SynchronousTestCase):
    def test_order_is_allocated_on_the_shops_terms_and_restocked(self) -> None:
        stock, customers = inventory(), shard()
        session = customers.log_in("ada")
        customers.do(AddToCart(session, None, "A", 2))
        begun = customers.do(BeginCheckout(session, None, None))
        assert isinstance(begun, CheckoutBegun)

        decision = stock.do(messages.allocate_command("feed", begun, 0, TERMS))
        assert isinstance(decision, Allocated)
        order = customers.do(messages.finish_command(begun, decision, TERMS))
        assert isinstance(order, Order)
        self.assertEqual(
            (order.status, order.total, order.shipping), ("unpaid", 700, 500)
        )

        returned = customers.do(CancelOrder(None, None, order.id, by="operator"))
        assert isinstance(returned, RestockBegun)
        stock.do(messages.restock_command(returned))
        customers.do(FinishRestock(order.id))
        found = customers.read(lambda tables: orders.by_id(tables, order.id))
        assert found is not None
        self.assertEqual(found.status, "cancelled")
        left = stock.read(catalogue.items).items[0]
        self.assertEqual((left.id, left.stock), ("A", 100))
