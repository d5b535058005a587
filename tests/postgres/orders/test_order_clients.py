"""The hashes of client addresses expire on PostgreSQL too."""

from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.checkout.tables import OrderClientRow
from tests.postgres.two_processes import TwoProcessTestCase


class OrderClientTests(TwoProcessTestCase):
    async def test_only_a_placed_order_keeps_its_hash_for_a_month(self) -> None:
        await self.open()
        (ada,) = await self.shoppers(1)
        for client, expected_total in enumerate((1, None)):
            await ada.store.propose(
                BeginCheckout(ada.session, None, expected_total, client=client)
            )

        for days, expected in ((30, [1]), (2, [])):
            self.processes[0].advance_clock(days * 24 * 3600)
            await ada.store.clean_up()
            rows = await ada.store.read(lambda t: t.select(OrderClientRow, "TRUE"))
            self.assertEqual([row.client for row in rows], expected)
