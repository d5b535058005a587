"""Guarantee B3 on random histories of an order, with Stripe's reports among them."""

from collections import Counter
from random import Random

import pytest
from msgspec.structs import replace

from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.documents import rules as documents
from cartnet.shop.orders.commands import (
    CancelOrder,
    ConfirmPayment,
    IssueInvoice,
    MarkOrder,
)
from cartnet.shop.orders.rules import parse_log_index
from cartnet.shop.refunds.commands import RefundOrder, UpdateRefund
from tests.shop.sales import GERMANY, Sales

pytestmark = pytest.mark.standard


def random_command(random, order):
    staff = (None, None, order.id)
    amount = random.choice([1, random.randint(1, order.total), order.total])
    known = random.choice(order.refunds) if order.refunds else None
    outcome = random.choice(["succeeded", "failed"])
    units = (RequestedLine(random.choice(["book", "mug"]), random.randint(1, 2)),)
    return random.choice(
        [
            *[ConfirmPayment(*staff, order.total, "pi", "stripe", "stripe")] * 3,
            MarkOrder(*staff, random.choice(["shipped", "open"]), by="ann"),
            IssueInvoice(*staff, random.random() < 0.5, "ann"),
            RefundOrder(*staff, lines=units, by="ann"),
            RefundOrder(*staff, shipping=random.randint(1, 590), by="ann"),
            RefundOrder(*staff, amount=amount, by="ann"),
            UpdateRefund(
                order=order.id,
                amount=known.amount if known else amount,
                outcome=outcome,
                refund=known and known.id,
                reference=f"re_{known and known.id}",
            ),
            UpdateRefund(
                order=order.id,
                amount=amount,
                outcome="succeeded",
                reference=f"re_{random.random()}",
            ),
            CancelOrder(*staff, by="ann"),
        ]
    )


def by_rate(total, taxes, sign=1):
    sums = Counter({"total": sign * total})
    for each in taxes:
        if each.rate is not None:
            sums[each.rate, "net"] += sign * each.net
            sums[each.rate, "tax"] += sign * each.tax
    return sums


@pytest.mark.parametrize("seed", range(4))
def test_documents_add_up_and_never_change(seed):
    random = Random(seed)
    settings = replace(
        GERMANY,
        prices_include_tax=seed % 2 == 0,
        invoice_at="payment" if seed < 2 else "shipment",
    )
    sales, credit_notes = Sales(settings), 0
    for _ in range(15):
        units = {"book": random.randint(1, 3), "mug": random.randint(0, 3)}
        order = sales.buy(units, country=random.choice(["DE", "DE", "NZ"]))
        index, earlier = parse_log_index(order.id), []
        for _ in range(12):
            sales.change(random_command(random, order))
            order = sales.order(order.id)
            rows = sales.shard.read(lambda t, index=index: documents.rows_of(t, index))
            stored = [documents.to_document(row) for row in rows]
            assert stored[: len(earlier)] == earlier
            earlier = stored
            booked, owed = Counter(), Counter()
            for each in stored:
                assert each.total == sum(t.net + t.tax for t in each.taxes) > 0
                assert all(t.net >= 0 and t.tax >= 0 for t in each.taxes)
                sign = 1 if each.kind == "invoice" else -1
                booked.update(by_rate(each.total, each.taxes, sign))
            if stored and order.status != "cancelled":
                owed.update(by_rate(order.total, order.taxes))
                for refund in order.refunds:
                    owed.update(by_rate(refund.amount, refund.taxes, -1))
            assert booked == owed
            if order.status != "cancelled" and order.refunds:
                assert stored
        credit_notes += sum(each.kind == "credit_note" for each in earlier)
    assert credit_notes > 10
    assert sales.shard.replay().tables() == sales.shard.replica.tables()
