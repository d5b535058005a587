"""A program reports a late transfer for an order whose successor is already paid."""

import msgspec
import pytest

from cartnet.base import versions
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.orders.results import Order
from cartnet.shop.refunds import moves
from tests.shop.books.bookshop import Bookshop
from tests.shop.refusals import code_of, reason_of
from tests.shop.staff_orders.entries import cancel, draft, enter, reread, token

pytestmark = pytest.mark.standard


@pytest.fixture
def shop(true_wall_clock):
    shop = Bookshop()
    yield shop
    shop.stop()


@pytest.fixture
def original(shop):
    return cancel(shop, shop.buy())


@pytest.fixture
def bank(shop):
    return token(shop, "bank", "payments")


def replace(shop, order, **paid):
    arguments = draft(shop, order)["arguments"]
    if paid:
        arguments |= {"paid": paid, "expected_total": order["total"]}
    return enter(shop, arguments)


def report(shop, caller, order, reference="TX 1", **more):
    payment = {"order": order["id"], "amount": order["total"], "reference": reference}
    return shop.ask("confirm_payment", caller, **payment, **more)


def mails(shop, order):
    """Return the subjects of the customer's and the owner's mails since the payment."""
    shop.run(2)
    events = shop.staff("list_order_events")["events"]
    states = [msgspec.convert(each["order"], Order) for each in events]
    states = [each for each in states if each.id == order["id"] and each.payment]
    found = [customer_mail(shop.settings, each) for each in states]
    found += [owner_mail(shop.settings, "o@shop.example", each) for each in states]
    return [each.subject.rpartition(": ")[2] for each in found if each]


def due(shop):
    return [each["id"] for each in shop.staff("find_orders", any_refund=True)["orders"]]


def takings(shop):
    methods = shop.staff("get_takings")["methods"]
    return {each["method"]: each["received"] - each["refunded"] for each in methods}


def unmatched(shop):
    payments = shop.staff("list_unmatched_payments")["payments"]
    return [(each["reference"], each["reason"]) for each in payments]


@pytest.mark.parametrize("when", ["at entry", "later", "on a second successor"])
def test_reference_that_staff_typed_moves_the_payment(shop, original, bank, when):
    if when == "later":
        successor = replace(shop, original)
        report(shop, shop.operator, successor, "tx  1")
    else:
        successor = replace(shop, original, by="transfer", reference="TX 1")
    if when == "on a second successor":
        successor = replace(shop, cancel(shop, successor))

    order = report(shop, bank, original)

    move = order["changes"][-1]
    assert (move["what"], move["by"]) == ("refund_moved", "bank")
    assert order["payment"]["refund"] == "done"
    assert order["payment"]["matched_order"] == successor["number"]
    assert report(shop, bank, original) == order
    assert (due(shop), mails(shop, original), unmatched(shop)) == ([], [], [])
    assert takings(shop) == {"bank_transfer": original["total"]}
    assert sum(each["total"] for each in shop.journal()) == original["total"]
    refund = {"order": original["id"]}
    assert reason_of(shop.staff, "confirm_refund", **refund) == "payment_moved"


def test_payment_of_a_cancelled_successor_is_due_only_once(shop, original, bank):
    successor = cancel(shop, replace(shop, original, by="transfer", reference="TX 1"))

    report(shop, bank, original)

    assert due(shop) == [successor["id"]]


@pytest.mark.parametrize("typed", [{"reference": "TX 2"}, {}])
def test_same_amount_alone_asks_staff(shop, original, bank, typed):
    successor = replace(shop, original, by="transfer", **typed)

    payment = report(shop, bank, original, "transfer")["payment"]

    assert (payment["refund"], payment["matched_by"]) == ("due", "amount")
    assert due(shop) == [original["id"]]
    assert mails(shop, original) == ["Check the late payment for order 1"]
    shop.staff("move_payment", order=original["id"], to=successor["number"])
    assert (due(shop), takings(shop)) == ([], {"bank_transfer": original["total"]})


