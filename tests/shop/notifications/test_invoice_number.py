"""The shipping mail names an invoice, which is numbered only after the shipment."""

from functools import partial

import pytest

from cartnet.config.notifications import CUSTOMERS
from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.delivery import SubscriberDelivery
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.sending.mail import MailSubscriber
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.shard_ids import ShardIds
from tests.shop.books.bookshop import Bookshop
from tests.shop.market import TIMEOUT
from tests.shop.notifications.mail_queue_case import ScriptedMailer
from tests.shop.staff_orders.entries import PHONE_ORDER, enter

pytestmark = pytest.mark.full


@pytest.fixture
def mailing_shop():
    shop, mailer = Bookshop(shop=ShopConfig(url="https://a.test")), ScriptedMailer()
    ids = ShardIds({name: shop.clients[name] for name in ("s1", "s2")})
    feed = OrderFeed(shop.clients["it"], ids, shop.clock, TIMEOUT)
    compose = partial(customer_mail, shop.settings)
    subscriber = MailSubscriber(CUSTOMERS, compose, mailer, shop.settings.when_loaded)
    delivery = SubscriberDelivery(shop.job_context(), subscriber, feed)
    shop.run(1)
    yield shop, mailer
    delivery.stop()
    feed.stop()
    shop.stop()


@pytest.mark.parametrize("is_numbered", [True, False])
def test_shipping_mail_waits_briefly_for_the_invoices_number(mailing_shop, is_numbered):
    shop, mailer = mailing_shop
    order = enter(shop, PHONE_ORDER, invoice_days=14)
    if not is_numbered:
        shop.job.on_step_down()

    shop.staff("mark_order", order=order["id"], delivery="shipped")
    shop.run(7)

    confirmation, shipping = (mail.text for mail in mailer.sent)
    [invoice] = shop.staff("get_order", order=order["id"])["documents"]
    assert "/documents/" not in confirmation
    assert f"/#/orders/{order['id']}/documents/{invoice['id']}" in shipping
    if is_numbered:
        assert f"Your invoice has the number {invoice['number']}." in shipping
    else:
        assert "has the number" not in shipping


def test_stuck_numbering_delays_many_mails_no_longer_than_one(mailing_shop):
    shop, mailer = mailing_shop
    orders = [enter(shop, PHONE_ORDER, invoice_days=14) for _ in range(5)]
    shop.job.on_step_down()

    for order in orders:
        shop.staff("mark_order", order=order["id"], delivery="shipped")
    shop.run(7)

    assert len(mailer.sent) == 2 * len(orders)
