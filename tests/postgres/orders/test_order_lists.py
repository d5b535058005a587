"""The queries for numbered pages, and repeated writes, on PostgreSQL."""

from functools import partial
from itertools import product
from random import Random
from typing import get_args

from twisted.internet.defer import gatherResults

from cartnet.shop.order_lists import queries
from cartnet.shop.order_lists.calls import OrderKeysArgs, Sort
from cartnet.shop.orders.commands import (
    AnnotateOrder,
    ConfirmPayment,
    HoldOrder,
    ShipOrder,
)
from cartnet.shop.orders.search import finder
from cartnet.shop.orders.search.criteria import OrderFilter
from cartnet.shop.pricing.results import Choice
from tests.postgres.two_processes import (
    GERMAN_SHOP,
    TwoProcessTestCase,
    check_out,
    save,
)
from tests.shop.order_lists.histories import checked_status, random_changes


class OrderListTests(TwoProcessTestCase):
    async def place(self, count):
        await self.open()
        await self.inventory.propose(save(GERMAN_SHOP))
        return [
            await check_out((await self.shoppers(1))[0], Choice("DE"))
            for _ in range(count)
        ]

    async def test_sql_and_python_agree_on_statuses(self):
        random = Random(3)
        for order in await self.place(8):
            for command in random_changes(random, order.id, order.total):
                await self.shard.propose(command)
                await self.shard.read(partial(checked_status, order_id=order.id))

    async def test_every_query_continues_after_a_key(self):
        await self.place(9)

        def read(**args):
            args = OrderKeysArgs(count=2, **args)
            return self.shard.read(lambda tables: queries.list_keys(tables, args))

        for sort, since, sorted_max in product(get_args(Sort), (None, 1), (0, 9)):
            self.patch(queries, "_SORTED_MAX", sorted_max)
            keys = (await read(sort=sort, modified_since=since)).keys
            rest = await read(sort=sort, modified_since=since, after=keys[0])
            self.assertEqual([number for _, number in keys], [1, 2])
            self.assertEqual((rest.total, rest.skipped, rest.keys[0]), (9, 1, keys[1]))

    async def test_two_processes_ship_and_annotate_once(self):
        (order,) = await self.place(1)
        own = None, None, order.id
        for command in (
            ConfirmPayment(*own, order.total, "bank", "app"),
            AnnotateOrder(*own, "Seen", (("erp", "1"),), "app"),
            ShipOrder(*own, "A1", by="app"),
        ):
            await gatherResults(
                [p.groups["s1"].propose(command) for p in self.processes]
            )

        criteria = OrderFilter(shipping_method="de")
        (found,) = (
            await self.shard.read(lambda t: finder.find(t, criteria, now=0))
        ).orders
        self.assertEqual([c.what for c in found.changes], ["paid", "noted", "shipped"])

    async def test_hold_and_shipment_race_and_one_wins(self):
        orders = await self.place(6)
        first, second = (each.groups["s1"] for each in self.processes)
        for order in orders:
            own = None, None, order.id
            await first.propose(ConfirmPayment(*own, order.total, "bank", "app"))
            await gatherResults(
                [
                    first.propose(HoldOrder(*own, "fraud")),
                    second.propose(ShipOrder(*own, by="labels")),
                    second.propose(HoldOrder(*own, "erp")),
                ]
            )

        def find(**criteria):
            wanted = OrderFilter(**criteria)
            return self.shard.read(lambda t: finder.find(t, wanted, now=0).orders)

        held, shipped = await find(on_hold=True), await find(delivery="shipped")
        self.assertEqual(len(held) + len(shipped), 6)
        self.assertTrue(all(sorted(o.held_by) == ["erp", "fraud"] for o in held))
        self.assertFalse(any(o.held_by for o in shipped))
        self.assertEqual(await find(status="placed", delivery="open"), ())
