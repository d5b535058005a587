"""Log commands for order feed subscribers, undelivered mail and alerts."""

from typing import Annotated

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.machines.locks import Lock
from cartnet.shop.notifications.tables import AlertRow


class UpdateSubscriber(Command, frozen=True, tag="note_receiver"):
    """Record a subscriber's progress. A new subscriber starts at the end of the feed.

    The fields are those of :class:`SubscriberRow`.
    """

    locks = (Lock.SUBSCRIBER,)

    name: str
    place: int = 0
    failing_since: int | None = None
    why: str | None = None
    stopped: int = 0
    waiting_since: Annotated[int | None, Since(versions.V10)] = None


class PruneSubscribers(Command, frozen=True, tag="keep_receivers"):
    """Delete every order feed subscriber that is not in ``names``, and its progress."""

    locks = (Lock.ALL_SUBSCRIBERS,)

    names: tuple[str, ...]


class RecordMailFailure(Command, frozen=True, tag="note_mail"):
    """Record that a mail was deferred or has failed.

    The fields are those of :class:`UndeliveredMailRow`.
    """

    locks = (Lock.SUBSCRIBER,)

    name: str
    place: int
    order_id: str
    number: int | None
    event: str
    first_tried_at: int
    why: str
    due_at: int
    failed: int


class RemoveMailFailure(Command, frozen=True, tag="forget_mail"):
    """Remove the record of a mail that was delivered after all, or failed long ago."""

    locks = (Lock.SUBSCRIBER,)

    name: str
    place: int


class RetryMail(Command, frozen=True, tag="retry_mail"):
    """Try the undelivered mails of one order again, or those of all orders."""

    locks = (Lock.ALL_SUBSCRIBERS,)

    order: str | None = None


class DiscardMail(Command, frozen=True, tag="discard_mail"):
    """Delete one batch of the held-back mails of one order, or of all orders."""

    locks = (Lock.ALL_SUBSCRIBERS,)

    order: str | None = None


class CountMail(Command, frozen=True, tag="count_mail"):
    """Count a mail towards the hourly limits, just before it is sent.

    :ivar client_max: The limit for ``client``.
    :ivar name: The name of the order feed subscriber that sends the mail. The other
        fields are those of :class:`RecentMailRow`.
    """

    locks = (Lock.SUBSCRIBER,)

    name: str
    place: int
    mailbox: str
    client: Annotated[int | None, Since(versions.V9)] = None
    client_max: Annotated[int, Since(versions.V9)] = 0


class DeferDocumentMail(Command, frozen=True, tag="defer_document_mail"):
    """Record that the mail with an invoice or credit note was deferred or failed.

    The fields are those of :class:`DocumentMailRow`.
    """

    locks = (Lock.ALL_SUBSCRIBERS,)  # This is the same lock that RetryMail takes.

    order: str
    document: str
    why: str
    due_at: int
    failed: bool


class RemoveDocumentMail(Command, frozen=True, tag="remove_document_mail"):
    """Dequeue a document's mail that was sent, is unwanted, or failed long ago."""

    locks = (Lock.ALL_SUBSCRIBERS,)

    order: str
    document: str


class RecordReachedUrl(Command, frozen=True, tag="record_reached_url"):
    """Record that the shop's URL has answered, so that a later failure is a problem."""

    locks = (Lock.ALL_SUBSCRIBERS,)

    url: str


class SaveAlarm(Command, frozen=True, tag="save_alarm"):
    """Store an ``AlarmRow``."""

    locks = (Lock.ALL_SUBSCRIBERS,)

    name: str
    shop: str
    state: str


class ReplaceAlerts(Command, frozen=True, tag="replace_alerts"):
    """Store the current alerts, and delete all others."""

    locks = (Lock.ALL_SUBSCRIBERS,)

    alerts: tuple[AlertRow, ...]
