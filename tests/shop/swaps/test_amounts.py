"""Splitting and merging lines moves no cent, and the books stay right."""

from collections import Counter
from random import Random

import pytest

from cartnet.shop.orders.invoicing import INVOICES_MAX
from tests import cases
from tests.shop.refusals import code_of
from tests.shop.swaps.shop import SIZES, quantities, units

pytestmark = pytest.mark.standard


def paid_for(line):
    return line.get("total", line["price"] * line["quantity"])


def by_rate(records, sign=lambda record: 1):
    """Add up the net amounts and the taxes of some orders, refunds or documents."""
    sums = Counter()
    for record in records:
        for tax in record["taxes"]:
            sums[tax["rate"], "net"] += sign(record) * tax["net"]
            sums[tax["rate"], "tax"] += sign(record) * tax["tax"]
    return sums


def booked(documents):
    return by_rate(documents, lambda each: 1 if each["kind"] == "invoice" else -1)


def swap_at_random(shop, order, random):
    line = random.choice([each for each in order["lines"] if each["item"] in SIZES])
    to = random.choice([size for size in SIZES if size != line["item"]])
    quantity = random.randint(1, line["quantity"])
    return shop.swap(order, units(line["item"], quantity, to))


@pytest.mark.parametrize("includes_tax", [True, False])
@pytest.mark.parametrize("seed", range(cases(15)))
def test_refunds_add_up_after_random_splits_and_merges(shop, seed, includes_tax):
    random = Random(seed)
    shop.change_settings(prices_include_tax=includes_tax)
    shop.staff("put_discount", code="ODD", amount=random.randint(1, 3000))
    bought = {"M": random.randint(2, 7), "book": 1, "L": random.randint(1, 3)}
    order = first = shop.paid(bought, discount_code="ODD")

    for _ in range(5):
        order = swap_at_random(shop, order, random)
        assert sum(map(paid_for, order["lines"])) == sum(map(paid_for, first["lines"]))
        assert order["discount"] == first["discount"]
        for line in order["lines"] if includes_tax else ():
            full_price = line["price"] * line["quantity"]
            assert paid_for(line) == full_price - line.get("discount", 0)
    assert shop.sold() == {i: n for i, n in quantities(order).items() if i != "book"}
    for item, quantity in quantities(order).items():
        for _ in range(quantity):
            shop.refund(order, lines=[{"item": item, "quantity": 1}], restock=True)
    refunds = shop.refund(order, shipping=True)["refunds"]

    assert sum(each["amount"] for each in refunds) == first["total"]
    assert by_rate(refunds) == by_rate([first])
    assert not any(booked(shop.documents(order)).values())
    assert shop.sold() == {}


def test_a_refund_returns_the_price_that_was_paid(shop):
    shop.put("L", price=2999)
    order = shop.swap(shop.paid(), any_price=True)

    refunded = shop.refund(order, lines=[{"item": "L", "quantity": 1}])

    assert refunded["refunds"][0]["amount"] == 1999


def test_a_split_line_keeps_its_tax_class(shop):
    shop.put("atlas", price=849, tax_class="reduced")
    order = shop.swap(shop.paid({"book": 2, "M": 1}), units("book", to="atlas"))

    taxes = [(ln["item"], ln["tax_rate"], ln.get("tax_class")) for ln in order["lines"]]
    assert taxes == [
        ("book", "7", "reduced"),
        ("M", "19", None),
        ("atlas", "7", "reduced"),
    ]


def test_the_invoice_is_replaced(shop):
    order = shop.swap(shop.paid({"M": 1, "book": 1}))

    old, note, new = documents = shop.documents(order)

    items = [[line["item"] for line in each["lines"]] for each in documents]
    assert items == [["M", "book"], ["M", "book"], ["L", "book"]]
    assert (note["kind"], note["cancellation"]) == ("credit_note", "replaced")
    assert new["replaces"]["number"] == old["number"]
    assert booked(documents) == by_rate([order])


def test_only_the_swaps_event_has_the_new_documents(shop):
    shop.swap(shop.paid())
    shop.run(2)

    events = shop.staff("list_order_events")["events"]

    assert [len(each["order"]["documents"]) for each in events] == [0, 1, 3]


def test_an_order_without_an_invoice_gets_only_one_later(shop):
    order = shop.swap(shop.buy(units={"M": 1}))
    assert order["documents"] == []

    (invoice,) = shop.documents(shop.pay(order))

    assert invoice["lines"][0]["name"] == "Shirt L"


def test_an_order_at_its_limit_of_invoices_is_not_swapped(shop):
    order = shop.paid()
    for _ in range(INVOICES_MAX - 1):
        shop.staff("issue_invoice", order=order["id"], replace=True)

    assert code_of(shop.swap, order) == "too_large"
    assert shop.sold() == {"M": 1}


def test_the_tax_report_keeps_its_amounts(shop):
    def report():
        shop.run(3)
        period = {"since": "2020-01-01", "until": "2030-01-01"}
        rows = shop.staff("get_tax_report", **period)["rows"]
        return [(row["rate"], row["net"], row["tax"]) for row in rows]

    order = shop.paid({"M": 3, "book": 1})
    before = report()
    shop.swap(order)

    assert report() == before != []
