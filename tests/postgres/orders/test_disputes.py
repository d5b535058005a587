"""Delayed payments and disputes on PostgreSQL, where processes report them at once."""

from typing import Any

from twisted.internet.defer import gatherResults

from cartnet.base.stripe_api import PaymentAction
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import (
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    MarkOrder,
)
from cartnet.shop.overview.queries import count_orders
from cartnet.shop.payments import unmatched
from cartnet.shop.payments.commands import (
    DisputeUnmatchedPayment,
    OpenPaymentSession,
    RecordUnmatchedPayment,
    UpdateClearing,
)
from cartnet.shop.payments.stripe import tasks
from cartnet.shop.pricing.results import Choice
from cartnet.shop.refunds.commands import RefundOrder, UpdateDispute, UpdateShippingHold
from tests.postgres.two_processes import (
    GERMAN_SHOP,
    TwoProcessTestCase,
    check_out,
    save,
)


class DisputeTests(TwoProcessTestCase):
    async def place(self) -> Any:
        await self.open()
        await self.inventory.propose(save(GERMAN_SHOP))
        (self.shopper,) = await self.shoppers(1)
        return await check_out(self.shopper, Choice("DE"))

    async def report(self, order: Any, *commands: Any) -> Any:
        """Apply some commands in both processes at once, and return the order."""
        shards = [process.groups["s1"] for process in self.processes]
        await gatherResults([s.propose(each) for each in commands for s in shards])
        return await self.shard.read(lambda t: orders.find(t, None, order.id))

    async def test_debit_fails(self) -> None:
        order = await self.place()
        await self.shard.propose(OpenPaymentSession(order.id, 1, "cs", "url", 1))

        clearing = await self.report(order, UpdateClearing(order.id, "cs"))
        (task,) = (await self.shard.read(lambda t: tasks.list_tasks(t, 0, 0))).tasks
        refused = await self.shard.propose(
            CancelOrder(self.shopper.session, None, order.id)
        )
        failed = await self.report(order, UpdateClearing(order.id, "cs", True))

        self.assertTrue(clearing.clearing and task.is_clearing)
        self.assertEqual(refused.details, {"reason": "clearing"})
        self.assertEqual(
            [each.what for each in failed.changes], ["clearing", "payment_failed"]
        )
        self.assertEqual(round((clearing.pay_by - failed.pay_by) / 86_400), 21 - 3)

    async def test_partial_loss_races_with_a_cancellation(self) -> None:
        order = await self.place()
        pay = ConfirmPayment(None, None, order.id, order.total, "pi", "s", "stripe")
        await self.shard.propose(pay)
        await self.report(order, UpdateDispute(order.id, "du", 100, "open", due_by=9))
        listed = await self.shard.read(lambda t: tasks.list_disputed_orders(t, None))
        self.assertEqual([(d.order, d.due_by) for d in listed.orders], [(order.id, 9)])

        await self.report(
            order,
            CancelOrder(None, None, order.id, by="operator"),
            UpdateDispute(order.id, "du", 100, "lost", "open"),
        )
        # The job repeats the report if the cancellation came second.
        now = await self.report(
            order, UpdateDispute(order.id, "du", 100, "lost", "lost")
        )

        self.assertEqual(
            [(each.amount, each.status) for each in now.refunds],
            [(order.total - 100, "pending"), (100, "done")],
        )

    async def test_voucher_then_refund_from_the_dashboard(self) -> None:
        order, voucher = await self.place(), PaymentAction("voucher", "url", 9)
        await self.shard.propose(OpenPaymentSession(order.id, 1, "cs", "url", 1))
        unpaid = await self.report(
            order, UpdateClearing(order.id, "cs", action=voucher)
        )
        self.assertEqual(unpaid.payment_action, voucher)
        pay = ConfirmPayment(None, None, order.id, order.total, "pi", "s", "stripe")
        await self.shard.propose(pay)

        held = await self.report(order, UpdateShippingHold(order.id, True))
        refused = await self.shard.propose(
            MarkOrder(None, None, order.id, "shipped", by="operator")
        )

        self.assertEqual(
            [each.what for each in held.changes], ["clearing", "paid", "refunding"]
        )
        self.assertEqual(refused.details, {"reason": "refunding"})
        counts = await self.shard.read(count_orders)
        self.assertEqual((counts.to_pack, counts.packed, counts.on_hold), (0, 0, 1))

    async def test_inquiry_is_lost_and_then_won(self) -> None:
        order = await self.place()
        pay = ConfirmPayment(None, None, order.id, order.total, "pi", "s", "stripe")
        await self.shard.propose(pay)
        dispute = order.id, "du", order.total
        await self.report(order, UpdateDispute(*dispute, "open", is_inquiry=True))
        now = await self.report(order, CancelOrder(None, None, order.id, by="operator"))
        self.assertFalse(now.refunds[0].disputed)
        await self.report(order, UpdateDispute(*dispute, "lost", "open"))
        await self.report(order, UpdateDispute(*dispute, "won", "lost"))

        mark = ConfirmRefund(
            None, None, order.id, by="operator", refund=now.refunds[0].id, not_owed=True
        )

        self.assertTrue((await self.report(order, mark)).refunds[0].not_owed)

    async def test_cancellation_includes_a_fee_that_was_charged_back(self) -> None:
        order = await self.place()
        pay = ConfirmPayment(None, None, order.id, order.total, "pi", "s", "stripe")
        await self.shard.propose(pay)
        lines = (RequestedLine(order.lines[0].item, 1),)
        await self.report(
            order, RefundOrder(None, None, order.id, lines, by="operator", fee=1)
        )
        await self.report(order, UpdateDispute(order.id, "du", order.total, "lost"))

        now = await self.report(order, CancelOrder(None, None, order.id, by="operator"))

        self.assertEqual(now.refunds[0].fee, 1)
        self.assertEqual(sum(each.amount for each in now.refunds), order.total)

    async def test_unmatched_payment(self) -> None:
        await self.open()
        await self.inventory.propose(RecordUnmatchedPayment("o", "pi", 1, "r"))

        for is_disputed, count in ((True, 0), (False, 1)):
            command = DisputeUnmatchedPayment("o", "pi", is_disputed)
            await self.inventory.propose(command)
            due = await self.inventory.read(unmatched.list_due)
            self.assertEqual(len(due.payments), count)
