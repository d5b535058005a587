"""Sends order mails so that no single mail holds up the others.

A mail that is rejected, or that the server is slow to accept, is recorded in the
inventory group's log, and delivery continues with the next order event. The inventory
group's current leader retries the recorded mails.

An *announcement* is a mail about a delay, which may go to thousands of customers at
once. It is recorded without an attempt, and sent when no other recorded mail is due, so
mails about new orders do not wait for it.

The owner's notice of an unpaid order is recorded without an attempt as well, so that
her mails about paid orders do not wait for it.

A change of leader can repeat up to 26 mails to customers, and as many to the owner: a
batch of 10, and 16 slow or delayed ones. A repeated mail keeps its ``Message-ID``.
"""

from collections.abc import Awaitable, Callable, Coroutine
from contextlib import suppress
from functools import partial
from hashlib import sha256
from typing import Any, Final

import msgspec
from msgspec.structs import asdict, replace
from twisted.internet.defer import CancelledError, Deferred
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.limits import FEED_RETRY_SECONDS
from cartnet.base.timeouts import IterativeSemaphore, pause, with_timeout
from cartnet.replication.objects.commands import Command, CommandRejected
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.addresses.mail_addresses import mailbox_key
from cartnet.shop.api.call import BoundCall
from cartnet.shop.documents.calls import READ_DOCUMENT
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications import mail_limit
from cartnet.shop.notifications import rules as undelivered
from cartnet.shop.notifications.backlog import UNANSWERED
from cartnet.shop.notifications.calls import READ_RECIPIENT
from cartnet.shop.notifications.commands import (
    CountMail,
    RecordMailFailure,
    RemoveMailFailure,
)
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.mails.mail_layout import MailMessage
from cartnet.shop.notifications.mails.mail_pictures import MailPictures
from cartnet.shop.notifications.mails.order_parts import (
    change_time,
    latest_change,
    owed_invoice,
)
from cartnet.shop.notifications.mails.payment_mails import add_limit_warning
from cartnet.shop.notifications.sending.mail import MailSubscriber
from cartnet.shop.notifications.sending.mail_retries import (
    RETRY_SECONDS_MIN,
    after_failure,
)
from cartnet.shop.notifications.tables import UndeliveredMailRow
from cartnet.shop.orders.calls import GET_ORDER
from cartnet.shop.orders.feed import FeedEvent, OrderFeed
from cartnet.shop.orders.results import DELAYED, Order

PATIENCE_SECONDS: Final = 10.0
"""If sending a mail takes longer than this, it continues in the background, and the
next mail is started.
"""

CONNECTIONS_MAX: Final = 8
"""The most mails being sent at once for the first time. Retries have a separate, equal
limit.
"""

POLL_SECONDS: Final = 2.0

ANNOUNCEMENTS_AT_ONCE: Final = 10
"""After this many announcements, other mails that have become due are retried."""

_NUMBER_WAIT_SECONDS: Final = 5
"""A mail waits for its invoice's number at most this long after its event."""

_NUMBER_POLL_SECONDS: Final = 0.5

_ORDER: Final = msgspec.json.Decoder(Order | None)


