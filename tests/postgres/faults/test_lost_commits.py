"""A database that has lost its last commits hands out no id, number or cursor twice."""

import os
import shutil
from functools import partial
from pathlib import Path

from twisted.internet.defer import Deferred, gatherResults

from cartnet.base import versions
from cartnet.base.limits import ORDER_NUMBERS_SKIPPED_MIN, ORDERS_PER_DAY_MAX
from cartnet.config.configuration import Configuration
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue import view
from cartnet.shop.orders import feed_offsets
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import ConfirmPayment
from cartnet.tools.backup.copy import into_files
from tests.postgres.server import Server
from tests.postgres.server_pair import Sale, ServerPairTestCase, sell
from tests.postgres.shop import DatabaseShop
from tests.postgres.whole_process import draw_numbers, write_invoices
from tests.system.conditions import eventually
from tests.tools.backup.small_disk import quiet
from tests.verification.offline.cluster_files import topology


async def next_invoice_number(shop: DatabaseShop) -> str:
    await write_invoices(shop)
    finish = await draw_numbers(shop)
    await shop.groups["s1"].propose(finish)
    return finish.numbers[-1].number


def move_heartbeat(server: Server, seconds: int) -> None:
    declare = f"SET cartnet.format_version = {versions.NEWEST}"
    server.sql(
        f"{declare}; UPDATE it.heartbeat SET seen_at = seen_at + {seconds}", "shop"
    )


