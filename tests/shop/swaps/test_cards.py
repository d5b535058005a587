"""Stripe hears nothing of a swap, and its reports wait for a pending one."""

import pytest

from tests.fake_stripe.account import Account
from tests.fake_stripe.server import FakeStripe
from tests.shop.payments.card_shop import CardShop
from tests.shop.payments.steps import bank, start_refund
from tests.shop.refusals import code_of, reason_of
from tests.shop.swaps.shop import SwapSteps, kinds, quantities


class CardShirtShop(SwapSteps, CardShop):
    def begin_payment(self):
        order = self.order(self.ada, "M")
        return order, self.ask("start_payment", self.ada, order=order["id"])["url"]

    def paid(self):
        order, page = self.begin_payment()
        payment = self.account.pay(page)
        self.deliver()
        return order, payment


@pytest.fixture
def shop():
    with FakeStripe() as stripe:
        shop = CardShirtShop(stripe)
        yield shop
        shop.stop()


def test_stripe_hears_nothing(shop):
    order, _ = shop.paid()
    shop.job.on_elected()
    shop.run(3)
    requests, payment = len(shop.stripe.requests), shop.get(order)["payment"]

    assert shop.swap(order)["payment"] == payment
    shop.run(5)

    assert len(shop.stripe.requests) == requests


def test_an_open_session_still_pays_for_the_order(shop):
    order, page = shop.begin_payment()
    shop.swap(order)

    shop.account.pay(page)
    shop.deliver()

    paid = shop.get(order)
    assert (paid["status"], quantities(paid)) == ("placed", {"L": 1})


def test_a_dispute_prevents_a_swap_until_it_is_won(shop):
    order, payment = shop.paid()

    bank(shop, "dispute", payment)
    assert reason_of(shop.swap, order) == "disputed"

    bank(shop, "win_dispute", payment)
    assert quantities(shop.swap(order)) == {"L": 1}


def test_a_pending_refund_from_the_dashboard_prevents_a_swap(shop):
    order, payment = shop.paid()
    start_refund(shop, payment)

    assert reason_of(shop.swap, order) == "refunding"


def refund_all(account, payment):
    account.refund(payment, None)


@pytest.mark.parametrize(
    ("act", "refund_status", "change"),
    [
        (refund_all, "succeeded", "cancelled"),
        (refund_all, "pending", "refunding"),
        (Account.dispute, "succeeded", "dispute_open"),
    ],
)
def test_a_webhook_fails_during_a_swap_so_that_stripe_repeats_it(
    shop, act, refund_status, change
):
    order, payment = shop.paid()
    shop.begin_swap(order)
    shop.account.refund_status = refund_status
    act(shop.account, payment)

    assert code_of(shop.deliver) == "unavailable"
    shop.resume()
    shop.deliver()

    assert kinds(shop.get(order)) == ["paid", "swapped", change]
    assert shop.sold() == {"L": 1}
