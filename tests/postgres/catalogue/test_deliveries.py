"""Deliveries, when two processes race."""

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.deliveries import AddDelivery
from tests.postgres.two_processes import (
    TwoProcessTestCase,
    check_out,
    concurrently,
    outcome,
)


class RaceTests(TwoProcessTestCase):
    async def deliver(self, process, batch, units=12, **options):
        quantities = {"A": units, "B": 3}
        command = AddDelivery(None, None, batch, quantities, by="operator", **options)
        result = await self.processes[process].groups["it"].propose(command)
        is_refused = isinstance(result, CommandRejected)
        return result.details["reason"] if is_refused else "ok"

    async def stock(self):
        return await self.inventory.read(lambda t: catalogue.find(t, "A").stock)

    async def test_a_delivery_is_added_once_and_loses_no_sale(self):
        await self.open()
        shoppers = await self.shoppers(6)
        checkouts = [outcome(check_out(each, None)) for each in shoppers]
        deliveries = [self.deliver(at % 2, f"batch{at}") for at in range(4)]
        results = await concurrently([*deliveries, *checkouts])
        assert sorted(results[:4]) == ["already_added"] * 3 + ["ok"]
        assert await self.stock() == 100 + 12 - 6

    async def test_a_correction_is_added_once(self):
        await self.open()
        await self.deliver(0, "batch")
        corrections = [
            self.deliver(at % 2, "batch", 14, correct=True) for at in range(4)
        ]
        assert (await concurrently(corrections), await self.stock()) == (
            ["ok"] * 4,
            114,
        )

    async def test_retries_of_one_batch_all_succeed(self):
        await self.open()
        results = await concurrently(self.deliver(at % 2, "batch") for at in range(4))
        assert (results, await self.stock()) == (["ok"] * 4, 112)
