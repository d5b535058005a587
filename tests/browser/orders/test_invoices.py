"""The pages' arithmetic: invoices add up, and refund previews match the server."""

import re
from collections.abc import Iterator
from random import Random
from typing import Any

import pytest
from playwright.sync_api import Page

from cartnet.base.errors import ApiError
from tests.browser.browsers import Browsers
from tests.browser.operator_page import open_without_bundle
from tests.browser.orders.printed_documents import IMPORT, OLD_ORDER, RENDER, SHOP
from tests.shop.books.bookshop import Bookshop
from tests.shop.market import Market

ADDRESS = {"name": "Ann", "line1": "Markt 1", "postcode": "28195", "city": "Bremen"}
RATES = ("19", "8.875", "7", "0")


PREVIEW = f"""async (cases) => {{
    const {{ Refundable }} = await ({IMPORT})("../operator/orders/refund_amounts.js");
    return cases.map(([order, counts, shipping]) =>
        new Refundable(order).amountFor(counts, shipping));
}}"""

Refund = tuple[dict[str, Any], list[int], bool, int]
"""The order before a refund, its units, its shipping flag, and their amount."""


def random_order(market: Market, random: Random, customer: str) -> Any:
    """Save random tax settings, and place an order with random prices and a code."""
    version = market.ask("get_settings", market.operator)["version"]
    rates = {name: random.choice(RATES) for name in ("standard", "reduced")}.items()
    market.ask(
        "change_settings",
        market.operator,
        expected_version=version,
        prices_include_tax=random.random() < 0.5,
        shipping=random.choice([None, 0, 499]),
        shipping_tax=random.choice(["goods", "none", "standard"]),
        tax_rates=[{"country": "DE", "class": name, "rate": n} for name, n in rates],
    )
    terms = random.choice([{"percent": "33.3"}, {"amount": 701}, {"percent": "100"}])
    market.ask("put_discount", market.operator, code="CODE", **terms)
    for item in random.sample("ABCD", random.randint(1, 4)):
        market.ask(
            "put_item",
            market.operator,
            item=item,
            name=item,
            price=random.choice([1, 333, random.randrange(90_000_000)]),
            stock=100,
            tax_class=random.choice(["standard", "reduced"]),
        )
        market.ask("add_to_cart", customer, item=item, quantity=random.randint(1, 7))
    code = {"discount_code": "CODE"} if random.random() < 0.6 else {}
    return market.ask(
        "checkout", customer, address={**ADDRESS, "country": "DE"}, **code
    )


