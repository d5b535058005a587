"""Drives the background work of import jobs at the inventory group's leader."""

from typing import Final

from cartnet.base.errors import ApiError
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import read_timed_out
from cartnet.shop.api.poller import CoalescingPoller
from cartnet.shop.catalogue import import_jobs
from cartnet.shop.catalogue.commands import ContinueImport

IDLE_SECONDS: Final = 1.0
"""The pause before the leader looks for work again, if it found none or failed."""


class ImportMerger:
    """Proposes the background steps of import jobs, one at a time.

    The progress is stored in the replicated log, so a new leader can continue.

    After each step it pauses for as long as the step took, which leaves at least half
    of the group's time to checkouts. On PostgreSQL every process acts as a leader, so a
    process waits while another one advances the merge.
    """

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        self._clock = dispatcher.environment.clock
        self._position: str | None = None
        self._poller = CoalescingPoller(
            self._clock, self._poll, dispatcher.logger, dispatcher.on_fatal_error
        )

    def wake(self) -> None:
        """Look for work soon, if this replica leads."""
        if self._dispatcher.store.is_leader:
            self._poller.wake()

    def stop(self) -> None:
        self._poller.stop()

    async def _poll(self) -> float:
        dispatcher, store = self._dispatcher, self._dispatcher.store
        if not store.is_leader:
            return IDLE_SECONDS
        started = self._clock.seconds()
        deadline = started + dispatcher.request_timeout
        try:
            expected = self._position or ""
            work = await self._look(deadline)
            self._poller.due |= work is not None
            if work in (None, "wait") or (self._position or "") != expected:
                return IDLE_SECONDS
            await dispatcher.propose(ContinueImport(), deadline)
            await self._look(deadline)
        except ApiError:
            self._poller.due = True
            return IDLE_SECONDS
        return min(self._clock.seconds() - started, IDLE_SECONDS)

    async def _look(self, deadline: float) -> import_jobs.Work | None:
        """Return the pending work, and note how far the merge has come."""
        now = self._dispatcher.store.now()

        def query(tables: Tables) -> tuple[import_jobs.Work | None, str | None]:
            work = import_jobs.next_work(tables, time_at(tables, now))
            return work, import_jobs.merge_position(tables)

        # A stale read is enough, because the step itself decides what to do.
        reading = self._dispatcher.store.read(query, stale=True)
        work, self._position = await self._dispatcher.wait_until(
            deadline, reading, read_timed_out
        )
        return work
