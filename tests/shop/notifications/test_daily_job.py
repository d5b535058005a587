"""A daily mail is sent at most once in 24 hours, and no notice is lost."""

import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.notifications.daily_job import DAY_SECONDS
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from tests.shop.notifications.daily_mails import LowStockShop

M_IS_LOW = {"Shirt M": "5 left"}


@pytest.fixture
def shop():
    """Return a shop in which one notice is waiting."""
    shop = LowStockShop()
    shop.buy(units={"M": 15})
    yield shop
    shop.stop()


def test_a_notice_is_mailed_once(shop):
    assert shop.mails() == [M_IS_LOW]
    shop.skew = DAY_SECONDS
    assert shop.mails() == []


def test_later_notices_wait_a_day_even_for_a_new_leader(shop):
    shop.mails()
    shop.stop_jobs()
    shop.start_job()
    shop.buy(units={"L": 15})
    shop.buy(units={"S": 20})

    shop.skew = DAY_SECONDS - 60
    assert shop.mails() == []
    shop.skew = DAY_SECONDS
    assert shop.mails() == [{"Shirt S": "Sold out", "Shirt L": "5 left"}]


def test_two_leaders_send_one_mail(shop):
    shop.start_job()
    shop.groups["it"].holds = True
    shop.mails()
    shop.resume()
    assert shop.mails() == [M_IS_LOW]


def test_a_claim_that_timed_out_does_not_cost_a_day(shop):
    shop.groups["it"].holds = True
    shop.mails()
    shop.run(10)
    shop.resume()
    assert shop.mails() == [M_IS_LOW]


def test_an_undelivered_mail_is_retried_after_a_minute(shop):
    shop.replies = [Undelivered("The server is down.")]
    assert shop.mails() + shop.mails() == []
    assert shop.mails(60) + shop.mails() == [M_IS_LOW]


def retry_after_a_lost_reply(shop, meanwhile=lambda: None):
    """Return the ids of a mail whose acceptance was not heard, and of its retry."""
    shop.replies = [MailRejected("No answer to the message.", permanent=False)]
    shop.mails()
    meanwhile()
    shop.skew = 120
    shop.mails(60)
    shop.mails()
    return shop.message_ids


def test_a_repeated_mail_keeps_its_message_id(shop):
    first, second = retry_after_a_lost_reply(shop)
    assert first == second


def test_a_retry_with_a_further_notice_is_no_duplicate(shop):
    first, second = retry_after_a_lost_reply(shop, lambda: shop.buy(units={"L": 15}))
    assert first != second


def test_a_refused_mail_is_retried_the_next_day(shop):
    shop.replies = [MailRejected("No such user.", permanent=True)]
    assert shop.mails() + shop.mails(60) + shop.mails() == []
    shop.skew = DAY_SECONDS
    assert shop.mails() == [M_IS_LOW]


def test_a_crash_while_sending_loses_no_notice(shop):
    shop.replies = [Deferred()]
    shop.mails()
    shop.stop_jobs()
    shop.start_job()
    assert shop.mails() == []
    shop.skew = DAY_SECONDS
    assert shop.mails() == [M_IS_LOW]


def test_a_notice_that_is_renewed_while_its_mail_is_sent_stays(shop):
    shop.replies = [accepted := Deferred()]
    shop.mails()
    shop.buy(units={"M": 5})
    accepted.callback(None)
    assert shop.mails() == [M_IS_LOW]
    shop.skew = DAY_SECONDS
    assert shop.mails() == [{"Shirt M": "Sold out"}]


def test_a_claim_from_a_wrong_clock_blocks_no_mail(shop):
    shop.skew = 365 * DAY_SECONDS
    shop.mails()
    shop.skew = 0
    shop.buy(units={"L": 15})
    assert shop.mails() == [{"Shirt L": "5 left"}]


def test_the_queue_is_emptied_if_nobody_gets_mail(shop):
    shop.stop_jobs()
    shop.start_job(has_owner=False)
    shop.mails(3600)
    assert shop.queued() == []
