"""The operator's pages for product reviews and for marketing consent."""

import csv
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import (
    Browsers,
    ShopHelper,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.german_shop import card, confirm
from tests.browser.keyboard import keyboard_problems, press, type_text
from tests.browser.more_menu import find_excess_buttons, in_more_menu
from tests.browser.operator_page import (
    UPGRADING,
    choose_files,
    dialog,
    open_page,
    tab_to,
)
from tests.browser.order_pages import download, fetch_order, open_order
from tests.browser.settings_page import (
    GROUPS,
    click,
    expect_error,
    field,
    open_settings,
    save,
    saved,
)
from tests.browser.shops import BERLIN, EMAIL, GERMANY, change_settings
from tests.importer.uploads.review_cases import CASES, read_case
from tests.system.clusters import temporary_cluster

MARKUP: Final = '<img src="/missing.png"><b>&amp;</b>'


@pytest.fixture
def shop(tmp_path: Path) -> Iterator[ShopHelper]:
    """Provide a new shop, because resetting the inventory keeps its reviews."""
    with temporary_cluster(tmp_path / "cluster", GROUPS, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            change_settings(shop, {**GERMANY, "product_reviews": True})
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def buy(
    browsers: Browsers, shop: ShopHelper, *names: str, **checkout: object
) -> dict[str, Any]:
    """Add products, let a guest order them, and ship that order."""
    api = browsers.page().context.request
    assert api.post("/api/v1/session/guest", data={}).ok
    for name in names:
        line = {"item": shop.put_item(shop.unique_name("P"), name), "quantity": 1}
        assert api.post("/api/v1/cart/items", data=line).ok
    choices = {"address": BERLIN, "payment_method": "bank_transfer"}
    response = api.post(
        "/api/v1/checkout", data={**choices, "contact": {"email": EMAIL}, **checkout}
    )
    assert response.ok, response.text()
    order: dict[str, Any] = response.json()
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    shop.operator.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    return order


def review(
    browsers: Browsers, shop: ShopHelper, ratings: dict[str, int], **content: str
) -> dict[str, Any]:
    """Let a guest buy and review products, given by name, and return the order."""
    order = buy(browsers, shop, *ratings)
    items = {line["name"]: line["item"] for line in order["lines"]}
    link = {"order": order["id"], "access_key": order["access_key"]}
    for name, rating in ratings.items():
        written = {"item": items[name], "rating": rating, **content}
        shop.operator.call("submit_product_review", link | written)
    return order


def stored(shop: ShopHelper, name: str = "status") -> dict[str, Any]:
    """Return a field of each review, by the name of its product."""
    found = shop.operator.call("find_product_reviews")["reviews"]
    return {each["product"]: each[name] for each in found}


def row(page: Page, product: str) -> Locator:
    heading = page.get_by_role("heading", name=product, exact=True)
    return page.get_by_role("listitem").filter(has=heading)


def tab(page: Page, title: str) -> Locator:
    tabs = page.get_by_role("group", name="Filter reviews")
    return tabs.get_by_role("link", name=title)


def expect_products(page: Page, names: list[str]) -> None:
    expect(page.locator(".review h2")).to_have_text(names)


# --- The Reviews view ----------------------------------------------------------------


def test_one_click_publishes_any_rating(browsers: Browsers, shop: ShopHelper) -> None:
    order = review(browsers, shop, {"Lamp": 1, "Mug": 5}, name="Bo")
    page = open_page(browsers, shop, "sales")
    page.get_by_role("link", name="2 reviews waiting").click()
    expect(tab(page, "Waiting")).to_have_text("Waiting 2")
    expect(page.get_by_role("main")).to_contain_text("within a minute")

    for product, rating in (("Lamp", 1), ("Mug", 5)):
        found = row(page, product)
        expect(found.get_by_role("img")).to_have_accessible_name(f"{rating} of 5 stars")
        expect(found.locator(".filled")).to_have_count(rating)
        buttons = found.get_by_role("button")
        expect(buttons).to_have_text(["Publish", "Reply …", "More"])
        click(found, "Publish")
        expect(found).to_have_count(0)

    assert stored(shop) == {"Lamp": "published", "Mug": "published"}
    expect(page.get_by_text("No reviews are waiting")).to_be_visible()
    tab(page, "Published").click()
    expect(row(page, "Lamp")).to_contain_text("Published by operator")
    row(page, "Lamp").get_by_role("link", name="View order").click()
    expect(page.get_by_role("heading", level=1)).to_have_text(
        f"Order {order['number']}"
    )
    page.get_by_role("link", name="Overview").click()
    expect(page.get_by_text("reviews waiting")).to_have_count(0)


def test_a_slow_double_click_publishes_one(
    browsers: Browsers, shop: ShopHelper
) -> None:
    review(browsers, shop, {"Lamp": 3, "Mug": 3})
    page = open_page(browsers, shop, "product-reviews")
    click(row(page, "Mug"), "Publish")
    expect_products(page, ["Lamp"])

    page.mouse.down(click_count=2)
    page.mouse.up(click_count=2)

    button = row(page, "Lamp").get_by_role("button", name="Publish")
    expect(button).to_be_focused()
    assert button.get_attribute("aria-busy") is None
    assert stored(shop) == {"Lamp": "pending", "Mug": "published"}


def test_hiding_and_erasing_need_a_reason(browsers: Browsers, shop: ShopHelper) -> None:
    """A clerk with only the right to edit products decides, and sees no order."""
    review(browsers, shop, {"Lamp": 1}, text="Call me on 555 0100.")
    clerk = shop.create_account("clerk")
    shop.operator.call("put_staff", {"user": clerk, "rights": ["catalogue"]})
    page = browsers.page(width=320)
    log_in(page, clerk)
    page.goto("/operator#items")
    in_more_menu(page, "Reviews").click()
    expect_products(page, ["Lamp"])
    expect(row(page, "Lamp").get_by_role("link")).to_have_count(0)

    in_more_menu(row(page, "Lamp"), "Hide …").click()
    modal = dialog(page, "Hide this review?")
    expect(modal).to_contain_text("A low rating is not a reason.")
    expect(modal).to_contain_text("The reason and your name are recorded.")
    click(modal, "Hide review")
    expect_error(field(modal, "Reason"), "Choose a reason.")
    assert violations(page) == []
    field(modal, "Reason").select_option(label="It contains personal data")
    confirm(modal, "Hide review")
    tab(page, "Hidden").click()
    expect(row(page, "Lamp")).to_contain_text(
        f"Hidden by {clerk}. Reason: It contains personal data."
    )
    assert stored(shop, "reason") == {"Lamp": "personal_data"}

    click(row(page, "Lamp"), "Publish")
    expect(page.get_by_text("There are no hidden reviews.")).to_be_visible()
    tab(page, "Published").click()
    in_more_menu(row(page, "Lamp"), "Erase …").click()
    modal = dialog(page, "Erase this review?")
    expect(modal).to_contain_text("A low rating is not a reason.")
    expect(field(modal, "Reason").get_by_role("option")).to_have_count(1 + 4)
    field(modal, "Reason").select_option(label="Its author asked for it")
    confirm(modal, "Erase review")
    expect(page.get_by_text("There are no published reviews.")).to_be_visible()
    assert stored(shop) == {}


def test_names_texts_and_replies_stay_text(
    browsers: Browsers, shop: ShopHelper
) -> None:
    text = f"{MARKUP}\n{'long' * 100}"
    review(browsers, shop, {MARKUP: 2}, name=MARKUP, text=text)
    page = open_page(browsers, shop, "product-reviews", width=320)
    found = row(page, MARKUP)

    click(found, "Reply …")
    modal = dialog(page, "Reply to this review")
    expect(modal.locator("blockquote")).to_contain_text(text)
    expect(modal.locator("img, b")).to_have_count(0)
    click(modal, "Save reply")
    expect_error(field(modal, "Your reply"), "Enter a reply.")
    field(modal, "Your reply").fill("x" * 2001)
    click(modal, "Save reply")
    expect_error(field(modal, "Your reply"), "at most 2000 characters")
    assert violations(page) == []
    field(modal, "Your reply").fill(f"{MARKUP}\nPasted\ttext")
    confirm(modal, "Save reply")

    expect(found.locator(".typed")).to_have_text([text, f"{MARKUP} Pasted text"])
    expect(found.locator("bdi")).to_have_text([MARKUP, MARKUP])
    expect(found.locator("img, b")).to_have_count(0)
    assert stored(shop, "reply") == {MARKUP: f"{MARKUP}\nPasted text"}
    assert stored(shop) == {MARKUP: "pending"}
    check_accessibility(page)

    click(found, "Edit reply …")
    expect(field(modal, "Your reply")).to_have_value(f"{MARKUP}\nPasted text")
    field(modal, "Your reply").clear()
    confirm(modal, "Save reply")
    expect(found).not_to_contain_text("Your reply")
    assert stored(shop, "reply") == {MARKUP: None}


def test_the_keyboard_is_enough(browsers: Browsers, shop: ShopHelper) -> None:
    review(browsers, shop, {"Lamp": 1, "Mug": 5, "Vase": 3})
    page = open_page(browsers, shop, "product-reviews")
    assert keyboard_problems(page) == []
    assert find_excess_buttons(page) == []

    press(row(page, "Mug").get_by_role("button", name="Publish"), "Enter")
    expect(page.get_by_role("heading", name="Lamp")).to_be_focused()
    tab_to(page, 'button:has-text("Reply")')
    page.keyboard.press("Enter")
    type_text(page, "Sorry.")
    tab_to(page, "[type=submit]")
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", name="Lamp")).to_be_focused()
    tab_to(page, 'button:has-text("More")')
    for key in ("ArrowDown", "Enter", "ArrowDown", "Tab", "Tab", "Enter"):
        page.keyboard.press(key)

    expect(page.get_by_role("heading", name="Vase")).to_be_focused()
    assert stored(shop) == {"Lamp": "hidden", "Mug": "published", "Vase": "pending"}
    assert stored(shop, "reply")["Lamp"] == "Sorry."


def test_paging(browsers: Browsers, shop: ShopHelper) -> None:
    names = [f"Mug {number}" for number in range(21)]
    review(browsers, shop, dict.fromkeys(names, 4))
    found = shop.operator.call("find_product_reviews")["reviews"]
    newest = [each["product"] for each in found]
    (oldest,) = set(names) - set(newest)
    page = open_page(browsers, shop, "product-reviews")
    expect_products(page, newest)

    press(page.get_by_role("link", name="Older reviews"), "Enter")
    expect_products(page, [oldest])
    expect(page.locator(".review-list")).to_be_focused()
    pager = page.get_by_role("navigation", name="Pages")
    expect(pager.get_by_role("link")).to_have_text(["Newest reviews"])

    click(row(page, oldest), "Publish")
    expect_products(page, newest)
    expect(pager).to_be_hidden()


def test_upload_while_reviews_are_off(browsers: Browsers, shop: ShopHelper) -> None:
    change_settings(shop, {"product_reviews": False})
    shop.put_item("LAMP", "Lamp")
    file = "sku,rating,date,body\nLAMP,2,2025-03-04,Too dim\nGONE,5,2025-03-05,Fine\n"
    page = open_page(browsers, shop, "product-reviews")
    expect(page.get_by_role("button", name="Choose a file")).to_have_count(0)

    click(page, "Upload reviews")
    choose_files(page, {"reviews.csv": file.encode()})
    preview = page.get_by_role("region", name="Preview")
    expect(preview).to_contain_text("Too dim")
    expect(preview).to_contain_text("remove all uploaded reviews at once")
    assert stored(shop) == {}
    assert violations(page) == []
    click(preview, "Publish 1 review")

    expect(row(page, "Lamp")).to_contain_text("From your previous shop")
    expect(row(page, "Lamp")).to_contain_text("Too dim")
    expect(row(page, "Lamp").get_by_role("link")).to_have_count(0)
    expect(tab(page, "Published")).to_have_attribute("aria-current", "true")
    expect(preview).to_contain_text("1 skipped")
    expect(page.get_by_text("can neither read nor write")).to_be_visible()
    assert violations(page) == []


def test_uploaded_reviews_are_removed(browsers: Browsers, shop: ShopHelper) -> None:
    shop.put_item("VASE", "Vase")
    old = {"item": "VASE", "created_at": 0, "rating": 5}
    for start in range(0, 600, 200):
        reviews = [old | {"fingerprint": f"{start + n:032x}"} for n in range(200)]
        shop.operator.call("add_uploaded_reviews", {"reviews": reviews})
    page = open_page(browsers, shop, "product-reviews?show=published")

    click(page, "Upload reviews")
    click(page, "Remove all uploaded reviews …")
    expect(page.get_by_role("dialog")).to_contain_text("your replies")
    assert violations(page) == []
    click(page.get_by_role("dialog"), "Remove reviews")

    notifications = page.get_by_role("region", name="Notifications")
    expect(notifications).to_contain_text("600 reviews removed.")
    expect(page.get_by_text("There are no published reviews.")).to_be_visible()


def test_failures_are_shown(browsers: Browsers, shop: ShopHelper) -> None:
    browsers.allow_error("409|503")
    review(browsers, shop, {"Lamp": 4})
    page = open_page(browsers, shop, "product-reviews")
    erasure = {"status": "erased", "reason": "author_request"}
    shop.operator.call(
        "change_product_review", {"review": stored(shop, "id")["Lamp"], **erasure}
    )
    click(row(page, "Lamp"), "Publish")
    expect(row(page, "Lamp").get_by_role("alert")).to_contain_text("has been erased")

    page.route(
        "**/product-reviews/find?*",
        lambda route: route.fulfill(status=503, json={"error": UPGRADING}),
        times=1,
    )
    tab(page, "Hidden").click()
    click(page, "Try again")
    expect(page.get_by_text("There are no hidden reviews.")).to_be_visible()
    expect(page.get_by_role("button", name="Try again")).to_have_count(0)


# --- Settings ------------------------------------------------------------------------


def test_turning_on_reviews_and_requests(browsers: Browsers, shop: ShopHelper) -> None:
    change_settings(shop, {"product_reviews": False})
    page = open_page(browsers, shop, "items", width=320)
    expect(page.get_by_role("link", name="Reviews")).to_have_count(0)
    in_more_menu(page, "Reviews").click()
    page.get_by_role("link", name="Turn them on in Settings").click()
    days = field(page, "Ask for a review by email after")
    switch = field(page, "Let buyers review products")
    expect(switch).not_to_be_checked()
    expect(days).to_be_hidden()

    switch.check()
    days.fill("61")
    click(page, "Save")
    expect_error(days, "from 1 to 60")
    days.fill("7")
    expect(page.get_by_text("must cover requests for reviews")).to_be_visible()
    expect(page.get_by_text("The shop cannot send email")).to_be_visible()
    save(page)
    assert violations(page) == []

    page.get_by_role("link", name="Open Checkout").click()
    click(page, "Use this wording")
    warning = page.get_by_text("Customers cannot give their consent yet")
    expect(warning).to_be_hidden()
    page.get_by_role("checkbox", name="Email").uncheck()
    expect(warning).to_be_visible()
    assert violations(page) == []
    page.get_by_role("checkbox", name="Email").check()
    save(page)
    settings = saved(shop)
    assert (settings["product_reviews"], settings["review_request_days"]) == (True, 7)
    assert "requests to review" in settings["marketing_consent_text"]

    open_settings(page, "reviews")
    expect(warning).to_be_hidden()
    page.get_by_role("link", name="View or upload reviews").click()
    expect(page.get_by_text("No reviews are waiting")).to_be_visible()
    expect(page.get_by_text("can neither read nor write")).to_be_hidden()


# --- Orders --------------------------------------------------------------------------


def test_staff_remove_a_consent(browsers: Browsers, shop: ShopHelper) -> None:
    other = buy(browsers, shop, "Mug", marketing_consent="Email me.")
    order = buy(browsers, shop, "Lamp", marketing_consent=MARKUP)
    page = open_order(browsers, shop, order)
    customer = card(page, "Customer")
    expect(customer).to_contain_text(f"Marketing consent{MARKUP}")

    click(customer, "Remove consent …")
    modal = dialog(page, "Remove the marketing consent")
    expect(modal).to_contain_text(EMAIL)
    assert violations(page) == []
    confirm(modal, "Remove consent")

    expect(customer).not_to_contain_text("consent")
    changed = fetch_order(shop, order)
    assert "marketing_consent" not in changed
    assert changed["contact"]["email"] == EMAIL
    assert "marketing_consent" not in fetch_order(shop, other)


def test_staff_unsubscribe_an_address_and_export_it(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = open_page(browsers, shop, "orders")
    in_more_menu(page, "Remove consent").click()
    modal = dialog(page, "Remove the marketing consent")
    field(modal, "Email address").fill("Ada@example.com")
    confirm(modal, "Remove consent")

    in_more_menu(page, "Export").click()
    modal = dialog(page, "Export orders")
    field(modal, "Rows").select_option(label="Unsubscribes")
    file = download(modal.get_by_role("button", name="Export"))

    (listed,) = csv.DictReader(file.read_text("utf-8-sig").splitlines())
    assert listed["Email"] == "ada@example.com"


def test_export_of_consents(browsers: Browsers, shop: ShopHelper) -> None:
    buy(browsers, shop, "Lamp", marketing_consent="Email me.")
    buy(browsers, shop, "Mug")
    page = open_page(browsers, shop, "orders")
    in_more_menu(page, "Export").click()
    modal = dialog(page, "Export orders")

    field(modal, "Rows").select_option(label="Marketing consents")
    expect(field(modal, "Decimal mark")).to_be_hidden()
    expect(field(modal, "From")).to_have_value("2000-01-01")
    file = download(modal.get_by_role("button", name="Export"))

    (listed,) = csv.DictReader(file.read_text("utf-8-sig").splitlines())
    assert (listed["Email"], listed["Wording"]) == (EMAIL, "Email me.")


@pytest.mark.parametrize("has_email", [True, False])
def test_a_guests_data_includes_reviews(
    browsers: Browsers, shop: ShopHelper, has_email: bool
) -> None:
    """Without an email address, the order's own page has the buttons."""
    order = review(browsers, shop, {"Lamp": 2}, text="Too dim.")
    if not has_email:
        shop.operator.call("correct_order", {"order": order["id"], "remove": ["email"]})
    shop.operator.call("unsubscribe_customer", {"email": EMAIL})
    view = f"buyers/{EMAIL}" if has_email else f"orders/{order['id']}"
    page = open_page(browsers, shop, view)

    click(page, "Download data …")
    file = download(page.get_by_role("button", name="Download", exact=True))
    (written,) = json.loads(file.read_text())["product_reviews"]
    assert (written["rating"], written["text"]) == (2, "Too dim.")
    assert ("unsubscribe" in json.loads(file.read_text())) == has_email

    click(page, "Erase data …")
    expect(page.get_by_role("dialog")).to_contain_text("reviews are erased")


def test_settings_say_why_no_requests_are_sent(browsers, shop) -> None:
    missing = {"footer_contact": None, "address": None}
    change_settings(shop, {"review_request_days": 7, **missing})
    page = open_page(browsers, shop, "items")
    mail = {"name": "mail to customers", "waiting": 0, "stopped": False}
    receivers = {"receivers": [mail], "loses_replies": True}
    page.route("**/api/v1/receivers", lambda route: route.fulfill(json=receivers))

    page.evaluate("location.hash = 'settings?show=reviews'")

    no_contact = page.get_by_text("Customers could not reach you")
    expect(no_contact).to_be_visible()
    expect(page.get_by_text("does not know its web address")).to_be_visible()
    expect(page.get_by_text("The shop has no postal address")).to_be_visible()
    expect(page.get_by_text("The shop cannot send email")).to_be_hidden()
    assert violations(page) == []

    field(page, "Ask for a review by email after").fill("")
    expect(no_contact).to_be_hidden()


def test_owner_uploads_reviews(browsers, shop):
    apron = shop.put_item(shop.unique_name("P"), "Linen apron")
    shop.operator.call("change_item", {"item": apron, "handle": "linen-apron"})
    browsers.allow_error("400")
    page = open_page(browsers, shop, "product-reviews")
    page.get_by_role("button", name="Upload reviews").click()

    def choose(content):
        file = {"name": "reviews.csv", "mimeType": "text/csv", "buffer": content}
        page.locator("input[type=file]").set_input_files(file)

    choose(b"product_handle,body,date\nlinen-apron,Good,2025-03-04\n")
    expect(page.get_by_text("lacks these columns: rating")).to_be_visible()

    export = read_case(CASES[0]).replace(b"old-teapot", b"<b>teapot")
    choose(export)
    expect(page.get_by_role("table", name="The first new")).to_contain_text("Ida B.")
    expect(page.locator("details", has_text="handle")).to_contain_text("<b>teapot")
    check_accessibility(page)

    page.get_by_role("button", name="Publish 2 reviews").click()
    expect(page.get_by_text("2 reviews published.")).to_be_visible()
    expect(page.locator(".review-list")).to_contain_text("Thanks, Ida!")

    choose(export)
    expect(page.get_by_text("left unchanged: 2 reviews")).to_be_visible()
    expect(page.get_by_role("button", name="Publish 2 reviews")).to_have_count(0)
