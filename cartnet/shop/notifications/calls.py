"""API calls and their arguments for order feed subscribers and for mail."""

from typing import Final

from cartnet.base.limits import RESENDS_MAX
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.accounts import login_changes
from cartnet.shop.accounts.commands import RemoveLoginChanges
from cartnet.shop.addresses.calls import check_email
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Email, OrderId, SingleLine
from cartnet.shop.machines import owner_notices
from cartnet.shop.notifications import document_rules
from cartnet.shop.notifications.confirmations import ResendConfirmation
from cartnet.shop.notifications.results import (
    MailCheck,
    MailPreview,
    Receivers,
    Recipient,
    UndeliveredMails,
)
from cartnet.shop.orders.results import PlacedOrder
from cartnet.shop.settings.entries import MailTextKey
from cartnet.shop.settings.field_types import Text


class ResumeSubscriberArgs(Arguments, frozen=True):
    name: Logged[SingleLine]


class OrderMailArgs(Arguments, frozen=True):
    """Selects undelivered mails.

    :ivar order: Selects only this order's mails, instead of those of all orders.
    """

    order: Logged[OrderId] | None = None


class SendTestMailArgs(Arguments, frozen=True):
    """The arguments of ``send_test_mail``.

    :ivar to: The recipient. The default is ``[mail] owner``, or else ``[mail] from``.
    """

    to: Email | None = None
    by: Trusted[SingleLine] | None = None

    def __post_init__(self) -> None:
        check_email("to", self.to)


class PreviewMailArgs(Arguments, frozen=True):
    """The arguments of ``preview_mail``.

    :ivar kind: The kind of email, which is a key of the setting ``mail_texts``.
    :ivar text: The text to show in place of the saved one.
    """

    kind: MailTextKey
    text: Text = ""


class ReadRecipientArgs(Arguments, frozen=True):
    order: OrderId


class ListNoticesArgs(Arguments, frozen=True):
    limit: int


class RemoveNoticesArgs(Arguments, frozen=True):
    notices: tuple[tuple[str, str], ...]


class RemoveLoginChangesArgs(Arguments, frozen=True):
    changes: tuple[tuple[str, int], ...]


LIST_RECEIVERS: Final = Call(
    "list_receivers",
    NoArguments,
    "staff",
    "List webhook and mail subscribers to order events, with their delivery status",
    Receivers,
    http="GET /receivers",
    right="orders",
    group="inventory",
)

RESUME_RECEIVER: Final = Call(
    "resume_receiver",
    ResumeSubscriberArgs,
    "staff",
    "Resume deliveries to a suspended subscriber",
    Receivers,
    http="POST /receivers/{name}/resume",
    errors=("not_found",),
    right="orders",
    group="inventory",
    audit="staff",
)

LIST_UNDELIVERED_MAIL: Final = Call(
    "list_undelivered_mail",
    OrderMailArgs,
    "staff",
    "List the order mails that were deferred or have failed",
    UndeliveredMails,
    http="GET /mail/undelivered",
    right="orders",
    group="inventory",
)

RETRY_MAIL: Final = Call(
    "retry_mail",
    OrderMailArgs,
    "staff",
    "Retry undelivered mails now. Failed mails are only retried if `order` is given",
    UndeliveredMails,
    http="POST /mail/retry",
    right="orders",
    group="inventory",
    audit="staff",
)

DISCARD_MAIL: Final = Call(
    "discard_mail",
    OrderMailArgs,
    "staff",
    "Discard the mails that were suppressed to prevent spam",
    UndeliveredMails,
    http="POST /mail/discard",
    right="orders",
    group="inventory",
    audit="staff",
)

SEND_TEST_MAIL: Final = Call(
    "send_test_mail",
    SendTestMailArgs,
    "staff",
    "Send a test mail. While its `state` is `sending`, repeat the call with the same"
    " idempotency key",
    MailCheck,
    http="POST /mail/test",
    errors=("conflict", "rate_limited"),
    right="settings",
    group="inventory",
    audit="staff",
)

PREVIEW_MAIL: Final = Call(
    "preview_mail",
    PreviewMailArgs,
    "staff",
    "Show a text for `mail_texts` in an email about a made-up order. Nothing is saved"
    " or sent",
    MailPreview,
    http="POST /mail/preview",
    right="settings",
    group="router",
)

READ_RECIPIENT: Final = Call(
    "read_recipient",
    ReadRecipientArgs,
    "replica",
    response=Recipient,
    group="shard",
    query=lambda tables, args: document_rules.recipient(tables, args.order),
)

LIST_SHARD_NOTICES: Final = Call(
    "list_shard_notices",
    ListNoticesArgs,
    "replica",
    response=list[owner_notices.OwnerNoticeRow],
    group="shard",
    query=lambda tables, args: owner_notices.oldest(tables, args.limit),
)

REMOVE_SHARD_NOTICES: Final = Call(
    "remove_shard_notices",
    RemoveNoticesArgs,
    "replica",
    group="shard",
    command=owner_notices.RemoveShardNotices,
)

LIST_LOGIN_CHANGES: Final = Call(
    "list_login_changes",
    ListNoticesArgs,
    "replica",
    response=list[login_changes.LoginChangeRow],
    group="shard",
    query=lambda tables, args: login_changes.oldest(tables, args.limit),
)

REMOVE_LOGIN_CHANGES: Final = Call(
    "remove_login_changes",
    RemoveLoginChangesArgs,
    "replica",
    group="shard",
    command=RemoveLoginChanges,
)

CALLS: Final = (
    LIST_RECEIVERS,
    RESUME_RECEIVER,
    LIST_UNDELIVERED_MAIL,
    RETRY_MAIL,
    DISCARD_MAIL,
    SEND_TEST_MAIL,
    PREVIEW_MAIL,
    READ_RECIPIENT,
    LIST_SHARD_NOTICES,
    REMOVE_SHARD_NOTICES,
    LIST_LOGIN_CHANGES,
    REMOVE_LOGIN_CHANGES,
)


class ResendConfirmationArgs(Arguments, frozen=True):
    order: Logged[OrderId]
    by: Trusted[SingleLine] | None = None


RESEND_CONFIRMATION: Final = Call(
    "resend_confirmation",
    ResendConfirmationArgs,
    "staff",
    "Email an order's confirmation again, to its present address. An `unpaid` order"
    " gets the request to pay instead, and an unpaid one with `due_at` a reminder."
    " The call needs an idempotency key, and works"
    f" {RESENDS_MAX} times for each order",
    PlacedOrder,
    http="POST /orders/{id=order}/confirmation",
    errors=("not_found", "conflict", "too_large"),
    right="orders",
    group="order",
    command=ResendConfirmation,
)

CONFIRMATION_CALLS: Final = (RESEND_CONFIRMATION,)
