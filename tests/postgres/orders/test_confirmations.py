"""Sending an order's confirmation again, on PostgreSQL."""

from cartnet.base.contact import Contact
from cartnet.base.limits import RESENDS_MAX
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.notifications.confirmations import (
    RESENT_TOO_OFTEN,
    ResendConfirmation,
)
from cartnet.shop.orders import contacts
from tests.postgres.two_processes import TwoProcessTestCase, concurrently


class ResendingTests(TwoProcessTestCase):
    async def test_concurrent_calls_keep_the_limit(self):
        await self.open()
        (shopper,) = await self.shoppers(1)
        contact = contacts.encode(Contact(email="ada@example.com"))
        checkout = BeginCheckout(
            shopper.session, None, None, decimals=2, contact=contact
        )
        order = await self.shard.propose(checkout)

        async def resend(number):
            command = ResendConfirmation(None, f"k{number}", order.id, "operator")
            return await self.processes[number % 2].groups["s1"].propose(command)

        results = await concurrently(map(resend, range(RESENDS_MAX + 3)))

        self.assertEqual(results.count(RESENT_TOO_OFTEN), 3)
        self.assertEqual(len(await self.shop.events()), 1 + RESENDS_MAX)
