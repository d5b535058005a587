"""One mailbox gets few mails about orders that were never paid or shipped."""

import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.notifications.mail_limit import BUSY_MAILBOX
from cartnet.shop.notifications.mail_limit import UNPAID_MAILS_PER_HOUR_MAX as LIMIT
from cartnet.shop.notifications.sending.mail_retries import RETRY_SECONDS_MAX
from cartnet.shop.notifications.tables import RecentMailRow
from tests.shop.notifications.mail_queue_case import (
    ANN,
    BOB,
    GREYLISTED,
    MailQueueCase,
    ScriptedMailer,
)

pytestmark = pytest.mark.standard


class MailLimitTests(MailQueueCase):
    def reach_limit(self) -> None:
        for _ in range(LIMIT):
            self.order(ANN)

    def test_further_mails_are_listed_as_failed(self) -> None:
        self.reach_limit()

        held_back, _ = self.order(ANN), self.order(BOB)
        self.jump(2 * 3600)

        self.assertEqual(self.sent(), [*[ANN] * LIMIT, BOB])
        [mail] = self.undelivered()
        self.assertEqual(
            (mail["order"], mail["why"], mail["retry_at"]),
            (held_back, BUSY_MAILBOX, None),
        )
        self.assertEqual(self.state("deferred", "failed"), (0, 1))
        self.assertNotIn(b"example", b"".join(self.market.groups["it"].entries))

    def test_limit_lasts_an_hour_and_then_leaves_nothing(self) -> None:
        self.reach_limit()
        self.jump(3500)
        self.order(ANN)
        self.assertEqual(len(self.sent()), LIMIT)

        self.jump(100)
        self.order(ANN)

        self.assertEqual(len(self.sent()), LIMIT + 1)
        store = self.market.groups["it"].members["it0"]
        reading = store.read(lambda tables: tables.select(RecentMailRow, "TRUE"))
        self.assertEqual(len(self.market.wait(reading)), 1)

    def test_spellings_of_one_mailbox_share_the_limit(self) -> None:
        for _ in range(LIMIT):
            self.order("ann.b@gmail.com")

        for spelling in (
            "ANN.B@GMAIL.COM",
            "a.n.n.b@gmail.com",
            "annb+shop@gmail.com",
            "annb@googlemail.com",
            "annb@gmail.com.",
            "annb@\uff47mail.com",
        ):
            self.order(spelling)
        self.order("annb@example.org")

        self.assertEqual(self.sent()[LIMIT:], ["annb@example.org"])

    def test_cancellations_on_any_shard_count(self) -> None:
        self.market.change_settings(
            payment_methods=[{"id": "bank_transfer", "instructions": "IBAN"}]
        )
        self.market.run(1)
        sessions = [self.session, self.market.log_in("s2", "eve")]

        for number in range(LIMIT):
            self.session = sessions[number % 2]
            self.market.ask("cancel_order", self.session, order=self.order(ANN))
        self.market.run(1)

        self.assertEqual((len(self.sent()), len(self.undelivered())), (LIMIT, LIMIT))

    def test_paid_and_shipped_orders_are_never_held_back(self) -> None:
        self.reach_limit()
        paid, shipped = self.order(ANN), self.order(ANN)

        self.call("confirm_payment", order=paid, amount=100, reference="r")
        self.call("mark_order", order=shipped, delivery="shipped")
        self.call("mark_order", order=shipped, delivery="open")
        for order in (paid, shipped):
            self.call("cancel_order", order=order)
        self.market.run(1)

        self.assertEqual(len(self.sent()), LIMIT + 3)
        self.assertEqual({mail["event"] for mail in self.undelivered()}, {"placed"})

    def test_order_that_was_shipped_while_its_mail_waited(self) -> None:
        self.reach_limit()
        self.delivery.stop()
        self.call("mark_order", order=self.order(ANN), delivery="shipped")

        self.start_delivery()
        self.market.run(2)

        self.assertEqual((len(self.sent()), self.undelivered()), (LIMIT + 2, []))

    def test_shipped_orders_do_not_count(self) -> None:
        for _ in range(LIMIT):
            self.call("mark_order", order=self.order(ANN), delivery="shipped")
        self.market.run(1)

        self.assertEqual((len(self.sent()), self.undelivered()), (2 * LIMIT, []))

    def test_new_leader_keeps_the_count_and_repeats_only_the_current_mail(self) -> None:
        self.delivery.stop()
        for address in [*[ANN] * (LIMIT - 1), BOB, ANN, ANN]:
            self.order(address)
        self.mailer.outcomes[BOB] = Deferred()
        self.delivery = self.start_delivery()
        self.market.run(1)
        self.delivery.stop()
        self.mailer = ScriptedMailer()

        self.start_delivery()
        self.market.run(1)

        self.assertEqual((self.sent(), len(self.undelivered())), ([BOB, ANN], 1))

    def test_deferred_mails_do_not_pile_up(self) -> None:
        """Mails that were deferred in different hours count when they are retried."""
        self.mailer.outcomes[ANN] = GREYLISTED
        self.reach_limit()
        self.delivery.stop()
        self.jump(2 * 3600)
        self.reach_limit()
        self.mailer.outcomes.clear()

        self.start_delivery()
        self.jump(RETRY_SECONDS_MAX / 2)

        self.assertEqual((len(self.sent()), len(self.undelivered())), (LIMIT, LIMIT))

    def test_retry_does_not_count_against_itself(self) -> None:
        self.mailer.outcomes[ANN] = GREYLISTED
        self.reach_limit()
        self.mailer.outcomes.clear()

        self.jump(60)

        self.assertEqual((len(self.sent()), self.undelivered()), (LIMIT, []))

    def test_staff_can_send_a_mail_that_was_held_back(self) -> None:
        self.reach_limit()
        order, _ = self.order(ANN), self.order(ANN)

        self.call("retry_mail")
        self.call("retry_mail", order=order)
        self.market.run(5)

        self.assertEqual((len(self.sent()), len(self.undelivered())), (LIMIT + 1, 1))
