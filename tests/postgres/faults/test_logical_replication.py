"""Logical replication copies no sequences, yet a moved shop uses no number twice."""

from twisted.internet.defer import Deferred, gatherResults

from cartnet.base import versions
from cartnet.base.limits import ORDER_NUMBERS_SKIPPED_MIN
from cartnet.config.shop import Terms
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.orders.next_number import SetNextOrderNumber
from cartnet.shop.orders.tables import InventoryCountersRow
from cartnet.tools.backup.database import read_database
from cartnet.tools.backup.pending_orders import rebuild_counters
from cartnet.tools.backup.working_copy import ShopCopy
from tests.postgres.server import Server
from tests.postgres.server_pair import ServerPairTestCase, sell
from tests.postgres.shop import TOPOLOGY, DatabaseShop
from tests.system.conditions import eventually
from tests.tools.backup.small_disk import quiet

FIRST_NUMBER = 50_001
GROUPS = ("lb", "s1", "s2", "it")


def subscribe(source: Server, target: Server, *, copy_data: bool = True) -> None:
    source.sql("CREATE PUBLICATION move FOR ALL TABLES", "shop")
    address = f"host=127.0.0.1 port={source.port} user=postgres dbname=shop"
    target.sql(
        f"CREATE SUBSCRIPTION move CONNECTION '{address}' PUBLICATION move"
        f" WITH (copy_data = {copy_data})",
        "shop",
    )


def unsubscribe(source: Server, target: Server) -> None:
    """Wait until the target has all of the source's rows, and end the replication."""
    copying = "SELECT count(*) FROM pg_subscription_rel WHERE srsubstate <> 'r'"
    eventually(lambda: target.sql(copying, "shop") == "0\n", "the tables are copied")
    end = source.sql("SELECT pg_current_wal_lsn()").strip()
    applied = f"SELECT bool_and(replay_lsn >= '{end}') FROM pg_stat_replication"
    eventually(lambda: source.sql(applied) == "t\n", "the changes are applied")
    target.sql("DROP SUBSCRIPTION move", "shop")


def turn_away(source: Server) -> None:
    """Make the running shop reconnect to the other server in its address."""
    source.sql(
        "ALTER DATABASE shop ALLOW_CONNECTIONS false;"
        " SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'shop'"
    )


def index_of(order_id: str) -> int:
    return int(order_id.rpartition("-")[2])


