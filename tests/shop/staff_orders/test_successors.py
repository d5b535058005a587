"""A cancelled order has one successor at a time, and its payment is used once."""

import pytest

from cartnet.shop.refunds import moves
from cartnet.shop.shards.commands import AdoptShards, SetShardState
from cartnet.shop.staff_orders.job import PAYMENT_MOVE_SECONDS, PaymentMoveJob
from tests.shop.refusals import code_of, error_of, reason_of
from tests.shop.staff_orders.entries import cancel, draft, enter, reread, token


@pytest.fixture
def unpaid(shop):
    return cancel(shop, shop.buy())


@pytest.fixture
def paid(shop, unpaid):
    return shop.pay(unpaid)


def replace(shop, order, **changes):
    return enter(shop, draft(shop, order)["arguments"], replaces=True, **changes)


def confirm_refund(shop, order):
    return shop.staff("confirm_refund", order=order["id"])


def moves_of(shop, order):
    changes = reread(shop, order)["changes"]
    return [int(each["note"]) for each in changes if each["what"] == "refund_moved"]


def test_late_transfer_pays_for_one_successor(shop, paid):
    arguments = draft(shop, paid)["arguments"]

    successor = enter(shop, arguments, key="mine")

    assert successor["payment"] == {"reference": "bank", "amount": paid["total"]}
    assert [each["total"] for each in shop.journal()] == [paid["total"]]
    assert enter(shop, arguments, key="mine")["id"] == successor["id"]
    assert moves_of(shop, paid) == [successor["number"]]
    assert reason_of(enter, shop, arguments) == "already_replaced"
    assert reason_of(confirm_refund, shop, paid) == "payment_moved"
    second = draft(shop, paid)
    assert second["cannot_replace"]["reason"] == "already_replaced"
    assert not second["arguments"].keys() & {"paid", "replaces"}


def test_refund_while_the_form_is_open(shop, paid):
    arguments = draft(shop, paid)["arguments"]
    confirm_refund(shop, paid)

    assert reason_of(enter, shop, arguments) == "payment_refunded"
    assert (shop.journal(), shop.stock("mug")) == ([], 10_000)


def test_payment_needs_a_paid_successor_with_its_total(shop, paid):
    less = {"shipping_price": 0, "expected_total": paid["total"] - 490}

    assert reason_of(replace, shop, paid, paid=None) == "payment_differs"
    assert reason_of(replace, shop, paid, **less) == "payment_differs"
    assert code_of(replace, shop, paid, shipping_price=0) == "price_changed"
    assert confirm_refund(shop, paid)["payment"]["refund"] == "done"


def test_rejected_successor_leaves_the_payment_for_another(shop, paid):
    shop.staff("change_item", item="mug", stock=0)
    assert code_of(replace, shop, paid) == "out_of_stock"
    shop.staff("change_item", item="mug", stock=3)

    assert [replace(shop, paid)["number"]] == moves_of(shop, paid)


def test_partly_refunded_payment_stays(shop):
    order = shop.pay(shop.buy())
    shop.refund(order, amount=100)

    assert reason_of(replace, shop, cancel(shop, order)) == "payment_not_movable"


def test_payment_in_an_earlier_currency_stays(shop, paid):
    arguments = draft(shop, paid)["arguments"]
    shop.change_settings(currency="CHF")

    assert reason_of(enter, shop, arguments) == "payment_not_movable"
    assert "price" not in draft(shop, paid)["arguments"]["lines"][0]


def test_staff_without_payments_cannot_move_one(shop, paid):
    packer = token(shop, "packer", "orders")

    assert draft(shop, paid, packer)["cannot_replace"]["reason"] == "needs_payments"


def test_refusal_is_repeated_for_its_key(shop):
    order = shop.buy()
    assert reason_of(replace, shop, order, key="k") == "not_cancelled"
    cancel(shop, order)

    assert reason_of(replace, shop, order, key="k") == "not_cancelled"


