"""Sends the order feed to one subscriber: each event at least once, in order."""

from collections import deque
from collections.abc import Coroutine
from contextlib import suppress
from typing import Any, Final, Protocol

from msgspec.structs import astuple, replace
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.defer import TimeoutError as NoAnswer
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.escapes import describe_error
from cartnet.base.limits import (
    DELIVERY_RETRY_SECONDS_MAX,
    DELIVERY_RETRY_SECONDS_MIN,
    FEED_RETRY_SECONDS,
)
from cartnet.base.timeouts import Backoff, pause, with_timeout
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.tables import Tables
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.commands import UpdateSubscriber
from cartnet.shop.notifications.errors import DeliveryHeld, SubscriberGone, Undelivered
from cartnet.shop.notifications.sending.mail import MailSubscriber
from cartnet.shop.notifications.sending.mail_queue import MailQueue, event_time
from cartnet.shop.notifications.tables import SubscriberRow
from cartnet.shop.orders.feed import FeedEvent, OrderFeed

DELIVERY_SECONDS_MAX: Final = 15.0
"""The timeout for one attempt to deliver an event."""

DELIVERY_SUSPEND_SECONDS: Final = 3 * 24 * 3600
"""A subscriber that has accepted nothing for this long is suspended."""

WEBHOOK_BATCH_EVENTS_MAX: Final = 100
"""A webhook's progress is recorded after at most this many events. If the inventory
group's leader changes, at most that many are sent twice.
"""

MAIL_BATCH_EVENTS_MAX: Final = 10
"""The progress of mail to customers, and to the owner, is recorded after at most this
many order events. If the inventory group's leader changes, at most that many are mailed
twice.
"""

DELIVERY_BATCH_SECONDS: Final = 1.0
"""No further event is added to a batch that has taken this long, so that a slow
subscriber gets fewer events twice after a change of leader.
"""

_HELD_RETRY_SECONDS: Final = 5.0


RETRY_AFTER_SECONDS_MAX: Final = 24 * 3600
"""The longest Retry-After that is honoured."""


class FeedSubscriber(Protocol):
    """A subscriber to the order feed, such as a webhook."""

    @property
    def name(self) -> str:
        """The name under which the inventory group records the delivery progress."""

    def send(self, event: FeedEvent) -> Coroutine[Deferred[Any], Any, None]:
        """Deliver one event.

        :raises Undelivered: if it should be retried.
        :raises ApiError: if the shop cannot prepare the event at the moment.
        """


