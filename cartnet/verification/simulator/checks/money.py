"""Checks the amounts that customers saw, and that no money goes astray.

``offers.py`` repeats the price calculation. The end-state checks of ``cartnet check``
cover the totals, refunds and restocks in the tables.

For the manual:

:invariant O3: An order's total is the one that the customer confirmed, whether or not
    the customer received the reply to the checkout.
"""

from collections.abc import Mapping
from typing import Any

from cartnet.base.stripe_api import Session
from cartnet.verification.simulator.checks import disputes
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.simulator.stripe import SimulatedStripe
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory
from cartnet.verification.workload.orders import ORDER_CALLS


def check_totals(history: OperationHistory, tally: Tally) -> None:
    """Check that each quote and each new order adds up as its customer sees it."""
    for operation in history.operations:
        is_priced = operation.call in ("quote", "quote_order", *ORDER_CALLS)
        if not is_priced or operation.outcome != "ok":
            continue
        shown = operation.response
        lines, taxes = shown["lines"], shown.get("taxes", ())
        subtotal = sum(line["price"] * line["quantity"] for line in lines)
        discount, tax = shown.get("discount", 0), sum(each["tax"] for each in taxes)
        added_tax = 0 if shown.get("prices_include_tax", True) else tax
        shipping = shown.get("shipping") or 0
        tally.require(
            "P1 the parts of a total add up",
            shown["total"] == subtotal - discount + shipping + added_tax
            and discount == sum(line.get("discount", 0) for line in lines) <= subtotal
            and tax + sum(each["net"] for each in taxes) <= shown["total"]
            and (not taxes or shown.get("tax", tax) == tax),
            operation,
        )


def check_confirmations(
    history: OperationHistory,
    shards: Mapping[str, ShardModel],
    inventory_cursor: Any,
    tally: Tally,
) -> None:
    """Check that the shop has a record of each payment that was confirmed to it.

    The payment must be recorded on its order, or be listed as due for a refund.
    """
    known = _accounted_payments(shards, inventory_cursor)
    for operation in history.operations:
        is_answered = operation.outcome == "ok" or (
            operation.outcome == "refused"
            and operation.error is not None
            and operation.error.code == "conflict"
            # This asks staff whether the successor already has the payment.
            and operation.error.details.get("reason") != "already_replaced"
        )
        if is_answered and operation.call == "confirm_payment":
            tally.require(
                "P5 a confirmed payment is on its order or listed as due",
                (operation.args["order"], operation.args["reference"]) in known,
                operation,
            )


def check_stripe(
    stripe: SimulatedStripe,
    shards: Mapping[str, ShardModel],
    cursors: Mapping[str, Any],
    tally: Tally,
) -> None:
    """Check the shop's payments and refunds against Stripe's own books.

    :param cursors: a cursor on each group's tables.
    """
    known = _accounted_payments(shards, cursors["it"])
    totals = {
        name: order.purchase and order.purchase.total
        for model in shards.values()
        for name, order in model.orders.known.items()
    }
    charged: dict[str, Session] = {}
    for session in stripe.sessions.values():
        if session.payment is None or session.label is None:
            continue
        order = session.label.order
        tally.require(
            "P3 an order is charged at most once",
            charged.setdefault(order, session) is session,
            session,
            " after ",
            charged[order],
        )
        tally.require(
            "O3 Stripe charges the order's total",
            session.amount == totals[order],
            session,
        )
        tally.require(
            "P5 a payment at Stripe is on its order or listed as due",
            (order, session.payment) in known,
            session,
        )
        refunds = [*stripe.refunds[session.payment].values()]
        tally.require(
            "P4 a refund is sent to Stripe once",
            len({each.refund for each in refunds}) == len(refunds),
            refunds,
        )
    for name in shards:
        disputes.check_shard(stripe, cursors[name], tally)
    disputes.check_unmatched(stripe, cursors["it"], tally)
    paid = {
        (refund.id, refund.amount)
        for refunds in stripe.refunds.values()
        for refund in refunds.values()
        if refund.outcome == "succeeded"
    }
    recorded = {
        row
        for name in shards
        for row in cursors[name].execute(
            "SELECT reference, amount FROM refunds"
            " WHERE status = 'done' AND reference IS NOT NULL AND failure IS NULL"
        )
    }
    tally.require(
        "P4 Stripe has paid exactly the refunds that the shop records",
        paid == recorded,
        "only Stripe has ",
        sorted(paid - recorded),
        ", and only the shop has ",
        sorted(recorded - paid),
    )


def _accounted_payments(
    shards: Mapping[str, ShardModel], inventory_cursor: Any
) -> set[tuple[str, str]]:
    """Return the order and reference of each payment that the shop has on record."""
    unmatched = inventory_cursor.execute(
        "SELECT order_id, reference FROM unmatched_payments WHERE status <> 'resolved'"
    )
    return {
        (name, order.payment.reference)
        for model in shards.values()
        for name, order in model.orders.known.items()
        if order.payment is not None
    }.union(unmatched)
