"""Keeps the groups' log indexes from a start until they are compared with the bucket.

A shop that has lost writes soon passes the bucket's indexes with new ones. So the
indexes are read at once, and stored in the inventory, where they outlast a restart or
another election during an outage of the bucket.
"""

from collections.abc import Callable
from contextlib import suppress
from typing import Final, override

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, gather_pair, pause
from cartnet.ops.backups.offsite.log_reader import READ_LOG_SECONDS_MAX, read_log
from cartnet.ops.backups.offsite.lost_chains import StartIndexes
from cartnet.replication.client.interfaces import Client
from cartnet.replication.rpc.responses import LogPart
from cartnet.shop.jobs.base import POLL_SECONDS, QueueJob
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.alert_rules import alarm_state
from cartnet.shop.notifications.commands import SaveAlarm

_ALARM: Final = "start_indexes"
"""The indexes are stored as the state of the alarm about lost writes."""


class StartIndexJob(QueueJob):
    """Reads the start indexes when its replica is elected, and stores the oldest.

    :ivar starts: the stored indexes, if any, and those of this election. It is empty
        until they have been read.
    :param has_chain: returns whether this leader's uploader has completed a chain,
        which it does only after it has compared the bucket with ``starts``.
    """

    action = "compare the off-site backup with the groups' logs"

    def __init__(self, context: JobContext, has_chain: Callable[[], bool]) -> None:
        super().__init__(context)
        self.starts: tuple[StartIndexes, ...] = ()
        self._inventory = context.inventory
        self._token_bytes = context.environment.token_bytes
        self._has_chain = has_chain

    @override
    async def run(self) -> None:
        self.starts, shop = (), None
        while not self.starts:
            try:
                shop, self.starts = await self._read_starts()
            except ApiError:
                await pause(self._clock, POLL_SECONDS)
        if shop is None:
            return
        await self._save(shop, self.starts[0])
        while not self._has_chain():
            await pause(self._clock, POLL_SECONDS)
        await self._save(shop, StartIndexes())  # This deletes the stored indexes.

    async def _read_starts(self) -> tuple[str | None, tuple[StartIndexes, ...]]:
        """Return the shop's id, and the value for :attr:`starts`."""
        inventory, shards = await gather_pair(
            read_log(self._inventory, self._clock), self._read_shard_logs()
        )
        indexes = {it.group_id: it.end for it in (inventory, *shards) if it.group_id}
        new_id = self._token_bytes(8).hex()
        current = StartIndexes(new_id, inventory.term, inventory.epoch, indexes)
        reading = self._store.read(lambda tables: alarm_state(tables, _ALARM))
        shop, text = await self.in_time(reading)
        stored = msgspec.json.decode(text, type=StartIndexes)
        # A recovery can bring back indexes that were compared and deleted long ago.
        is_pending = stored.id and stored.epoch == current.epoch
        return shop, (stored, current) if is_pending else (current,)

    async def _read_shard_logs(self) -> list[LogPart]:
        """Return the end of each shard's log. A shard that is down is left out."""

        async def read(shard: Client) -> LogPart | None:
            with suppress(ApiError):
                return await read_log(shard, self._clock)
            return None

        with suppress(ApiError):  # The shard map may not be loaded yet.
            await self._shards.all(self._clock.seconds() + READ_LOG_SECONDS_MAX)
        return list(filter(None, await gather(map(read, self._shards.values()))))

    async def _save(self, shop: str, start: StartIndexes) -> None:
        await self.record(SaveAlarm(_ALARM, shop, msgspec.json.encode(start).decode()))
