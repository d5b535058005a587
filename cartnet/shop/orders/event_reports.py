"""Reports new order events to the inventory group, which places them in the feed."""

from collections.abc import Callable

from twisted.internet.defer import Deferred
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import EVENT_REPORT_SECONDS, FEED_RETRY_SECONDS
from cartnet.base.timeouts import with_timeout
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.store import Store
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.errors import timed_out
from cartnet.shop.api.poller import CoalescingPoller
from cartnet.shop.api.sender import send_raw
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders.calls import PLACE_EVENTS


class EventReporter:
    """Runs on a shard's leader, and sends its order event count to the inventory.

    One report covers any number of new events, so the inventory group does not need a
    log entry per order to maintain the order feed.

    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        inventory: Client,
        environment: Environment,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
    ) -> None:
        self._store = store
        self._inventory = inventory
        self._clock = environment.clock
        self._request_timeout = request_timeout
        self._reported = 0
        self._poller = CoalescingPoller(
            environment.clock, self._report, logger, on_fatal_error
        )

    def on_elected(self) -> None:
        """Report at once, in case the previous leader left events unreported."""
        self._reported = 0
        self._poller.wake()

    def on_applied(self) -> None:
        """Schedule a report, because the applied entries may have added events."""
        if self._store.is_leader:
            self._poller.wake()

    def stop(self) -> None:
        self._poller.stop()

    async def _report(self) -> float:
        if not self._store.is_leader:
            return EVENT_REPORT_SECONDS
        try:
            shard_id, events = await self._with_timeout(
                self._store.read(_group_id_and_event_count, stale=True)
            )
            if shard_id is not None and events > self._reported:
                name = self._store.group.name
                report = PLACE_EVENTS(group_id=shard_id, events=events, shard=name)
                call = send_raw(self._inventory.call, report, resend=True)
                await self._with_timeout(call)
                self._reported = events
        except ApiError:
            self._poller.due = True
            return FEED_RETRY_SECONDS
        return EVENT_REPORT_SECONDS

    def _with_timeout[T](self, deferred: Deferred[T]) -> Deferred[T]:
        return with_timeout(self._clock, self._request_timeout, deferred, timed_out)


def _group_id_and_event_count(tables: Tables) -> tuple[str | None, int]:
    return group_id(tables), order_events.count(tables)
