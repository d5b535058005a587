"""The background job that deletes unused batches of tax rates."""

from contextlib import suppress
from functools import partial
from typing import Final, override

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.shop.jobs.base import QueueJob
from cartnet.shop.tax_table import rules
from cartnet.shop.tax_table.commands import DiscardTaxRates

_POLL_SECONDS: Final = 30.0
_STEP_SECONDS: Final = 0.1


class TaxCleanupJob(QueueJob):
    """Deletes replaced and abandoned batches, in steps that leave time for orders."""

    action = "delete unused tax rates"

    @override
    async def run(self) -> None:
        while True:
            await pause(self._clock, _POLL_SECONDS)
            with suppress(ApiError):
                while await self._has_work():
                    await self.in_time(self._store.propose(DiscardTaxRates()))
                    await pause(self._clock, _STEP_SECONDS)

    async def _has_work(self) -> bool:
        store = self._store
        query = partial(rules.find_unused, now=store.now())
        return await self.in_time(store.read(query, stale=True)) is not None
