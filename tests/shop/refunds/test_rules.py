"""Tests of refunds in the two state machines."""

from collections import Counter

import pytest
from hypothesis import given
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    invariant,
    rule,
    run_state_machine_as_test,
)
from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue.commands import PutItem
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.checkout.results import RestockBegun
from cartnet.shop.customers import deletion
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import (
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    ExpireOrder,
    MarkOrder,
)
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.search import finder
from cartnet.shop.orders.search.criteria import OrderFilter
from cartnet.shop.pricing.results import Tax
from cartnet.shop.refunds import history
from cartnet.shop.refunds.commands import RefundOrder, UpdateRefund
from cartnet.shop.refunds.rules import REFUNDS_MAX
from tests import examples
from tests.shop.log_fixture import START
from tests.shop.sales import GERMANY, STOCK, Sales


class Paid(Sales):
    """A shop with one paid order of two books and a mug, for 55.89."""

    def __init__(self, provider=None):
        super().__init__()
        order = self.buy({"book": 2, "mug": 1})
        self.id = order.id
        self.change(ConfirmPayment(None, None, self.id, 5589, "r", "boss", provider))

    def refund(self, key=None, books=0, **parts):
        lines = (RequestedLine("book", books),) if books else ()
        return self.change(RefundOrder(None, key, self.id, lines, by="boss", **parts))

    def cancel(self):
        return self.change(CancelOrder(None, None, self.id, by="boss"))

    def confirm(self, refund=None):
        return self.change(ConfirmRefund(None, None, self.id, by="boss", refund=refund))

    def report(self, amount, outcome, refund=None, reference="re_1"):
        return self.change(
            UpdateRefund(self.id, amount, outcome, refund, reference, "why")
        )

    def is_listed(self, **criteria):
        found = self.shard.read(
            lambda t: finder.find(t, OrderFilter(**criteria), now=0)
        )
        return bool(found.orders)


def statuses(order):
    return [(refund.amount, refund.status) for refund in order.refunds]


def test_past_events_keep_the_amount_of_a_refund_that_is_split():
    shop = Paid("stripe")
    [refund] = shop.refund(books=1).refunds
    events = [shop.report(2000, "failed", refund.id)]
    events += [shop.report(n, "succeeded", reference=f"re_{n}") for n in (300, 500)]

    def read_again(tables):
        row = orders.by_id(tables, shop.id)
        changes = [each.changes for each in events]
        return [history.after_changes(tables, row, each)[0] for each in changes]

    amounts = [[each.amount for each in event] for event in shop.shard.read(read_again)]
    assert amounts == [[2000], [1700, 300], [1200, 300, 500]]


def test_line_is_refunded_at_the_price_paid_and_restocked_once():
    shop = Paid()

    order = shop.refund("k", books=1)

    assert shop.refund("k", books=1) == order
    assert statuses(order) == [(2000, "due")]
    assert order.refunds[0].taxes == (Tax("7", 1869, 131),)
    assert shop.stock("book") == STOCK - 1


def test_released_clients_never_see_a_partial_refund_as_due():
    shop = Paid()
    first = shop.refund(books=1).refunds[0]
    shop.confirm(first.id)

    order = shop.cancel()

    assert statuses(order) == [(2000, "done"), (3589, "due")]
    assert order.payment.refund is None
    assert (shop.is_listed(refund=True), shop.is_listed(any_refund=True)) == (
        False,
        True,
    )
    assert shop.confirm().code == "conflict"
    assert shop.confirm(order.refunds[1].id).payment.refund == "done"
    assert not shop.is_listed(any_refund=True)


def test_released_confirmation_settles_a_payment_that_is_wholly_due():
    shop = Paid()
    shop.refund(books=1)

    assert shop.cancel().payment.refund == "due"
    assert shop.is_listed(refund=True)
    assert statuses(shop.confirm()) == [(2000, "done"), (3589, "done")]


def test_cancellation_restocks_only_the_units_that_were_not_refunded():
    shop = Paid()
    shop.refund(books=1, restock=False)

    shop.cancel()

    assert (shop.stock("book"), shop.stock("mug")) == (STOCK - 1, STOCK)


