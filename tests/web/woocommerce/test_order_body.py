"""Orders and refunds in WooCommerce's format add up, to the cent."""

from decimal import Decimal

import msgspec
import pytest
from hypothesis import example, given

from cartnet.shop.orders.results import Order, ShownLine, StaffEntry
from cartnet.shop.product_ids.calls import ProductIds
from cartnet.shop.refunds.results import Refund
from cartnet.shop.settings.model import Settings
from cartnet.web.woocommerce.order_body import order_body, refund_body
from cartnet.web.woocommerce.wire import Site
from tests import examples
from tests.shop.books.bookshop import Bookshop
from tests.shop.worked.modelled_shop import ITEMS, SEEDS, ModelledShop, refund_units
from tests.shop.worked.random_carts import (
    CARTS,
    FREE,
    HALF,
    LARGEST,
    PORTIONS,
    REFUNDS,
    PlacedCart,
    rounded,
)

pytestmark = pytest.mark.full

SITE = Site("https://shop.test", Settings(currency="EUR", timezone="Europe/Berlin"))


def cents(entries, *fields):
    return sum(Decimal(each[field]) * 100 for each in entries for field in fields)


def check_lines(body, total, tax, taxes, sign):
    """Compare the lines with the stored amounts, overall and for each tax rate."""
    lines = body["line_items"] + body["shipping_lines"] + body["fee_lines"]
    rates, both = body["tax_lines"], ("tax_total", "shipping_tax_total")
    assert cents(lines, "total", "total_tax") == sign * total
    assert cents(lines, "total_tax") == cents(rates, *both) == sign * (tax or 0)
    assert cents(rates, both[1]) == cents(body["shipping_lines"], "total_tax")
    for line in lines:
        assert cents(line["taxes"], "total") == cents([line], "total_tax")
    for rate in rates:
        parts = [
            t for line in lines for t in line["taxes"] if t["id"] == rate["rate_id"]
        ]
        assert cents(parts, "total") == cents([rate], *both)
    for stored in taxes:
        same = [each for each in rates if each["rate_percent"] == float(stored.rate)]
        assert cents(same, *both) == sign * stored.tax
    assert len({each["id"] for each in lines + rates}) == len(lines + rates)


def check(order):
    body = order_body(order, {}, SITE)
    check_lines(body, order.total, order.tax, order.taxes, 1)
    items, shipping = body["line_items"], body["shipping_lines"]
    sums = {
        "total": order.total,
        "total_tax": order.tax or 0,
        "cart_tax": cents(items, "total_tax"),
        "shipping_total": cents(shipping, "total"),
        "shipping_tax": cents(shipping, "total_tax"),
        "discount_total": cents(items, "subtotal") - cents(items, "total"),
        "discount_tax": cents(items, "subtotal_tax") - cents(items, "total_tax"),
    }
    assert {name: cents([body], name) for name in sums} == sums
    assert body["fee_lines"] == []
    shown = ["subtotal", "subtotal_tax"] if order.prices_include_tax else ["subtotal"]
    for item, line in zip(items, order.lines, strict=True):
        assert cents([item], *shown) == line.price * line.quantity
        assert min(cents([item], "total"), cents([item], "total_tax")) >= 0
        for name in ("total", "subtotal") if order.taxes else ():
            exact = cents([item], name) * Decimal(line.tax_rate or 0) / 100
            assert abs(cents([item], f"{name}_tax") - exact) < 4
    assert cents(body["refunds"], "total") == -sum(r.amount for r in order.refunds)
    for position, refund in enumerate(order.refunds):
        body = refund_body(order, position, {}, SITE)
        check_lines(body, refund.amount, refund.tax, refund.taxes, -1)
        assert [
            (each["sku"], -each["quantity"], -cents([each], "total", "total_tax"))
            for each in body["line_items"]
        ] == [(each.item, each.quantity, each.amount) for each in refund.lines]


def read(shop, order):
    return msgspec.convert(shop.staff("get_order", order=order["id"]), Order)


