"""The badges, buttons, warnings and stamps that the pages draw for each kind of hold.

The holds are put into the server's responses, because its rules are tested in memory.
"""

import re
from typing import NamedTuple

import msgspec
import pytest
from playwright.sync_api import expect

from cartnet.base.resources import resource
from cartnet.shop.orders.holds.kinds import KINDS
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.state import state_of
from tests.browser.accessibility import check_accessibility
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import click_action, open_order, order_action, order_row
from tests.browser.settings_page import click


class Case(NamedTuple):
    """A hold, and what the pages show for it.

    :ivar warning: The title in the shipping dialog, unless the order is blocked.
    :ivar fields: Other fields that an order with this hold has.
    """

    kind: str
    level: str
    badges: list[str]
    stamp: str
    warning: str | None = None
    fields: dict[str, object] | None = None


ON_HOLD, CHECK = "On hold: do not ship", "Check before shipping"
REFUNDED = "Refunded: do not ship"
DISPUTE = {"id": "dp_1", "amount": 900, "status": "open"}
PROBLEM = {"reason": "original_refunded", "units": []}
TEST_PAYMENT = {"reference": "pi_1", "amount": 900, "test": True}
CASES = [
    Case("pending", "blocked", ["On hold", "Checkout pending"], ON_HOLD),
    Case(
        "unpaid",
        "blocked",
        ["Unpaid"],
        "Unpaid: do not ship yet",
        fields={"status": "unpaid"},
    ),
    Case(
        "cancelled",
        "blocked",
        ["Cancelled"],
        "Cancelled: do not ship",
        fields={"status": "cancelled"},
    ),
    Case("holder", "blocked", ["On hold"], ON_HOLD),
    Case("preorder", "blocked", ["Awaiting goods"], "Pre-order: do not ship yet"),
    Case(
        "refunding",
        "blocked",
        ["On hold", "Refund pending"],
        ON_HOLD,
        fields={"refunding": True},
    ),
    Case(
        "returned",
        "manual",
        ["Returned"],
        "Returned: do not ship",
        fields={"delivery": "returned"},
    ),
    Case(
        "disputed",
        "manual",
        ["On hold", "Disputed"],
        ON_HOLD,
        "Disputed: do not ship",
        {"disputes": [DISPUTE]},
    ),
    Case(
        "test_payment",
        "manual",
        ["To pack", "Test payment"],
        "Test payment: do not ship",
        "Test payment: do not ship",
        {"payment": TEST_PAYMENT},
    ),
    Case(
        "refunded",
        "manual",
        ["On hold", "Goods refunded"],
        REFUNDED,
        "Goods refunded: do not ship",
    ),
    Case(
        "exchange",
        "manual",
        ["On hold", "Unsettled exchange"],
        REFUNDED,
        "Unsettled exchange: do not ship",
        {"exchange_problem": PROBLEM},
    ),
    Case(
        "withdrawal",
        "manual",
        ["On hold", "Withdrawal"],
        "Withdrawn: do not ship",
        "Withdrawal: do not ship",
    ),
    Case(
        "withdrawal",
        "warning",
        ["To pack", "Withdrawal"],
        CHECK,
        "Withdrawal: check before you ship",
    ),
    Case(
        "restored",
        "warning",
        ["To pack", "Restored"],
        CHECK,
        "Restored: check before you ship",
    ),
    Case(
        "original_disputed",
        "warning",
        ["To pack", "Original disputed"],
        CHECK,
        "Original disputed: check before you ship",
    ),
    Case("later_kind", "blocked", ["On hold", "Held back"], ON_HOLD),
    Case(
        "later_kind",
        "manual",
        ["On hold", "Held back"],
        ON_HOLD,
        "Held back: do not ship",
    ),
    Case(
        "later_kind",
        "warning",
        ["To pack", "Warning"],
        CHECK,
        "Warning: check before you ship",
    ),
    Case(
        "not_listed",
        "warning",
        ["To pack", "Holds not checked"],
        CHECK,
        "Holds not checked: check before you ship",
        {"shipping_holds": None},
    ),
]


@pytest.fixture
def order(shop):
    item = shop.put_item(shop.unique_name("MUG"), "Mug", 900)
    with shop.customer(shop.create_account()) as customer:
        customer.call("add_to_cart", {"item": item, "quantity": 1})
        contact = {"name": "Ann Lee", "email": "ann@example.org", "address": "Weg 1"}
        placed = customer.call("checkout", {"contact": contact})
    return shop.operator.call("get_order", {"order": placed["id"]})


