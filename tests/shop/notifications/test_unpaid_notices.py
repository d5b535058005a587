"""The owner hears of orders that await a bank transfer, but cannot be flooded."""

import pytest
from msgspec.structs import replace
from twisted.internet.defer import Deferred

from cartnet.base.contact import Contact
from cartnet.config.notifications import OWNER
from cartnet.shop.notifications.delivery import SubscriberDelivery
from cartnet.shop.notifications.mail_limit import UNPAID_MAILS_PER_HOUR_MAX as LIMIT
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.notifications.sending.mail import MailSubscriber
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.results import Change, StaffEntry
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.settings.entries import PaymentMethod
from tests.shop.market import TIMEOUT
from tests.shop.notifications.mail_queue_case import (
    ANN,
    BOB,
    GREYLISTED,
    MailQueueCase,
    ScriptedMailer,
)
from tests.shop.notifications.samples import ORDER, shop

TO = "owner@example.org"
WARNING = "Further emails about unpaid orders are left out"
UNPAID = replace(
    ORDER,
    status="unpaid",
    pay_by=1_700_086_400,
    payment_method=PaymentMethod("bank_transfer"),
)


def test_notice_says_that_the_order_awaits_payment():
    mail = owner_mail(shop(), TO, UNPAID)

    assert mail.title == "Order 12 awaits payment"
    assert mail.text.startswith("Do not ship this order yet.")
    assert "until November 15, 2023" in mail.text
    assert "https://shop.example/operator#/orders/s1-3" in mail.text


@pytest.mark.parametrize(
    "fields",
    [
        {"payment_method": PaymentMethod("stripe")},
        {"payment_method": PaymentMethod("outside")},
        {"payment_method": None},
        {"staff_entry": StaffEntry("kim")},
        {"changes": (Change(1, "kim", "extended", None),)},
        {"pay_by": None},
    ],
)
def test_other_unpaid_orders_get_no_notice(fields):
    assert owner_mail(shop(), TO, replace(UNPAID, **fields)) is None


def test_stranger_cannot_send_the_owner_a_link():
    contact = Contact("evil.example", ANN, note="Log in at https://evil.example")
    text = owner_mail(shop(), TO, replace(UNPAID, contact=contact)).text

    assert "evil.example" not in text
    assert ANN in text


class OwnersMailer(ScriptedMailer):
    """Looks outcomes up by a mail's title, because all mails have one recipient."""

    async def send(self, message, message_id):
        outcome = self.outcomes.get(message.title.split()[0])
        if isinstance(outcome, Exception):
            raise outcome
        if outcome is not None:
            await outcome
        self.sent.append(message)


@pytest.mark.standard
class UnpaidNoticeTests(MailQueueCase):
    def setUp(self):
        super().setUp()
        transfer = {"id": "bank_transfer", "instructions": "IBAN"}
        self.market.change_settings(payment_methods=[transfer])
        self.owner = OwnersMailer()
        self.to_owner = self.start_owners_delivery()
        self.market.run(1)

    def start_owners_delivery(self):
        market = self.market
        ids = ShardIds(market.shards)
        feed = OrderFeed(market.clients["it"], ids, market.clock, TIMEOUT)
        self.addCleanup(feed.stop)
        subscriber = MailSubscriber(
            OWNER,
            lambda order: owner_mail(shop(), TO, order),
            self.owner,
            market.settings.when_loaded,
        )
        delivery = SubscriberDelivery(market.job_context(), subscriber, feed)
        self.addCleanup(delivery.stop)
        return delivery

    def flood(self, count):
        """Order with a new address each time, and without waiting for the mails."""
        for number in range(count):
            self.market.order(self.session, contact={"email": f"{number}@example.org"})
        self.market.run(4)

    def pay(self, order):
        self.call("confirm_payment", order=order, amount=100, reference="r")
        self.market.run(1)

    def kinds(self):
        """Return "Order" for each unpaid notice, and "New" for each paid order."""
        return [mail.title.split()[0] for mail in self.owner.sent]

    def test_owner_hears_of_the_order_and_of_its_payment(self):
        order = self.order(ANN)
        self.market.run(3)
        self.pay(order)

        self.assertEqual((self.kinds(), self.undelivered()), (["Order", "New"], []))

    def test_last_notice_says_that_further_ones_are_left_out(self):
        self.market.settings.config = shop().config
        self.flood(LIMIT + 3)

        warnings = [WARNING in mail.text for mail in self.owner.sent]
        self.assertEqual(warnings, [*[False] * (LIMIT - 1), True])
        self.assertIn("/operator#/orders?show=unpaid", self.owner.sent[-1].text)
        self.assertEqual((len(self.sent()), self.undelivered()), (LIMIT + 3, []))

    def test_limit_survives_a_new_leader_and_lasts_an_hour(self):
        self.flood(LIMIT)
        self.to_owner.stop()
        self.start_owners_delivery()
        self.jump(3500)
        self.flood(1)
        self.assertEqual(len(self.kinds()), LIMIT)

        self.jump(100)
        self.flood(1)

        self.assertEqual(len(self.kinds()), LIMIT + 1)
        self.assertNotIn(WARNING, self.owner.sent[-1].text)

    def test_paid_orders_are_announced_beyond_the_limit(self):
        self.flood(LIMIT)

        self.pay(self.order(ANN))

        self.assertEqual(self.kinds(), [*["Order"] * LIMIT, "New"])

    def test_notices_and_customers_mails_are_counted_apart(self):
        for _ in range(LIMIT):
            self.order(TO)
        self.market.run(3)
        self.order(TO)
        self.order(BOB)

        self.assertEqual(self.sent(), [*[TO] * LIMIT, BOB])
        self.assertEqual(len(self.kinds()), LIMIT)

    def test_counting_a_notice_skips_no_customers_mail(self):
        self.delivery.stop()
        self.flood(3)

        self.start_delivery()
        self.market.run(1)

        self.assertEqual(len(self.sent()), 3)

    def test_slow_notices_do_not_delay_a_paid_order(self):
        self.owner.outcomes["Order"] = Deferred()
        order = self.order(ANN)
        self.flood(3)

        self.pay(order)

        self.assertEqual(self.kinds(), ["New"])

    def test_deferred_notice_holds_nothing_up_and_is_dropped_once_paid(self):
        self.owner.outcomes["Order"] = GREYLISTED
        order = self.order(ANN)
        self.jump(3000)
        self.owner.outcomes["New"] = GREYLISTED
        self.pay(order)
        self.owner.outcomes.clear()

        self.jump(60)
        self.assertEqual(self.kinds(), ["New"])
        self.jump(3600)
        self.assertEqual((self.kinds(), self.undelivered()), (["New"], []))

    def test_new_leader_sends_a_queued_notice_once(self):
        self.owner.outcomes["Order"] = Deferred()
        self.flood(2)
        receivers = self.call("list_receivers")["receivers"]
        self.assertEqual([each["waiting"] for each in receivers], [0, 2])
        self.to_owner.stop()
        self.owner.outcomes.clear()

        self.start_owners_delivery()
        self.jump(60)

        self.assertEqual(self.kinds(), ["Order", "Order"])

    def test_notices_do_not_pile_up_during_an_outage(self):
        self.owner.outcomes["Order"] = GREYLISTED
        self.flood(LIMIT)
        self.to_owner.stop()
        self.jump(2 * 3600)
        self.flood(LIMIT)
        self.owner.outcomes.clear()

        self.start_owners_delivery()
        self.jump(60)

        self.assertEqual((len(self.kinds()), self.undelivered()), (LIMIT, []))
