"""A shop in memory whose job for holds runs only when a test says so."""

from dataclasses import replace
from itertools import count

import msgspec
import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.shards.clients import ShardClients
from cartnet.shop.withdrawals.holds_job import HoldsJob
from tests.shop.holds.cases import HoldsShop
from tests.shop.market import Market


class MemoryHoldsShop(HoldsShop):
    """:ivar clients: The job's clients of the shards, which a test may replace."""

    def __init__(self, **options):
        super().__init__()
        self.market, self._keys = Market(**options), count()
        self.clients = dict(self.market.clients)
        shards = ShardClients(self.market.topology, self.clients)
        self.log = []
        self.job = HoldsJob(replace(self.market.job_context(self.log), shards=shards))

    async def ask(self, call, session, **args):
        return self.market.ask(call, session, key=f"k{next(self._keys)}", **args)

    async def staff(self, call, **args):
        return await self.ask(call, self.market.operator, **args)

    async def tell_shard(self, shard, call, **args):
        sent = self.market.clients[shard].call(call, args, resend=True)
        return msgspec.json.decode(self.market.wait(sent))

    async def run_job(self):
        self.market.run(0.2)
        self.market.wait(Deferred.fromCoroutine(self.job.run_pass()))

    async def pause(self):
        self.market.run(0.2)

    def do(self, coroutine):
        """Run a coroutine that awaits only this shop's methods."""
        return self.market.wait(Deferred.fromCoroutine(coroutine))


@pytest.fixture
def shop():
    shop = MemoryHoldsShop()
    shop.do(shop.open())
    yield shop
    shop.market.stop()
