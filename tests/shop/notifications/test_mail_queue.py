"""Single mails are deferred, retried or abandoned while the others go out."""

from typing import Any

import pytest
from twisted.internet.defer import Deferred, fail

from cartnet.base.errors import ApiError
from cartnet.shop.notifications.commands import PruneSubscribers, UpdateSubscriber
from cartnet.shop.notifications.delivery import (
    MAIL_BATCH_EVENTS_MAX,
)
from cartnet.shop.notifications.errors import Undelivered
from cartnet.shop.notifications.sending.mail_queue import (
    CONNECTIONS_MAX,
    PATIENCE_SECONDS,
)
from cartnet.shop.notifications.sending.mail_retries import (
    FAILED_KEPT_SECONDS,
    GIVE_UP_SECONDS,
    RETRY_SECONDS_MAX,
    RETRY_SECONDS_MIN,
)
from tests.shop.notifications.mail_queue_case import (
    ANN,
    BOB,
    GREYLISTED,
    UNKNOWN,
    MailQueueCase,
    ScriptedMailer,
)

pytestmark = pytest.mark.standard


class MailQueueTests(MailQueueCase):
    def test_deferred_mail_blocks_no_other(self) -> None:
        """A deferred mail is shown, delays no other, and is sent once later."""
        self.mailer.outcomes[ANN] = GREYLISTED
        deferred, other = self.order(ANN), self.order(BOB)

        self.assertEqual(self.sent(), [BOB])
        self.assertEqual(self.undelivered(order=other), [])
        [mail] = self.undelivered(order=deferred)
        self.assertEqual((mail["event"], mail["why"]), ("placed", "greylisted"))
        self.assertEqual(mail["retry_at"] - mail["first_tried_at"], RETRY_SECONDS_MIN)
        self.assertEqual(
            self.state("blocked", "deferred", "why"), (False, 1, "greylisted")
        )
        self.assertNotIn(b"example", b"".join(self.market.groups["it"].entries))

        self.mailer.outcomes.clear()
        self.jump(RETRY_SECONDS_MIN)
        self.jump(RETRY_SECONDS_MAX)

        self.assertEqual(self.sent(), [BOB, ANN])
        self.assertEqual(self.state("deferred", "failing_since"), (0, None))

    def test_mail_waits_for_the_saved_settings(self) -> None:
        """Just after a start, neither a new mail nor a deferred one is composed."""
        self.mailer.outcomes[ANN] = GREYLISTED
        self.order(ANN)
        self.mailer.outcomes.clear()
        self.delivery.stop()
        self.order(BOB)
        settings = self.market.settings
        settings.stop()
        settings.is_loading = True

        self.start_delivery()
        self.jump(RETRY_SECONDS_MIN)
        self.assertEqual(self.sent(), [])

        settings.start(self.market.clients["it"], self.market.clock)
        self.market.run(5)
        self.assertEqual(sorted(self.sent()), [ANN, BOB])

    def test_new_leader_retries_recorded_mails(self) -> None:
        """The next leader sends both a deferred mail and an interrupted one."""
        self.mailer.outcomes = {ANN: GREYLISTED, BOB: Deferred()}
        self.order(ANN)
        self.order(BOB)
        self.jump(PATIENCE_SECONDS)

        self.delivery.stop()
        self.mailer.outcomes.clear()
        self.jump(RETRY_SECONDS_MIN)
        self.assertEqual((self.sent(), len(self.undelivered())), ([], 2))
        self.start_delivery()
        self.market.run(5)

        self.assertEqual((self.sent(), self.undelivered()), ([ANN, BOB], []))

    def test_new_leader_repeats_only_the_unrecorded_batch(self) -> None:
        self.is_limited = False
        self.delivery.stop()
        for address in [ANN] * (MAIL_BATCH_EVENTS_MAX + 2) + [BOB]:
            self.order(address)
        self.mailer.outcomes[BOB] = Deferred()
        self.delivery = self.start_delivery()
        self.market.run(1)
        self.delivery.stop()
        self.mailer = ScriptedMailer()

        self.start_delivery()
        self.market.run(1)

        self.assertEqual(self.sent(), [ANN, ANN, BOB])

    def test_stopped_during_a_retry(self) -> None:
        """A leader that steps down aborts its retry and records nothing for it."""
        self.mailer.outcomes[ANN] = GREYLISTED
        self.order(ANN)
        self.mailer.outcomes[ANN] = attempt = Deferred[None]()
        self.jump(RETRY_SECONDS_MIN)

        self.delivery.stop()
        self.jump(RETRY_SECONDS_MAX)

        self.assertTrue(attempt.called)
        self.assertEqual(self.mailer.tried, [ANN, ANN])
        self.assertEqual(self.state("deferred"), (1,))

    def test_failed_mail_is_not_retried(self) -> None:
        """A mail that has failed is not retried, and is forgotten after 30 days."""
        self.mailer.outcomes[ANN] = UNKNOWN
        self.order(ANN)
        self.jump(GIVE_UP_SECONDS)
        self.assertEqual([mail["retry_at"] for mail in self.undelivered()], [None])
        self.assertEqual(self.state("deferred", "failed"), (0, 1))

        self.jump(FAILED_KEPT_SECONDS)

        self.market.operator = self.market.log_in("it", "operator", "operator's own")
        self.assertEqual((self.mailer.tried, self.undelivered()), ([ANN], []))

    def test_deferred_mail_fails_after_five_days(self) -> None:
        """A mail that is still deferred after five days has failed."""
        self.mailer.outcomes[ANN] = GREYLISTED
        self.order(ANN)
        self.jump(GIVE_UP_SECONDS - 2 * RETRY_SECONDS_MAX)
        self.assertEqual(self.state("deferred", "failed"), (1, 0))
        self.jump(2 * RETRY_SECONDS_MAX)
        self.assertEqual(self.state("deferred", "failed"), (0, 1))

    def test_retried_by_staff(self) -> None:
        """Staff can retry the mails of one order, or of all orders."""
        self.mailer.outcomes = {ANN: UNKNOWN, BOB: GREYLISTED}
        first = self.order(ANN)
        self.order(BOB)
        self.mailer.outcomes.clear()

        self.call("retry_mail", order=first)
        self.market.run(3)
        self.assertEqual(self.sent(), [ANN])
        self.call("retry_mail")
        self.market.run(3)
        self.assertEqual((self.sent(), self.undelivered()), ([ANN, BOB], []))

    def test_error_while_composing(self) -> None:
        """A mail that cannot be composed fails, and the next one is sent."""
        self.unwritable = ANN
        self.order(ANN)
        self.order(BOB)

        self.assertEqual(self.sent(), [BOB])
        [mail] = self.undelivered()
        self.assertEqual(mail["why"], "the mail cannot be made (AttributeError)")

    def test_slow_attempt_continues_in_the_background(self) -> None:
        """A slow attempt continues in the background, and is not repeated."""
        self.mailer.outcomes[ANN] = attempt = Deferred[None]()
        self.order(ANN)
        self.order(BOB)
        self.jump(PATIENCE_SECONDS)
        self.jump(500)
        self.assertEqual((self.sent(), self.state("deferred")), ([BOB], (1,)))

        attempt.callback(None)
        self.market.run(5)

        self.assertEqual((self.mailer.tried, self.undelivered()), ([ANN, BOB], []))

    def test_connections_are_limited(self) -> None:
        """A server that hangs gets a limited number of connections."""
        for number in range(CONNECTIONS_MAX + 1):
            self.mailer.outcomes[f"{number}@example.org"] = Deferred()
            self.order(f"{number}@example.org")
            self.jump(PATIENCE_SECONDS)
        self.assertEqual(len(self.mailer.tried), CONNECTIONS_MAX)

        self.mailer.outcomes["0@example.org"].callback(None)

        self.assertEqual(len(self.mailer.tried), CONNECTIONS_MAX + 1)

    def test_mails_of_one_order_keep_their_order(self) -> None:
        """A later mail about an order waits for the deferred one."""
        self.mailer.outcomes[ANN] = GREYLISTED
        order = self.order(ANN)
        self.mailer.outcomes.clear()
        self.call("mark_order", order=order, delivery="packed")
        self.call("mark_order", order=order, delivery="shipped")
        self.market.run(10)
        events = [mail["event"] for mail in self.undelivered()]
        self.assertEqual((self.sent(), events), ([], ["shipped", "placed"]))

        self.jump(RETRY_SECONDS_MIN)

        subjects = [message.subject for message in self.mailer.sent]
        self.assertEqual(["on its way" in each for each in subjects], [False, True])

    def test_server_outage(self) -> None:
        """While the server accepts nothing, mails wait in the feed."""
        self.mailer.outcomes = dict.fromkeys((ANN, BOB), Undelivered("refused"))
        self.order(ANN)
        self.order(BOB)
        self.assertEqual(self.state("waiting", "blocked", "why"), (2, True, "refused"))

        self.mailer.outcomes.clear()
        self.market.run(10)

        self.assertEqual((self.sent(), self.state("why")), ([ANN, BOB], (None,)))

    def test_account_deleted(self) -> None:
        """A deferred mail is not sent once the customer's account is deleted."""
        self.mailer.outcomes[ANN] = UNKNOWN
        order = self.order(ANN)
        self.call("mark_order", order=order, delivery="shipped")
        self.market.run(1)
        self.market.ask("delete_account", self.session, password="correct horse")
        self.mailer.outcomes.clear()

        self.call("retry_mail", order=order)
        self.market.run(10)

        self.assertEqual((self.sent(), self.undelivered()), ([], []))

    def test_lost_reply_duplicates_no_mail(self) -> None:
        """A timeout while recording a mail's outcome does not send it again."""
        self.mailer.outcomes[ANN] = GREYLISTED
        self.order(ANN)
        self.mailer.outcomes.clear()
        self.market.groups["it"].answers_lost = 1
        self.jump(RETRY_SECONDS_MIN)
        self.market.run(10)
        self.assertEqual((self.sent(), self.undelivered()), ([ANN], []))

    def test_subscriber_removed(self) -> None:
        """The mails of a subscriber that is no longer configured are forgotten."""
        self.mailer.outcomes[ANN] = GREYLISTED
        self.order(ANN)
        self.market.groups["it"].members["it0"].propose(PruneSubscribers(()))
        self.assertEqual(self.undelivered(), [])

    def test_retry_of_all_leaves_failed_mails(self) -> None:
        self.mailer.outcomes[ANN] = UNKNOWN
        self.order(ANN)
        self.mailer.outcomes.clear()
        self.call("retry_mail")
        self.market.run(3)
        self.assertEqual(self.sent(), [])

    def test_no_mail_expires_during_a_server_outage(self) -> None:
        self.mailer.outcomes[ANN] = GREYLISTED
        self.order(ANN)
        self.mailer.outcomes[ANN] = Undelivered("no connection")
        self.jump(GIVE_UP_SECONDS + RETRY_SECONDS_MAX)
        self.mailer.outcomes.clear()
        self.jump(RETRY_SECONDS_MAX)
        self.assertEqual(self.sent(), [ANN])

    def test_rejected_progress_record_duplicates_no_mail(self) -> None:
        store = self.market.groups["it"].members["it0"]
        propose, refusals = store.propose, [ApiError("overloaded", "not now")]

        def refuse_once(command: Any) -> Any:
            if isinstance(command, UpdateSubscriber) and refusals:
                return fail(refusals.pop())
            return propose(command)

        self.patch(store, "propose", refuse_once)
        self.order(ANN)
        self.market.run(5)
        self.assertEqual((self.sent(), refusals), ([ANN], []))
