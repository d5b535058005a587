"""Every way out gives the same answer for each kind of hold on PostgreSQL too."""

import msgspec
from twisted.internet import reactor
from twisted.internet.task import deferLater

from cartnet.shop.withdrawals import holds_job
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)
from tests.shop.holds import cases


class DatabaseHoldsShop(cases.HoldsShop):
    """Uses the job that the process runs itself."""

    def __init__(self, process):
        super().__init__()
        self.ask, self.staff = process.ask, process.staff
        self.passes, self._clients = 0, process.groups.clients

    async def tell_shard(self, shard, call, **args):
        response = await self._clients[shard].call(call, args, resend=True)
        return msgspec.json.decode(response)

    async def run_job(self):
        # The current pass may have begun too early, and the next lack the settings.
        goal = self.passes + 3
        while self.passes < goal:
            await self.pause()

    async def pause(self):
        await deferLater(reactor, 0.02)


class HoldTests(DatabaseTestCase):
    timeout = 600

    async def test_every_case(self):
        run_pass, events = holds_job.HoldsJob.run_pass, []

        async def count_pass(job):
            await run_pass(job)
            shop.passes += 1

        self.patch(holds_job, "PASS_SECONDS", 0.1)
        self.patch(holds_job.HoldsJob, "run_pass", count_pass)
        self.addCleanup(until, is_reactor_idle)
        process = Process(self.engine, self.folder, events)
        self.addCleanup(process.groups.stop)
        shop = DatabaseHoldsShop(process)
        await process.open()
        await shop.open()

        for name in cases.CASES:
            await cases.check_case(shop, name)

        self.assertEqual([each for each in events if "log_failure" in each], [])
