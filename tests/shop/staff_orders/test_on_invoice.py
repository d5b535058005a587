"""Orders that are shipped first, and paid on invoice."""

import pytest

from cartnet.base.errors import ApiError
from tests.shop.books.bookshop import GERMANY
from tests.shop.refusals import code_of, reason_of, refusal
from tests.shop.staff_orders.entries import (
    MUG,
    cancel,
    draft,
    enter,
    link,
    reread,
    token,
)
from tests.shop.staff_orders.invoice_cases import (
    DAY,
    ON_INVOICE,
    DueDates,
    counts,
    due_dates,
    found,
    issue,
    mark,
)

pytestmark = pytest.mark.standard


def test_order_is_placed_at_once_and_survives_its_due_date(shop):
    order = enter(shop, ON_INVOICE)

    assert (order["status"], order["invoice_days"]) == ("placed", 14)
    assert order["payment_method"]["id"] == "bank_transfer"
    assert order["staff_entry"] == {"by": "operator"}
    assert not {"pay_by", "due_at", "payment"} & order.keys()

    shop.skip(20 * DAY)
    shipped = mark(shop, order)
    due_at = shipped["changes"][0]["at"] + 14 * DAY
    [invoice] = shop.documents(order)
    assert shipped["due_at"] == invoice["pay_by"] == due_at
    assert shop.ask("view_order", **link(shop, order))["due_at"] == due_at

    shop.skip(400 * DAY)
    assert reread(shop, order)["status"] == "placed"
    assert shop.stock("mug") == 9_999
    paid = shop.pay(order)
    assert (paid["changes"][-1]["what"], paid["due_at"]) == ("settled", due_at)
    assert shop.documents(order) == [invoice]


def test_handover_starts_the_term_in_the_first_event(shop):
    order = enter(shop, ON_INVOICE, handed_over=True)

    assert order["due_at"] == order["placed_at"] + 14 * DAY
    assert due_dates(shop, order) == [order["due_at"]]
    [event] = shop.staff("list_order_events")["events"]
    assert event["order"]["due_at"] == order["due_at"]


def test_only_the_last_parcel_of_an_app_starts_the_term(shop):
    order = enter(shop, ON_INVOICE)
    first = shop.staff("ship_order", order=order["id"], tracking="T1", complete=False)
    shop.skip(DAY)
    last = shop.staff("ship_order", order=order["id"], tracking="T2")

    assert "due_at" not in first
    assert last["due_at"] == last["changes"][-1]["at"] + 14 * DAY
    assert due_dates(shop, order) == [last["due_at"]]


def test_invoice_of_an_order_marked_as_returned_has_a_due_date(shop):
    order = mark(shop, enter(shop, ON_INVOICE), "returned")

    assert due_dates(shop, order) == [reread(shop, order)["due_at"]]


def test_early_invoice_of_a_preorder_names_the_expected_day(shop):
    shop.staff("change_item", item="mug", preorder_date="2099-03-01")
    order = issue(shop, enter(shop, ON_INVOICE))

    [invoice] = shop.documents(order)
    assert (invoice["expected_on"], invoice["pay_by"]) == (
        "2099-03-01",
        order["due_at"],
    )


def test_order_that_is_paid_before_shipping_never_falls_due(shop):
    order = shop.pay(enter(shop, ON_INVOICE))

    assert "due_at" not in mark(shop, order)
    assert due_dates(shop, order) == [None]


@pytest.mark.parametrize("start", [mark, issue])
def test_earlier_events_get_no_due_date(shop, start):
    def events():
        shop.run(2)
        return [each["order"] for each in shop.staff("list_order_events")["events"]]

    order = mark(shop, enter(shop, ON_INVOICE), "packed")
    earlier = events()
    start(shop, order)
    shop.pay(order)

    later = events()
    assert later[:2] == earlier
    assert all("due_at" in each for each in later[2:])


