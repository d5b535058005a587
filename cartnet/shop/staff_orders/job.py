"""The background job that moves the payments of replaced orders to their successors.

``create_order`` normally does that itself. The job takes over if it was interrupted.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, override

from cartnet.base.timeouts import pause
from cartnet.shop.jobs.base import ShardJob
from cartnet.shop.staff_orders.calls import FINISH_PAYMENT_MOVES

if TYPE_CHECKING:
    from cartnet.replication.client.interfaces import Client

PAYMENT_MOVE_SECONDS: Final = 10.0
"""The pause between searches for payments that still have to move to a successor."""


class PaymentMoveJob(ShardJob):
    action = "move the replaced orders' payments"

    @override
    async def serve(self, shard: Client) -> bool:
        await pause(self._clock, PAYMENT_MOVE_SECONDS)
        await self.send(shard, FINISH_PAYMENT_MOVES())
        return True
