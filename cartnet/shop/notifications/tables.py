"""Tables for order feed subscribers, for mail, and for alerts."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored


@stored("receivers", "name", kept=True)
class SubscriberRow(msgspec.Struct, frozen=True, gc=False):
    """The progress of a subscriber to the order feed: a webhook or a mail queue.

    :ivar place: The offset of the last event that it has received.
    :ivar failing_since: The time of the first failed attempt at the next event, or
        null.
    :ivar why: The error of the last attempt, or null.
    :ivar stopped: 1 if delivery was suspended after failing for too long.
    :ivar waiting_since: The wall time of the next event, while a mail queue is behind.
    """

    name: str
    place: int
    failing_since: int | None = None
    why: str | None = None
    stopped: int = 0
    waiting_since: Annotated[int | None, Since(versions.V10)] = None


@stored(
    "undelivered_mails",
    "name",
    "place",
    indexes=(
        "undelivered_mails_due ON undelivered_mails (name, due_at)",
        "undelivered_mails_of_order ON undelivered_mails (order_id)",
    ),
)
class UndeliveredMailRow(msgspec.Struct, frozen=True, gc=False):
    """An order mail whose delivery was deferred or failed (since format version 7).

    A mail about a delay, or to the owner about an unpaid order, also has a row while it
    waits for its first attempt.

    The row holds no e-mail address and no text, because the inventory group stores it,
    and deleting a customer's account erases nothing there. Each attempt builds the mail
    again from its event in the order feed.

    :ivar name: The name of the mail queue (a subscriber to the order feed) that sends
        it.
    :ivar place: The feed offset of its event.
    :ivar number: The order number, or null.
    :ivar event: The kind of event, such as ``placed`` or ``shipped``.
    :ivar why: The outcome of the last attempt.
    :ivar due_at: When to try sending next or, if ``failed`` is 1, to delete this row.
    :ivar failed: 1 if automatic retries have ended. Staff can still request a retry.
    """

    name: str
    place: int
    order_id: str
    number: int | None
    event: str
    first_tried_at: int
    why: str
    due_at: int
    failed: int


@stored(
    "recent_mails",
    "place",
    indexes=(
        "recent_mails_to_mailbox ON recent_mails (mailbox)",
        "recent_mails_by_time ON recent_mails (sent_at)",
        "recent_mails_of_client ON recent_mails (client) WHERE client IS NOT NULL",
    ),
)
class RecentMailRow(msgspec.Struct, frozen=True, gc=False):
    """A mail that counts towards the hourly limit (since version 8).

    :ivar place: The feed offset of its event, negated for a mail to the owner.
    :ivar mailbox: A 32-bit hash of the mailbox, from which no address can be recovered.
    :ivar sent_at: The time of the latest attempt to send it.
    :ivar client: A 16-bit hash of the client address that placed the order, or null.
    """

    place: int
    mailbox: str
    sent_at: int
    client: Annotated[int | None, Since(versions.V9)] = None


@stored(
    "document_mails",
    "order_id",
    "document",
    indexes=("document_mails_due ON document_mails (due_at, queued_at)",),
)
class DocumentMailRow(msgspec.Struct, frozen=True, gc=False):
    """An invoice or a credit note that has not been mailed yet (since version 8).

    The row holds no e-mail address. Each attempt to send the document asks the order's
    shard for the customer's current address.

    :ivar document: The document's id.
    :ivar kind: ``invoice`` or ``credit_note``.
    :ivar why: The outcome of the last attempt; null before the first.
    :ivar due_at: When to try sending next or, if ``failed`` is 1, to delete this row.
    :ivar failed: 1 if automatic retries have ended. Staff can still request a retry.
    """

    order_id: str
    document: str
    order_number: int | None
    kind: str
    queued_at: int
    why: str | None = None
    due_at: int = 0
    failed: int = 0


@stored("reached_urls", "url")
class ReachedUrlRow(msgspec.Struct, frozen=True, gc=False):
    """A ``[shop] url`` that has once answered the shop itself (since version 9)."""

    url: str
    reached_at: int


@stored("alarms", "name")
class AlarmRow(msgspec.Struct, frozen=True, gc=False):
    """The times that an alarm has counted so far, as JSON (since version 10).

    :ivar shop: The inventory's group id. A restored shop has another, and counts anew.
    """

    name: str
    shop: str
    state: str


@stored("alerts", "kind", "subject")
class AlertRow(msgspec.Struct, frozen=True, gc=False):
    """A problem that has lasted long enough to alert the owner (since version 8).

    The row is kept until the owner has been told that the problem is over.

    :ivar text: The description of the problem when it began.
    :ivar reporter: The replica that reported the problem. It is set if only that
        replica's host can tell when the problem is over.
    :ivar ended_at: When the problem ended, or null while it lasts.
    :ivar mailed: 1 if the owner has been told that the problem began.
    """

    kind: str
    subject: str
    text: str
    reporter: str | None
    began_at: int
    ended_at: int | None = None
    mailed: int = 0
