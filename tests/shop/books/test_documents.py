"""When invoices and credit notes are written, what they say, and who may read them."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.orders.invoicing import INVOICES_MAX
from tests.shop.books.bookshop import ADDRESS

YEAR = 366 * 24 * 3600


def kinds(shop, order):
    return [(each["kind"], each["total"]) for each in shop.documents(order)]


def refusal(function, *args, **kwargs):
    with pytest.raises(ApiError) as raised:
        function(*args, **kwargs)
    return raised.value.code


def test_worked_example(shop):
    shop.staff("put_discount", code="TEN", percent="10")
    order = shop.pay(shop.buy(discount_code="TEN"))
    (invoice,) = shop.documents(order)
    assert (invoice["number"], invoice["date"]) == ("INV-1", "2023-11-14")
    assert invoice["total"] == 7391
    assert invoice["taxes"] == [
        {"rate": "19", "net": 4835, "tax": 919},
        {"rate": "7", "net": 1530, "tax": 107},
    ]
    assert sum(line["total"] for line in invoice["lines"]) + invoice["shipping"] == 7391
    assert invoice["buyer"]["postal_address"] == ADDRESS
    assert invoice["seller"]["name"] == "Buchladen"


def test_abandoned_checkout_uses_no_number(shop):
    abandoned = shop.buy()
    shop.ask("cancel_order", shop.ada, order=abandoned["id"])
    shop.pay(abandoned)  # The money comes late, and is due to be paid back.
    assert refusal(shop.staff, "issue_invoice", order=abandoned["id"]) == "conflict"
    paid = shop.pay(shop.buy())
    assert kinds(shop, abandoned) == []
    assert [each["number"] for each in shop.documents(paid)] == ["INV-1"]


def test_invoice_at_shipment_states_the_day_of_supply(shop):
    shop.change_settings(invoice_at="shipment")
    shipped, refunded, cancelled = (shop.pay(shop.buy()) for _ in range(3))
    assert shipped["documents"] == []
    shop.staff("mark_order", order=shipped["id"], delivery="shipped")
    shop.refund(refunded, amount=100)
    shop.staff("cancel_order", order=cancelled["id"])
    assert "supplied_at" in shop.documents(shipped)[0]
    assert kinds(shop, refunded) == [("invoice", 8158), ("credit_note", 100)]
    assert kinds(shop, cancelled) == []


def test_returned_parcel_keeps_its_invoice(shop):
    shop.change_settings(payment_methods=[{"id": "on_delivery"}])
    order = shop.buy()
    shop.staff("mark_order", order=order["id"], delivery="shipped")
    (before,) = shop.documents(order)
    shop.staff("cancel_order", order=order["id"], returned=True)
    invoice, note = shop.documents(order)
    assert invoice == before
    assert (note["total"], note["taxes"]) == (invoice["total"], invoice["taxes"])
    assert note["invoice"]["number"] == invoice["number"]


def test_expiry_credits_an_invoice_that_was_issued_early(shop):
    order = shop.buy()
    shop.staff("issue_invoice", order=order["id"])
    shop.staff("issue_invoice", order=order["id"])
    assert shop.documents(order)[0]["pay_by"] == order["pay_by"]
    shop.skip(15 * 24 * 3600)
    assert kinds(shop, order) == [("invoice", 8158), ("credit_note", 8158)]
    assert shop.documents(order)[1]["cancellation"] == "unpaid"


def test_cancelling_a_paid_order_is_a_refund(shop):
    order = shop.pay(shop.buy())
    shop.staff("cancel_order", order=order["id"])
    assert "cancellation" not in shop.documents(order)[1]


def test_replacing_credits_and_reissues(shop):
    order = shop.pay(shop.buy())
    for _ in range(2):
        shop.staff("issue_invoice", order=order["id"], replace=True, key="once")
    shop.refund(order, lines=[{"item": "mug", "quantity": 1}])
    first, credit, second, refund = shop.documents(order)
    assert credit["invoice"]["number"] == first["number"] == "INV-1"
    assert refund["invoice"]["number"] == second["number"] == "INV-3"
    assert [credit["total"], second["total"], refund["total"]] == [8158, 8158, 1990]
    assert (credit["cancellation"], second["replaces"]) == (
        "replaced",
        credit["invoice"],
    )
    assert not {"cancellation", "replaces"} & {*first, *refund}
    again = {"order": order["id"], "replace": True}
    assert refusal(shop.staff, "issue_invoice", **again) == "conflict"


def test_replacements_are_limited(shop):
    again = {"order": shop.buy()["id"], "replace": True}
    for _ in range(INVOICES_MAX):
        shop.staff("issue_invoice", **again)
    assert refusal(shop.staff, "issue_invoice", **again) == "too_large"


def test_place_is_where_the_order_was_taxed(shop):
    french = {**ADDRESS, "country": "FR", "postcode": "75001", "city": "Paris"}
    swiss = {**ADDRESS, "country": "CH", "postcode": "8001", "city": "Zürich"}
    shop.change_settings(invoice_note="Thank you.", untaxed_note="Tax-free export.")
    sent = shop.pay(shop.buy(address=french))
    collected = shop.pay(shop.buy(address=french, shipping_method="pickup"))
    exported = shop.pay(shop.buy(address=swiss))
    found = [shop.documents(order)[0] for order in (sent, collected, exported)]
    assert [(each["country"], each["taxes"][0]["rate"]) for each in found] == [
        ("FR", "20"),
        ("DE", "19"),
        ("CH", None),
    ]
    assert [each["note"] for each in found] == ["Thank you."] * 3
    assert ["untaxed_note" in each for each in found] == [False, False, True]


def test_credit_note_has_the_letterhead_of_its_invoice(shop):
    shop.change_settings(vat_id="DE123456789", invoice_note="Old", language="de")
    order = shop.pay(shop.buy())
    (invoice,) = shop.documents(order)
    shop.change_settings(name="New", vat_id=None, invoice_note="New", language="fr")
    shop.refund(order, amount=100)
    note = shop.documents(order)[1]
    for field in ("seller", "note", "language", "buyer"):
        assert note[field] == invoice[field]


def test_order_at_an_event_does_not_change_when_it_is_numbered(shop):
    order = shop.buy()
    paid = shop.pay(order)
    events = shop.staff("list_order_events")["events"]
    assert "number" not in paid["documents"][0]
    shop.documents(order)
    shop.staff("issue_invoice", order=order["id"], replace=True)
    shop.documents(order)
    assert shop.pay(order) == paid
    assert shop.staff("list_order_events")["events"][: len(events)] == events
    packed = shop.staff("mark_order", order=order["id"], delivery="packed")
    shop.run(1)
    last = shop.staff("list_order_events")["events"][-1]
    assert last["order"] == packed | {"shipping_holds": []}
    assert packed["documents"][2]["number"] == "INV-3"


def test_only_the_customer_the_link_and_staff_read_a_document(shop):
    order = shop.buy()
    others = shop.pay(shop.buy(shop.log_in("s1", "eve")))
    shop.pay(order)
    (invoice,) = shop.documents(order)
    names = {"order": order["id"], "document": invoice["id"]}
    assert shop.ask("get_document", shop.ada, **names) == invoice
    assert shop.ask("get_document", access_key=order["access_key"], **names) == invoice
    assert refusal(shop.ask, "get_document", **names) == "unauthenticated"
    assert refusal(shop.ask, "get_document", access_key="x", **names) == "not_found"
    assert refusal(shop.ask, "get_document", shop.bob, **names) == "not_found"
    names["document"] = others["documents"][0]["id"]
    assert refusal(shop.ask, "get_document", shop.ada, **names) == "not_found"
    for call in (
        "list_documents",
        "get_tax_report",
        "get_distance_sales",
        "list_invoice_series",
    ):
        assert refusal(shop.ask, call, shop.ada) == "forbidden"


def test_deleted_customer_is_erased_only_after_the_retention_period(shop):
    shop.change_settings(invoice_years=1)
    gone, kept = shop.pay(shop.buy()), shop.pay(shop.buy(shop.bob))
    shop.staff("mark_order", order=gone["id"], delivery="shipped")
    (before,) = shop.documents(gone)
    shop.ask("delete_account", shop.ada, password="correct horse")
    again = {"order": gone["id"], "replace": True}
    assert refusal(shop.staff, "issue_invoice", **again) == "conflict"
    shop.skip(YEAR)  # November 2024: the year after the invoice's has not ended.
    assert shop.documents(gone) == [before]
    shop.skip(YEAR // 6)
    del before["buyer"]
    assert shop.documents(gone) == [before]
    assert "buyer" in shop.documents(kept)[0]