@pytest.mark.parametrize("by_staff", [False, True])
@pytest.mark.parametrize("seed", SEEDS)
def test_random_shops(seed, by_staff):
    shop, checked = ModelledShop(seed), 0
    while checked < 12:
        shop.change_terms()
        shop.edit(shop.random.choice(ITEMS))
        shop.add_sale(unit_seconds=1)
        if sale := shop.sell_for_money(by_staff):
            order, model = sale
            left = model.total - refund_units(shop, order, model)
            if goodwill := shop.random.choice((0, left // 3)):
                shop.refund(order, amount=goodwill)
            if left:
                shop.staff("cancel_order", order=order["id"], returned=True)
            check(read(shop, order))
            items = order_body(read(shop, order), {}, SITE)["line_items"]
            paid = [cents([item], "total", "total_tax") for item in items]
            assert paid == [amount for amount, _, _ in model.lines]
            checked += 1
    shop.stop()


@examples(200)
@given(CARTS, REFUNDS, PORTIONS)
@example(LARGEST, [([HALF], HALF, 0)], HALF)
@example(FREE, [([1], HALF, HALF)], 0)
def test_extreme_carts_and_return_fees(cart, refunds, fee_portion):
    placed = PlacedCart(cart)
    for portions, shipping, extra in refunds:
        left = placed.left
        pairs = zip(left.units.items(), portions, strict=False)
        units = {item: n for (item, count), p in pairs if (n := rounded(count * p))}
        shipping = rounded(left.shipping * shipping)
        price = left.credit(units, shipping, 0).amount
        fee = rounded(max(0, price - 1) * fee_portion)
        placed.refund(units, shipping, rounded((left.amount - price) * extra), fee)
    prices = placed.prices
    lines = [
        ShownLine(str(at), "", n, item.price, paid.discount, paid.rate, paid.amount)
        for at, ((item, n), paid) in enumerate(
            zip(cart.lines, prices.lines, strict=True)
        )
    ]
    refunds = [
        Refund(**msgspec.structs.asdict(each), id="1", status="due", at=1)
        for each in (*placed.credits, placed.left.everything())
    ]
    terms = {"tax": prices.tax, "taxes": prices.taxes, "refunds": refunds, "number": 1}
    terms["prices_include_tax"] = cart.includes_tax
    check(Order("s-1", "placed", lines, prices.total, 1, **terms))


def test_old_order_with_flat_tax_and_an_address_as_text():
    line = {"item": "A", "name": "A", "quantity": 3, "price": 333}
    old = {
        "id": "s-1",
        "number": 1,
        "status": "placed",
        "placed_at": 1,
        "lines": [line],
    }
    old |= {"total": 1499, "shipping": 500, "tax": 112}
    old["contact"] = {"name": "Ada", "address": "1 Main St\nBern"}
    refund = {"id": "cancellation", "status": "due", "at": 2, "taxes": [], "tax": 112}
    refund |= {"amount": 1499, "shipping": 500, "lines": [line | {"amount": 999}]}
    order = msgspec.convert(old | {"refunds": [refund]}, Order)
    check(order)
    assert order_body(order, {}, SITE)["shipping"]["address_1"] == "1 Main St, Bern"
    yen = msgspec.structs.replace(order, currency="JPY", decimals=0)
    assert order_body(yen, {}, SITE)["total"] == "1499"


def test_worked_example():
    shop = Bookshop()
    bought = shop.buy()
    shop.pay(bought)
    shop.staff(
        "mark_order", order=bought["id"], delivery="shipped", tracking="AB123456"
    )
    shop.refund(bought, lines=[{"item": "mug", "quantity": 1}], note="Broken")
    invoice, _ = shop.documents(bought)
    order, ids = read(shop, bought), {"mug": ProductIds(4, 5)}
    shop.stop()

    body, refund = order_body(order, ids, SITE), refund_body(order, 0, ids, SITE)

    assert len(body) == 47
    assert (body["status"], body["payment_method"]) == ("completed", "bacs")
    assert body["date_created"] <= body["date_paid"] <= body["date_completed"]
    assert body["billing"] == body["shipping"] | {"email": "ada@example.com"}
    assert body["billing"]["last_name"] == "Lovelace"
    meta = {each["key"]: each["value"] for each in body["meta_data"]}
    assert meta == {"tracking_numbers": "AB123456", "invoice_number": invoice["number"]}
    (mug,) = [each for each in body["line_items"] if each["variation_id"] == 5]
    assert (mug["product_id"], mug["total"], mug["total_tax"]) == (4, "50.17", "9.53")
    assert body["refunds"] == [
        {"id": refund["id"], "reason": "Broken", "total": "-19.90"}
    ]
    (line,) = refund["line_items"]
    assert (line["total"], line["total_tax"], line["price"]) == (
        "-16.72",
        "-3.18",
        16.72,
    )
    assert line["meta_data"][0]["value"] == str(mug["id"])


@pytest.mark.parametrize(
    ("paid_by", "method"),
    [
        ("cash", ("cash", "Cash")),
        ("transfer", ("bacs", "Bank transfer")),
        ("other", ("other", "Other")),
    ],
)
def test_an_order_by_staff_is_paid_and_completed_when_it_is_created(paid_by, method):
    entry = StaffEntry("kim", paid_by, handed_over=True)
    lines = (ShownLine("A", "Apple", 1, 150),)
    order = Order("s1-3", "placed", lines, 150, 1_700_000_000, number=1, changes=())
    assert order_body(order, {}, SITE)["created_via"] == "checkout"

    order = msgspec.structs.replace(order, delivery="shipped", staff_entry=entry)
    body = order_body(order, {}, SITE)
    assert (body["created_via"], body["status"]) == ("admin", "completed")
    assert body["date_paid"] == body["date_completed"] == body["date_created"]
    assert (body["payment_method"], body["payment_method_title"]) == method
