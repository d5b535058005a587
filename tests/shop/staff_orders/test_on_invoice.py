"""Orders that are shipped first, and paid on invoice."""

from __future__ import annotations

from tests.shop.staff_orders.entries import PHONE_ORDER, enter, reread

DAY = 86_400
ON_INVOICE = {**PHONE_ORDER, "invoice_days": 14}


def ship(shop, order):
    return shop.staff("mark_order", order=order["id"], delivery="shipped")


def test_order_is_placed_at_once_and_survives_its_due_date(shop):
    order = enter(shop, ON_INVOICE)

    assert (order["status"], order["invoice_days"]) == ("placed", 14)
    assert order["payment_method"]["id"] == "bank_transfer"
    assert order["staff_entry"] == {"by": "operator"}
    assert not {"pay_by", "due_at", "payment"} & order.keys()

    shop.skip(20 * DAY)
    shipped = ship(shop, order)
    assert shipped["due_at"] == shipped["changes"][0]["at"] + 14 * DAY
    [invoice] = shop.documents(order)
    assert invoice["pay_by"] == shipped["due_at"]

    shop.skip(400 * DAY)
    assert reread(shop, order)["status"] == "placed"
    assert shop.stock("mug") == 9_999
    paid = shop.pay(order)
    assert (paid["changes"][-1]["what"], paid["due_at"]) == (
        "settled",
        invoice["pay_by"],
    )
    assert shop.documents(order) == [invoice]
