"""The background job that has each shard migrate its older orders, and its call."""

from typing import Final, Literal, override

import msgspec

from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.customers import migration
from cartnet.shop.jobs.base import ShardJob

State = Literal["waiting", "running", "finished"]

PAUSE_SECONDS: Final[dict[State, float]] = {
    "waiting": 10.0,
    "running": 0.05,
    "finished": 3_000.0,  # A restore can bring older orders back.
}


class MigrationProgress(msgspec.Struct, frozen=True):
    state: State


MIGRATE_ORDERS: Final = Call(
    "migrate_orders", NoArguments, "replica", response=MigrationProgress, group="shard"
)


def serve(dispatcher: Dispatcher) -> None:
    """Register a shard's handler of ``migrate_orders``, which migrates one batch."""

    async def handle(context: RequestContext[NoArguments]) -> MigrationProgress:
        if await dispatcher.read_linearizable(context, migration.is_finished):
            return MigrationProgress("finished")
        commands = await dispatcher.read_linearizable(context, migration.plan_batch)
        for command in commands:
            await dispatcher.propose(command, context.deadline)
        return MigrationProgress("running" if commands else "waiting")

    dispatcher.serve(MIGRATE_ORDERS, handle)


class OrderMigrationJob(ShardJob):
    action = "migrate the older orders"

    @override
    async def serve(self, shard: Client) -> bool:
        state = (await self.send(shard, MIGRATE_ORDERS())).state
        await pause(self._clock, PAUSE_SECONDS[state])
        return True