class RestoreTests(ServerPairTestCase):
    async def sell_after_losing(self, shop: DatabaseShop, lost: Sale) -> Sale:
        """Sell again, and check that the new sale reuses nothing of the lost one."""
        new = await sell(shop)
        shard, inventory = shop.groups["s1"], shop.groups["it"]
        payment = ConfirmPayment(None, None, lost.order.id, 100, "late", by="bank")
        answer = await shard.propose(payment)
        self.assertIsInstance(answer, CommandRejected)
        self.assertEqual(answer.code, "not_found")
        (part,) = await inventory.read(
            partial(feed_offsets.ranges_after, offset=lost.place, limit=9)
        )
        events = await shard.read(
            lambda tables: list(
                orders.orders_at_events(tables, part.after, part.through)
            )
        )
        self.assertEqual(events, [new.order])
        since_lost = partial(catalogue.changes, from_revision=lost.revision)
        self.assertEqual(len((await inventory.read(since_lost)).items), 3)
        return new

    async def check_loss(self, shop: DatabaseShop, lost: Sale) -> None:
        new = await self.sell_after_losing(shop, lost)
        self.assertGreater(new.order.number, lost.order.number)

    async def test_restored_dump(self) -> None:
        """The restore is noticed although the server and its connections stay up."""
        shop = await self.shop()
        await sell(shop)
        self.dump()
        lost = await sell(shop)
        self.restore_dump()
        await self.check_loss(shop, lost)

    async def test_items_are_not_rewritten(self) -> None:
        """Once older releases are shut out, a reload replaces new item revisions."""
        shop = await self.shop()
        inventory = shop.groups["it"]
        kept = await sell(shop)
        await inventory.require_version(versions.V7)
        self.dump()
        lost = await sell(shop)
        self.restore_dump()
        await self.check_loss(shop, lost)
        rows = await inventory.read(partial(view.page, after="", limit=3))
        self.assertLessEqual(min(row.revision for row in rows), kept.revision)

    async def test_one_dump_restored_twice(self) -> None:
        shop = await self.shop()
        self.dump()
        ids = []
        for _ in range(3):
            ids.append((await sell(shop)).order.id)
            self.restore_dump()
        self.assertEqual(len(set(ids)), 3)

    async def test_an_older_dump_skips_more_numbers(self) -> None:
        shop = await self.shop()
        move_heartbeat(self.first, -86400)
        self.dump()
        self.restore_dump()
        self.assertGreater((await sell(shop)).order.number, ORDERS_PER_DAY_MAX)

    async def test_dump_of_an_earlier_release(self) -> None:
        """Such a dump has no heartbeat, so restoring it looks like an upgrade."""
        shop = await self.shop()
        await sell(shop)
        self.dump()
        lost = await sell(shop)
        self.restore_dump()
        self.first.sql(
            "DROP TABLE it.heartbeat, it.checked_server;"
            f" SET cartnet.format_version = {versions.NEWEST};"
            " UPDATE it.machine SET version = 6, minimum_version = 0",
            "shop",
        )
        new = await self.sell_after_losing(await self.shop(), lost)
        self.assertEqual(new.order.number, 2)

    async def test_base_backup(self) -> None:
        shop = await self.shop()
        await sell(shop)
        self.first.back_up_to(self.second)
        for _ in range(40):  # More than PostgreSQL's sequences skip by themselves.
            lost = await sell(shop)
        self.first.control("stop")
        self.second.control("start")
        await self.check_loss(shop, lost)

    async def test_point_in_time(self) -> None:
        shop = await self.shop()
        self.first.back_up_to(self.second)
        await sell(shop)
        self.first.sql("SELECT pg_create_restore_point('before')")
        for _ in range(40):
            lost = await sell(shop)
        self.first.control("stop", "-m", "immediate")
        self.second.configure(
            f"restore_command = 'cp ../{self.first.node}/pg_wal/%f %p'\n"
            "recovery_target_name = 'before'\nrecovery_target_action = promote\n"
        )
        (self.second.folder / self.second.node / "recovery.signal").touch()
        self.second.control("start")
        await self.check_loss(shop, lost)
        self.assertEqual(
            self.second.sql("SELECT count(*) FROM s1.orders", "shop"), "2\n"
        )

    async def test_asynchronous_standby(self) -> None:
        shop = await self.shop()
        self.first.back_up_to(self.second, "--write-recovery-conf")
        self.second.control("start")
        await sell(shop)
        count = "SELECT count(*) FROM s1.orders"
        eventually(lambda: self.second.sql(count, "shop") == "1\n", "it is replicated")
        self.second.control("stop")
        for _ in range(40):
            lost = await sell(shop)
        self.first.control("stop", "-m", "immediate")
        self.second.control("start")
        self.second.control("promote")
        await self.check_loss(shop, lost)

    async def test_copy_of_a_stopped_server(self) -> None:
        """Only the age of its heartbeat distinguishes such a copy from a restart."""
        shop = await self.shop()
        await sell(shop)
        move_heartbeat(self.first, -3600)
        self.first.control("stop")
        copy = shutil.which("cp")
        assert copy is not None
        self.first.run(copy, "-a", self.first.node, self.second.node)
        self.second.configure(f"port = {self.second.port}\n")
        self.first.control("start")
        move_heartbeat(self.first, 3600)
        lost = await sell(shop)
        self.first.control("stop")
        self.second.control("start")
        self.wait_for_next_second()
        await self.check_loss(shop, lost)

    def wait_for_next_second(self) -> None:
        """Feed positions follow the clock in whole seconds."""
        now = partial(self.second.sql, "SELECT date_trunc('second', now())")
        began = now()
        eventually(lambda: now() != began, "the next second")

    async def test_a_restart_keeps_numbers_and_cursors(self) -> None:
        shop = await self.shop()
        before = await sell(shop)
        self.first.control("restart")
        after = await sell(shop)
        self.assertEqual((before.order.number, after.order.number), (1, 2))
        read = shop.groups["it"].read
        self.assertEqual(
            len(await read(partial(feed_offsets.ranges_after, offset=0, limit=9))), 2
        )
        later = await read(
            partial(feed_offsets.ranges_after, offset=before.place, limit=9)
        )
        self.assertEqual([part.place + 1 for part in later], [after.place])

    async def test_several_processes_skip_once(self) -> None:
        shops = [await self.shop() for _ in range(4)]
        self.dump()
        self.restore_dump()
        sales = await gatherResults([Deferred.fromCoroutine(sell(s)) for s in shops])
        numbers = sorted(sale.order.number for sale in sales)
        self.assertEqual(numbers, list(range(numbers[0], numbers[0] + 4)))
        self.assertEqual(numbers[0] // ORDER_NUMBERS_SKIPPED_MIN, 1)


class InvoiceSeriesTests(ServerPairTestCase):
    NEW_SERIES = r"^INV-\d{6}-\d{6}-1$"

    async def shop_with_invoice(self, **options: bool) -> DatabaseShop:
        shop = await self.shop(**options)
        self.assertEqual(await next_invoice_number(shop), "INV-1")
        return shop

    def crash(self) -> None:
        self.first.control("stop", "-m", "immediate")
        self.first.control("start")

    async def test_a_restart_continues_the_series(self) -> None:
        shop = await self.shop_with_invoice()
        self.first.control("restart")
        self.assertEqual(await next_invoice_number(shop), "INV-2")

    async def test_a_crash_starts_one_series(self) -> None:
        shops = [await self.shop_with_invoice(), await self.shop()]
        self.crash()
        first, second = [await next_invoice_number(shop) for shop in shops]
        self.assertRegex(first, self.NEW_SERIES)
        self.assertEqual(second, f"{first[:-1]}2")

    async def test_a_lossless_failover_continues_the_series(self) -> None:
        shop = await self.shop(lossless_failover=True)
        self.first.replicate_to([self.second])
        self.assertEqual(await next_invoice_number(shop), "INV-1")
        self.first.control("stop", "-m", "immediate")
        self.second.control("promote")
        self.assertEqual(await next_invoice_number(shop), "INV-2")

    async def test_an_old_heartbeat_is_no_lossless_failover(self) -> None:
        shop = await self.shop_with_invoice(lossless_failover=True)
        move_heartbeat(self.first, -601)
        self.crash()
        self.assertRegex(await next_invoice_number(shop), self.NEW_SERIES)

    async def test_a_restored_dump_is_no_lossless_failover(self) -> None:
        shop = await self.shop_with_invoice(lossless_failover=True)
        self.dump()
        self.assertEqual(await next_invoice_number(shop), "INV-2")
        self.restore_dump()
        self.assertRegex(await next_invoice_number(shop), self.NEW_SERIES)

    async def test_copy_notices_a_restore(self) -> None:
        """No process has run since the restore, so none has started a series."""
        shop = await self.shop_with_invoice()
        self.dump()
        shop.pool.stop()
        self.restore_dump()
        target = Configuration(topology(), data=Path(self.mktemp()))

        report = into_files(target, self.engine, quiet, os.urandom)

        self.assertIn("no invoice number is used again", report)
        self.assertNotIn("still running", report)
