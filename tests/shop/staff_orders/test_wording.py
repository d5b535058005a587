"""Counter sales, successors and exchanges in mails, documents, exports and apps."""

import csv
import io

import msgspec
import pytest

from cartnet.shop.documents.pdf.content import content_of
from cartnet.shop.documents.pdf.e_invoice import e_invoice
from cartnet.shop.documents.results import Document
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.orders.results import Order
from cartnet.web.files import order_export
from cartnet.web.woocommerce.order_body import order_body, refund_body
from cartnet.web.woocommerce.wire import Site
from tests.shop.books.bookshop import Bookshop
from tests.shop.staff_orders.entries import CASH_SALE, MUG, PHONE_ORDER, enter
from tests.web.http_harness import MarketConsole, asset_folder

pytestmark = pytest.mark.standard


@pytest.fixture
def console(tmp_path):
    console = MarketConsole(Bookshop(), asset_folder(tmp_path))
    yield console
    console.stop()


@pytest.fixture
def shop(console):
    console.market.change_settings(vat_id="DE123456789")
    return console.market


def export(console, name):
    bearer = f"Bearer {console.market.operator}"
    body = console.api("GET", f"/{name}", Authorization=bearer).body
    return list(csv.DictReader(io.StringIO(body.decode("utf-8-sig"))))


def load(shop, order):
    return msgspec.convert(shop.staff("get_order", order=order["id"]), Order)


def mail(shop, order):
    return str(customer_mail(shop.settings, load(shop, order)).blocks)


def site(shop):
    return Site("https://shop.test", shop.settings.current)


def for_apps(shop, order):
    return order_body(load(shop, order), {}, site(shop))


def last_document(shop, order):
    return msgspec.convert(shop.documents(order)[-1], Document)


def invoice_labels(shop, order):
    return [label for label, _ in content_of(last_document(shop, order)).lines.totals]


def replace(shop, order, **changes):
    shop.staff("cancel_order", order=order["id"])
    copy = shop.staff("get_order_copy", order=order["id"])
    return enter(shop, copy["arguments"], **changes)


def test_counter_sale_has_no_shipping_and_no_transaction(shop):
    order = enter(shop, PHONE_ORDER | CASH_SALE)
    assert invoice_labels(shop, order) == ["Total"]
    assert "€0.00" not in mail(shop, order)
    assert for_apps(shop, order)["transaction_id"] == ""
    by_card = enter(shop, CASH_SALE, paid={"by": "card", "reference": "T-7"})
    assert for_apps(shop, by_card)["transaction_id"] == "T-7"


def test_search_for_counter_sales(shop):
    order = enter(shop, CASH_SALE)
    enter(shop, PHONE_ORDER)
    found = shop.staff("find_orders", shipping_method=order["shipping_method"]["id"])
    assert [each["id"] for each in found["orders"]] == [order["id"]]


def test_discount_without_a_code(shop):
    sale = PHONE_ORDER | CASH_SALE
    order = enter(shop, sale, discount_percent="10", expected_total=1791)
    assert "'Discount'" in mail(shop, order)
    assert invoice_labels(shop, order) == ["Subtotal", "Discount", "Total"]
    assert b"Reason>Discount<" in e_invoice(last_document(shop, order))
    body = for_apps(shop, order)
    assert (body["discount_total"], body["coupon_lines"]) == ("1.67", [])


def test_code_without_a_discount(shop):
    shop.staff("put_discount", code="TEN", percent="10")
    order = replace(shop, shop.buy(discount_code="TEN"), lines=[MUG])
    assert (order["discount_code"], order.get("discount")) == ("TEN", None)
    assert "Do not pay for that one" in mail(shop, order)
    assert invoice_labels(shop, shop.pay(order)) == ["Subtotal", "Shipping", "Total"]
    assert "replaces" not in mail(shop, order)


@pytest.mark.parametrize("page_size", [1, 250])
def test_moved_payment(console, shop, monkeypatch, page_size):
    monkeypatch.setattr(order_export, "ORDERS_PER_EXPORT_PAGE", page_size)
    original = shop.pay(shop.buy())
    shop.staff("cancel_order", order=shop.buy()["id"])
    columns = list(export(console, "orders.csv")[0])

    successor = replace(shop, original)

    rows = export(console, "orders.csv")
    assert list(rows[0]) == [*columns, "Payment moved to"]
    assert [row["Payment moved to"] for row in rows] == ["", "", "3"]
    assert rows[-1]["Refund"] == "done"
    assert list(export(console, "orders.csv?status=placed")[0]) == columns
    refund = refund_body(load(shop, original), 0, {}, site(shop))
    [listed] = for_apps(shop, original)["refunds"]
    assert refund["reason"] == listed["reason"] == "Payment moved to order 3"
    assert "instead of refunding it" in mail(shop, successor)
    assert "Refunded" not in content_of(last_document(shop, original)).texts()


def test_free_exchange(console, shop):
    sale = shop.pay(shop.buy(units={"mug": 1}))
    shop.staff("ship_order", order=sale["id"])
    quote = shop.staff("quote_exchange", order=sale["id"], returned=[MUG], lines=[MUG])
    order = enter(shop, quote["arguments"])

    assert "This is an exchange" in mail(shop, order)
    assert not for_apps(shop, order)["needs_payment"]
    assert export(console, "product-sales.csv")[0]["Units"] == "1"
    shop.staff("ship_order", order=order["id"])
    invoice = last_document(shop, order)
    [note] = content_of(invoice).paragraphs
    assert note == "This is an exchange for items of order 1."
    assert b"DuePayableAmount>0.00<" in e_invoice(invoice)
