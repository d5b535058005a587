"""API calls and their arguments for order feed subscribers and undelivered mail."""

from __future__ import annotations

from typing import Final

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call, by_name
from cartnet.shop.api.field_types import OrderId, SingleLine
from cartnet.shop.notifications.results import Receivers, UndeliveredMails


class ResumeSubscriberArgs(Arguments, frozen=True):
    name: SingleLine


class OrderMailArgs(Arguments, frozen=True):
    """The mails of one order or, without ``order``, of all orders."""

    order: OrderId | None = None


CALLS: Final = by_name(
    Call(
        "list_receivers",
        NoArguments,
        "staff",
        "List the order feed's webhook and mail subscribers, with their delivery"
        " status",
        Receivers,
        http="GET /receivers",
        via="inventory",
        right="orders",
    ),
    Call(
        "resume_receiver",
        ResumeSubscriberArgs,
        "staff",
        "Resume deliveries to a suspended subscriber",
        Receivers,
        http="POST /receivers/{name}/resume",
        errors=("not_found",),
        via="inventory",
        right="orders",
    ),
    Call(
        "list_undelivered_mail",
        OrderMailArgs,
        "staff",
        "List the order mails that were deferred or have failed",
        UndeliveredMails,
        http="GET /mail/undelivered",
        via="inventory",
        right="orders",
    ),
    Call(
        "retry_mail",
        OrderMailArgs,
        "staff",
        "Retry undelivered mails now. Failed mails are only retried if `order` is"
        " given",
        UndeliveredMails,
        http="POST /mail/retry",
        via="inventory",
        right="orders",
    ),
)
