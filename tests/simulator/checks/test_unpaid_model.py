"""The reference model and the state machine agree on the limit on unpaid units."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.verification.simulator.checks.log_model import Outcome
from cartnet.verification.simulator.checks.shard_model import ShardModel
from tests.shop.checkout.unpaid_orders import ON_DELIVERY, TRANSFER, open_shop
from tests.shop.log_fixture import MachineFixture
from tests.shop.market import Market


def test_model_accepts_the_same_checkouts(request):
    market = Market()
    request.addfinalizer(market.stop)
    ann = open_shop(market, ON_DELIVERY, TRANSFER)
    orders = [
        market.order(ann, payment_method=method)["id"]
        for method in ("on_delivery", "bank_transfer")
    ]
    for call, args in (
        ("mark_order", {"delivery": "shipped"}),
        ("cancel_order", {}),
        ("confirm_payment", {"amount": 100, "reference": "cash"}),
    ):
        checkout = {"payment_method": "on_delivery", "key": call}
        with pytest.raises(ApiError):
            market.order(ann, payment_method="on_delivery")
        with pytest.raises(ApiError):
            market.ask("checkout", ann, **checkout)
        market.ask(call, market.operator, order=orders[-2], **args)
        orders.append(market.ask("checkout", ann, **checkout)["id"])

    model, machine = ShardModel(), MachineFixture("shard")
    for index, payload in enumerate(market.groups["s1"].entries, 1):
        if payload == b"null":
            continue  # A new leader's empty entry.
        model.outcome = Outcome(machine.cursor, machine.apply(index, payload))
        model.apply(index, payload)

    assert list(model.orders.begun) == orders
