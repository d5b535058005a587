"""The inventory group's handlers for order feed subscribers and undelivered mail."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from cartnet.base.errors import ApiError
from cartnet.base.limits import ENTRIES_LOST_MAX
from cartnet.shop.notifications import calls
from cartnet.shop.notifications import rules as undelivered
from cartnet.shop.notifications.commands import (
    RetryMail,
    UpdateSubscriber,
)
from cartnet.shop.notifications.results import (
    Receivers,
    ReceiverState,
    UndeliveredMail,
    UndeliveredMails,
)
from cartnet.shop.notifications.subscriber_rules import all_subscribers
from cartnet.shop.orders import feed_offsets

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.notifications.tables import SubscriberRow

MAILS_LISTED_MAX: Final = 100


class SubscriberHandlers:
    """Lets staff inspect and resume deliveries."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.LIST_RECEIVERS, self._list_subscribers)
        dispatcher.serve(calls.RESUME_RECEIVER, self._resume_subscriber)
        dispatcher.serve(calls.LIST_UNDELIVERED_MAIL, self._list_undelivered_mail)
        dispatcher.serve(calls.RETRY_MAIL, self._retry_mail)

    async def _list_subscribers(self, context: RequestContext) -> object:
        def query(tables: Tables) -> Receivers:
            subscribers = all_subscribers(tables)
            return Receivers(tuple(_describe(tables, each) for each in subscribers))

        return await self._dispatcher.read_linearizable(context, query)

    async def _resume_subscriber(
        self, context: RequestContext[calls.ResumeSubscriberArgs]
    ) -> object:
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
    ) -> object:
        order, now = context.args.order, self._dispatcher.store.now()
        mails = await self._dispatcher.read_linearizable(
            context, lambda tables: undelivered.newest(tables, order, MAILS_LISTED_MAX)
        )
        return UndeliveredMails(
            tuple(
                UndeliveredMail(
                    mail.name,
                    mail.order_id,
                    mail.number,
                    mail.event,
                    mail.first_tried_at,
                    mail.why,
                    retry_at=None if mail.failed else max(mail.due_at, now),
                )
                for mail in mails
            )
        )

    async def _retry_mail(self, context: RequestContext[calls.OrderMailArgs]) -> object:
        await self._dispatcher.propose(RetryMail(context.args.order), context.deadline)
        return await self._list_undelivered_mail(context)


def _describe(tables: Tables, subscriber: SubscriberRow) -> ReceiverState:
    """Describe a subscriber. It counts as failing if it has deferred mails."""
    deferred = undelivered.deferred(tables, subscriber.name)
    since, why = subscriber.failing_since, subscriber.why
    if since is None and deferred:
        since, why = deferred[0].first_tried_at, deferred[0].why
    return ReceiverState(
        subscriber.name,
        # The modulo removes the gap in the offsets that a recovery leaves.
        (feed_offsets.last_offset(tables) - subscriber.place) % ENTRIES_LOST_MAX,
        since,
        why,
        bool(subscriber.stopped),
        blocked=subscriber.failing_since is not None,
        deferred=len(deferred),
        failed=undelivered.count_failed(tables, subscriber.name),
    )
