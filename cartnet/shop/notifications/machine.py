"""The parts of the state machines for order event subscribers and mails."""

from typing import Final, assert_never

from cartnet.replication.objects import group
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import daily_notices, old_rules, owner_notices
from cartnet.shop.machines.machine import Part
from cartnet.shop.notifications import (
    alert_rules,
    document_rules,
    mail_limit,
    rules,
    subscriber_rules,
)
from cartnet.shop.notifications.commands import (
    CountMail,
    DeferDocumentMail,
    PruneSubscribers,
    RecordMailFailure,
    RemoveDocumentMail,
    RemoveMailFailure,
    RetryMail,
    UpdateSubscriber,
)
from cartnet.shop.notifications.tables import (
    AlarmRow,
    AlertRow,
    DocumentMailRow,
    ReachedUrlRow,
    RecentMailRow,
    SubscriberRow,
    UndeliveredMailRow,
)


def _update_subscriber(
    tables: Tables, index: int, now: int, command: UpdateSubscriber
) -> CommandResult:
    # A new shop registers its subscribers before it accepts an order.
    if (
        not old_rules.TRACKED_DELIVERIES.is_available(group.version(tables))
        and group.group_id(tables) is None
    ):
        return group.NOT_BOOTSTRAPPED
    return subscriber_rules.update_subscriber(tables, command)


def _apply(
    tables: Tables,
    index: int,
    now: int,
    command: PruneSubscribers
    | RecordMailFailure
    | RemoveMailFailure
    | RetryMail
    | CountMail
    | DeferDocumentMail
    | RemoveDocumentMail,
) -> CommandResult:
    match command:
        case PruneSubscribers():
            return subscriber_rules.prune_subscribers(tables, command)
        case RecordMailFailure():
            return rules.record(tables, now, command)
        case RemoveMailFailure():
            return rules.forget(tables, command)
        case RetryMail():
            document_rules.retry(tables, command.order)
            return rules.retry(tables, command)
        case CountMail():
            return mail_limit.count(tables, now, command)
        case DeferDocumentMail():
            return document_rules.defer(tables, command)
        case RemoveDocumentMail():
            return document_rules.remove(tables, command)
        case _:
            assert_never(command)


SHARD: Final = Part((owner_notices.OwnerNoticeRow,), (owner_notices.remove_in_shard,))

INVENTORY: Final = Part(
    (
        SubscriberRow,
        UndeliveredMailRow,
        RecentMailRow,
        DocumentMailRow,
        AlertRow,
        ReachedUrlRow,
        owner_notices.OwnerNoticeRow,
        AlarmRow,
        daily_notices.DailyNoticeRow,
        daily_notices.DailyMailRow,
    ),
    rules=(
        _apply,
        rules.discard,
        alert_rules.replace_alerts,
        alert_rules.record_reached_url,
        alert_rules.save_alarm,
        owner_notices.remove,
        daily_notices.claim,
        daily_notices.clear,
    ),
    opening_rules=(_update_subscriber,),
)
