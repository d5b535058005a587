"""The background job that indexes each shard's new and changed orders."""

from typing import Final, override

from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.jobs.base import ShardJob
from cartnet.shop.order_index.indexer import INDEX_ORDERS

INDEX_SECONDS: Final = 30.0
"""The pause once a shard's index is complete. No search has to wait for the index."""

_BATCH_PAUSE_SECONDS: Final = 0.05


class OrderIndexJob(ShardJob):
    action = "index the orders"

    @override
    async def serve(self, shard: Client) -> bool:
        has_more = (await self.send(shard, INDEX_ORDERS())).has_more
        await pause(self._clock, _BATCH_PAUSE_SECONDS if has_more else INDEX_SECONDS)
        return True
