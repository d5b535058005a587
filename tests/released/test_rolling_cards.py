"""A shop that uses the features of the latest release is upgraded host by host."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from tests.fake_stripe.server import FakeStripe
from tests.released import BEFORE_V8, releases_from
from tests.released.operator_calls import failure, operator_at
from tests.released.rollout import SETTINGS, Rollout
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import PASSWORD, RetryingClient

ADDRESS = {
    "name": "Zoë Müller",
    "line1": "Bahnhofstrasse 1",
    "city": "Zürich",
    "postcode": "8001",
    "country": "CH",
}
REFUND = 150


class CardShop:
    """Sells by card, with the data whose handling depends on the format version.

    Only the item has a tax rate, and every customer deletes their account.
    """

    def __init__(self, balancers: list[str], stripe: FakeStripe) -> None:
        self._balancers = balancers
        self._stripe = stripe
        self._customers = 0
        with operator_at(balancers[0]) as operator:
            settings = {"tax": None, "payment_methods": [{"id": "stripe"}]}
            operator.call("change_settings", {"expected_version": 0, **settings})
            operator.call("change_item", {"item": "B", "tax": "8.1"})
            operator.call("put_discount", {"code": "TEN", "percent": "10"})
            self._session = operator.session

    def _staff(self, call: str, order: str, **args: Any) -> dict[str, Any]:
        with RetryingClient("", self._balancers) as staff:
            staff.session = self._session
            return staff.call(call, {"order": order, **args})

    def _check_out(self, host: int) -> tuple[RetryingClient, str]:
        self._customers += 1
        with RetryingClient(f"ann{self._customers}", [self._balancers[host]]) as ann:
            ann.sign_up()
            ann.call("add_to_cart", {"item": "B", "quantity": 2})
            order = ann.call("checkout", {"address": ADDRESS, "discount_code": "TEN"})
        return ann, order["id"]

    def _pay(self, customer: RetryingClient, order: str) -> str:
        """Pay at Stripe, and return Stripe's id of the payment."""
        with customer:
            page = customer.call("start_payment", {"order": order})["url"]
            payment = self._stripe.account.pay(page.rpartition("/")[2])
            assert (
                customer.call("check_payment", {"order": order})["status"] == "placed"
            )
        return payment

    def _wait_for_refund(self, order: str, payment: str) -> None:
        def is_done() -> bool:
            (refund,) = self._staff("get_order", order)["refunds"]
            return bool(refund["status"] == "done")

        eventually(is_done, "Stripe has paid the refund")
        assert self._stripe.account.refunded(payment) == REFUND

    def sell(self, host: int) -> None:
        customer, order = self._check_out(host)
        payment = self._pay(customer, order)
        self._staff("refund_order", order, amount=REFUND)
        self._wait_for_refund(order, payment)
        self._staff("mark_order", order, delivery="shipped")
        with customer:
            customer.call("delete_account", {"password": PASSWORD})

    @contextmanager
    def losing_responses(self, host: int) -> Iterator[None]:
        """Begin a refund and a payment whose responses are lost until the block ends.

        Then finish both. Stripe must not refund twice, or see a key used for two
        different requests.
        """
        refunded = self._check_out(host)
        payment = self._pay(*refunded)
        customer, unpaid = self._check_out(host)

        self._stripe.lost_responses = 1_000_000
        failure(
            self._balancers[host], "start_payment", {"order": unpaid}, customer.session
        )
        self._staff("refund_order", refunded[1], amount=REFUND)
        eventually(lambda: self._stripe.account.refunded(payment), "Stripe refunds")
        yield
        self._stripe.lost_responses = 0

        self._pay(customer, unpaid)
        self._wait_for_refund(refunded[1], payment)


@pytest.mark.parametrize("engine", ["replicas", "postgresql"])
@pytest.mark.parametrize("release", releases_from(BEFORE_V8))
def test_card_payments(
    release: str, engine: str, tmp_path: Path, request: pytest.FixtureRequest
) -> None:
    """Both releases take cards side by side, and finish each other's requests."""
    url, groups = "", {"lb": 2, "s1": 2, "it": 2}
    if engine == "postgresql":
        name = f"cards_{release.replace('.', '_')}"
        url, groups = request.getfixturevalue("server").database(name), {"lb": 2}
    with (
        FakeStripe() as stripe,
        temporary_cluster(
            tmp_path / "cluster",
            groups,
            engine=url,
            extra=f"{SETTINGS}url = https://shop.example\n{stripe.ini}",
        ) as cluster,
    ):
        cluster.warnings.append(r"warning  cartnet.ini: \[shop\] .+\n")
        rollout = Rollout(cluster, release)
        shop = CardShop(cluster.balancers, stripe)
        rollout.replace(1)
        shop.sell(0)
        shop.sell(1)
        # Host 0 runs the background job that sends refunds.
        with shop.losing_responses(0):
            rollout.replace(0)
        if not url:
            cluster.wait_until_upgraded()
        shop.sell(0)

        cluster.stop()
        if not url:
            assert cluster.tool("check").stdout.endswith("clean\n")
            assert not list(cluster.folder.glob("db/*.set-aside-*"))
