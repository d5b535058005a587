"""Many payments through Stripe, of which the random workload makes only a few."""

from typing import Any

from cartnet.verification.workload.operator import NAME
from tests.simulator.profiles import NotReached, ScriptedRun

ORDERS = 32

SETTINGS = {
    "currency": "EUR",
    "shipping_methods": [{"id": "shop", "name": "Shop", "price": 500, "pickup": True}],
    "payment_methods": [{"id": "stripe"}],
    "stripe_methods": "dashboard",
}


def accept_cards(run: ScriptedRun) -> None:
    """Open an idle shop that sells item A, and takes payments only through Stripe."""
    run.open_idle_shop()
    run.cluster.run_until_complete(run.workload.operator.put("A", ORDERS))
    version = call_as_staff(run, "get_settings")["version"]
    call_as_staff(run, "change_settings", expected_version=version, **SETTINGS)


def pay_cancel_and_dispute(run: ScriptedRun) -> None:
    """A shopper tries to pay three times for each order, which staff then cancel.

    The bank asks about some payments first, and staff refund only a part of some of
    those. Once the refunds have succeeded or failed, it disputes most payments.
    """
    stripe, shopper = run.cluster.stripe, run.workload.devices[0]
    assert stripe is not None
    accept_cards(run)
    for number in range(ORDERS):
        run.call("add_to_cart", item="A", quantity=1)
        order = run.call("checkout").response["id"]
        for _ in range(3):
            starting = shopper.call(shopper.user, "start_payment", {"order": order})
            if (page := run.cluster.run_until_complete(starting)).outcome == "ok":
                stripe.visit(page.response["url"])
                run.cluster.run_for(0.1)
        asked = [
            each
            for each in stripe.sessions.values()
            if number % 4 and each.payment and each.label.order == order
        ]
        for each in asked:
            stripe.disputes.inquire(each.payment, each.amount)
        is_partial = asked and number % 4 == 1
        if is_partial and "payment" in call_as_staff(run, "get_order", order=order):
            call_as_staff(run, "refund_order", order=order, amount=1)
        else:
            call_as_staff(run, "cancel_order", order=order)
    run.wait("Stripe has nothing under way", lambda: not stripe.busy)
    for number, session in enumerate(stripe.sessions.values()):
        if session.payment is not None and number % 3:
            stripe.disputes.open(session.payment, session.amount)


def call_as_staff(run: ScriptedRun, call: str, **args: object) -> Any:
    operator = run.workload.operator
    key = None if call.startswith("get_") else operator.new_key()
    operation = run.cluster.run_until_complete(
        operator.call(NAME, call, args, key=key, keep_retrying=True)
    )
    if operation.outcome != "ok":
        raise NotReached(str(operation))
    return operation.response
