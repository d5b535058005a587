"""Refunds that keep back a return fee. The order is 3 mugs and 2 books, for 81.58."""

import msgspec
import pytest

from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.shop.documents.pdf.content import content_of
from cartnet.shop.documents.pdf.e_invoice import e_invoice
from cartnet.shop.documents.results import Document
from cartnet.shop.notifications.mails.mail_tables import refund_rows
from cartnet.shop.orders.results import Order
from tests.shop.documents.validators import values

MUG = [{"item": "mug", "quantity": 1}]
ALL = [{"item": "mug", "quantity": 3}, {"item": "book", "quantity": 2}]


def booked(shop, rate):
    taxes = [t for each in shop.journal() for t in each["taxes"] if t["rate"] == rate]
    return sum(each["net"] for each in taxes), sum(each["tax"] for each in taxes)


def test_the_credit_note_and_the_mail_show_the_fee(shop):
    shop.change_settings(vat_id="DE123456789")
    order = shop.refund(shop.pay(shop.buy()), lines=MUG, fee=595)

    note = msgspec.convert(shop.documents(order)[1], Document)
    view = msgspec.convert(order, Order)

    assert (view.refunds[0].amount, view.refunds[0].fee) == (1395, 595)
    rows = [(row.label, row.figures[-1]) for row in content_of(note).lines.rows]
    assert rows == [("Mug", "€19.90"), ("Return fee", "\u2212€5.95")]
    xml = e_invoice(note)
    assert values(xml, "Reason") == ["Return fee"]
    assert values(xml, "ActualAmount") == ["5.00"]
    _, fee = refund_rows(view, view.refunds[0], Currency("EUR", 2))
    assert fee.label == "Return fee"


def test_a_cancellation_leaves_the_fee_in_the_books_at_its_rate(shop):
    order = shop.refund(shop.pay(shop.buy()), lines=MUG, fee=595)

    order = shop.staff("cancel_order", order=order["id"])

    assert [each["amount"] for each in order["refunds"]] == [1395, 8158 - 1990]
    # To an older client, "due" would mean the whole payment.
    assert order["payment"].get("refund") is None
    assert [each.get("fee") for each in shop.documents(order)] == [None, 595, None]
    assert (booked(shop, "19"), booked(shop, "7")) == ((500, 95), (0, 0))


def test_the_fee_is_not_owed_after_a_whole_return(shop):
    order = shop.refund(shop.pay(shop.buy()), lines=ALL, shipping=True, fee=595)
    shop.staff("confirm_refund", order=order["id"], refund=order["refunds"][0]["id"])
    order = shop.staff("cancel_order", order=order["id"])
    assert len(order["refunds"]) == 1
    assert shop.staff("find_orders", any_refund=True)["orders"] == []
    assert [each["total"] for each in shop.journal()] == [8158, 595 - 8158]


def test_an_extra_amount_gives_the_fee_back(shop):
    order = shop.refund(shop.pay(shop.buy()), lines=ALL, shipping=True, fee=595)
    shop.refund(order, amount=595)
    shop.staff("cancel_order", order=order["id"])
    assert booked(shop, "19") == booked(shop, "7") == (0, 0)


@pytest.mark.parametrize(("part", "most"), [({"lines": MUG}, 1989), ({"amount": 9}, 0)])
def test_the_fee_is_less_than_the_lines_and_shipping(shop, part, most):
    with pytest.raises(ApiError) as raised:
        shop.refund(shop.pay(shop.buy()), fee=most + 1, **part)
    assert raised.value.details == {"field": "fee", "most": most}


def test_a_key_belongs_to_one_fee(shop):
    args = {"order": shop.pay(shop.buy())["id"], "lines": MUG, "key": "return"}
    for _ in range(2):
        assert len(shop.staff("refund_order", fee=100, **args)["refunds"]) == 1
    with pytest.raises(ApiError) as raised:
        shop.staff("refund_order", fee=200, **args)
    assert raised.value.code == "conflict"
