"""The inventory's record of undelivered mails."""

import pytest

from cartnet.shop.notifications import rules as undelivered
from cartnet.shop.notifications.commands import (
    PruneSubscribers,
    RecordMailFailure,
    RemoveMailFailure,
    RetryMail,
    UpdateSubscriber,
)
from cartnet.shop.notifications.subscriber_rules import all_subscribers
from tests.shop.log_fixture import START, inventory

LATER = START + 60


@pytest.fixture
def log():
    """Order a has two deferred mails, and order b a failed one."""
    log = inventory()
    log.do(UpdateSubscriber("mail", 0))
    for place, order, failed in ((1, "a", 0), (2, "a", 0), (3, "b", 1)):
        log.do(
            RecordMailFailure(
                "mail", place, order, 1, "placed", START, "why", LATER, failed
            )
        )
    return log


def due(log, now):
    mails = log.read(lambda tables: undelivered.due(tables, "mail", now))
    return [mail.place for mail in mails]


def recorded(log):
    return log.read(lambda tables: undelivered.of_order(tables, None))


def test_recording_advances_the_subscriber(log):
    assert [receiver.place for receiver in log.read(all_subscribers)] == [3]


def test_mails_of_one_order_are_due_in_turn(log):
    second = recorded(log)[1]
    assert (due(log, START), due(log, LATER)) == ([], [1, 3])
    assert log.read(lambda tables: undelivered.is_behind(tables, second))

    log.do(RemoveMailFailure("mail", 1))
    log.do(RemoveMailFailure("mail", 1))

    assert due(log, LATER) == [2, 3]


def test_a_failed_mail_is_retried_only_by_its_order(log):
    log.do(RetryMail())
    assert due(log, START) == [1]
    log.do(RetryMail("b"))
    assert due(log, START) == [1, 3]


def test_a_removed_subscriber_keeps_no_mails(log):
    log.do(PruneSubscribers(()))
    log.do(RecordMailFailure("mail", 4, "c", 1, "placed", START, "why", LATER, 0))
    assert recorded(log) == []
