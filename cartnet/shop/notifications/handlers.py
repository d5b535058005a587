"""The inventory group's handlers for order feed subscribers and undelivered mail."""

from functools import partial
from heapq import merge
from typing import Final

from msgspec import UNSET

from cartnet.base.errors import ApiError
from cartnet.config.notifications import CUSTOMERS
from cartnet.replication.objects.group import to_wall_time
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.notifications import backlog, calls, document_rules
from cartnet.shop.notifications import rules as undelivered
from cartnet.shop.notifications.commands import (
    DiscardMail,
    RetryMail,
    UpdateSubscriber,
)
from cartnet.shop.notifications.mail_limit import HELD_BACK_REASONS
from cartnet.shop.notifications.results import (
    Receivers,
    ReceiverState,
    UndeliveredMail,
    UndeliveredMails,
)
from cartnet.shop.notifications.sending.mail_check import MailChecker
from cartnet.shop.notifications.subscriber_rules import all_subscribers
from cartnet.shop.notifications.tables import (
    DocumentMailRow,
    SubscriberRow,
    UndeliveredMailRow,
)

MAILS_LISTED_MAX: Final = 100


class SubscriberHandlers:
    """Lets staff inspect and resume the delivery of webhooks and mail.

    :param checker: None if the shop has no mail server.
    """

    def __init__(self, dispatcher: Dispatcher, checker: MailChecker | None) -> None:
        self._dispatcher = dispatcher
        self._checker = checker
        dispatcher.serve(calls.LIST_RECEIVERS, self._list_subscribers)
        dispatcher.serve(calls.RESUME_RECEIVER, self._resume_subscriber)
        dispatcher.serve(calls.LIST_UNDELIVERED_MAIL, self._list_undelivered_mail)
        dispatcher.serve(calls.RETRY_MAIL, self._retry_mail)
        dispatcher.serve(calls.DISCARD_MAIL, self._discard_mail)

    async def _list_subscribers(self, context: RequestContext) -> Receivers:
        now = self._dispatcher.store.now()
        loses_replies = self._checker is not None and self._checker.loses_replies()

        def query(tables: Tables) -> Receivers:
            states = tuple(_describe(tables, s, now) for s in all_subscribers(tables))
            return Receivers(states, loses_replies)

        return await self._dispatcher.read_linearizable(context, query)

    async def _resume_subscriber(
        self, context: RequestContext[calls.ResumeSubscriberArgs]
    ) -> Receivers:
        name = context.args.name
        subscribers = await self._dispatcher.read_linearizable(context, all_subscribers)
        for each in subscribers:
            if each.name == name and not each.stopped:
                return await self._list_subscribers(context)
            if each.name == name:
                command = UpdateSubscriber(name, each.place)
                await self._dispatcher.propose(command, context.deadline)
                return await self._list_subscribers(context)
        raise ApiError(
            "not_found", "There is no webhook or mail subscriber with this name."
        )

    async def _list_undelivered_mail(
        self, context: RequestContext[calls.OrderMailArgs]
    ) -> UndeliveredMails:
        order, now = context.args.order, self._dispatcher.store.now()
        return await self._dispatcher.read_linearizable(
            context, lambda tables: _list_mails(tables, order, now)
        )

    async def _retry_mail(
        self, context: RequestContext[calls.OrderMailArgs]
    ) -> UndeliveredMails:
        await self._dispatcher.propose(RetryMail(context.args.order), context.deadline)
        return await self._list_undelivered_mail(context)

    async def _discard_mail(
        self, context: RequestContext[calls.OrderMailArgs]
    ) -> UndeliveredMails:
        order = context.args.order
        held_back = partial(undelivered.held_back, order=order)
        while await self._dispatcher.read_linearizable(context, held_back):
            await self._dispatcher.propose(DiscardMail(order), context.deadline)
        return await self._list_undelivered_mail(context)


def _list_mails(tables: Tables, order: str | None, now: int) -> UndeliveredMails:
    """List the undelivered mails about order events and documents, newest first."""

    def retry_at(mail: UndeliveredMailRow | DocumentMailRow) -> int | None:
        return None if mail.failed else max(mail.due_at, now)

    mails = [
        UndeliveredMail(
            m.name,
            m.order_id,
            m.number,
            m.event,
            m.first_tried_at,
            m.why,
            retry_at(m),
            held_back=bool(m.failed) and m.why in HELD_BACK_REASONS,
        )
        for m in undelivered.newest(tables, order, MAILS_LISTED_MAX)
    ]
    documents = [
        UndeliveredMail(
            CUSTOMERS,
            m.order_id,
            m.order_number,
            m.kind,
            m.queued_at,
            m.why or "",
            retry_at(m),
        )
        for m in document_rules.newest(tables, order, MAILS_LISTED_MAX)
    ]
    merged = merge(documents, mails, key=lambda m: m.first_tried_at, reverse=True)
    return UndeliveredMails(tuple(merged)[:MAILS_LISTED_MAX])


def _describe(tables: Tables, subscriber: SubscriberRow, now: int) -> ReceiverState:
    """Describe a subscriber. It counts as failing if it has deferred mails."""
    name = subscriber.name
    deferred: list[tuple[int | None, str | None]] = [
        (mail.first_tried_at, mail.why) for mail in undelivered.deferred(tables, name)
    ]
    failed = undelivered.count_failed(tables, name)
    waiting = backlog.count_events(tables, subscriber)
    waiting += undelivered.count_queued(tables, name)
    if name == CUSTOMERS:
        deferred += [(m.queued_at, m.why) for m in document_rules.deferred(tables)]
        failed += document_rules.count_failed(tables)
    since, why = subscriber.failing_since, subscriber.why
    if since is None and deferred:
        since, why = deferred[0]
    oldest = backlog.waiting_since(tables, subscriber)
    return ReceiverState(
        name,
        waiting,
        since,
        why,
        bool(subscriber.stopped),
        blocked=subscriber.failing_since is not None,
        deferred=len(deferred),
        failed=failed,
        backlog_seconds=max(to_wall_time(tables, now) - oldest, 0) if oldest else UNSET,
    )
