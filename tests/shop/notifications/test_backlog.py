"""The age of the oldest waiting mail is known from the inventory's tables alone."""

import pytest
from twisted.internet.defer import Deferred
from twisted.internet.task import deferLater

from cartnet.config.notifications import CUSTOMERS
from cartnet.shop.notifications.backlog import waiting_since
from cartnet.shop.notifications.errors import Undelivered
from cartnet.shop.notifications.tables import DocumentMailRow, SubscriberRow
from tests.shop.notifications.mail_queue_case import ANN, GREYLISTED, MailQueueCase

pytestmark = pytest.mark.standard


class BacklogTests(MailQueueCase):
    def age(self) -> int | None:
        [receiver] = self.call("list_receivers")["receivers"]
        return receiver.get("backlog_seconds")

    def restart(self) -> None:
        self.delivery.stop()
        self.delivery = self.start_delivery()

    def begin_rush(self) -> None:
        """Place five orders, and ten minutes later send a mail every two seconds."""
        self.delivery.stop()
        for _ in range(5):
            self.order(ANN)
        self.jump(600)
        self.mailer.send = lambda *_: deferLater(self.market.clock, 2)
        self.restart()
        self.market.run(3)

    def test_a_slow_server_causes_a_backlog_that_outlasts_the_leader(self) -> None:
        self.begin_rush()
        self.assertApproximates(self.age(), 610, 5)
        self.delivery.stop()
        self.jump(100)
        self.assertApproximates(self.age(), 715, 5)

        self.restart()
        self.market.run(10)
        self.assertIsNone(self.age())
        self.delivery.stop()
        self.order(ANN)
        self.assertIsNone(self.age())

    def test_an_outage_keeps_the_age_of_the_backlog(self) -> None:
        async def refuse(*_: object) -> None:
            raise Undelivered("connection refused")

        self.begin_rush()
        self.mailer.send = refuse
        self.market.run(3)
        self.assertEqual(self.state("blocked"), (True,))
        self.assertApproximates(self.age(), 613, 5)

    def test_mail_waits_for_a_server_that_is_down(self) -> None:
        self.mailer.outcomes[ANN] = Undelivered("connection refused")
        self.order(ANN)
        self.jump(300)
        self.assertApproximates(self.age(), 305, 5)

    def test_mail_waits_for_a_server_that_does_not_answer(self) -> None:
        self.mailer.outcomes[ANN] = Deferred()
        self.order(ANN)
        self.jump(300)
        self.assertApproximates(self.age(), 305, 5)

    def test_a_few_full_mailboxes_are_no_backlog(self) -> None:
        self.mailer.outcomes[ANN] = GREYLISTED
        self.order(ANN)
        self.order(ANN)
        self.jump(300)
        self.assertIsNone(self.age())
        self.order(ANN)
        self.assertApproximates(self.age(), 308, 5)

    def test_an_invoice_that_has_not_been_tried_waits(self) -> None:
        def query(tables):
            tables.put(DocumentMailRow("order", "1-1", 1, "invoice", queued_at=7))
            return waiting_since(tables, SubscriberRow(CUSTOMERS, 0))

        self.assertEqual(self.market.groups["it"].query(query), 7)