def test_customer_learns_that_a_doubtful_payment_is_checked(shop, original, bank):
    def payment():
        return shop.ask("get_order", shop.ada, order=original["id"])["payment"]

    replace(shop, original, by="cash")
    report(shop, bank, original)
    assert payment()["under_review"]

    shop.staff("confirm_refund", order=original["id"])
    assert "under_review" not in payment()


def test_staff_refund_what_was_paid_twice(shop, original, bank):
    replace(shop, original, by="cash")
    report(shop, bank, original)

    shop.staff("confirm_refund", order=original["id"])

    assert mails(shop, original)[0] == "Your refund for order 1"
    assert takings(shop) == {"cash": original["total"], "bank_transfer": 0}


def test_programs_own_reference_proves_nothing(shop, original, bank):
    report(shop, bank, replace(shop, original))

    assert report(shop, bank, original)["payment"]["matched_by"] == "amount"


@pytest.mark.parametrize("case", ["unpaid successor", "other total", "declared"])
def test_other_late_payments_promise_a_refund(shop, original, bank, case):
    paid = {"by": "transfer", "reference": "TX 1"}
    if case == "other total":
        less = {"shipping_price": 0, "expected_total": original["total"] - 490}
        enter(shop, draft(shop, original)["arguments"], paid=paid, **less)
    else:
        replace(shop, original, **(paid if case == "declared" else {}))

    report(shop, bank, original, another_payment=case == "declared")

    assert due(shop) == [original["id"]]
    assert mails(shop, original) == ["Your payment for order 1 arrived too late"]


@pytest.mark.parametrize("reference", ["TX 1", "TX 2"])
def test_second_payment_after_the_move_is_unmatched(shop, original, bank, reference):
    replace(shop, original, by="transfer", reference="TX 1")
    report(shop, bank, original)

    for caller in (bank, shop.operator):
        second = shop, caller, original, reference
        assert code_of(report, *second, another_payment=True) == "conflict"

    assert unmatched(shop) == [(reference, "already_paid")]
    assert reread(shop, original)["payment"]["refund"] == "done"


@pytest.mark.parametrize("move", ["by the copy", "by hand"])
def test_second_payment_after_any_other_move_is_unmatched(shop, original, bank, move):
    if move == "by the copy":
        report(shop, bank, original)
        replace(shop, original)
    else:
        successor = replace(shop, original, by="transfer")
        report(shop, bank, original)
        seen = shop.ask("get_order", shop.ada, order=original["id"])["payment"]
        assert not seen.keys() & {"matched_by", "matched_order"}
        shop.staff("move_payment", order=original["id"], to=successor["number"])

    assert code_of(report, shop, bank, original, another_payment=True) == "conflict"
    assert unmatched(shop) == [("TX 1", "already_paid")]


def test_shard_of_an_older_version_keeps_its_result():
    shop = Bookshop(version=versions.V11)
    original = cancel(shop, shop.buy())
    replace(shop, original, by="transfer", reference="TX 1")

    payment = report(shop, token(shop, "bank", "payments"), original)["payment"]

    assert payment == {
        "reference": "TX 1",
        "amount": original["total"],
        "refund": "due",
    }
    shop.stop()


def test_no_event_shows_a_matched_payment_as_due(shop, original, bank):
    replace(shop, original, by="transfer", reference="TX 1")
    report(shop, bank, original)
    shop.run(2)

    orders = [each["order"] for each in shop.staff("list_order_events")["events"]]
    paid = [o for o in orders if o["id"] == original["id"] and "payment" in o]

    statuses = [(o["payment"]["refund"], o["refunds"][0]["status"]) for o in paid]
    assert statuses == [("done", "done")] * 2


def test_matched_payment_is_not_due_while_its_move_is_outstanding(
    shop, original, bank, monkeypatch
):
    replace(shop, original, by="transfer", reference="TX 1")
    with monkeypatch.context() as patch:
        refusal = CommandRejected("conflict", "The move was interrupted.")
        patch.setattr(moves, "move", lambda *_: refusal)
        assert code_of(report, shop, bank, original) == "conflict"

        assert reread(shop, original)["payment"]["refund"] == "done"
        assert due(shop) == []
        assert shop.staff("find_orders", refund=True)["orders"] == []

    assert report(shop, bank, original)["changes"][-1]["what"] == "refund_moved"
