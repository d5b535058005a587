"""Checkouts commit in parallel, and the feeds miss nothing that is numbered later."""

from functools import partial
from typing import Any

import psycopg
from twisted.internet.defer import gatherResults

from cartnet.base.limits import ENTRIES_LOST_MAX
from cartnet.config.shop import Terms
from cartnet.postgres import bulk
from cartnet.postgres.command_runner import CommandRunner
from cartnet.postgres.transaction import BEGIN_WRITE, Transaction
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import page_revision, view
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import SetStock
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.orders import feed_offsets
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import CancelOrder, MarkOrder
from cartnet.shop.orders.results import Order
from cartnet.tools.backup.working_copy import tables_of
from tests.postgres.shop import TOPOLOGY, LoggedInCustomer
from tests.postgres.two_processes import (
    WITH_CODE,
    TwoProcessTestCase,
    check_out,
    concurrently,
    put_code,
)

# A deferred trigger runs during the commit, when the transaction has all of its locks.
HOLD_COMMITS_OF_A = """
CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0
  AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END';
CREATE CONSTRAINT TRIGGER hold AFTER UPDATE ON it.items INITIALLY DEFERRED
  FOR EACH ROW WHEN (new.item = 'A') EXECUTE FUNCTION hold();
SELECT pg_advisory_lock(1);
"""