@pytest.mark.parametrize(
    ("changes", "field"),
    [
        ({"paid": {"by": "cash"}, "expected_total": 2480}, "invoice_days"),
        ({"payment_method": "on_delivery"}, "payment_method"),
        ({"invoice_days": 0}, "invoice_days"),
        ({"invoice_days": 366}, "invoice_days"),
    ],
)
def test_contradictions_are_refused(shop, changes, field):
    args = ON_INVOICE | changes

    assert refusal(enter, shop, args) == ("bad_request", field)
    assert refusal(shop.staff, "quote_order", **args) == ("bad_request", field)


def test_giving_credit_needs_the_right_payments(shop):
    order, clerk = enter(shop, ON_INVOICE), token(shop, "clerk", "orders")

    assert code_of(enter, shop, ON_INVOICE, clerk) == "forbidden"
    assert "invoice_days" not in draft(shop, order, clerk)["arguments"]
    assert draft(shop, order)["arguments"]["invoice_days"] == 14


def test_shop_needs_a_transfer_but_not_its_limits(shop):
    shop.change_settings(payment_methods=[{"id": "on_delivery"}])
    with pytest.raises(ApiError, match="paid by bank transfer") as refused:
        enter(shop, ON_INVOICE)
    assert refused.value.details["reason"] == "payment_method_unavailable"
    assert shop.stock("mug") == 10_000

    [transfer] = GERMANY["payment_methods"]
    limited = transfer | {"minimum": 10_000, "shipping_methods": ["pickup"]}
    shop.change_settings(payment_methods=[{"id": "on_delivery"}, limited])
    order = enter(shop, ON_INVOICE, payment_method="bank_transfer")
    assert order["payment_method"]["instructions"] == "IBAN"


def test_free_order_is_not_on_invoice(shop):
    order = enter(shop, ON_INVOICE, lines=[MUG | {"price": 0}], handed_over=True)

    assert not {"invoice_days", "due_at", "payment_method"} & order.keys()
    assert counts(shop) == (0, 0)


def test_retry_with_another_term_is_a_conflict(shop):
    order = enter(shop, ON_INVOICE, key="k")

    assert enter(shop, ON_INVOICE, key="k") == order
    assert code_of(enter, shop, ON_INVOICE, key="k", invoice_days=30) == "conflict"


def test_successor_is_on_invoice_only_if_the_original_was_unpaid(shop):
    unpaid = cancel(shop, mark(shop, enter(shop, ON_INVOICE)))
    paid = cancel(shop, shop.pay(enter(shop, ON_INVOICE)))
    shop.skip(DAY)

    successor = enter(shop, draft(shop, unpaid)["arguments"])
    assert (successor["invoice_days"], successor.get("due_at")) == (14, None)
    assert shop.documents(unpaid)[1]["cancellation"] == "unpaid"
    assert "invoice_days" not in draft(shop, paid)["arguments"]
    again = ON_INVOICE | {"copied_from": paid["id"], "replaces": True}
    assert reason_of(enter, shop, again) == "payment_differs"


def test_addition_has_its_own_term(shop):
    first = enter(shop, ON_INVOICE)
    links = {"copied_from": first["id"], "ships_with": first["id"]}
    addition = enter(shop, ON_INVOICE, **links, invoice_days=30, any_shipping=True)

    mark(shop, first)
    assert "due_at" not in reread(shop, addition)
    shipped = mark(shop, addition)
    assert shipped["due_at"] == shipped["changes"][-1]["at"] + 30 * DAY


def test_exchange_leaves_the_original_owed_in_full(shop):
    order = mark(shop, enter(shop, ON_INVOICE))
    quote = shop.staff("quote_exchange", order=order["id"], returned=[MUG], lines=[MUG])

    assert "invoice_days" not in quote["arguments"]
    enter(shop, quote["arguments"])
    assert found(shop, owed_on_invoice=True) == {order["id"]}


class TestDueDates(DueDates):
    """Runs the shared cases on SQLite."""
