"""The background job that looks for API tokens that expire soon."""

from contextlib import suppress
from typing import Final, override

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.tables import Tables
from cartnet.shop.jobs.base import QueueJob
from cartnet.shop.token_expiry.machine import WarnOfTokenExpiry, find_due

_INTERVAL_SECONDS: Final = 15.0


class TokenExpiryJob(QueueJob):
    """Proposes a command only if a warning is due, so that an idle log stays idle."""

    action = "warn of expiring API tokens"

    @override
    async def run(self) -> None:
        store = self._store

        def is_due(tables: Tables) -> bool:
            return bool(find_due(tables, time_at(tables, store.now())))

        while True:
            await pause(self._clock, _INTERVAL_SECONDS)
            with suppress(ApiError):
                if await self.in_time(store.read(is_due)):
                    await self.in_time(store.propose(WarnOfTokenExpiry()))