def test_job_finishes_an_interrupted_move_to_a_cancelled_successor(
    shop, paid, monkeypatch
):
    with monkeypatch.context() as interrupted:
        interrupted.setattr(moves, "find_unfinished", lambda tables: [])
        successor = cancel(shop, replace(shop, paid))
    elsewhere = {"order": paid["id"], "to": shop.pay(shop.buy())["number"]}
    assert moves_of(shop, paid) == []
    assert reason_of(confirm_refund, shop, paid) == "payment_moved"
    assert reason_of(shop.staff, "move_payment", **elsewhere) == "payment_moved"
    assert reason_of(replace, shop, paid) == "payment_moved"

    job = PaymentMoveJob(shop.job_context(shop.logged))
    job.on_elected()
    shop.run(PAYMENT_MOVE_SECONDS + 1)
    job.on_step_down()

    assert moves_of(shop, paid) == [successor["number"]]
    [owed] = shop.staff("find_orders", any_refund=True)["orders"]
    assert owed["id"] == successor["id"]


def test_staff_must_confirm_a_payment_for_a_replaced_order(shop, unpaid):
    successor = replace(shop, unpaid)
    payment = {"order": unpaid["id"], "amount": unpaid["total"], "reference": "bank"}

    error = error_of(shop, "confirm_payment", shop.operator, **payment)

    assert error.details["successor"] == successor["id"]
    assert shop.staff("list_unmatched_payments")["payments"] == []
    confirmed = shop.staff("confirm_payment", **payment, another_payment=True)
    assert shop.staff("confirm_payment", **payment) == confirmed
    assert confirm_refund(shop, unpaid)["payment"]["refund"] == "done"


def test_program_reports_a_payment_for_a_replaced_order(shop, unpaid):
    replace(shop, unpaid)
    payment = {"order": unpaid["id"], "amount": unpaid["total"], "reference": "bank"}

    order = shop.ask("confirm_payment", token(shop, "bank", "payments"), **payment)

    assert order["payment"]["refund"] == "due"


def test_successor_of_a_successor_counts(shop, unpaid):
    last = replace(shop, cancel(shop, replace(shop, unpaid)))

    assert reason_of(replace, shop, unpaid) == "already_replaced"
    assert reason_of(shop.pay, unpaid) == "already_replaced"
    cancel(shop, last)
    assert replace(shop, unpaid)["status"] == "unpaid"


def test_cancelled_successor_is_replaced_by_a_later_one(shop, unpaid):
    first = cancel(shop, replace(shop, unpaid))
    replace(shop, unpaid)

    assert reason_of(replace, shop, first) == "already_replaced"
    assert reason_of(shop.pay, first) == "already_replaced"


def test_closed_shard_takes_a_successor(shop, paid):
    directory = shop.groups["lb"].members["lb0"]
    shop.wait(directory.propose(AdoptShards({"s1": "s1:1", "s2": "s2:1"})))
    shop.wait(directory.propose(SetShardState("s1", "closed")))

    assert [replace(shop, paid)["number"]] == moves_of(shop, paid)


def uses(shop):
    return [each["used"] for each in shop.staff("list_discounts")["discounts"]]


def test_code_is_counted_although_it_has_been_used_up_since(shop):
    shop.staff("put_discount", code="TEN", percent="10", uses=1, once_per_customer=True)
    original = cancel(shop, shop.buy(discount_code="TEN"))
    shop.buy(discount_code="TEN")

    successor = replace(shop, original)

    assert (successor["total"], uses(shop)) == (original["total"], [2])
    cancel(shop, successor)
    assert uses(shop) == [1]


def test_successor_takes_the_buyers_one_use(shop):
    shop.staff("put_discount", code="TEN", percent="10", once_per_customer=True)
    replace(shop, cancel(shop, shop.buy(discount_code="TEN")))

    assert reason_of(shop.buy, discount_code="TEN") == "code_already_used"


def test_removed_code_is_not_counted(shop):
    shop.staff("put_discount", code="TEN", percent="10")
    original = cancel(shop, shop.buy(discount_code="TEN"))
    shop.staff("remove_discount", code="TEN")
    successor = replace(shop, original)
    shop.staff("put_discount", code="TEN", percent="10")

    cancel(shop, successor)

    assert (successor["total"], uses(shop)) == (original["total"], [0])
