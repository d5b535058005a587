"""The orders that ``create_order`` makes, and what happens to them later."""

import pytest

from cartnet.config.shop import ShopConfig, Terms
from tests.shop.books.bookshop import ADDRESS
from tests.shop.market import Market
from tests.shop.refusals import code_of, error_of
from tests.shop.staff_orders.entries import (
    CASH_SALE,
    MUG,
    PHONE_ORDER,
    enter,
    link,
    token,
)

NO_HOLDS = {"shipping_holds": []}


def events(shop):
    shop.run(2)
    return [each["order"] for each in shop.staff("list_order_events")["events"]]


def test_cash_sale_is_born_paid_shipped_and_invoiced(shop):
    order = enter(shop, CASH_SALE)

    assert (order["status"], order["delivery"]) == ("placed", "shipped")
    assert order["payment"] == {"reference": "cash", "amount": 1990}
    assert order["changes"] == []
    entry = {"by": "operator", "paid_by": "cash", "handed_over": True}
    assert order["staff_entry"] == entry
    assert not {"access_key", "contact", "payment_method", "pay_by"} & order.keys()
    assert [each["kind"] for each in order["documents"]] == ["invoice"]
    assert events(shop) == [order | NO_HOLDS]
    [invoice] = shop.documents(order)
    assert invoice["number"]
    assert invoice["paid_at"] == invoice["supplied_at"] == order["placed_at"]
    assert invoice["taxes"] == [{"rate": "19", "net": 1672, "tax": 318}]
    assert shop.stock("mug") == 9_999


def test_guest_is_only_a_name(shop):
    order = enter(shop, CASH_SALE)
    assert code_of(enter, shop, CASH_SALE, expected_total=1) == "price_changed"

    def guests(tables):
        tables.cursor.execute(
            "SELECT username FROM carts UNION SELECT username FROM accounts"
        )
        return [name for (name,) in tables.cursor.fetchall() if name.startswith("~")]

    assert order["user"].startswith("~")
    assert [shop.groups[name].query(guests) for name in shop.shards] == [[], []]


def test_phone_order_waits_for_its_payment(shop):
    order = enter(shop, PHONE_ORDER, payment_method="bank_transfer")

    assert (order["status"], order["total"]) == ("unpaid", 2480)
    assert order["pay_by"] == order["placed_at"] + 14 * 86_400
    assert order["documents"] == []
    assert "payment" not in order
    paid = shop.pay(order)
    assert paid["payment"]["reference"] == "bank"
    assert [each["kind"] for each in paid["documents"]] == ["invoice"]


def test_unpaid_order_expires(shop):
    order = enter(shop, PHONE_ORDER)
    shop.skip(14 * 86_400 + 1)

    assert shop.staff("get_order", order=order["id"])["status"] == "cancelled"
    assert shop.stock("mug") == 10_000


def test_paid_order_is_shipped_later(shop):
    shop.change_settings(invoice_at="shipment")
    paid = {"by": "transfer", "reference": "SEPA 77"}
    order = enter(shop, PHONE_ORDER, paid=paid, expected_total=2480)

    assert (order["status"], order["delivery"]) == ("placed", "open")
    assert order["payment"] == {"reference": "SEPA 77", "amount": 2480}
    assert order["staff_entry"] == {"by": "operator", "paid_by": "transfer"}
    assert order["documents"] == []
    shop.skip(15 * 86_400)
    shipped = shop.staff("mark_order", order=order["id"], delivery="shipped")
    [invoice] = shop.documents(order)
    assert invoice["paid_at"] == order["placed_at"]
    assert invoice["supplied_at"] == shipped["changes"][0]["at"]


def test_payment_cannot_be_recorded_again(shop):
    order = enter(shop, CASH_SALE)
    args = {"order": order["id"], "amount": 1990}

    again = shop.staff("confirm_payment", reference="cash", **args)
    other = error_of(shop, "confirm_payment", shop.operator, reference="bank", **args)

    assert again == order
    assert other.code == "conflict"


