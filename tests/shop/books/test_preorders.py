"""A pre-order is invoiced when it is paid, and its invoice says so."""

from datetime import date, timedelta

import msgspec
import pytest

from cartnet.base import versions
from cartnet.shop.documents.pdf.content import advance_note
from cartnet.shop.documents.results import Document
from cartnet.shop.machines import old_rules
from tests.shop.books.bookshop import Bookshop

pytestmark = pytest.mark.standard

DATE, LATER = "2099-03-01", "2099-04-01"


@pytest.fixture
def shop():
    shop = Bookshop()
    shop.change_settings(invoice_at="shipment")
    expect(shop, "mug", DATE)
    yield shop
    shop.stop()


def expect(shop, item, day):
    shop.staff("change_item", item=item, preorder_date=day)
    shop.run(1)


def uninvoiced(shop):
    return [each["id"] for each in shop.staff("find_orders", uninvoiced=True)["orders"]]


def test_invoice_is_written_at_payment_with_the_latest_date(shop):
    ordinary = shop.buy(units={"book": 1})
    expect(shop, "book", LATER)
    order = shop.buy()
    assert shop.documents(order) == []
    shop.pay(ordinary)
    shop.pay(order)
    shop.refund(order, amount=100)

    invoice, credit_note = shop.documents(order)
    assert invoice["expected_on"] == LATER
    assert "expected_on" not in credit_note
    assert shop.documents(ordinary) == uninvoiced(shop) == []


def test_payment_alone_writes_the_invoice(shop):
    shop.pay(order := shop.buy())
    assert [each["total"] for each in shop.journal()] == [order["total"]]


def test_only_awaited_goods_that_are_paid_in_advance_get_the_note(shop):
    shop.change_settings(
        payment_methods=[
            {"id": "bank_transfer", "days": 14, "instructions": "IBAN"},
            {"id": "on_delivery"},
        ]
    )
    shop.run(1)
    unpaid, arrived, on_delivery = [
        shop.buy(payment_method=method)
        for method in ("bank_transfer", "bank_transfer", "on_delivery")
    ]
    shop.staff("release_order", order=arrived["id"], holder="preorder:mug")
    shop.pay(arrived)
    for order in unpaid, on_delivery:
        shop.staff("issue_invoice", order=order["id"])

    invoices = [shop.documents(each)[0] for each in (unpaid, arrived, on_delivery)]
    assert [each.get("expected_on") for each in invoices] == [DATE, None, None]


def test_invoice_has_the_date_that_was_announced(shop):
    order = shop.buy()
    expect(shop, "mug", LATER)
    shop.staff("announce_preorder_delay", item="mug")
    shop.pay(order)

    assert shop.documents(order)[0]["expected_on"] == LATER


def test_earlier_preorders_are_listed_until_they_have_an_invoice(shop, monkeypatch):
    with monkeypatch.context() as patch:
        unreleased = versions.Capability(versions.NEWEST + 1)
        patch.setattr(old_rules, "ADVANCE_INVOICES", unreleased)
        waiting, packed, cancelled, _unpaid = [shop.buy() for _ in range(4)]
    for order in waiting, packed, cancelled, shop.buy(units={"book": 1}):
        shop.pay(order)
    shop.staff("release_order", order=packed["id"], holder="preorder:mug")
    shop.staff("mark_order", order=packed["id"], delivery="packed")
    shop.staff("cancel_order", order=cancelled["id"])
    assert shop.journal() == []
    assert uninvoiced(shop) == [packed["id"], waiting["id"]]

    shop.staff("issue_invoice", order=waiting["id"])

    assert shop.documents(waiting)[0]["expected_on"] == DATE
    assert uninvoiced(shop) == [packed["id"]]


def test_nothing_changes_before_format_12():
    shop = Bookshop(version=versions.V11)
    shop.change_settings(invoice_at="shipment")
    expect(shop, "mug", DATE)
    shop.pay(order := shop.buy())
    assert shop.documents(order) == []
    shop.staff("issue_invoice", order=order["id"])
    assert "expected_on" not in shop.documents(order)[0]
    shop.stop()


@pytest.mark.parametrize(
    ("version", "days_late", "is_overdue"),
    [(versions.V13, 1, True), (versions.V13, 0, False), (versions.V12, 1, False)],
)
def test_invoice_prints_no_date_that_has_passed(version, days_late, is_overdue):
    shop = Bookshop(version=version)
    today = date.fromisoformat(shop.documents(shop.pay(shop.buy()))[0]["date"])
    expect(shop, "mug", str(today - timedelta(days_late)))

    [invoice] = shop.documents(shop.pay(shop.buy()))

    note = advance_note(msgspec.convert(invoice, Document))
    assert note.startswith("This invoice is for an advance payment.")
    assert note.endswith("is not fixed yet.") == is_overdue
    assert (invoice["expected_on"][:4] in note) != is_overdue
    shop.stop()
