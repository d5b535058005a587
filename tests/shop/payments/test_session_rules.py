"""Tests of an order's payment sessions in the shard's state machine."""

from cartnet.shop.orders.commands import CancelOrder
from cartnet.shop.payments import sessions
from cartnet.shop.payments.commands import ClosePaymentSession, OpenPaymentSession
from tests.shop.log_fixture import START
from tests.shop.sales import Sales


class Unpaid(Sales):
    def __init__(self):
        super().__init__()
        self.placed = self.buy({"mug": 1}, payment_method="stripe")

    def open(self, attempt, session):
        return self.change(
            OpenPaymentSession(self.placed.id, attempt, session, "url", 0)
        )


def test_order_has_one_open_session_and_a_closed_one_stays_closed():
    shop = Unpaid()
    first = shop.open(1, "a")

    assert shop.open(1, "b") == first
    assert shop.order(shop.placed.id).pay_by == shop.placed.pay_by
    shop.change(ClosePaymentSession(shop.placed.id, "a"))
    assert shop.open(1, "a") == sessions.OUTDATED_ATTEMPT
    assert shop.open(2, "c").session_id == "c"


def test_no_session_opens_after_the_deadline_or_a_cancellation():
    late, cancelled = Unpaid(), Unpaid()
    late.wait(late.placed.pay_by - START)
    cancelled.change(CancelOrder(None, None, cancelled.placed.id, by="boss"))

    assert late.open(1, "a") == cancelled.open(1, "a") == sessions.NOT_PAYABLE
