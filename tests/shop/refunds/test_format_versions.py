"""A shard at format version 7 treats Stripe's reports exactly as release 0.6.0 does."""

import pytest

from cartnet.base import versions
from cartnet.shop.orders.commands import ConfirmPayment
from cartnet.shop.payments.commands import OpenPaymentSession
from cartnet.shop.refunds.commands import RefundOrder, UpdateRefund
from tests.shop.log_fixture import LogFixture
from tests.shop.sales import Sales

each_version = pytest.mark.parametrize("version", [versions.V7, versions.V8])


class PaidByCard(Sales):
    """Has an order whose payment was recorded without its mode, as by release 0.6.0."""

    def __init__(self, version, session="cs_live_1"):
        super().__init__()
        self.shard = LogFixture("shard", version=version)
        self.session = self.shard.log_in("ada")
        placed = self.buy({"mug": 1}, payment_method="stripe")
        self.id, self.total = placed.id, placed.total
        self.change(OpenPaymentSession(self.id, 1, session, "url", 0))
        self.change(
            ConfirmPayment(None, None, self.id, self.total, "pi_1", "stripe", "stripe")
        )

    def refund(self, outcome, failure):
        """Start a refund, and return it after a report that Stripe has not made it."""
        order = self.change(RefundOrder(None, "k", self.id, amount=100, by="boss"))
        report = UpdateRefund(self.id, 100, outcome, order.refunds[0].id, None, failure)
        return self.change(report).refunds[0]


@each_version
@pytest.mark.parametrize(
    "failure",
    ["charge_disputed", "Charge ch_1 has been charged back; cannot issue a refund."],
)
def test_dispute(version, failure):
    refund = PaidByCard(version).refund("failed", failure)

    assert refund.status == ("due" if version == versions.V7 else "pending")
    assert refund.disputed


@each_version
def test_an_earlier_test_payment_is_known_by_its_session(version):
    shop = PaidByCard(version, "cs_test_1")

    refund = shop.refund("failed", "resource_missing")

    assert refund.status == ("due" if version == versions.V7 else "done")
    assert shop.order(shop.id).payment.test


@each_version
def test_delay(version):
    refund = PaidByCard(version).refund("pending", "api_error: Oops.")

    assert refund.failure == (None if version == versions.V7 else "api_error: Oops.")


def test_a_late_report_does_not_replace_a_server_error():
    shop = PaidByCard(versions.V8)
    refund = shop.refund("pending", "api_error: Oops.")

    late = UpdateRefund(shop.id, 100, "pending", refund.id, None, "HTTP 429: Wait.")

    assert shop.change(late).refunds == (refund,)


@each_version
def test_full_refund_in_the_dashboard(version):
    shop = PaidByCard(version)

    order = shop.change(UpdateRefund(shop.id, shop.total, "succeeded", None, "re_1"))

    assert order.status == ("placed" if version == versions.V7 else "cancelled")