@pytest.mark.parametrize(
    ("parts", "field", "most"),
    [
        ({"books": 2}, "lines", 1),
        ({"shipping": 591}, "shipping", 590),
        ({"books": 1, "amount": 1590}, "amount", 1589),
    ],
)
def test_more_than_is_left_cannot_be_refunded(parts, field, most):
    shop = Paid()
    shop.refund(books=1)

    assert shop.refund(**parts).details == {"field": field, "most": most}


@pytest.mark.parametrize("method", ["bank_transfer", "on_delivery"])
def test_order_that_was_not_paid_has_nothing_to_refund(method):
    sales = Sales()
    order = sales.buy({"mug": 1}, payment_method=method)

    result = sales.change(RefundOrder(None, "k", order.id, amount=1, by="boss"))

    assert "not been paid" in result.message


def test_order_of_a_shop_that_tracks_no_payments_can_be_refunded():
    sales = Sales(None)
    order = sales.buy({"mug": 3})
    one = (RequestedLine("mug", 1),)

    refunded = sales.change(RefundOrder(None, "k", order.id, one, by="boss"))

    assert statuses(refunded) == [(999, "due")]


def test_number_of_refunds_is_limited_but_cancelling_still_works():
    shop = Paid()
    for _ in range(REFUNDS_MAX):
        shop.refund(amount=1)

    assert shop.refund(amount=1).code == "too_large"
    assert shop.cancel().refunds[-1].amount == 5589 - REFUNDS_MAX


def test_account_cannot_be_deleted_while_a_refund_is_due():
    shop = Paid()
    shop.change(MarkOrder(None, None, shop.id, "shipped", by="boss"))
    refund = shop.refund(amount=1).refunds[0]

    def delete():
        return shop.shard.read(lambda tables: deletion.delete(tables, START, "ada"))

    assert delete().code == "conflict"
    shop.confirm(refund.id)
    assert delete().done


def test_stripe_refund_that_fails_later_becomes_due_and_stays_so():
    shop = Paid("stripe")
    refund = shop.cancel().refunds[0]
    assert (refund.status, shop.order(shop.id).payment.refund) == ("pending", None)
    assert shop.confirm(refund.id).code == "conflict"

    assert statuses(shop.report(5589, "succeeded", refund.id)) == [(5589, "done")]
    assert statuses(shop.report(5589, "pending", refund.id)) == [(5589, "done")]
    failed = shop.report(5589, "failed", refund.id)

    assert (failed.refunds[0].failure, failed.payment.refund) == ("why", "due")
    assert shop.report(5589, "succeeded", refund.id) == failed
    assert statuses(shop.report(5589, "succeeded", reference="re_2")) == [
        (5589, "done")
    ]


def test_refund_made_in_the_dashboard_is_recorded_once():
    shop = Paid("stripe")

    order = shop.report(500, "succeeded")

    assert shop.report(500, "succeeded") == order
    assert statuses(shop.cancel()) == [(500, "done"), (5089, "pending")]


def test_dashboard_refund_of_late_money_leaves_the_rest_due():
    sales = Sales()
    order = sales.buy({"mug": 1}, payment_method="stripe")
    sales.wait(3600)
    sales.change(ExpireOrder(order.id))
    sales.change(ConfirmPayment(None, None, order.id, 1589, "pi", "stripe", "stripe"))

    after = sales.change(UpdateRefund(order.id, 500, "succeeded", reference="re_1"))

    assert sorted(statuses(after)) == [(500, "done"), (1089, "due")]
    assert (after.payment.refund, sales.stock("mug")) == (None, STOCK)


def test_dashboard_refund_pays_what_is_due_before_it_counts_as_a_new_refund():
    shop = Paid("stripe")
    first = shop.refund(books=1).refunds[0]
    shop.report(2000, "failed", first.id)

    partly = shop.report(500, "succeeded", reference="re_2")
    beyond = shop.report(1600, "succeeded", reference="re_3")
    undone = shop.report(1600, "failed", reference="re_3")

    assert statuses(partly) == [(1500, "due"), (500, "done")]
    assert sum(refund.tax for refund in partly.refunds) == first.tax
    assert statuses(beyond) == [(1500, "done"), (500, "done"), (100, "done")]
    assert statuses(undone) == [(1500, "due"), (500, "done"), (100, "due")]


