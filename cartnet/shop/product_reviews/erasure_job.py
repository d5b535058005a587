"""The background job that erases the reviews of erased customers."""

from typing import Final, override

from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.jobs.base import ShardJob
from cartnet.shop.product_reviews.calls import (
    FIND_ANONYMISED_ORDERS,
    GET_ERASURE_CHECKSUM,
)
from cartnet.shop.product_reviews.commands import EraseOrderReviews
from cartnet.shop.product_reviews.queries import list_reviewing_orders

PASS_SECONDS: Final = 3_000.0
"""The longest pause between two passes."""

CHECK_SECONDS: Final = 10.0
"""The interval at which the job asks a shard whether it has erased anything."""

_ORDERS_PER_CALL: Final = 256


class ReviewErasureJob(ShardJob):
    """Erases the reviews of the orders that a shard has anonymised.

    An erasure starts a pass over all reviews. Each pass starts afresh, so a later one
    also finds a review that was stored during its author's erasure, or that a restore
    has brought back.
    """

    action = "erase the reviews of the erased customers"

    @override
    async def serve(self, shard: Client) -> bool:
        checksum = await self._read_checksum(shard)
        await self._erase_reviews(shard)
        end = self._clock.seconds() + PASS_SECONDS
        while (left := end - self._clock.seconds()) > 0:
            await pause(self._clock, min(left, CHECK_SECONDS))
            if await self._read_checksum(shard) != checksum:
                break
        return True

    async def _read_checksum(self, shard: Client) -> int:
        return (await self.send(shard, GET_ERASURE_CHECKSUM())).checksum

    async def _erase_reviews(self, shard: Client) -> None:
        orders = await self._store.read(list_reviewing_orders)
        for start in range(0, len(orders), _ORDERS_PER_CALL):
            some = tuple(orders[start : start + _ORDERS_PER_CALL])
            found = await self.send(shard, FIND_ANONYMISED_ORDERS(some))
            if found.orders:
                await self.in_time(self._store.propose(EraseOrderReviews(found.orders)))