class SubscriberDelivery:
    """Delivers events to one subscriber, from its recorded position, until stopped."""

    def __init__(
        self,
        context: JobContext,
        subscriber: FeedSubscriber | MailSubscriber,
        orders: OrderFeed,
    ) -> None:
        self._subscriber = subscriber
        self._store = context.store
        self._orders = orders
        self._clock = context.clock
        self._random = context.environment.random
        self._request_timeout = context.timeout
        self._logger = context.logger
        self._on_fatal_error = context.on_fatal_error
        self._stopped = False
        self._mails: MailQueue | None = None
        self._batch_events_max = WEBHOOK_BATCH_EVENTS_MAX
        if isinstance(subscriber, MailSubscriber):
            self._batch_events_max = MAIL_BATCH_EVENTS_MAX
            self._mails = MailQueue(context, subscriber, orders, self._on_failure)
        self._task = Deferred.fromCoroutine(self._run())
        self._task.addErrback(self._on_failure)

    def stop(self) -> None:
        """Stop delivering. The next leader may send the last batch again."""
        self._stopped = True
        self._task.cancel()
        if self._mails is not None:
            self._mails.stop()

    async def _run(self) -> None:
        while True:
            try:
                await self._deliver()
            except ApiError as refused:
                # The shop itself is unavailable, which does not count against the
                # subscriber.
                self._logger.info(
                    "{receiver}: delivery is delayed: {why}",
                    receiver=self._subscriber.name,
                    why=refused.message,
                )
            await pause(self._clock, FEED_RETRY_SECONDS)

    async def _deliver(self) -> None:
        """Deliver events one at a time, until the subscriber is suspended."""
        progress, feed_id = await self._read_progress()
        if progress is None:
            # Register a new subscriber. The state machine starts it at the feed's end.
            await self._record(SubscriberRow(self._subscriber.name, 0))
            progress, feed_id = await self._read_progress()
        while progress is not None and not progress.stopped:
            if feed_id is None:  # A new shop's feed gets its id before its first event.
                _, feed_id = await self._read_progress()
            after = f"{feed_id}-{progress.place}" if progress.place else None
            events = deque(await self._orders.next(after))
            while events and not progress.stopped:
                progress = await self._deliver_batch(events, progress)

    async def _deliver_batch(
        self, events: deque[FeedEvent], progress: SubscriberRow
    ) -> SubscriberRow:
        """Deliver the first few of ``events``, and remove them from the queue.

        The subscriber's progress is recorded once, at the end of the batch.
        """
        ends_at = self._clock.seconds() + DELIVERY_BATCH_SECONDS
        for _ in range(min(self._batch_events_max, len(events))):
            event = events.popleft()
            progress = await self._deliver_event(event, progress)
            if progress.stopped:
                return progress
            has_recovered = progress.failing_since is not None
            offset = int(event.cursor.rpartition("-")[2])
            progress = SubscriberRow(progress.name, offset)
            if has_recovered or self._clock.seconds() >= ends_at:
                break
        if self._mails:
            # If the next event has not been read yet, the last one stands in for it.
            since = event_time(events[0] if events else event)
            progress = replace(progress, waiting_since=since)
        return await self._record(progress)

    async def _deliver_event(
        self, event: FeedEvent, progress: SubscriberRow
    ) -> SubscriberRow:
        """Retry an event until it is accepted or the subscriber is suspended.

        Return ``progress``, updated with any failure that is recorded.
        """
        backoff = Backoff(
            self._random,
            seconds_min=DELIVERY_RETRY_SECONDS_MIN,
            seconds_max=DELIVERY_RETRY_SECONDS_MAX,
        )
        while True:
            try:
                await self._send(event)
            except DeliveryHeld as held:
                waiting = SubscriberRow(progress.name, progress.place, why=str(held))
                if progress != waiting:
                    progress = await self._record(waiting)
                await pause(self._clock, _HELD_RETRY_SECONDS)
            except Undelivered as undelivered:
                progress = await self._record_failure(progress, undelivered)
                if progress.stopped:
                    return progress
                requested = min(undelivered.retry_after, RETRY_AFTER_SECONDS_MAX)
                await pause(self._clock, max(requested, backoff.next()))
            else:
                return progress

    async def _send(self, event: FeedEvent) -> None:
        try:
            if isinstance(self._subscriber, MailSubscriber):
                assert self._mails is not None
                await self._mails.send(event)  # SMTP has timeouts of its own.
            else:
                sending = Deferred.fromCoroutine(self._subscriber.send(event))
                await sending.addTimeout(DELIVERY_SECONDS_MAX, self._clock)
        except NoAnswer:
            raise Undelivered(f"no answer within {DELIVERY_SECONDS_MAX:g} s") from None
        except Exception as error:
            if self._stopped:
                # Twisted reports an aborted connection with various exceptions.
                raise CancelledError from None
            if isinstance(error, Undelivered):
                raise
            if isinstance(error, ApiError) and self._mails is None:
                raise
            # A faulty subscriber must not stop the shop.
            self._logger.failure(
                "{receiver}: unexpected error while sending an event",
                receiver=self._subscriber.name,
            )
            raise Undelivered(describe_error(error)) from None

    async def _record_failure(
        self, progress: SubscriberRow, error: Undelivered
    ) -> SubscriberRow:
        """Record a failed delivery, unless the same reason is already recorded.

        This also records that the batch's earlier events were delivered. The subscriber
        is suspended if it wants no more events (HTTP 410) or has been failing for days.
        """
        now, why = self._store.now(), str(error)
        since = now if progress.failing_since is None else progress.failing_since
        gone = isinstance(error, SubscriberGone)
        stopped = int(gone or now - since >= DELIVERY_SUSPEND_SECONDS)
        if (progress.why, progress.stopped) == (why, stopped):
            return progress
        self._logger.warn(
            "{receiver} {what}: {why}",
            receiver=progress.name,
            what="is suspended until staff resume it"
            if stopped
            else "did not accept an event",
            why=why,
        )
        return await self._record(
            SubscriberRow(progress.name, progress.place, since, why, stopped)
        )

    async def _read_progress(self) -> tuple[SubscriberRow | None, str | None]:
        name = self._subscriber.name

        def query(tables: Tables) -> tuple[SubscriberRow | None, str | None]:
            return tables.get(SubscriberRow, name), group_id(tables)

        return await self._with_timeout(self._store.read(query))

    async def _record(self, progress: SubscriberRow) -> SubscriberRow:
        """Record the subscriber's state, with retries, so that no event is repeated."""
        command = UpdateSubscriber(*astuple(progress))
        while True:
            with suppress(ApiError):
                await self._with_timeout(self._store.propose(command))
                return progress
            await pause(self._clock, FEED_RETRY_SECONDS)

    def _with_timeout[T](self, deferred: Deferred[T]) -> Deferred[T]:
        return with_timeout(
            self._clock, self._request_timeout, deferred, _timeout_error
        )

    def _on_failure(self, failure: Failure) -> None:
        if failure.check(CancelledError):
            return
        self._logger.failure(
            "unexpected error while delivering the order feed", failure
        )
        self._on_fatal_error(failure)


def _timeout_error() -> ApiError:
    return ApiError("timeout", "no answer in time")