class MoveTests(ServerPairTestCase):
    def setUp(self) -> None:
        settings = (
            "wal_level = logical\nwal_retrieve_retry_interval = 10ms\n"
            "max_replication_slots = 100\nwal_receiver_status_interval = 1s\n"
            # Copy many tables at once, since each waits up to a second for its turn.
            "max_worker_processes = 40\nmax_wal_senders = 40\n"
            "max_logical_replication_workers = 32\n"
            "max_sync_workers_per_subscription = 30\n"
        )
        self.first.configure(settings)
        self.first.control("restart")
        self.second.initialise(f"fsync = off\n{settings}")
        self.second.control("start")
        self.second_engine = self.second.database("shop")

    async def open_shop(self) -> DatabaseShop:
        shop = await self.shop()
        await shop.groups["it"].propose(SetNextOrderNumber(None, None, FIRST_NUMBER))
        return shop

    def copy_schema(self) -> None:
        dump = self.first.run("pg_dump", *self.first.target, "--schema-only", "shop")
        self.second.sql(dump, "shop")

    def move(self) -> None:
        subscribe(self.first, self.second)
        unsubscribe(self.first, self.second)
        turn_away(self.first)

    async def test_running_processes_continue_above_every_shard(self) -> None:
        """They all find the new server at once, and only one of them skips numbers."""
        shops = [await self.open_shop(), *[await self.shop() for _ in range(3)]]
        await sell(shops[0])
        last = await (await shops[0].new_customer("s2")).order()
        self.copy_schema()
        self.move()

        sales = await gatherResults([Deferred.fromCoroutine(sell(s)) for s in shops])

        numbers = sorted(sale.order.number for sale in sales)
        self.assertGreater(numbers[0], last.number)
        self.assertLess(numbers[0], last.number + 2 * ORDER_NUMBERS_SKIPPED_MIN)
        self.assertEqual(numbers, list(range(numbers[0], numbers[0] + 4)))

    async def test_numbers_that_staff_skipped_stay_unused(self) -> None:
        await self.open_shop()
        self.copy_schema()
        self.move()

        started_later = await self.shop()

        self.assertGreater((await sell(started_later)).order.number, FIRST_NUMBER)

    async def test_numbers_that_a_restore_skipped_stay_unused(self) -> None:
        shop = await self.shop()
        self.first.sql(
            f"SET cartnet.format_version = {versions.NEWEST};"
            " UPDATE it.heartbeat SET seen_at = seen_at - 86400",
            "shop",
        )
        self.dump()
        self.restore_dump()
        await shop.new_customer()
        skipped = self.first.sql("SELECT last_value FROM it.order_number", "shop")
        self.copy_schema()
        self.move()

        self.assertGreater((await sell(shop)).order.number, int(skipped))

    async def test_a_gap_that_an_earlier_release_has_lost_is_no_move(self) -> None:
        """A copy to replicas and back used to forget the skipped numbers."""
        shop = await self.shop()
        self.dump()
        self.restore_dump()
        await shop.new_customer()
        self.first.sql("SELECT setval('it.order_number', 7)", "shop")
        review = self.first.sql("SELECT * FROM it.restore_review", "shop")

        self.assertEqual((await sell(shop)).order.number, 8)
        self.assertEqual(self.first.sql("TABLE it.restore_review", "shop"), review)

    async def test_a_copy_keeps_the_numbers_that_a_restore_skipped(self) -> None:
        shop = await self.shop()
        self.dump()
        self.restore_dump()
        await shop.new_customer()
        engine = self.second_engine.replace(str(self.second.port), str(self.first.port))

        with ShopCopy(TOPOLOGY, self.second.folder) as copy:
            read_database(engine, quiet, copy)
            rebuild_counters(copy)
            counters = copy.inventory.objects.get(InventoryCountersRow, 1)

        self.assertEqual((await sell(shop)).order.number, counters.numbers + 1)

    async def test_ids_rise_although_the_old_clock_was_ahead(self) -> None:
        shop = await self.open_shop()
        ahead = 10**15
        for group in GROUPS:
            self.first.sql(f"SELECT setval('{group}.log_index', {ahead})", "shop")
        before = await sell(shop)
        await (await shop.new_customer("s2")).add()
        await shop.groups["it"].propose(SetNextOrderNumber(None, "key", 60_000, "ann"))
        self.copy_schema()
        self.move()

        after = await sell(shop)

        self.assertGreater(index_of(after.order.id), index_of(before.order.id))
        for group in ("s2", "it"):
            drawn = self.second.sql(f"SELECT nextval('{group}.log_index')", "shop")
            self.assertGreater(int(drawn), ahead, group)

    async def test_a_sequence_that_is_ahead_stays_ahead(self) -> None:
        shop = await self.open_shop()
        await sell(shop)
        self.copy_schema()
        self.second.sql(
            "SELECT setval('it.order_number', 900000),"
            f" setval('s1.log_index', {10**15})",
            "shop",
        )
        self.move()

        order = (await sell(shop)).order

        self.assertGreater(order.number, 900_000)
        self.assertGreater(index_of(order.id), 10**15)

    async def test_moving_back_to_a_server_that_kept_running(self) -> None:
        """Only the rows show that the shop has been away, and only in another shard."""
        shop = await self.open_shop()
        await sell(shop)
        self.copy_schema()
        subscribe(self.first, self.second)
        unsubscribe(self.first, self.second)
        subscribe(self.second, self.first, copy_data=False)
        away = await self.shop_on_second()
        last = await (await away.new_customer("s2")).order()
        unsubscribe(self.second, self.first)

        self.assertGreater((await sell(shop)).order.number, last.number)

    async def test_tables_that_cartnet_created_on_the_new_server(self) -> None:
        """That server counts as checked, and the first write is not an order."""
        shop = await self.open_shop()
        customer = await shop.new_customer()
        await customer.order()
        await customer.store.propose(AddToCart(customer.session, "old", "A", 1))
        await self.shop_on_second()
        self.second.sql(
            f"SET cartnet.format_version = {versions.NEWEST};"
            " SELECT format('DELETE FROM %s', oid::regclass) FROM pg_class"
            " WHERE relkind = 'r' AND relpersistence = 'p'"
            f" AND relnamespace::regnamespace::text IN {GROUPS} \\gexec\n",
            "shop",
        )
        self.move()

        await customer.store.propose(AddToCart(customer.session, "new", "A", 1))

        keys = "SELECT key FROM s1.remembered_keys ORDER BY log_index"
        self.assertEqual(self.second.sql(keys, "shop").split(), ["old", "new"])
        self.assertGreater((await sell(shop)).order.number, FIRST_NUMBER)

    async def test_copy_before_cartnet_has_run_on_the_new_server(self) -> None:
        order = (await sell(await self.open_shop())).order
        self.copy_schema()
        self.move()

        with ShopCopy(TOPOLOGY, self.second.folder) as copy:
            read_database(self.second_engine, quiet, copy)
            self.assertGreaterEqual(copy.groups["s1"].index, index_of(order.id))

    async def shop_on_second(self) -> DatabaseShop:
        shop = DatabaseShop(self.second_engine, Terms(payment_seconds=3_600))
        self.addCleanup(shop.pool.stop)
        await shop.open()
        return shop
