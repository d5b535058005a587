"""Base classes for tests of orders: on one shard, and behind a balancer."""

from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocatedLine,
    BeginCheckout,
    Decision,
    FinishCheckout,
)
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import Order, Orders
from tests.shop.log_fixture import shard
from tests.shop.market import Market


class MarketCase(SynchronousTestCase):
    """A balancer with customers on two shards."""

    shop: ShopConfig | None = None

    def setUp(self) -> None:
        self.market = Market(self.shop)
        self.addCleanup(self.market.stop)
        self.operator = self.market.operator
        self.ann = self.market.log_in("s1", "ann")
        self.bob = self.market.log_in("s2", "bob")

    def refused(self, call: str, session: str | None, **args: Any) -> str:
        with self.assertRaises(ApiError) as caught:
            self.market.ask(call, session, **args)
        return caught.exception.code


class OrderCase(SynchronousTestCase):
    """A shard with a user who checks out."""

    def setUp(self) -> None:
        self.group = shard()
        self.session = self.group.log_in("ada")

    def begin(self, session: str | None = None) -> CheckoutBegun:
        """Put two lines into the cart and begin a checkout."""
        session = session or self.session
        self.group.do(AddToCart(session, None, "B", 2))
        self.group.do(AddToCart(session, None, "A", 1))
        begun = self.group.do(BeginCheckout(session, None, 600))
        assert isinstance(begun, CheckoutBegun)
        return begun

    def taken(self, begun: CheckoutBegun) -> Allocated:
        lines = tuple(
            AllocatedLine(line.item, f"Item {line.item}", line.quantity, 200)
            for line in begun.lines
        )
        total = sum(line.quantity * line.price for line in lines)
        return Allocated(lines, total, self.group.time + 5)

    def finish(
        self, begun: CheckoutBegun, decision: Decision | None = None
    ) -> CommandResult:
        decision = decision or self.taken(begun)
        return self.group.do(FinishCheckout(begun.order, decision))

    def find(self, order: str, username: str = "ada") -> Order | None:
        return self.group.read(lambda c: orders.find(c, username, order))

    def page(self, limit: int = 100, before: str | None = None) -> Orders:
        return self.group.read(lambda c: orders.list_page(c, "ada", limit, before))

    def pending(self) -> tuple[CheckoutBegun, ...]:
        return self.group.read(orders.pending)
