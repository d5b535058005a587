"""The owner's overview and the line of shop notices, in a busy shop on a phone."""

import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, expect

from tests.browser.accessibility import SMALL_TARGETS
from tests.browser.browsers import violations
from tests.browser.busy_shop import MUG, OTHER_MUG, BusyShop, open_busy_shop
from tests.browser.operator_page import open_page
from tests.browser.shop_notices import open_shop_notices
from tests.system.surroundings import ShopFolders


@pytest.fixture(scope="module")
def busy(chromium: Browser, shop_folders: ShopFolders) -> Iterator[BusyShop]:
    with open_busy_shop(chromium, shop_folders.mktemp("overview")) as busy:
        yield busy


def test_only_work_is_amber(busy: BusyShop) -> None:
    page = open_page(busy.browsers, busy.shop, "sales", width=390)
    todos = page.get_by_role("region", name="To do")
    expect(todos).to_contain_text("1 order awaiting goods")
    expect(todos.locator(".todo-line:has(.warn) strong")).to_have_text(
        [
            "1 open withdrawal",
            "1 unsettled exchange",
            "1 email was not delivered",
            "1 order on hold",
        ]
    )
    expect(page.get_by_role("list", name="Key figures")).to_be_in_viewport(ratio=1)


def test_newer_preorders_do_not_hide_a_hold(busy: BusyShop) -> None:
    page = open_page(busy.browsers, busy.shop, "items")
    page.route(
        "**/orders/search?on_hold=*",
        lambda route: route.continue_(url=f"{route.request.url}&limit=1"),
    )
    page.goto("/operator#sales")
    expect(page.get_by_text("1 order on hold", exact=True)).to_be_visible()


def test_dismissed_mail_returns_with_the_next_refusal(busy: BusyShop) -> None:
    page = open_page(busy.browsers, busy.shop, "sales", width=390)
    row = page.get_by_text("1 email was not delivered")
    row.click()
    expect(page.get_by_text("the address is unknown")).to_be_visible()
    assert violations(page) == []
    expect(page.get_by_text("in this browser only")).to_be_visible()
    page.get_by_role("button", name="I have dealt with these").click()
    expect(row).to_be_hidden()

    (mail,) = busy.shop.operator.call("list_undelivered_mail")["mails"]
    mails = {"mails": [mail, {**mail, "event": "shipped"}]}
    page.route("**/mail/undelivered*", lambda route: route.fulfill(json=mails))
    page.reload()
    expect(page.get_by_text("2 emails were not delivered")).to_be_visible()


def test_notices_share_a_line_with_the_urgent_one_first(busy: BusyShop) -> None:
    page = open_page(busy.browsers, busy.shop, "sales", width=390)
    stored = '{"currency": "CHF", "decimals": 2}'
    page.evaluate("text => localStorage.setItem('cartnet.currency', text)", stored)
    page.reload()
    line = page.locator("#shop-notices summary")
    expect(line).to_contain_text("1 more")
    expect(line).to_contain_text("New currency")
    assert line.evaluate("line => line.offsetHeight") <= 40

    open_shop_notices(page).get_by_role("button", name="I have checked").click()
    expect(line).to_have_text("Stripe is in test mode: no card is charged")


def test_variants_have_their_full_names(busy: BusyShop) -> None:
    ids = [MUG["item"], OTHER_MUG["item"]]
    change = {"ids": ids, "preorder_date": "2099-01-02", "stock": 1}
    busy.shop.operator.call("change_items", {"items": [change]})
    page = open_page(busy.browsers, busy.shop, "sales", width=390)
    page.get_by_role("link", name="Stoneware mug (Sage)").click()
    page.get_by_role("button", name="Goods have arrived").click()
    expect(
        page.get_by_role("dialog").get_by_label("Stoneware mug (Sage)")
    ).to_be_visible()


def test_shipped_order_is_to_do_until_it_is_paid(busy: BusyShop) -> None:
    call, order = busy.shop.operator.call, busy.orders["replacement"]
    call("mark_order", {"order": order["id"], "delivery": "shipped"})
    page = open_page(busy.browsers, busy.shop, "sales", width=390)
    row = page.get_by_role("link", name="1 shipped order not paid yet")
    row.click()
    # The tab also counts an order that has not been shipped.
    tab = page.get_by_role("link", name="Pays on delivery 2", exact=True)
    expect(tab).to_have_attribute("aria-current", "true")
    page.go_back()
    expect(row).to_be_visible()

    payment = {"order": order["id"], "amount": order["total"], "reference": "cash"}
    call("confirm_payment", payment)
    page.get_by_role("link", name="7 days").click()
    expect(row).to_be_hidden()


def test_link_to_further_low_stock_is_large_enough(busy: BusyShop) -> None:
    for number in range(21):
        item = {"item": f"low{number}", "name": f"Low {number}", "price": 1, "stock": 1}
        busy.shop.operator.call("put_item", item)
    page = open_page(busy.browsers, busy.shop, "sales", width=320)

    expect(page.get_by_role("link", name=re.compile(r"^\d+ more$"))).to_be_visible()
    assert page.evaluate(SMALL_TARGETS) == []
