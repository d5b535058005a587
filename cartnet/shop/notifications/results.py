"""API responses about order feed subscribers and undelivered mail."""

from typing import Literal

import msgspec


class ReceiverState(msgspec.Struct):
    """The delivery status of a subscriber to the order feed: a webhook or a mail queue.

    :ivar waiting: The number of events that it has not received yet.
    :ivar failing_since: The time of the first attempt to deliver the event that keeps
        failing or, without such an event, the oldest mail that awaits a retry. It is
        null if there is neither.
    :ivar why: The error of the last attempt, or the reason why its events are held.
    :ivar stopped: Whether delivery is suspended until ``resume_receiver`` is called.
    :ivar blocked: Whether it currently accepts nothing, so that all events wait.
    :ivar deferred: The number of its mails that will be retried.
    :ivar failed: The number of its mails that have failed in the last 30 days.
    :ivar backlog_seconds: The age of its oldest waiting mail; absent if none waits.
        Elections and restarts do not reset it.
    """

    name: str
    waiting: int
    failing_since: int | None
    why: str | None
    stopped: bool
    blocked: bool = False
    deferred: int = 0
    failed: int = 0
    backlog_seconds: int | msgspec.UnsetType = msgspec.UNSET


class Receivers(msgspec.Struct, omit_defaults=True):
    """All subscribers to the order feed.

    :ivar loses_replies: Whether customers' replies to mails are lost, because the
        sender is an address like ``noreply@``, and ``footer_contact`` has no other.
    """

    receivers: tuple[ReceiverState, ...]
    loses_replies: bool = False


class UndeliveredMail(msgspec.Struct, omit_defaults=True):
    """A mail about an order that was deferred or has failed.

    :ivar receiver: ``mail to customers`` or ``mail to the owner``.
    :ivar number: The order number.
    :ivar event: The kind of event, such as ``placed`` or ``shipped``; or else the kind
        of document that the mail brings, ``invoice`` or ``credit_note``.
    :ivar why: The outcome of the last attempt.
    :ivar retry_at: The time of the next attempt; null if the mail has failed.
    :ivar held_back: Whether it has failed because it exceeded a limit against spam.
    """

    receiver: str
    order: str
    number: int | None
    event: str
    first_tried_at: int
    why: str
    retry_at: int | None
    held_back: bool = False


class UndeliveredMails(msgspec.Struct):
    """The newest 100 undelivered mails, newest first."""

    mails: tuple[UndeliveredMail, ...]


class MailCheck(msgspec.Struct, frozen=True):
    """The state of a test mail.

    :ivar state: ``accepted`` by the mail server, ``failed``, or still ``sending``.
    :ivar why: The error or the mail server's reply, if it failed.
    :ivar advice: An explanation of ``why`` in plain words, with what to do about it.
    """

    to: str
    state: Literal["sending", "accepted", "failed"]
    why: str | None = None
    advice: str | None = None


class MailPreview(msgspec.Struct, frozen=True, omit_defaults=True):
    """An email about a made-up order, in the shop's language.

    :ivar subject: The subject line.
    :ivar text: The email's body, as plain text.
    :ivar html: The email's body as an HTML document, with its pictures as ``data:``
        URLs. It is missing if an edited template fails, because such an email is sent
        as plain text. Only the web server includes the logo.
    """

    subject: str
    text: str
    html: str | None = None


class Recipient(msgspec.Struct, frozen=True, omit_defaults=True):
    """An order's current email address, if any, and the secret of its private link.

    :ivar client: A hash of the client address that placed the order, while it is kept.
    :ivar unmailed: The id of the invoice that was written when staff entered the order,
        if they chose to send no mail.
    """

    email: str = ""
    access_key: str | None = None
    client: int | None = None
    unmailed: str | None = None