def test_refund_that_staff_confirm_before_stripe_reports_it_counts_once():
    shop = Paid("stripe")
    first = shop.refund(amount=300).refunds[0]
    shop.report(300, "failed", first.id)
    shop.confirm(first.id)

    shop.report(300, "succeeded", reference="re_2")

    assert statuses(shop.cancel()) == [(300, "done"), (5289, "pending")]


def test_confirmed_refund_of_late_money_is_due_again_if_it_fails():
    sales = Sales()
    order = sales.buy({"mug": 1}, payment_method="stripe")
    sales.change(CancelOrder(None, None, order.id, by="boss"))
    sales.change(ConfirmPayment(None, None, order.id, 1589, "pi", "stripe", "stripe"))
    sales.change(ConfirmRefund(None, None, order.id, by="boss"))

    for outcome in ("succeeded", "failed"):
        after = sales.change(UpdateRefund(order.id, 1589, outcome, reference="re_1"))

    assert (statuses(after), after.payment.refund) == ([(1589, "due")], "due")
    confirm = ConfirmRefund(None, None, order.id, by="boss", refund="cancellation")
    assert sales.change(confirm).payment.refund == "done"


def test_shipping_refunded_in_halves_leaves_each_line_its_own_rate():
    sales = Sales()
    sales.inventory.do(PutItem(None, None, "mug", "Mug", 2000, STOCK))
    order = sales.buy({"book": 1, "mug": 1})
    sales.change(ConfirmPayment(None, None, order.id, order.total, "r", "boss"))
    for _ in range(2):
        sales.change(RefundOrder(None, None, order.id, shipping=295, by="boss"))

    book = (RequestedLine("book", 1),)
    after = sales.change(RefundOrder(None, None, order.id, book, by="boss"))

    assert [tax.rate for tax in after.refunds[-1].taxes] == ["7"]


@pytest.mark.standard
@examples(100)
@given(st.lists(st.tuples(st.sampled_from("RDFCX"), st.integers(1, 3000)), max_size=10))
def test_all_that_stripe_has_refunded_is_recorded_as_done(steps):
    """Staff refund, confirm and cancel, while others refund in Stripe's dashboard."""
    shop, at_stripe = Paid("stripe"), {}
    for number, (step, amount) in enumerate(steps):
        refunds = shop.order(shop.id).refunds
        chosen = refunds[amount % len(refunds)] if refunds else None
        if step == "R":
            shop.refund(amount=amount)
        elif step == "D" and sum(at_stripe.values()) + amount <= 5589:
            at_stripe[f"re_{number}"] = amount
            shop.report(amount, "succeeded", reference=f"re_{number}")
        elif step == "F" and chosen:
            shop.report(chosen.amount, "failed", chosen.id, chosen.reference)
            at_stripe.pop(chosen.reference, None)
        elif step == "C" and chosen:
            shop.confirm(chosen.id)
        elif step == "X":
            shop.cancel()

        order, recorded = shop.order(shop.id), Counter()
        for refund in order.refunds:
            if refund.reference and not refund.failure:
                assert refund.status == "done"
                recorded[refund.reference] += refund.amount
        assert recorded == at_stripe
        assert sum(refund.amount for refund in order.refunds) <= order.total
        assert sum(refund.tax for refund in order.refunds) <= order.tax


