"""Finds the webhooks and mail subscribers that do not get what is sent to them."""

from typing import Final

from cartnet.config.notifications import CUSTOMERS
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.status import DeliveryFailure
from cartnet.shop.notifications import document_rules
from cartnet.shop.notifications import rules as undelivered
from cartnet.shop.notifications.backlog import LATE_ORDERS_MIN
from cartnet.shop.notifications.subscriber_rules import all_subscribers

MAIL_LATE_SECONDS: Final = 3600
"""A mail that the mail server keeps deferring counts as late after this time.

Delays that are caused by greylisting are shorter than this.
"""


def failing_deliveries(tables: Tables, now: int) -> tuple[DeliveryFailure, ...]:
    """Return the subscribers that accept nothing, or whose mails are late."""
    failures = []
    for each in all_subscribers(tables):
        if each.stopped or each.failing_since is not None:
            reason, suspended = each.why or "", bool(each.stopped)
            failures.append(DeliveryFailure(each.name, reason, suspended))
        elif late := _why_late(tables, each.name, now - MAIL_LATE_SECONDS):
            failures.append(DeliveryFailure(each.name, late))
    return tuple(failures)


def _why_late(tables: Tables, name: str, before: int) -> str | None:
    # If the mail provider has closed the shop's account, the only sign may be that it
    # defers every single mail.
    reasons: dict[str, str | None] = {}
    for mail in undelivered.deferred(tables, name):
        if mail.first_tried_at <= before:
            reasons.setdefault(mail.order_id, mail.why)
    if name == CUSTOMERS:
        for document in document_rules.deferred(tables):
            if document.queued_at <= before:
                reasons.setdefault(document.order_id, document.why)
        if len(reasons) < LATE_ORDERS_MIN:
            return None
    return next(reversed(reasons.values()), None)