def test_changed_prices_are_recorded_and_audited(shop):
    lines = [{**MUG, "quantity": 2, "price": 1500}, {"item": "book", "quantity": 1}]
    args = {"lines": lines, "shipping_price": 100, "copied_from": "s1-7"}
    paid = {"by": "card", "reference": "slip 4"}
    order = enter(shop, PHONE_ORDER, **args, paid=paid, expected_total=3949)

    assert [line["price"] for line in order["lines"]] == [1500, 849]
    assert order["shipping"] == 100
    assert order["staff_entry"] == {
        "by": "operator",
        "paid_by": "card",
        "prices": {"mug": 1500},
        "shipping_price": 100,
        "copied_from": "s1-7",
    }
    assert shop.ask("get_item", item="mug")["price"] == 1990
    act = shop.acts[-1]
    assert (act.what, act.outcome) == ("create_order", "ok")
    logged = act.args
    defaults = {"discount": 0, "texts": "(not shown)"}
    assert logged["lines"] == tuple({**line, **defaults} for line in lines)
    assert logged["shipping_price"] == 100
    assert logged["paid"] == {"by": "card", "reference": "(not shown)"}
    assert logged["contact"] == logged["address"] == "(not shown)"


def test_buyer_sees_no_staff_name_and_no_terms(shop):
    till = token(shop, "till", "orders", "payments")
    order = enter(
        shop, CASH_SALE, till, lines=[{**MUG, "price": 1990}], copied_from="s1-7"
    )

    seen = shop.ask("view_order", **link(shop, order))

    assert order["staff_entry"]["by"] == "till"
    entry = {"by": "staff", "paid_by": "cash", "handed_over": True}
    assert seen["staff_entry"] == entry
    assert "till" not in str(seen)


def test_contact_and_billing_details_are_stored_and_found(shop):
    billing = {**ADDRESS, "name": "Engines Ltd"}
    order = enter(shop, PHONE_ORDER, billing_address=billing, vat_id="de 123456789")

    assert order["address"] == ADDRESS
    assert (order["billing_address"], order["vat_id"]) == (billing, "DE123456789")
    unpaid = {"shipping_holds": [{"kind": "unpaid", "level": "blocked"}]}
    assert shop.staff("find_orders", text="lovelace")["orders"] == [order | unpaid]


def test_limits_for_strangers_do_not_apply(shop):
    shop.change_settings(guests=False, unpaid_pieces=1, ask=["phone"])
    shop.staff("change_item", item="mug", hidden=True)

    order = enter(shop, PHONE_ORDER, lines=[{**MUG, "quantity": 50}], contact=None)

    assert order["status"] == "unpaid"


def test_refund_and_return(shop):
    lines = [{**MUG, "quantity": 3, "price": 1000}]
    order = enter(shop, CASH_SALE, lines=lines, expected_total=3000)

    refunded = shop.refund(order, lines=[MUG])
    assert [each["amount"] for each in refunded["refunds"]] == [1000]
    assert shop.stock("mug") == 9_998
    cancelled = shop.staff("cancel_order", order=order["id"], returned=True)

    assert (cancelled["delivery"], shop.stock("mug")) == ("returned", 10_000)
    assert cancelled["payment"]["refund"] == "due"
    documents = shop.documents(order)
    assert [each["total"] for each in documents] == [3000, 1000, 2000]
    assert {each["supplied_at"] for each in documents} == {order["placed_at"]}
    assert events(shop)[0] == order | NO_HOLDS


def test_cancelled_cash_sale_is_due_for_a_refund(shop):
    order = enter(shop, CASH_SALE)

    cancelled = shop.staff("cancel_order", order=order["id"], returned=True)
    done = shop.staff("confirm_refund", order=order["id"])

    assert [each["payment"]["refund"] for each in (cancelled, done)] == ["due", "done"]


def test_label_of_a_handover_is_translated(shop):
    shop.change_settings(language="de")
    shop.run(1)

    assert enter(shop, CASH_SALE)["shipping_method"]["name"] != "Handed over"


@pytest.mark.parametrize(
    ("price", "more", "payment"),
    [
        (0, {}, None),
        (0, {"paid": {"by": "cash"}}, None),
        (7, {"paid": {"by": "cash"}}, {"reference": "cash", "amount": 7}),
    ],
)
def test_nothing_is_awaited_under_the_terms_of_a_file(price, more, payment):
    shop = Market(ShopConfig(terms=Terms(payment_seconds=600)))
    lines = [{"item": "A", "quantity": 1, "price": price}]

    order = enter(shop, more, lines=lines, expected_total=price)

    assert (order["status"], order.get("payment")) == ("placed", payment)
    assert ("paid_by" in order["staff_entry"]) == bool(payment)
    assert enter(shop, {"lines": [{"item": "A", "quantity": 1}]})["status"] == "unpaid"
    shop.stop()
