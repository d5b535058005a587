"""Writing and reading product reviews, and consenting to marketing, in Chromium."""

import json
from collections.abc import Iterator
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, Route, expect

from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    expect_to_fit,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.keyboard import focus
from tests.browser.layout_shifts import PAINT, SUM_SHIFTS
from tests.browser.order_pages import download, private_link
from tests.browser.shops import EMAIL, change_settings, open_guest_checkout, shown_order
from tests.browser.storefront.steps import account_page
from tests.system.clusters import temporary_cluster

PHONE = 320
MARKUP = "<img src=x><b>Bo</b>"
WORDING = "Send me <b>news</b> by email."
OWN_REVIEWS = "**/product-reviews/list"


@pytest.fixture(scope="module")
def own_shop(shop_folders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("reviews") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def shop(own_shop: ShopHelper) -> ShopHelper:
    settings = {"product_reviews": True, "marketing_consent_text": WORDING, "ask": []}
    change_settings(own_shop, settings)
    return own_shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def buy(shop: ShopHelper, user: str, *items: str, ship: bool = True) -> dict[str, Any]:
    with shop.customer(user) as customer:
        for item in items:
            customer.call("add_to_cart", {"item": item, "quantity": 1})
        order = customer.call("checkout", {"contact": {"name": "Ann", "email": EMAIL}})
    if ship:
        shop.operator.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    return order


def submit(shop: ShopHelper, order: dict[str, Any], item: str, **content: str) -> str:
    link = {"order": order["id"], "access_key": order["access_key"]}
    review = {**link, "item": item, "rating": 4, **content}
    return str(shop.operator.call("submit_product_review", review)["id"])


def test_buyer_reviews_with_the_keyboard(browsers, shop) -> None:
    for size in "SM":
        shop.put_item(f"HAT-{size}", "Hat", group="Hat", option=size)
    order = buy(shop, shop.create_account(), "HAT-S", "HAT-M", "A")
    page = browsers.page(width=PHONE)
    page.goto(private_link(order))
    expect(page.get_by_role("radiogroup")).to_have_count(2)
    hat = page.locator(".own-review", has_text="Hat")
    name = hat.get_by_label("Public name")
    expect(name).to_be_hidden()

    focus(hat.get_by_role("radio", name="1 out of 5"))
    for key in ("Enter", "ArrowRight", "Tab"):
        page.keyboard.press(key)
    page.keyboard.type(f"{MARKUP}\nToo small")
    page.keyboard.press("Tab")
    expect(name).to_be_focused()
    expect(name).to_have_value("")
    expect(name).to_have_accessible_description(
        "Everybody can see this name and your review. You cannot edit them later."
    )
    page.keyboard.type(MARKUP)
    change_settings(shop, {"announcement": "Sale"})  # The page is drawn again.
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
    expect(page.locator("#cartnet-announcement")).to_have_text("Sale")
    expect(name).to_be_focused()
    assert violations(page) == []
    expect_to_fit(page)
    page.keyboard.press("Enter")

    expect(hat.get_by_text("We will read your review")).to_be_focused()
    [review] = shop.operator.call("find_product_reviews", {"item": "HAT-S"})["reviews"]
    sent = review["rating"], review["name"], review["text"]
    assert sent == (2, MARKUP, f"{MARKUP}\nToo small")
    for change, status in (
        ({"status": "published", "reply": MARKUP}, "is published"),
        ({"status": "hidden", "reason": "off_topic"}, "not about the product"),
    ):
        shop.operator.call("change_product_review", {"review": review["id"], **change})
        page.reload()
        expect(hat).to_contain_text(status)
        expect(hat.get_by_text(MARKUP)).to_have_count(3)
        assert violations(page) == []
    erasure = {"review": review["id"], "status": "erased", "reason": "author_request"}
    shop.operator.call("change_product_review", erasure)
    page.reload()
    expect(hat).to_have_text(
        "HatYour review has been erased. You asked us to remove it."
    )


def test_link_in_a_request_shows_the_forms(browsers, shop) -> None:
    order = buy(shop, shop.create_account(), "A", "B", "C")
    page = browsers.page(width=PHONE)
    page.route("**/withdrawals*", lambda _: None)  # The page waits a moment for these.

    page.goto(f"{private_link(order)}&show=reviews")

    expect(page.get_by_role("radiogroup").first).to_be_in_viewport()


def test_server_decides_which_order_has_forms(browsers, shop) -> None:
    browsers.allow_error("status of 409|ERR_FAILED")
    user = shop.create_account()
    order = buy(shop, user, "B", ship=False)
    page = browsers.page()
    log_in(page, user)
    page.goto(f"/#/orders/{order['id']}")
    expect(page.get_by_role("heading", name="Receipt")).to_be_visible()
    card = page.get_by_role("region", name="Your reviews")
    expect(card).to_be_hidden()

    shop.operator.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    page.route(OWN_REVIEWS, lambda route: route.abort())
    page.reload()
    expect(card).to_contain_text("This could not be loaded")
    page.unroute(OWN_REVIEWS)
    card.get_by_role("button", name="Try again").click()
    card.get_by_role("radio", name="5 out of 5").check()
    submit(shop, order, "B", text="From another tab")
    card.get_by_role("button", name="Send review").click()
    expect(card.get_by_role("alert")).to_contain_text("already reviewed this product")


def test_download_has_the_unsubscribe_despite_a_later_order(browsers, shop) -> None:
    user = shop.create_account()
    buy(shop, user, "A")
    shop.operator.call("unsubscribe_customer", {"email": EMAIL})
    buy(shop, user, "A")
    page = account_page(browsers, user, "Your data")

    data = json.loads(download(page.get_by_role("button", name="Download")).read_text())

    assert [each["email"] for each in data["unsubscribes"]] == [EMAIL]


def test_download_has_reviews_while_they_are_off(browsers, shop) -> None:
    user = shop.create_account()
    order = buy(shop, user, "A", "C")
    submit(shop, order, "C", text="Good")
    change_settings(shop, {"product_reviews": False})
    page = account_page(browsers, user, "Your data")

    data = json.loads(download(page.get_by_role("button", name="Download")).read_text())

    [review] = data["product_reviews"]
    assert (review["order"], review["item"], review["text"]) == (
        order["id"],
        "C",
        "Good",
    )


def test_download_has_reviews_that_fill_several_pages(browsers, shop, request) -> None:
    user, text = shop.create_account(), "\U00020bb7" * 2_000
    items = [shop.put_item(shop.unique_name("CUP"), "Cup") for _ in range(35)]
    # Remove the cups afterwards, or they push other tests' items off the home page.
    request.addfinalizer(lambda: shop.operator.call("change_items", {"remove": items}))
    order = buy(shop, user, *items)
    for item in items:
        change = {"review": submit(shop, order, item, text=text), "reply": text}
        shop.operator.call("change_product_review", change)
    for item in items[:2]:
        shop.operator.call("change_item", {"item": item, "group": "Merged cups"})
    page = account_page(browsers, user, "Your data")

    file = download(page.get_by_role("button", name="Download"))

    reviews = json.loads(file.read_bytes())["product_reviews"]
    assert sorted(each["item"] for each in reviews) == sorted(items)


@pytest.mark.parametrize("scripts", [True, False])
def test_visitor_pages_through_reviews(browsers, shop, scripts: bool) -> None:
    item, user = shop.put_item(shop.unique_name("VASE"), "Vase"), shop.create_account()
    for _ in range(11):
        review = submit(shop, buy(shop, user, item), item, name="W" * 50, text="W" * 99)
        change = {"review": review, "status": "published", "reply": "Thanks"}
        shop.operator.call("change_product_review", change)
    page = browsers.page("dark", PHONE, scripts=scripts)
    page.add_init_script(SUM_SHIFTS)
    page.goto(f"/items/{item}")
    reviews = page.get_by_role("region", name="Reviews").get_by_role("listitem")
    if scripts:
        expect(page.locator("#connection")).to_have_attribute("data-state", "live")
        page.evaluate(PAINT)
        assert page.evaluate("shift") < 0.01
        assert violations(page) == []
        expect_to_fit(page)
        page.get_by_role("spinbutton").fill("3")

    page.get_by_role("link", name="4.0 out of 5 stars 11 reviews").click()
    expect(reviews.first).to_be_in_viewport()
    page.get_by_role("link", name="Older reviews").click()
    expect(reviews).to_have_count(1)
    expect(reviews).to_be_in_viewport()
    page.get_by_role("link", name="Newest reviews").click()
    expect(reviews).to_have_count(10)

    expect(page.get_by_role("heading", name="Reviews")).to_be_in_viewport()
    if scripts:
        expect(page.get_by_role("heading", name="Reviews")).to_be_focused()
        expect(page.get_by_role("spinbutton")).to_have_value("3")


def place_order(page: Page) -> dict[str, Any]:
    """Press the order button, and return the arguments that it sent."""
    with page.expect_request("**/api/v1/checkout") as sent:
        page.get_by_role("button", name="Place order").click()
    return dict(sent.value.post_data_json or {})


def test_consent_is_resent_but_not_remembered(browsers, shop) -> None:
    browsers.allow_error("ERR_FAILED")
    page = open_guest_checkout(browsers.page(), {"A": 1})
    page.get_by_label("Email address").fill(EMAIL)
    box = page.get_by_role("checkbox", name=WORDING)
    box.check()
    page.reload()
    expect(box).not_to_be_checked()
    box.check()
    assert violations(page) == []

    def lose_response(route: Route) -> None:
        route.fetch()
        change_settings(shop, {"marketing_consent_text": "Other words"})
        route.abort()

    page.route("**/api/v1/checkout", lose_response, times=1)
    with page.expect_event("requestfailed", lambda sent: "checkout" in sent.url):
        place_order(page)
    with page.expect_request("**/api/v1/checkout") as retry:
        page.reload()
    assert retry.value.post_data_json["marketing_consent"] == WORDING
    assert shown_order(page, shop)["marketing_consent"] == WORDING


def test_consent_is_for_one_order_and_one_wording(browsers, shop) -> None:
    page = open_guest_checkout(browsers.page(), {"A": 1})
    page.get_by_label("Email address").fill(EMAIL)
    box = page.locator("#marketing-consent")
    box.check()
    change_settings(shop, {"marketing_consent_text": "Other words"})
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
    expect(page.get_by_label("Other words")).not_to_be_checked()
    box.check()
    assert place_order(page)["marketing_consent"] == "Other words"
    shown_order(page, shop)

    page.locator("#brand").click()
    page.locator(".item[data-item=A]").get_by_role("button").click()
    expect(page.locator("#cart-link .count")).to_have_text("1")
    page.goto("/#/checkout")
    expect(box).not_to_be_checked()
    assert "marketing_consent" not in place_order(page)


def test_consent_needs_an_email_field(browsers, shop) -> None:
    change_settings(shop, {"ask": ["name"]})
    page = browsers.page()
    log_in(page, shop.create_account())
    assert page.request.post("/api/v1/cart/items", data={"item": "A", "quantity": 1}).ok
    page.goto("/#/checkout")
    expect(page.get_by_label("Name")).to_be_visible()
    expect(page.locator("#marketing-consent")).to_be_hidden()
