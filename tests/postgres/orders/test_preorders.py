"""Pre-orders and personal texts, when two processes race."""

from twisted.internet.defer import gatherResults

from cartnet.shop.carts.commands import AddToCart, SetCartTexts
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.carts.texts import LineText
from cartnet.shop.catalogue.commands import ChangeItems, SharedChange
from cartnet.shop.catalogue.details import TextField
from cartnet.shop.checkout.commands import BeginCheckout, RequestedLine
from cartnet.shop.customers.deletion import open_orders
from cartnet.shop.orders.commands import HoldOrder, ReleaseOrder
from cartnet.shop.orders.statuses import status_sql
from cartnet.shop.orders.tables import OrderEventRow
from cartnet.shop.preorders.delays import AnnounceDelay
from cartnet.shop.preorders.queries import find_page, find_uninformed, find_waiting
from cartnet.shop.preorders.totals import add_up
from cartnet.shop.refunds.commands import RefundOrder
from tests.postgres.two_processes import TwoProcessTestCase, check_out
from tests.shop.preorders.workshop import DATE, LATER


class RaceTests(TwoProcessTestCase):
    def change(self, **fields):
        changes = (SharedChange(ids=("A", "B"), **fields),)
        return self.processes[1].groups["it"].propose(ChangeItems(None, None, changes))

    def race(self, *commands):
        stores = [each.groups["s1"] for each in self.processes]
        return gatherResults(
            [stores[at % 2].propose(each) for at, each in enumerate(commands)]
        )

    async def waiting(self, item):
        return (await self.shard.read(lambda t: find_waiting(t, item, 0))).orders

    async def test_clearing_the_date_waits_for_a_decided_checkout(self):
        await self.open()
        await self.change(preorder_date=DATE)
        [shopper] = await self.shoppers(1)
        blocker = self.connect()
        blocker.execute("LOCK TABLE it.taking_lines IN SHARE MODE")
        checkout = check_out(shopper, None)
        await self.wait_for_lock_waits(1, checkout)
        clearing = self.change(preorder_date="")
        await self.wait_for_lock_waits(2, clearing)
        blocker.rollback()
        await clearing

        [found] = await self.waiting("A")
        self.assertEqual(found.id, (await checkout).id)

    async def test_unpaid_preorder_is_pending_unless_an_app_holds_it(self):
        await self.open(payment_seconds=600)
        await self.change(preorder_date=DATE)
        shopper = await self.shop.new_customer("s1")
        await shopper.add("B")
        order = await shopper.order("A")

        def read_status(tables):
            tables.cursor.execute(f"SELECT {status_sql(tables)} FROM orders")
            return tables.cursor.fetchone()[0]

        self.assertEqual(await self.shard.read(read_status), "pending")
        await self.shard.propose(HoldOrder(None, None, order.id, by="fraud"))
        self.assertEqual(await self.shard.read(read_status), "on-hold")

    async def test_release_and_refund_each_end_their_hold(self):
        await self.open()
        await self.change(preorder_date=DATE)
        shopper = await self.shop.new_customer("s1")

        def blocks_erasure(tables):
            return open_orders(tables, 2**40, "username", order.user)

        for number in range(5):
            await shopper.add("B")
            order = await shopper.order("A")
            if number == 0:
                self.assertTrue(await self.shard.read(blocks_erasure))
            lines = (RequestedLine("B", 1),)
            await self.race(
                ReleaseOrder(None, None, order.id, "preorder:A", by="operator"),
                RefundOrder(None, f"k{number}", order.id, lines=lines, by="operator"),
            )
        self.assertEqual(await self.waiting(None), [])

    async def test_two_announcements_record_one_delay(self):
        await self.open()
        await self.change(preorder_date=DATE)
        shopper = await self.shop.new_customer("s1")
        for _ in range(3):
            await shopper.add("A")
            contact = '{"email":"a@example.org"}'
            checkout = BeginCheckout(shopper.session, None, None, contact=contact)
            order = await shopper.store.propose(checkout)
            await self.race(*[AnnounceDelay(order.id, "A", LATER, "operator")] * 2)
        events = await self.shard.read(
            lambda t: t.select(OrderEventRow, "what = 'delayed' ORDER BY number")
        )
        self.assertEqual([each.preorder_date for each in events], [LATER] * 3)
        found = await self.shard.read(lambda t: find_uninformed(t, "A", LATER, 0))
        self.assertEqual(found.orders, [])

    async def test_announcements_for_two_items_mail_one_day_once(self):
        await self.open()
        await self.change(preorder_date=DATE)
        shopper = await self.shop.new_customer("s1")
        for item in "AB":
            await shopper.add(item)
        contact = '{"email":"a@example.org"}'
        checkout = BeginCheckout(shopper.session, None, None, contact=contact)
        order = await shopper.store.propose(checkout)
        await self.race(
            AnnounceDelay(order.id, "A", "2099-03-02", "operator", ships_on=LATER),
            AnnounceDelay(order.id, "B", LATER, "operator", ships_on=LATER),
        )
        events = await self.shard.read(
            lambda t: t.select(OrderEventRow, "what = 'delayed' ORDER BY number")
        )
        self.assertEqual([each.unmailed for each in events], [0, 1])
        found = await self.shard.read(
            lambda t: find_uninformed(t, "A", "2099-09-09", 0)
        )
        self.assertEqual(found.dates[order.id].told, LATER)

    async def test_totals_and_pages(self):
        await self.open()
        await self.change(preorder_date=DATE)
        shopper = await self.shop.new_customer("s1")
        orders = []
        for _ in range(3):
            await shopper.add("A")
            await shopper.add("B")
            orders.append(await shopper.order("A"))
        lines = (RequestedLine("A", 1),)
        await self.race(
            ReleaseOrder(None, None, orders[0].id, "preorder:A", by="operator"),
            RefundOrder(None, "k", orders[1].id, lines=lines, by="operator"),
        )
        every = await self.shard.read(lambda t: add_up(t, None, ""))
        found = [(each.item, each.units, each.orders) for each in every.waiting]
        self.assertEqual(found, [("A", 3, 2), ("B", 3, 3)])
        one = await self.shard.read(lambda t: add_up(t, "A", ""))
        self.assertEqual(sum(each.units for each in one.unpacked), 5)
        page = await self.shard.read(lambda t: find_page(t, "A", 0))
        self.assertEqual([each.units for each in page.orders], [1, 2])

    async def test_order_has_exactly_the_accepted_texts(self):
        await self.open()
        await self.change(text_field=TextField("Name"))
        shopper = await self.shop.new_customer("s1")
        session, new = shopper.session, (LineText("c", 2),)
        for _ in range(4):
            await self.race(*[AddToCart(session, None, "A", 1, text=t) for t in "ab"])
            other = self.processes[1].groups["s1"]
            checkout = check_out(shopper, None)
            changed = await other.propose(SetCartTexts(session, None, "A", new))
            ordered = {each.text for each in (await checkout).lines[0].texts}
            self.assertEqual(
                ordered, set("c" if isinstance(changed, CartRow) else "ab")
            )