class BacklogTests(TwoProcessTestCase):
    def hold_commits_of_a(self) -> psycopg.Connection[Any]:
        """Stop each commit that changes item A, until the connection is closed."""
        holder = self.connect(autocommit=True)
        holder.execute(HOLD_COMMITS_OF_A)
        return holder

    async def commit_and_die(self, command: Any) -> Any:
        """Commit a command in ``s1`` as a process does that is killed right after."""
        runner = CommandRunner(self.shard.group, TOPOLOGY, Terms())
        body = partial(runner.apply, command, self.shard.now())
        return await self.shop.pool.run(
            lambda connection: Transaction(BEGIN_WRITE).run(connection, body),
            writes=True,
        )

    async def order_and_die(self, item: str, choice: Any = None) -> Order:
        (shopper,) = await self.shoppers(1, item)
        return await self.commit_and_die(
            BeginCheckout(shopper.session, None, None, decimals=2, choice=choice)
        )

    async def changes(self, revision: int) -> tuple[int, dict[str, int]]:
        """Return the newest revision, and the stock that changed after ``revision``."""
        found = await self.inventory.read(lambda t: catalogue.changes(t, revision))
        self.assertFalse(found.full)
        return found.revision, {each.id: each.stock for each in found.items}

    async def test_open_checkout_does_not_block_other_items(self) -> None:
        """Both orders are in one shard, and use the same unlimited code."""
        await self.open()
        await self.inventory.propose(put_code())
        (slow,), (quick,) = await self.shoppers(1, "A"), await self.shoppers(1, "B")
        start = await self.inventory.read(view.revision)
        holder = self.hold_commits_of_a()
        held = check_out(slow, WITH_CODE)
        await self.wait_for_lock_waits(1, held)

        first = await check_out(quick, WITH_CODE)
        await self.inventory.clean_up()

        self.assertEqual([each.id for each in await self.shop.events()], [first.id])
        revision, changed = await self.changes(start)
        self.assertEqual(changed, {"B": 99})
        holder.close()
        second = await held
        await self.inventory.clean_up()
        self.assertLess(second.number, first.number)
        self.assertEqual(await self.shop.events(), [first, second])
        self.assertEqual((await self.changes(revision))[1], {"A": 99})
        self.assertEqual(await self.used(), 2)

        ranges = await self.inventory.read(lambda t: feed_offsets.ranges_after(t, 0, 9))
        numbers = [each.through for each in ranges]
        self.assertGreater(*numbers)
        listed = await self.shard.read(
            lambda t: list(orders.orders_at_events(t, 0, numbers[0], numbers))
        )
        self.assertEqual(listed, [first, second])

    async def test_sale_does_not_overtake_a_change_by_staff(self) -> None:
        """A watcher would otherwise be past the change's revision when it commits."""
        await self.open()
        (shopper,) = await self.shoppers(1, "B")
        holder = self.hold_commits_of_a()
        change = self.inventory.propose(SetStock("A", 7))
        await self.wait_for_lock_waits(1, change)
        sale = check_out(shopper, None)
        await self.wait_for_lock_waits(2, sale)
        holder.close()
        await gatherResults([change, sale])

    async def test_revisions_do_not_wait_for_draining(self) -> None:
        await self.open()
        revisions = [await self.inventory.read(view.revision)]
        for step, expected in (
            (partial(self.order_and_die, "A"), {"A": 99}),
            (partial(self.order_and_die, "A"), {"A": 98}),
            (partial(self.inventory.propose, SetStock("B", 7)), {"B": 7}),
            (partial(self.order_and_die, "C"), {"C": 99}),
        ):
            await step()
            revision, changed = await self.changes(revisions[-1])
            self.assertGreater(revision, revisions[-1])
            self.assertLessEqual(expected.items(), changed.items())
            revisions.append(revision)

        await self.inventory.clean_up()

        latest = revisions[-1]
        self.assertEqual(await self.changes(latest), (latest, {}))
        self.assertEqual((await self.changes(revisions[-2]))[1]["C"], 99)
        await self.inventory.propose(SetStock("B", 8))
        self.assertEqual((await self.changes(latest))[1], {"B": 8})

    async def test_only_ordinary_sales_leave_pages_current(self) -> None:
        await self.open()
        await self.inventory.propose(SetStock("A", 7))
        read = partial(page_revision.read, settings_version=0)

        async def sell(*items: str) -> None:
            for item in items:
                await self.order_and_die(item)

        async def edit_between_sales() -> None:
            await sell("B")
            await self.inventory.propose(SetStock("C", 50))
            await sell("B")

        for step, is_same in (
            (partial(sell, "A", "B"), True),
            (partial(sell, "B", "A", "B"), False),  # Only five of A are left.
            (edit_between_sales, False),
            (partial(sell, "C"), True),
        ):
            before = await self.inventory.read(read)
            await step()
            after = await self.inventory.read(read)
            self.assertEqual(after.has_same_pages(before), is_same, step)
            await self.inventory.clean_up()
            self.assertEqual(await self.inventory.read(read), after)

    async def test_each_revision_has_one_state(self) -> None:
        """A watcher's copy equals the catalogue, under sales and staff changes."""
        await self.open()
        shoppers = await self.shoppers(9, "")
        copy: dict[str, int] = {}
        revision = None

        async def buy(shopper: LoggedInCustomer, item: str) -> None:
            for count in range(10):
                await shopper.order(item)
                if item == "C":
                    await self.inventory.propose(SetStock(item, 50 + count))

        def read(tables: Tables) -> Any:
            return catalogue.changes(tables, revision), catalogue.items(tables)

        buying = concurrently(map(buy, shoppers, "ABC" * 3, strict=False))
        while not buying.called:
            event, whole = await self.inventory.read(read)
            self.assertTrue(revision is None or not event.full)
            self.assertTrue(event.revision != revision or not event.items)
            revision = event.revision
            copy |= {each.id: each.stock for each in event.items}
            self.assertEqual(copy, {each.id: each.stock for each in whole.items})
        await buying

    async def test_events_of_a_dead_process_arrive_once_and_in_order(self) -> None:
        await self.open()
        order = await self.order_and_die("A")
        mark = MarkOrder(None, None, order.id, "packed", None, by="operator")
        packed = await self.commit_and_die(mark)
        cancel = CancelOrder(None, None, order.id, by="operator")
        await self.commit_and_die(cancel)
        self.assertEqual(await self.shop.events(), [])

        await concurrently(each.groups["it"].clean_up() for each in self.processes * 2)

        *earlier, last = await self.shop.events()
        self.assertEqual((earlier, last.status), ([order, packed], "cancelled"))

    async def test_new_limit_counts_the_uses_in_the_backlog(self) -> None:
        await self.open()
        await self.inventory.propose(put_code())
        await self.order_and_die("A", WITH_CODE)

        await self.inventory.propose(put_code(uses=1))

        refused = await self.order_and_die("B", WITH_CODE)
        self.assertEqual(refused.details["reason"], "code_used_up")

    async def test_copy_sees_the_backlog_as_drained(self) -> None:
        """In the first round, the feed's counter has no row yet."""

        def read_all() -> dict[str, Any]:
            with bulk.open_database(self.engine, writes=False) as database:
                tables = database.group("it")
                each_table = tables_of(TOPOLOGY.inventory)
                rows = {each.name: set(tables.read(each)) for each in each_table}
                return {**rows, "index": tables.index}

        await self.open()
        await self.inventory.propose(put_code())
        for items in ("AB", "BCC"):
            before = await self.inventory.read(view.revision)
            for item in items:
                await self.order_and_die(item, WITH_CODE)
            copied = read_all()
            await self.inventory.clean_up()
            self.assertEqual(copied, read_all())
            self.assertEqual({r[0] for r in copied["items"] if r[5] > before}, {*items})

    async def test_restored_backlog_gets_unused_offsets(self) -> None:
        await self.open()
        await self.order_and_die("A")
        self.connect(autocommit=True).execute("DELETE FROM it.checked_server")

        await self.inventory.clean_up()
        self.assertEqual(await self.inventory.read(feed_offsets.last_offset), 0)
        await self.shop.new_customer()  # The first write detects the restore.
        await self.inventory.clean_up()

        (found,) = await self.inventory.read(
            partial(feed_offsets.ranges_after, offset=0, limit=9)
        )
        self.assertGreaterEqual(found.place, ENTRIES_LOST_MAX)