class MailQueue:
    """Sends the mail for each new event, and retries deferred mails.

    :param on_failure: called with any unexpected failure of the background work.
    """

    def __init__(
        self,
        context: JobContext,
        subscriber: MailSubscriber,
        orders: OrderFeed,
        on_failure: Callable[[Failure], None],
    ) -> None:
        self._subscriber = subscriber
        self._store = context.store
        self._settings = context.settings
        self._orders = orders
        self._pictures = MailPictures(context)
        self._clock = context.clock
        self._request_timeout = context.timeout
        self._logger = context.logger
        self._on_failure = on_failure
        self._first_attempts = IterativeSemaphore(CONNECTIONS_MAX)
        self._retries = IterativeSemaphore(CONNECTIONS_MAX)
        self._tasks: list[Deferred[Any]] = []
        # The feed offsets of the mails being sent, until their outcome is recorded.
        self._busy: set[int] = set()
        # During an outage, thousands of announcements must not each be tried in vain.
        self._announcements_resume_at = 0.0
        self._start(self._retry_forever()).addErrback(on_failure)

    def stop(self) -> None:
        """Abort all attempts. The caller cancels a pending :meth:`send` first."""
        # The retry loop is the first task, so no new ones start after it is cancelled.
        for task in list(self._tasks):
            task.addErrback(lambda failure: failure.trap(CancelledError))
            task.cancel()

    # --- First attempts --------------------------------------------------------------

    async def send(self, event: FeedEvent) -> None:
        """Deliver the mail for an event, if it has one, or record it as undelivered.

        :raises Undelivered: the server accepts no mail at the moment.
        """
        await self._subscriber.when_ready()
        order = _ORDER.decode(event.order)
        offset = _offset(event.cursor)
        if order is None or not self._has_mail(order):
            return
        is_notice = self._is_unpaid_notice(order)
        if is_notice and not await self._may_send_notice():
            return
        now = self._store.now()
        mail = UndeliveredMailRow(
            self._subscriber.name,
            offset,
            order.id,
            order.number,
            event=latest_change(order)[0],
            first_tried_at=now,
            why=UNANSWERED,
            due_at=now,
            failed=0,
        )
        if is_notice or mail.event == DELAYED:
            await self._record(replace(mail, why=undelivered.QUEUED))
            return
        is_behind = partial(undelivered.is_behind, mail=mail)
        if bool(order.changes) and await self._read(is_behind):
            why = "it waits for an earlier mail about this order"
            await self._record(replace(mail, why=why))
            return
        await self._first_attempts.acquire()
        attempt = self._start(self._attempt(event.cursor, order))
        _finally(attempt, self._first_attempts.release)
        if not await self._ends_soon(attempt):
            self._busy.add(offset)
            await self._record(mail)
            self._start_busy(offset, self._record_outcome(mail, attempt))
            return
        error = await attempt
        if isinstance(error, Undelivered):
            raise error
        if error is not None:
            await self._record_error(mail, error)

    def _has_mail(self, order: Order) -> bool:
        try:
            return self._subscriber.compose(order) is not None
        except Exception:
            # The attempt to send the mail will raise the same error, and record it.
            return True

    async def _attempt(
        self, cursor: str, order: Order, *, is_exempt: bool = False
    ) -> MailRejected | Undelivered | None:
        """Compose a mail and send it. Return the error, or None on success.

        :param is_exempt: whether to send it regardless of the hourly limit.
        """
        subscriber = self._subscriber
        try:
            message = subscriber.compose(await self._with_invoice_number(order))
            if message is not None and self._is_unpaid_notice(order):
                message = await self._admit_notice(cursor, message)
            if message is not None and not await self._is_outdated(order):
                if not is_exempt:
                    await self._admit(cursor, order, message.to)
                message = await self._pictures.add_to(message)
                message_id = f"{cursor}.{subscriber.name.rpartition(' ')[2]}"
                await subscriber.mailer.send(message, message_id)
        except (MailRejected, Undelivered) as error:
            return error
        except CancelledError:
            raise
        except Exception as error:
            self._logger.failure(
                "{name}: could not compose a mail", name=subscriber.name
            )
            why = f"the mail cannot be made ({type(error).__name__})"
            return MailRejected(why, permanent=True)
        return None

    async def _with_invoice_number(self, order: Order) -> Order:
        """Add the number of an owed invoice to the event that has issued it.

        An invoice is numbered about a second after that event. If it takes much longer,
        or the shard does not respond, the mail goes without the number. The wait counts
        from the event, so the waits of a queue of mails do not add up.
        """
        invoice = owed_invoice(order)
        if invoice is None or invoice.number is not None:
            return order
        read = READ_DOCUMENT(document=invoice.id, order=order.id)
        # The event's time is its shard's, which may be ahead.
        until = min(change_time(order), self._store.now()) + _NUMBER_WAIT_SECONDS
        with suppress(MailRejected):
            while found := await self._ask_shard(order, read):
                if found.number:
                    numbered = replace(invoice, number=found.number)
                    listed = [
                        numbered if each is invoice else each
                        for each in order.documents or ()
                    ]
                    return replace(order, documents=tuple(listed))
                if self._store.now() >= until:
                    break
                await pause(self._clock, _NUMBER_POLL_SECONDS)
        return order

    async def _is_outdated(self, order: Order) -> bool:
        """Return whether an event announces a delay to an order that no longer waits.

        Such an order has been released, shipped or cancelled since.

        :raises MailRejected: the order cannot be read.
        """
        if latest_change(order)[0] != DELAYED:
            return False
        current = await self._ask_shard(order, GET_ORDER(order=order.id))
        return current is not None and not any(line.waiting for line in current.lines)

    async def _admit(self, cursor: str, order: Order, address: str) -> None:
        """Count a mail towards the hourly limits, if they apply to it.

        :raises MailRejected: a limit has been reached, or the order cannot be read.
        """
        subscriber = self._subscriber
        if not subscriber.is_limited or not mail_limit.applies_to(order):
            return
        mailbox = sha256(mailbox_key(address).encode()).hexdigest()[:8]
        command = CountMail(subscriber.name, _offset(cursor), mailbox)
        if subscriber.client_max:
            to = await self._ask_shard(order, READ_RECIPIENT(order=order.id))
            if to is not None and to.client is not None:
                command = replace(
                    command, client=to.client, client_max=subscriber.client_max
                )
        result = await self._propose(command)
        if isinstance(result, CommandRejected):
            # The order may have been paid or shipped since this event.
            current = await self._ask_shard(order, GET_ORDER(order=order.id))
            if current is None or mail_limit.applies_to(current):
                raise MailRejected(result.message, permanent=True)

    def _is_unpaid_notice(self, order: Order) -> bool:
        event, _ = latest_change(order)
        return mail_limit.is_unpaid_notice(self._subscriber.name, event)

    async def _may_send_notice(self) -> bool:
        """Return whether a further unpaid notice can be counted now."""
        are_used_up = partial(mail_limit.are_notices_used_up, now=self._store.now())
        return not await self._read(are_used_up)

    async def _admit_notice(
        self, cursor: str, notice: MailMessage
    ) -> MailMessage | None:
        """Count an unpaid notice, and return it unless it exceeds the limit.

        The last notice within the limit says that further ones are left out.
        """
        result = await self._propose(mail_limit.count_notice(_offset(cursor)))
        if isinstance(result, CommandRejected):
            return None
        if await self._may_send_notice():
            return notice
        return add_limit_warning(self._settings, notice)

    async def _ask_shard[T](self, order: Order, call: BoundCall[T]) -> T | None:
        """Ask about an order. Return None if its shard is lost.

        :raises MailRejected: the shard did not respond.
        """
        deadline = self._clock.seconds() + self._request_timeout
        try:
            return await self._orders.ask_shard(call, order.id, deadline)
        except ApiError:
            raise MailRejected("the order cannot be read", permanent=False) from None

    # --- Retries ---------------------------------------------------------------------

    async def _retry_forever(self) -> None:
        await self._subscriber.when_ready()
        # The offset of the last announcement tried, or 0 between passes through them.
        after = 0
        while True:
            if not after:
                await pause(self._clock, POLL_SECONDS)
            is_paused = self._clock.seconds() < self._announcements_resume_at
            limit = 0 if is_paused else ANNOUNCEMENTS_AT_ONCE
            urgent, announcements = await self._read(
                partial(self._find_due, after, limit)
            )
            for mail in [*urgent, *announcements]:
                if mail.place not in self._busy:
                    await self._retries.acquire()
                    retry = self._start_busy(mail.place, self._retry(mail.place))
                    _finally(retry, self._retries.release)
                    await self._ends_soon(retry)
            has_more = len(announcements) == ANNOUNCEMENTS_AT_ONCE
            after = announcements[-1].place if has_more else 0

    def _find_due(
        self, after: int, limit: int, tables: Tables
    ) -> tuple[list[UndeliveredMailRow], list[UndeliveredMailRow]]:
        """Return the urgent mails, and the announcements that follow an offset."""
        name, now = self._subscriber.name, self._store.now()
        return (
            undelivered.due(tables, name, now),
            undelivered.due_announcements(tables, name, now, after, limit),
        )

    async def _retry(self, offset: int) -> None:
        # The mail may have been delivered since it was listed as due.
        key = self._subscriber.name, offset
        mail = await self._read(lambda tables: tables.get(UndeliveredMailRow, key))
        if mail is None or mail.due_at > self._store.now():
            return
        if mail.failed:
            await self._propose(RemoveMailFailure(*key))
            return
        try:
            found = await self._event_of(mail)
        except ApiError:
            return  # Its shard is unavailable, so the mail stays due.
        if found is None:
            await self._propose(RemoveMailFailure(*key))
        else:
            # A mail that the hourly limit held back only becomes due when staff ask for
            # a retry. It is then exempt from the limit.
            is_exempt = mail.why in mail_limit.HELD_BACK_REASONS
            attempt = self._attempt(*found, is_exempt=is_exempt)
            await self._record_outcome(mail, attempt)

    async def _event_of(self, mail: UndeliveredMailRow) -> tuple[str, Order] | None:
        """Return the feed cursor and order of a mail's event; None if the event is
        lost.
        """
        feed_id = await self._read(group_id)
        after = f"{feed_id}-{mail.place - 1}" if mail.place > 1 else None
        deadline = self._clock.seconds() + self._request_timeout
        for event in await self._orders.read(after, 1, deadline):
            order = _ORDER.decode(event.order)
            if order is not None and order.id == mail.order_id:
                return event.cursor, order
        return None

    # --- Outcomes --------------------------------------------------------------------

    async def _record_outcome(
        self,
        mail: UndeliveredMailRow,
        attempt: Awaitable[MailRejected | Undelivered | None],
    ) -> None:
        """Wait for an attempt to send a recorded mail, and record its outcome."""
        error = await attempt
        if isinstance(error, Undelivered) and mail.event == DELAYED:
            self._announcements_resume_at = self._clock.seconds() + RETRY_SECONDS_MIN
        if error is None:
            await self._propose(RemoveMailFailure(mail.name, mail.place))
        else:
            await self._record_error(mail, error)

    async def _record_error(
        self, mail: UndeliveredMailRow, error: MailRejected | Undelivered
    ) -> None:
        failed, due_at = after_failure(error, mail.first_tried_at, self._store.now())
        why = str(error)
        if failed or why != mail.why:
            outcome = "has failed" if failed else "is deferred"
            self._warn(mail.number or mail.order_id, outcome, why)
        await self._record(replace(mail, why=why, due_at=due_at, failed=int(failed)))

    def _warn(self, order: int | str, outcome: str, why: str) -> None:
        self._logger.warn(
            "{name}: the mail about order {order} {outcome}: {why}",
            name=self._subscriber.name,
            order=order,
            outcome=outcome,
            why=why,
        )

    async def _record(self, mail: UndeliveredMailRow) -> None:
        await self._propose(RecordMailFailure(**asdict(mail)))

    # --- Waiting ---------------------------------------------------------------------

    async def _propose(self, command: Command) -> CommandResult:
        return await self._retry_request(lambda: self._store.propose(command))

    async def _read[T](self, query: Callable[[Tables], T]) -> T:
        return await self._retry_request(lambda: self._store.read(query))

    async def _retry_request[T](self, request: Callable[[], Deferred[T]]) -> T:
        """Retry a request to the replicated store until it succeeds.

        Giving up could leave a delivery unrecorded, and the mail would then be sent
        twice.
        """
        while True:
            with suppress(ApiError):
                return await with_timeout(
                    self._clock, self._request_timeout, request(), _timeout_error
                )
            await pause(self._clock, FEED_RETRY_SECONDS)

    def _start[T](self, work: Coroutine[Deferred[Any], Any, T]) -> Deferred[T]:
        """Run a task that :meth:`stop` cancels."""
        task = Deferred.fromCoroutine(work)
        self._tasks.append(task)
        return _finally(task, lambda: self._tasks.remove(task))

    def _start_busy(
        self, offset: int, work: Coroutine[Deferred[Any], Any, None]
    ) -> Deferred[None]:
        """Run a task for an undelivered mail, and hold back its retries meanwhile."""
        self._busy.add(offset)
        task = _finally(self._start(work), lambda: self._busy.remove(offset))
        return task.addErrback(self._on_failure)

    async def _ends_soon(self, task: Deferred[Any]) -> bool:
        """Wait up to ``PATIENCE_SECONDS``, and return whether a task has ended."""
        ended: Deferred[bool] = Deferred()
        _finally(task, lambda: None if ended.called else ended.callback(True))
        ended.addTimeout(PATIENCE_SECONDS, self._clock, lambda *_: False)
        return await ended


def event_time(event: FeedEvent) -> int | None:
    """Return the wall time of an order event, or None if its shard is lost."""
    order = _ORDER.decode(event.order)
    return None if order is None else change_time(order)


def _offset(cursor: str) -> int:
    return int(cursor.rpartition("-")[2])


def _finally[T](task: Deferred[T], action: Callable[[], None]) -> Deferred[T]:
    """Call an action when a task ends, and keep the task's result."""

    def ended(result: T | Failure) -> T | Failure:
        action()
        return result

    task.addBoth(ended)
    return task


def _timeout_error() -> ApiError:
    return ApiError("timeout", "no answer in time")