class RefundLifecycle(RuleBasedStateMachine):
    """Random refunds of one order, with restocks that are delayed and repeated."""

    @initialize(
        books=st.integers(1, 7),
        mugs=st.integers(0, 7),
        is_included=st.booleans(),
        percent=st.sampled_from(("0.01", "33.3333", "100")),
        country=st.sampled_from(("DE", "NZ")),
        provider=st.sampled_from((None, "stripe")),
    )
    def buy(self, books, mugs, is_included, percent, country, provider):
        self.sales = sales = Sales(replace(GERMANY, prices_include_tax=is_included))
        sales.inventory.do(PutDiscount(None, None, "X", percent))
        self.bought = {"book": books, "mug": mugs}
        order = sales.buy(self.bought, discount_code="X", country=country)
        self.id, self.events, self.restocks = order.id, [order], []
        self.do(
            ConfirmPayment(None, None, order.id, order.total, "r", "boss", provider)
        )

    def do(self, command):
        result = self.sales.shard.do(command)
        assert isinstance(result, Order | RestockBegun | CommandRejected)
        if isinstance(result, RestockBegun):
            self.restocks.append(result)
        order = self.sales.order(self.id)
        assert len(order.changes) <= len(self.events), "one event for each command"
        if len(order.changes) == len(self.events):
            self.events.append(order)

    @rule(
        units=st.dictionaries(st.sampled_from(("book", "mug")), st.integers(1, 3)),
        shipping=st.booleans() | st.integers(1, 400),
        amount=st.just(0) | st.integers(1, 6000),
        restock=st.booleans(),
    )
    def refund(self, units, shipping, amount, restock):
        lines = tuple(RequestedLine(*line) for line in units.items())
        self.do(
            RefundOrder(
                None, None, self.id, lines, shipping, amount, restock, by="boss"
            )
        )

    @rule(at=st.integers(0, 9), outcome=st.sampled_from((None, "succeeded", "failed")))
    def complete(self, at, outcome):
        refunds = self.sales.order(self.id).refunds
        if refunds:
            each = refunds[at % len(refunds)]
            if outcome is None:
                self.do(ConfirmRefund(None, None, self.id, by="boss", refund=each.id))
            else:
                self.do(
                    UpdateRefund(
                        self.id, each.amount, outcome, each.id, f"re_{each.id}"
                    )
                )

    @rule(at=st.integers(0, 9))
    def restock(self, at):
        if self.restocks:
            self.sales.restock(self.restocks[at % len(self.restocks)])

    @rule()
    def cancel(self):
        self.do(CancelOrder(None, None, self.id, by="boss"))

    @invariant()
    def refunds_never_exceed_the_charge(self):
        order = self.sales.order(self.id)
        refunded = sum(refund.amount for refund in order.refunds)
        assert (
            refunded == order.total
            if order.status == "cancelled"
            else refunded <= order.total
        )
        for sold in order.taxes:
            parts = [t for r in order.refunds for t in r.taxes if t.rate == sold.rate]
            assert all(part.net >= 0 <= part.tax for part in parts)
            net, tax = sum(t.net for t in parts), sum(t.tax for t in parts)
            assert net <= sold.net
            assert tax <= sold.tax
            assert refunded < order.total or (net, tax) == (sold.net, sold.tax)
        is_listed = self.sales.shard.read(
            lambda tables: finder.find(tables, OrderFilter(refund=True), now=0).orders
        )
        assert bool(is_listed) == (order.payment.refund == "due")

    def teardown(self):
        sales = self.sales
        for begun in sales.shard.read(lambda t: orders.due_for_restock(t, START)):
            sales.restock(begun)
        order = sales.order(self.id)
        lines = [ln for r in order.refunds if r.restock is not False for ln in r.lines]
        for item, bought in self.bought.items():
            back = sum(line.quantity for line in lines if line.item == item)
            assert sales.stock(item) == STOCK - bought + back
        feed = sales.shard.read(lambda t: list(orders.orders_at_events(t, 0, 999)))
        assert [statuses(each) for each in feed] == [
            statuses(each) for each in self.events
        ]
        assert [each.payment for each in feed] == [each.payment for each in self.events]


@pytest.mark.standard
def test_random_refunds_conserve_money_tax_and_stock():
    run_state_machine_as_test(
        RefundLifecycle, settings=examples(80, stateful_step_count=20)
    )


def test_only_one_of_two_simultaneous_refunds_is_made():
    shop = Paid()
    first = shop.refund("ada", amount=200, expected_refunds=0)

    second = shop.refund("ben", amount=200, expected_refunds=0)

    assert second.details == {"field": "expected_refunds"}
    # A retry is not refused for its own refund, with or without the condition.
    assert shop.refund("ada", amount=200, expected_refunds=0) == first
    assert shop.refund("ada", amount=200) == first
    assert len(shop.refund("next", amount=200, expected_refunds=1).refunds) == 2
