"""A cached list of sort keys on PostgreSQL, where events can commit out of order."""

from functools import partial
from itertools import product
from types import SimpleNamespace
from typing import get_args

from twisted.internet import reactor

from cartnet.shop.order_lists import queries
from cartnet.shop.order_lists.calls import OrderKeysArgs, Sort
from cartnet.shop.order_lists.key_cache import KeyCache
from cartnet.shop.orders.commands import ConfirmPayment
from cartnet.shop.pricing.results import Choice
from tests.postgres.two_processes import (
    GERMAN_SHOP,
    TwoProcessTestCase,
    check_out,
    save,
)


class KeyCacheTests(TwoProcessTestCase):
    async def place(self, count):
        self.patch(queries, "ORDERS_PER_READ", 2)
        await self.open()
        await self.inventory.propose(save(GERMAN_SHOP))
        KeyCache(
            SimpleNamespace(
                serve=lambda call, handler: setattr(self, "handler", handler),
                read_linearizable=lambda context, query: self.shard.read(query),
                environment=SimpleNamespace(clock=reactor),
                store=self.shard,
            )
        )
        return [
            await check_out((await self.shoppers(1))[0], Choice("DE"))
            for _ in range(count)
        ]

    async def pay(self, order):
        await (
            self.processes[1]
            .groups["s1"]
            .propose(ConfirmPayment(None, None, order.id, order.total, "bank", "app"))
        )

    async def numbers(self, **filters):
        """Return a list's numbers, having compared it with a plain query's result."""
        args = OrderKeysArgs(count=9, after=(0, 0), **filters)
        served = await self.handler(SimpleNamespace(args=args))
        expected = await self.shard.read(partial(queries.list_keys, args=args))
        self.assertEqual(served, expected)
        return [number for _, number in served.keys]

    async def test_every_list_follows_another_process(self):
        orders = await self.place(7)
        lists = product(get_args(Sort), (None, 1))
        for paid, (sort, since) in enumerate(lists):
            args = {"sort": sort, "modified_since": since, "statuses": ("processing",)}
            self.assertEqual(len(await self.numbers(**args)), paid)
            await self.pay(orders[paid])
            self.assertEqual(len(await self.numbers(**args)), paid + 1)

    async def test_event_that_commits_after_a_later_one_is_noticed(self):
        first, second = await self.place(2)
        slow = self.connect()
        slow.execute("SET search_path = s1")
        slow.execute("UPDATE orders SET status = NULL WHERE number = 1")
        slow.execute(
            'INSERT INTO order_events (number, order_index, "at", what)'
            " SELECT nextval('log_index'), log_index, placed_at, 'paid' FROM orders"
            " WHERE order_id = %s",
            (first.id,),
        )
        await self.pay(second)
        self.assertEqual(await self.numbers(statuses=("processing",)), [2])
        slow.commit()
        self.assertEqual(await self.numbers(statuses=("processing",)), [1, 2])

    async def test_writes_that_the_database_lost_are_forgotten(self):
        _, order = await self.place(2)
        await self.pay(order)
        self.assertEqual(await self.numbers(statuses=("processing",)), [2])
        self.connect(autocommit=True).execute(
            "UPDATE s1.orders SET status = 'unpaid';"
            " DELETE FROM s1.order_events WHERE what = 'paid'"
        )
        self.assertEqual(await self.numbers(statuses=("processing",)), [])
