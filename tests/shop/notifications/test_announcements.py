"""Mails about a delay go to many customers, so they yield to all other mails."""

from twisted.internet.defer import Deferred

from cartnet.shop.notifications.backlog import MAIL_BACKLOG_SECONDS
from cartnet.shop.notifications.errors import Undelivered
from cartnet.shop.notifications.sending import mail_queue
from cartnet.shop.notifications.sending.mail_retries import RETRY_SECONDS_MIN
from tests.shop.notifications.mail_queue_case import (
    ANN,
    GREYLISTED,
    MailQueueCase,
)
from tests.shop.preorders.workshop import DATE, LATER

WAITING = [f"{number}@example.org" for number in range(5)]


class AnnouncementTests(MailQueueCase):
    """Each test begins while the mail server is slow to accept the first mail."""

    def setUp(self) -> None:
        super().setUp()
        self.patch(mail_queue, "ANNOUNCEMENTS_AT_ONCE", 2)
        self.patch(mail_queue, "PATIENCE_SECONDS", 3600)
        self.call("put_item", item="V", name="V", price=1, stock=9, preorder_date=DATE)
        lines = [{"item": "V", "quantity": 1}]
        self.orders = {
            to: self.call("create_order", key=to, lines=lines, contact={"email": to})
            for to in WAITING
        }
        self.market.run(2)
        self.mailer.sent.clear()
        self.mailer.tried.clear()
        self.accepted: Deferred[None] = Deferred()
        self.mailer.outcomes = dict.fromkeys(WAITING, self.accepted)
        self.call("change_item", item="V", preorder_date=LATER)
        self.call("announce_preorder_delay", item="V")
        self.market.run(5)
        [self.first] = self.mailer.tried
        self.others = [each for each in WAITING if each != self.first]

    def accept_all(self) -> None:
        self.mailer.outcomes.clear()
        self.accepted.callback(None)
        self.market.run(10)

    def titles(self, to: str) -> list[str]:
        return [mail.title for mail in self.mailer.sent if mail.to == to]

    def test_new_order_does_not_wait(self) -> None:
        self.order(ANN)
        self.assertEqual(self.sent(), [ANN])

        self.accept_all()

        self.assertCountEqual(self.sent(), [ANN, *WAITING])
        self.assertEqual(self.state("waiting", "deferred"), (0, 0))

    def test_retry_for_a_new_order_waits_for_one_batch_only(self) -> None:
        self.mailer.outcomes[ANN] = GREYLISTED
        self.order(ANN)
        self.jump(RETRY_SECONDS_MIN)

        self.accept_all()

        self.assertEqual(self.sent().index(ANN), 2)

    def test_outage_ends_the_round(self) -> None:
        down = Undelivered("the server is down")
        self.mailer.outcomes = dict.fromkeys(WAITING, down)
        self.accepted.errback(down)
        self.market.run(10)
        self.assertEqual(len(self.mailer.tried), 2)

        self.mailer.outcomes.clear()
        self.jump(RETRY_SECONDS_MIN)
        self.market.run(10)

        self.assertCountEqual(self.sent(), WAITING)

    def test_queued_mails_are_no_problem(self) -> None:
        self.jump(MAIL_BACKLOG_SECONDS)

        self.assertEqual(self.undelivered(), [])
        self.assertEqual(self.undelivered(order=self.orders[self.first]["id"]), [])
        [receiver] = self.call("list_receivers")["receivers"]
        self.assertEqual((receiver["waiting"], receiver["deferred"]), (5, 0))
        self.assertNotIn("backlog_seconds", receiver)

    def test_rejected_announcement_is_listed_and_retried(self) -> None:
        to = self.others[-1]
        self.mailer.outcomes = {to: GREYLISTED}
        self.accepted.callback(None)
        self.market.run(10)
        self.assertEqual([each["why"] for each in self.undelivered()], ["greylisted"])

        self.mailer.outcomes.clear()
        self.jump(RETRY_SECONDS_MIN)

        self.assertCountEqual(self.sent(), WAITING)

    def test_none_is_sent_once_the_order_no_longer_waits(self) -> None:
        cancelled, shipped, released, waiting = self.others
        self.call("cancel_order", order=self.orders[cancelled]["id"])
        for to in shipped, released:
            self.call("release_order", order=self.orders[to]["id"], holder="preorder:V")
        self.call("ship_order", order=self.orders[shipped]["id"])
        self.market.run(2)

        self.accept_all()

        told = [mail.to for mail in self.mailer.sent if "new date" in mail.title]
        self.assertEqual(told, [self.first, waiting])
        self.assertIn("cancelled", *self.titles(cancelled))
        self.assertIn("on its way", *self.titles(shipped))

    def test_later_mail_takes_its_orders_announcement_to_the_front(self) -> None:
        last = self.others[-1]
        contact = {"email": last, "name": "Zoë"}
        self.call("correct_order", order=self.orders[last]["id"], contact=contact)
        self.market.run(2)

        self.accept_all()

        self.assertEqual(self.sent()[2], last)
        announcement, correction = self.titles(last)
        self.assertIn("new date", announcement)
        self.assertIn("updated", correction)

    def test_next_leader_sends_the_rest(self) -> None:
        self.delivery.stop()
        self.mailer.outcomes.clear()

        self.start_delivery()
        self.market.run(10)

        self.assertCountEqual(self.sent(), WAITING)