@pytest.fixture(scope="module")
def history() -> Iterator[tuple[list[Any], list[Refund]]]:
    """Provide random orders with their stored documents, and the refunds on the way."""
    market, random = Bookshop(), Random(1)
    market.change_settings(
        name="Old name", shipping_methods=[], payment_methods=[], payment="none"
    )
    orders, refunds = [], []
    for _ in range(40):
        order = random_order(market, random, market.ada)
        order = market.staff("issue_invoice", order=order["id"])
        left = {line["item"]: line["quantity"] for line in order["lines"]}
        for _ in range(4):
            counts = {item: random.randint(0, left[item]) for item in left}
            lines = [{"item": item, "quantity": n} for item, n in counts.items() if n]
            shipping = random.random() < 0.3
            extra = random.choice([0, 0, 1, order["total"] // 4])
            fee = random.choice([0, 0, 0, 1, 250])
            try:
                refunded = market.ask(
                    "refund_order",
                    market.operator,
                    key=f"refund-{random.random()}",
                    order=order["id"],
                    lines=lines,
                    shipping=shipping,
                    amount=extra,
                    fee=fee,
                )
            except ApiError:
                continue  # Nothing was selected, or an amount is too large.
            amount = refunded["refunds"][-1]["amount"] - extra + fee
            refunds.append((order, list(counts.values()), shipping, amount))
            order, left = refunded, {item: left[item] - counts[item] for item in left}
        orders.append(order)
    assert len(refunds) > 80
    market.run(1.1)
    for order in orders:
        order["documents"] = [
            market.staff("get_document", order=order["id"], document=each["id"])
            for each in order["documents"]
        ]
    yield orders, refunds
    market.stop()


@pytest.fixture
def page(browsers: Browsers) -> Page:
    opened = browsers.page()
    open_without_bundle(opened)
    return opened


def test_previews_match(page: Page, history: tuple[list[Any], list[Refund]]) -> None:
    _, refunds = history
    previews = page.evaluate(PREVIEW, [list(refund[:3]) for refund in refunds])
    assert previews == [refund[3] for refund in refunds]


def test_documents_add_up(page: Page, history: tuple[list[Any], list[Refund]]) -> None:
    """Lines add up to the total, and so do the net amounts and taxes."""
    outside = [{**order, "documents": None} for order in history[0]]
    orders = [*history[0], *outside, OLD_ORDER]
    rendered = page.evaluate(RENDER, [orders, SHOP])
    for order, (invoice, *notes) in zip(orders, rendered, strict=True):
        *parts, total = invoice["totals"]
        assert total == order["total"] == sum(parts or invoice["lines"])
        assert sum(invoice["lines"]) == invoice["totals"][0]
        assert_taxes_add_up(invoice, order)
        refunds = order.get("refunds", ())
        if order.get("documents"):
            # The books have no credit note for a refund of nothing.
            refunds = [refund for refund in refunds if refund["amount"]]
        for refund, note in zip(refunds, notes, strict=True):
            assert [sum(note["lines"])] == note["totals"] == [refund["amount"]]
            assert_taxes_add_up(note, refund)


def assert_taxes_add_up(sheet: Any, amounts: Any) -> None:
    """Only a document without any tax rate may lack the table of taxes."""
    assert sum(sheet["tax"]) == amounts["tax"]
    if sheet["net"] or amounts.get("taxes"):
        assert sum(sheet["net"]) + sum(sheet["tax"]) == sheet["totals"][-1]


@pytest.mark.full
def test_derived_invoices_match_stored_ones(
    page: Page, history: tuple[list[Any], list[Refund]]
) -> None:
    """An order outside the books shows the tables that the shop will store for it."""
    outside = [{**order, "documents": None} for order in history[0]]
    stored, derived = [
        [documents[0]["tables"] for documents in rendered]
        for rendered in (
            page.evaluate(RENDER, [history[0], SHOP]),
            page.evaluate(RENDER, [outside, SHOP]),
        )
    ]
    assert derived == stored


def test_parties(page: Page, history: tuple[list[Any], list[Refund]]) -> None:
    """The stored seller wins over today's, and an erased buyer is left out."""
    orders = [history[0][0], {**history[0][0], "documents": None}, OLD_ORDER]
    *new, old = [each[0]["text"] for each in page.evaluate(RENDER, [orders, SHOP])]

    for text in new:
        assert "Old name" in text
        assert "Today's name" not in text
        assert "CustomerAnn\nMarkt 1" in text
    assert "Invoice a1-7Today's name\nNew Street 2Invoice number" in old
    assert "November 23, 2026" in old


def test_payment_reference(page: Page) -> None:
    """Only the invoice of an unpaid bank transfer asks for a payment reference."""
    unpaid = {**OLD_ORDER, "number": 12, "payment_method": {"id": "bank_transfer"}}
    paid = {**unpaid, "changes": [{"what": "paid", "at": OLD_ORDER["placed_at"]}]}
    cash = {**unpaid, "payment_method": {"id": "on_delivery"}}
    rendered = page.evaluate(RENDER, [[unpaid, paid, cash], SHOP])
    request = "Use “order 12” as the payment reference."
    assert [request in each["text"] for [each] in rendered] == [True, False, False]


def test_date_of_supply(page: Page, history: tuple[list[Any], list[Refund]]) -> None:
    """It is the day of shipping, and is not added to an earlier credit note."""
    order = next(each for each in history[0] if each.get("refunds"))
    day, start = 24 * 3600, OLD_ORDER["placed_at"]
    refunds = [{**order["refunds"][0], "at": start + day}]
    cases = {
        "packed": [None, None],
        "shipped packed": [None, None],
        "shipped shipped shipped cancelled": ["November 23"] * 2,
        "shipped open shipped": ["November 25", None],
    }
    for steps, expected in cases.items():
        changes = [
            {"what": what, "at": start + n * day}
            for n, what in enumerate(steps.split())
        ]
        changed = {**order, "changes": changes, "refunds": refunds, "documents": None}
        [documents] = page.evaluate(RENDER, [[changed], SHOP])
        dates = [re.search(r"Date of supply(\w+ \d+)", d["text"]) for d in documents]
        assert [date and date[1] for date in dates] == expected, steps
