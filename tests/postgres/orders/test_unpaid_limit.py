"""The limit on a customer's unpaid units on PostgreSQL."""

from typing import Any

from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.orders.commands import ConfirmPayment
from cartnet.shop.pricing.results import Choice
from cartnet.shop.settings.entries import PaymentMethod
from cartnet.shop.settings.model import Settings
from tests.postgres.two_processes import TwoProcessTestCase, save


class UnpaidLimitTests(TwoProcessTestCase):
    async def test_payment_on_delivery_counts_until_it_is_paid(self) -> None:
        await self.open()
        settings = Settings(payment_methods=(PaymentMethod("on_delivery"),))
        await self.inventory.propose(save(settings))
        (shopper,) = await self.shoppers(1)
        choice = Choice(payment_method="on_delivery")
        checkout = BeginCheckout(
            shopper.session, None, None, decimals=2, choice=choice, unpaid_max=1
        )
        first: Any = await shopper.store.propose(checkout)
        await shopper.add("A")

        rejected: Any = await shopper.store.propose(checkout)
        await shopper.store.propose(
            ConfirmPayment(
                None,
                None,
                first.id,
                amount=first.total,
                reference="cash",
                by="operator",
            )
        )
        second: Any = await shopper.store.propose(checkout)

        self.assertEqual((rejected.code, second.status), ("too_large", "placed"))
