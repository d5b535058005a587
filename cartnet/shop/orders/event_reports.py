"""Reports a shard's new order events to the inventory, which assigns their offsets."""

from __future__ import annotations

from typing import TYPE_CHECKING, TypeVar

from twisted.internet.defer import Deferred

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import EVENTS_SECONDS, FEED_RETRY_SECONDS
from cartnet.base.timeouts import within
from cartnet.replication.objects.group import group_id
from cartnet.shop.api.poller import Rounds
from cartnet.shop.orders import events as order_events

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables

T = TypeVar("T")


class EventReports:
    """Sends the shard's event count to the inventory while this replica is the leader.

    One report covers any number of new events, so the feed does not cost the inventory
    a log entry per order.

    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        inventory: Client,
        seams: Seams,
        request_timeout: float,
        logger: Logger,
        broken: Callable[[Failure], None],
    ) -> None:
        self._store = store
        self._inventory = inventory
        self._clock = seams.clock
        self._request_timeout = request_timeout
        self._reported = 0
        self._version = 0
        self._rounds = Rounds(seams.clock, self._report, logger, broken)

    def led(self) -> None:
        """Report at once, because the previous leader may not have reported every
        event.
        """
        self._reported = 0
        self._rounds.wake()

    def applied(self) -> None:
        """Schedule a report, because the applied entries may have added events."""
        if self._version != self._store.version:
            # An inventory that has just been upgraded does not know this shard's name.
            self._version, self._reported = self._store.version, 0
        if self._store.leads and self._store.version >= versions.HANDLED:
            self._rounds.wake()

    def stop(self) -> None:
        self._rounds.stop()

    async def _report(self) -> float:
        if not self._store.leads:
            return EVENTS_SECONDS
        try:
            known, events = await self._timely(self._store.read(_state, stale=True))
            if known is not None and events > self._reported:
                name = self._store.group.name
                args = {"group_id": known, "events": events, "shard": name}
                asked = self._inventory.call("place_events", args, resend=True)
                await self._timely(asked)
                self._reported = events
        except Refused:
            self._rounds.due = True
            return FEED_RETRY_SECONDS
        return EVENTS_SECONDS

    def _timely(self, waited: Deferred[T]) -> Deferred[T]:
        return within(self._clock, self._request_timeout, waited, _late)


def _state(tables: Tables) -> tuple[str | None, int]:
    return group_id(tables), order_events.count(tables)


def _late() -> Refused:
    return Refused("timeout", "no answer in time")
