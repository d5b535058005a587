"""The background jobs that finish the sweeps, and tell the owner the addresses."""

from contextlib import suppress
from typing import Final, override

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.jobs.base import Job
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.machines.daily_notices import UNSUBSCRIBED
from cartnet.shop.notifications.daily_job import DailyMailJob
from cartnet.shop.notifications.mails.unsubscribes_mail import unsubscribes_mail
from cartnet.shop.notifications.owner import find_owner
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.unsubscribes.calls import REMOVE_CONSENTS
from cartnet.shop.unsubscribes.commands import FinishUnsubscribe
from cartnet.shop.unsubscribes.queries import list_pending
from cartnet.shop.unsubscribes.tables import UnsubscribeRow

PASS_SECONDS: Final = 10.0
"""The pause between two passes over the pending records."""


def make_unsubscribes_mail_job(context: JobContext) -> DailyMailJob:
    """Return the job that tells the owner which addresses have unsubscribed."""
    return DailyMailJob(context, UNSUBSCRIBED, unsubscribes_mail, find_owner(context))


class UnsubscribeJob(Job):
    """Sweeps the shards for each pending record, until all of them are done.

    A dead shard keeps the records pending, but the other shards are still swept.
    """

    action = "remove the voided consents"

    def __init__(self, context: JobContext) -> None:
        super().__init__(context)
        self._ids = ShardIds(context.shards, context.shard_map)

    @override
    async def run(self) -> None:
        while True:
            pending: list[UnsubscribeRow] = []
            with suppress(ApiError):
                pending = await self.in_time(self._store.read(list_pending))
            # Pause before the sweep. On PostgreSQL, a checkout may have drawn a voided
            # number, and stays invisible until it commits.
            await pause(self._clock, PASS_SECONDS)
            if pending:
                with suppress(ApiError):
                    await self._finish(pending)

    async def _finish(self, pending: list[UnsubscribeRow]) -> None:
        knows_all_shards = False
        with suppress(ApiError):
            await self._ids.verify(self._deadline())
            knows_all_shards = True
        shards = list(self._shards.values())
        swept = await gather(self._sweep(shard, pending) for shard in shards)
        for row in pending:
            if knows_all_shards and all(row.email in done for done in swept):
                command = FinishUnsubscribe(row.email, row.last_number)
                await self.in_time(self._store.propose(command))

    async def _sweep(self, shard: Client, pending: list[UnsubscribeRow]) -> set[str]:
        """Sweep a shard until a call fails, and return the addresses that are done."""
        done = set()
        try:
            for row in pending:
                call = REMOVE_CONSENTS(row.email, row.last_number, row.by)
                if (await self.send(shard, call)).is_done:
                    done.add(row.email)
        except ApiError as error:
            self._report(shard.group.name, error)
        else:
            self._last_problems.pop(shard.group.name, None)
        return done
