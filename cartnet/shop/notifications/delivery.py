"""Sends the order feed to one subscriber: each event at least once, in order."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Final, Protocol, TypeVar

from msgspec.structs import astuple
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.defer import TimeoutError as NoAnswer

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import (
    DELIVERY_GIVEN_UP_SECONDS,
    DELIVERY_RETRY_SECONDS_MAX,
    DELIVERY_RETRY_SECONDS_MIN,
    DELIVERY_SECONDS_MAX,
    FEED_RETRY_SECONDS,
)
from cartnet.base.timeouts import Backoff, pause, within
from cartnet.replication.objects.group import group_id
from cartnet.shop.machines import state
from cartnet.shop.machines.inventory_commands import NoteReceiver
from cartnet.shop.notifications.errors import ReceiverGone, Undelivered, described
from cartnet.shop.notifications.mail import MailReceiver
from cartnet.shop.notifications.mail_queue import MailQueue

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine
    from typing import Any

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.orders.feed import Event, OrderFeed

T = TypeVar("T")

RETRY_AFTER_SECONDS_MAX: Final = 24 * 3600
"""The longest Retry-After that is honoured."""


class Receiver(Protocol):
    """A subscriber to the order feed, such as a webhook."""

    @property
    def name(self) -> str:
        """The name under which the inventory's log records its progress."""

    def send(self, event: Event) -> Coroutine[Deferred[Any], Any, None]:
        """Deliver one event.

        :raises Undelivered: if it should be retried.
        """


class GivenUp(Protocol):
    """Reports that deliveries to a subscriber have been suspended."""

    def __call__(self, receiver: str, why: str) -> Coroutine[Deferred[Any], Any, None]:
        """Send the report on a best-effort basis."""


class Delivery:
    """Delivers events to one subscriber, from its recorded position, until stopped.

    :param store: the inventory's store, which records the subscriber's progress.
    :param broken: called with an unexpected failure, which should stop the replica.
    :param on_suspended: called with the subscriber's name and the reason when retries
        end.
    """

    def __init__(
        self,
        receiver: Receiver | MailReceiver,
        store: Store,
        orders: OrderFeed,
        seams: Seams,
        request_timeout: float,
        logger: Logger,
        broken: Callable[[Failure], None],
        given_up: GivenUp,
    ) -> None:
        self._receiver = receiver
        self._store = store
        self._orders = orders
        self._clock = seams.clock
        self._random = seams.random
        self._request_timeout = request_timeout
        self._logger = logger
        self._broken = broken
        self._given_up = given_up
        self._stopped = False
        self._mails: MailQueue | None = None
        if isinstance(receiver, MailReceiver):
            self._mails = MailQueue(
                receiver,
                store,
                orders,
                seams.clock,
                request_timeout,
                logger,
                self._failed,
            )
        self._work = Deferred.fromCoroutine(self._run())
        self._work.addErrback(self._failed)

    def stop(self) -> None:
        """Stop delivering. The next leader may send the last event again."""
        self._stopped = True
        self._work.cancel()
        if self._mails is not None:
            self._mails.stop()

    async def _run(self) -> None:
        while True:
            try:
                await self._deliver()
            except Refused as refused:
                # The shop itself is unavailable, which does not count against the
                # subscriber.
                self._logger.info(
                    "{receiver} waits: {why}",
                    receiver=self._receiver.name,
                    why=refused.message,
                )
            await pause(self._clock, FEED_RETRY_SECONDS)

    async def _deliver(self) -> None:
        """Deliver events one at a time, until the subscriber is suspended."""
        if self._store.version < versions.HANDLED:
            return
        found, feed_id = await self._state()
        if found is None:
            # Register a new subscriber. The state machine starts it at the feed's end.
            await self._note(state.Receiver(self._receiver.name, 0))
            found, feed_id = await self._state()
        while found is not None and not found.stopped:
            after = f"{feed_id}-{found.place}" if found.place else None
            for event in await self._orders.next(after):
                found = await self._hand_over(event, found)
                if found.stopped:
                    break

    async def _hand_over(self, event: Event, found: state.Receiver) -> state.Receiver:
        """Retry an event until it is accepted or the subscriber is suspended."""
        backoff = Backoff(
            self._random,
            seconds_min=DELIVERY_RETRY_SECONDS_MIN,
            seconds_max=DELIVERY_RETRY_SECONDS_MAX,
        )
        while True:
            try:
                await self._send(event)
            except Undelivered as undelivered:
                found = await self._fail(found, undelivered)
                if found.stopped:
                    return found
                asked = min(undelivered.retry_after, RETRY_AFTER_SECONDS_MAX)
                await pause(self._clock, max(asked, backoff.next()))
            else:
                place = int(event.cursor.rpartition("-")[2])
                return await self._note_delivery(state.Receiver(found.name, place))

    async def _note_delivery(self, progress: state.Receiver) -> state.Receiver:
        """Record a delivery, with retries, so that the event is not sent again."""
        while True:
            with suppress(Refused):
                return await self._note(progress)
            await pause(self._clock, FEED_RETRY_SECONDS)

    async def _send(self, event: Event) -> None:
        try:
            if isinstance(self._receiver, MailReceiver):
                assert self._mails is not None
                await self._mails.send(event)  # SMTP has timeouts of its own.
            else:
                sending = Deferred.fromCoroutine(self._receiver.send(event))
                await sending.addTimeout(DELIVERY_SECONDS_MAX, self._clock)
        except NoAnswer:
            raise Undelivered(f"no answer within {DELIVERY_SECONDS_MAX:g} s") from None
        except Exception as error:
            if self._stopped:
                # Twisted reports an aborted connection with various exceptions.
                raise CancelledError from None
            if isinstance(error, Undelivered):
                raise
            # A faulty subscriber must not stop the shop.
            self._logger.failure("{receiver} broke", receiver=self._receiver.name)
            raise Undelivered(described(error)) from None

    async def _fail(self, found: state.Receiver, error: Undelivered) -> state.Receiver:
        """Record a failure, unless its reason is already recorded.

        The subscriber is suspended if it is gone or has been failing for days.
        """
        now, why = self._store.now(), str(error)
        since = now if found.failing_since is None else found.failing_since
        gone = isinstance(error, ReceiverGone)
        stopped = int(gone or now - since >= DELIVERY_GIVEN_UP_SECONDS)
        if (found.why, found.stopped) == (why, stopped):
            return found
        self._logger.warn(
            "{receiver} {what}: {why}",
            receiver=found.name,
            what="is given up until it is resumed" if stopped else "does not take it",
            why=why,
        )
        noted = await self._note(
            state.Receiver(found.name, found.place, since, why, stopped)
        )
        if stopped:
            await self._given_up(found.name, why)
        return noted

    async def _state(self) -> tuple[state.Receiver | None, str | None]:
        name = self._receiver.name

        def query(tables: Tables) -> tuple[state.Receiver | None, str | None]:
            return tables.get(state.Receiver, name), group_id(tables)

        return await self._timely(self._store.read(query))

    async def _note(self, now: state.Receiver) -> state.Receiver:
        """Record the subscriber's state in the inventory's log."""
        await self._timely(self._store.propose(NoteReceiver(*astuple(now))))
        return now

    def _timely(self, waited: Deferred[T]) -> Deferred[T]:
        return within(self._clock, self._request_timeout, waited, _late)

    def _failed(self, failure: Failure) -> None:
        if failure.check(CancelledError):
            return
        self._logger.failure("the delivery to a receiver broke", failure)
        self._broken(failure)


def _late() -> Refused:
    return Refused("timeout", "no answer in time")
