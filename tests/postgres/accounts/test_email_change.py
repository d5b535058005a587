"""Changing the email address of an account's orders, on PostgreSQL."""

from cartnet.base.contact import Contact
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.customers.commands import ChangeOrderEmail
from cartnet.shop.orders import contacts
from cartnet.shop.orders.corrections import OUTDATED_CONTACT
from tests.postgres.two_processes import TwoProcessTestCase, concurrently


class EmailChangeTests(TwoProcessTestCase):
    async def test_only_one_of_concurrent_changes_replaces_an_address(self):
        await self.open()
        (shopper,) = await self.shoppers(1)
        old = contacts.encode(Contact(email="ada@example.com"))
        checkout = BeginCheckout(shopper.session, None, None, decimals=2, contact=old)
        order = await self.shard.propose(checkout)

        async def change(number):
            new = contacts.encode(Contact(email=f"{number}@example.com"))
            command = ChangeOrderEmail(
                order.id, order.user, contacts.digest(old), new, "", f"key{number}"
            )
            return await self.processes[number % 2].groups["s1"].propose(command)

        results = await concurrently(map(change, range(6)))

        self.assertEqual(results.count(OUTDATED_CONTACT), 5)
        self.assertEqual(len(await self.shop.events()), 2)
