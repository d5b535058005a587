"""The background job that finishes the changes that span several orders.

It moves the payments of replaced orders to their successors, and applies orders' steps.
A call's handler normally does both itself. The job takes over if that was interrupted.
"""

from typing import Final, override

from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.jobs.base import ShardJob
from cartnet.shop.staff_orders.calls import FINISH_PAYMENT_MOVES

PAYMENT_MOVE_SECONDS: Final = 10.0
"""The pause between searches for unfinished moves and steps."""


class PaymentMoveJob(ShardJob):
    action = "move payments, and update linked orders"

    @override
    async def serve(self, shard: Client) -> bool:
        await pause(self._clock, PAYMENT_MOVE_SECONDS)
        await self.send(shard, FINISH_PAYMENT_MOVES())
        return True
