"""The limit on a customer's unpaid units, with payment on delivery and in races."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.requests import Request
from cartnet.shop.checkout.commands import BeginCheckout
from tests.shop.checkout.unpaid_orders import ON_DELIVERY, TRANSFER, open_shop
from tests.shop.market import Market


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def assert_at_limit(market, session, **args):
    with pytest.raises(ApiError) as raised:
        market.ask("checkout", session, payment_method="on_delivery", **args)
    assert (raised.value.code, raised.value.details) == (
        "too_large",
        {"item": "A", "most": 2},
    )


@pytest.mark.parametrize(
    ("call", "args"),
    [
        ("confirm_payment", {"amount": 100, "reference": "cash"}),
        ("mark_order", {"delivery": "shipped"}),
        ("cancel_order", {}),
    ],
)
def test_payment_on_delivery_counts_until(market, call, args):
    ann = open_shop(market, ON_DELIVERY)
    first = market.order(ann, payment_method="on_delivery")["id"]
    market.order(ann, payment_method="on_delivery")
    market.ask("mark_order", market.operator, order=first, delivery="packed")
    market.ask("add_to_cart", ann, item="A", quantity=1)
    assert_at_limit(market, ann, key="k")

    market.ask(call, market.operator, order=first, **args)

    order = market.ask("checkout", ann, payment_method="on_delivery", key="k")
    assert order["status"] == "placed"


def test_all_payment_methods_share_the_limit(market):
    ann = open_shop(market, ON_DELIVERY, TRANSFER)
    market.order(ann, payment_method="on_delivery")
    market.order(ann, payment_method="bank_transfer")
    market.ask("add_to_cart", ann, item="A", quantity=1)

    assert_at_limit(market, ann)


def test_orders_from_before_payments_were_tracked_do_not_count(market):
    ann = market.log_in("s1", "ann")
    market.order(ann)
    market.order(ann)
    market.change_settings(unpaid_pieces=2, payment_methods=[ON_DELIVERY])
    market.run(1)

    assert market.order(ann, payment_method="on_delivery")["status"] == "placed"


def test_cart_that_grows_during_the_checkout(market, monkeypatch):
    """Another connection's change may enter the log just before the checkout."""
    ann = open_shop(market, ON_DELIVERY)
    market.ask("add_to_cart", ann, item="A", quantity=1)
    store = market.groups["s1"].members["s1r0"]
    propose = store.propose
    args = msgspec.Raw(b'{"item": "A", "quantity": 100}')

    def propose_late(command):
        if not isinstance(command, BeginCheckout):
            return propose(command)
        growing = market.router.call(
            Request(2, "set_quantity", args, ann), market.caller
        )
        return growing.addCallback(lambda _: propose(command))

    monkeypatch.setattr(store, "propose", propose_late)

    assert_at_limit(market, ann)
    assert market.stock() == 100