def serve(page, order):
    """Answer the page's reads with this version of an order, and its state."""
    names = ("id", "status", "lines", "total", "placed_at", "delivery")
    known = msgspec.convert(
        {n: order.get(n) for n in (*names, "shipping_holds")}, Order
    )
    order = order | {"state": msgspec.to_builtins(state_of(known))}
    found = {"orders": [order], "next": None}
    page.route(f"**/orders/{order['id']}", lambda route: route.fulfill(json=order))
    page.route(
        re.compile(r"/orders/search\?limit"), lambda route: route.fulfill(json=found)
    )


@pytest.mark.quick
def test_every_kind_has_texts_and_a_case():
    script = resource("web_console") / "js/operator/orders/shipping_holds.js"
    [texts] = re.findall(r"(?ms)HOLD_TEXTS = {$(.*?)^};", script.read_text("utf-8"))
    with_texts = re.findall(r"(?m)^  (\w+): ", texts)
    kinds = {kind.name for kind in KINDS}
    assert set(with_texts) == {*kinds, "unchecked"}
    with_cases = kinds - {"ships_with"}  # It needs a second order: test_edit_order.py.
    assert {case.kind for case in CASES} == {*with_cases, "later_kind", "not_listed"}


@pytest.mark.parametrize("case", CASES, ids=lambda case: f"{case.kind}-{case.level}")
def test_what_the_pages_draw(browsers, shop, order, case):
    hold = {"kind": case.kind, "level": case.level}
    if case.kind in ("holder", "preorder"):
        hold["by"] = "fraud-check"
    page = open_page(browsers, shop, "apps")
    serve(page, {**order, "shipping_holds": [hold], **(case.fields or {})})

    page.goto("/operator#orders?show=all")
    row = order_row(page, order)
    expect(row.locator(".badge")).to_have_text(case.badges)
    row.get_by_role("checkbox").check()
    expect(page.locator(".slip-stamp")).to_have_text(case.stamp)
    expect(page.locator(".slip")).not_to_contain_text(
        re.compile("fraud|disput", re.IGNORECASE)
    )
    pack = page.get_by_role("button", name="Mark as packed")
    expect(pack).to_have_count(1 if case.warning else 0)
    if case.warning:
        pack.click()
        expect(dialog(page, "Pack 1 order")).to_contain_text(case.warning)
        page.keyboard.press("Escape")

    row.get_by_role("link").click()
    for badge in case.badges:
        expect(
            page.locator(".order-badges .badge:visible").get_by_text(badge, exact=True)
        ).to_have_count(1)
    expect(page.locator(".slip-stamp")).to_have_text(case.stamp)
    for action, title in ("Mark as packed", "Pack order"), ("Mark as shipped", "Ship"):
        expect(order_action(page, action)).to_have_count(1 if case.warning else 0)
        if case.warning:
            expect(order_action(page, action)).not_to_have_class(re.compile("primary"))
            click_action(page, action)
            expect(dialog(page, title)).to_contain_text(case.warning)
            page.keyboard.press("Escape")


def test_an_order_without_holds_stays_so_after_an_action(browsers, shop, order):
    page = open_order(browsers, shop, order)
    click_action(page, "Mark as packed")
    expect(page.locator(".order-badges")).to_contain_text("Packed")
    expect(page.locator(".order-badges .bad:visible, .slip-stamp")).to_have_count(0)


def test_history_names_the_holds_that_the_shop_announced(browsers, shop, order):
    changes = [
        {"what": what, "at": order["placed_at"], "by": None, "note": kind}
        for what, kind in (("held", "exchange"), ("released", "withdrawal"))
    ]
    page = open_page(browsers, shop, "apps")
    serve(page, {**order, "changes": changes})
    page.goto(f"/operator#orders/{order['id']}")
    expected = (
        "Hold released.*automaticWithdrawal",
        "on hold.*Unsettled exchange",
        "Ordered",
    )
    expect(page.locator(".changes li")).to_have_text([*map(re.compile, expected)])


def test_connecting_an_app_warns_of_an_open_review(browsers, shop):
    page = open_page(browsers, shop, "apps")
    warning = page.get_by_text("Finish the review of the restore first")
    with page.expect_response("**/restore-review?*"):
        click(page, "Connect an app …")
    expect(warning).to_be_hidden()
    page.keyboard.press("Escape")

    page.route("**/restore-review?*", lambda route: route.fulfill(json={"review": {}}))
    click(page, "Connect an app …")
    expect(warning).to_be_visible()
    check_accessibility(page)
