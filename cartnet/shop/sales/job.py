"""Makes the catalogue show each sale's start and end, and each item's opening."""

from contextlib import suppress
from typing import Final, override

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.tables import Tables
from cartnet.shop.jobs.base import QueueJob
from cartnet.shop.sales import item_sales, rules
from cartnet.shop.sales.commands import AdvanceItemSales, AdvanceSales

POLL_SECONDS: Final = 0.5
"""The interval at which the leader looks for a sale that has started or ended."""

_STEP_PAUSE_SECONDS_MIN: Final = 0.02


class SalesJob(QueueJob):
    """Proposes ``AdvanceSales`` and ``AdvanceItemSales`` whenever they are due.

    Checkouts depend only on the second. Many items take several steps. After each, the
    job pauses for as long as the step took, which leaves time for checkouts.

    A crowd may be waiting, and the store's time has only whole seconds. So the job
    polls quickly during the last second before something is due.
    """

    action = "start and end sales"

    @override
    async def run(self) -> None:
        while True:
            seconds, started = POLL_SECONDS, self._clock.seconds()
            with suppress(ApiError):
                if await self._find_due(seconds_ahead=1):
                    if command := await self._find_due():
                        await self.in_time(self._store.propose(command))
                    took = max(self._clock.seconds() - started, _STEP_PAUSE_SECONDS_MIN)
                    seconds = min(took, POLL_SECONDS)
            await pause(self._clock, seconds)

    async def _find_due(self, *, seconds_ahead: int = 0) -> Command | None:
        now = self._store.now() + seconds_ahead
        # A stale read costs no messages, and the command repeats the test.
        reading = self._store.read(
            lambda tables: _due_command(tables, time_at(tables, now)), stale=True
        )
        return await self.in_time(reading)


def _due_command(tables: Tables, now: int) -> Command | None:
    if rules.is_due(tables, now):
        return AdvanceSales()
    return AdvanceItemSales() if item_sales.is_due(tables, now) else None
