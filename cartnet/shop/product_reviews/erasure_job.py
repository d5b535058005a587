"""The background job that erases the reviews of erased customers."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, override

from cartnet.base.timeouts import pause
from cartnet.shop.jobs.base import ShardJob
from cartnet.shop.product_reviews.calls import FIND_ANONYMISED_ORDERS
from cartnet.shop.product_reviews.commands import EraseOrderReviews
from cartnet.shop.product_reviews.queries import list_reviewing_orders

if TYPE_CHECKING:
    from cartnet.replication.client.interfaces import Client

PASS_SECONDS: Final = 3_000.0
"""The pause between two passes, which leaves time to erase a review within an hour."""

_ORDERS_PER_CALL: Final = 256


class ReviewErasureJob(ShardJob):
    """Erases the reviews of the orders that a shard has anonymised.

    Each pass starts afresh, so it also finds a review that was stored during its
    author's erasure, or that a restore has brought back.
    """

    action = "erase the reviews of the erased customers"

    @override
    async def serve(self, shard: Client) -> bool:
        orders = await self._store.read(list_reviewing_orders)
        for start in range(0, len(orders), _ORDERS_PER_CALL):
            some = tuple(orders[start : start + _ORDERS_PER_CALL])
            found = await self.send(shard, FIND_ANONYMISED_ORDERS(some))
            if found.orders:
                await self.in_time(self._store.propose(EraseOrderReviews(found.orders)))
        await pause(self._clock, PASS_SECONDS)
        return True
