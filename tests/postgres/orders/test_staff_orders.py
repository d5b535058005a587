"""Orders that staff enter, on PostgreSQL."""

from typing import Any

from cartnet.shop.catalogue.commands import SetStock
from cartnet.shop.orders.commands import ConfirmPayment
from tests.postgres.two_processes import TwoProcessTestCase
from tests.shop.staff_orders.entries import begin_cash_sale


class StaffOrderTests(TwoProcessTestCase):
    async def test_cash_sale_has_one_event_with_its_payment_and_invoice(self) -> None:
        await self.open()

        order: Any = await self.shard.propose(begin_cash_sale("k"))

        self.assertEqual((order.delivery, order.payment.amount), ("shipped", 500))
        self.assertEqual([each.kind for each in order.documents], ["invoice"])
        self.assertEqual(await self.shop.events(), [order])
        repeated = ConfirmPayment(None, None, order.id, 500, "cash", by="operator")
        self.assertEqual(await self.shard.propose(repeated), order)

    async def double_click(self, stock: int) -> None:
        """Send one command twice, so that neither finds the other's key at first."""
        await self.open()
        await self.inventory.propose(SetStock("A", stock))
        blocker = self.connect()
        blocker.execute("SELECT FROM it.items WHERE item = 'A' FOR UPDATE")
        command = begin_cash_sale("k")
        running = [each.groups["s1"].propose(command) for each in self.processes]
        await self.wait_for_lock_waits(2, *running)
        blocker.rollback()

        first, second = [await each for each in running]

        self.assertEqual(await self.shop.events(), [first])
        self.assertEqual(second, first)
        self.assertEqual(await self.shop.stock("A"), stock - 1)

    async def test_double_click(self) -> None:
        await self.double_click(stock=5)

    async def test_double_click_for_the_last_unit(self) -> None:
        await self.double_click(stock=1)
