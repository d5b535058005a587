"""Pre-orders, personal texts, a transfer's details and the cart beside the products."""

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, Route, expect

from tests.browser.browsers import (
    PASSWORD,
    UNREPLICATED,
    Browsers,
    ShopHelper,
    expect_to_fit,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.keyboard import focus, press
from tests.browser.shops import (
    BERLIN,
    EMAIL,
    GERMANY,
    change_settings,
    fill_address,
    open_guest_checkout,
    set_up,
    shown_order,
)
from tests.browser.storefront.steps import item, line
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders

FIELD = {"label": "Engraving", "max_length": 5, "required": True}
ACCOUNT = {"iban": "DE02120300000000202051", "account_holder": "Licht & Buch GmbH"}
FAMILY = "👨\u200d👩\u200d👧"  # Five code points, but eight UTF-16 units.


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("selling") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, {**GERMANY, **ACCOUNT})
            shop.put_item("RING", "Ring", text_field=FIELD, preorder_date="2099-03-05")
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def click(page: Page, name: str) -> None:
    page.get_by_role("button", name=name).last.click()


def add(page: Page, text: str) -> None:
    page.get_by_label("Engraving").fill(text)
    click(page, "Pre-order")


def expect_texts(page: Page, container: str, texts: list[str]) -> None:
    expect(page.locator(f"{container} .personal-text bdi")).to_have_text(texts)


def test_texts_survive_from_card_to_reorder(
    browsers: Browsers, shop: ShopHelper
) -> None:
    texts = [FAMILY, "שלום!", "<b>"]
    page = browsers.page(width=320)
    page.goto("/")
    page.get_by_role("link", name="Personalise: Ring").click()
    for text, error in (("", "Enter your text"), (f"{FAMILY}!", "too long")):
        add(page, text)
        expect(page.locator("#item-text-error")).to_contain_text(error)
    for text in texts:
        add(page, text)
    expect_texts(page, "#cart", texts)
    assert violations(page) == []

    page.goto("/#/cart")
    click(page, "Remove Ring")
    click(page, "Undo")
    expect_texts(page, "#cart", texts)
    page.goto("/#/login?next=checkout")
    page.get_by_label("Username").fill(shop.create_account())
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    click(page, "Log in")
    expect_texts(page, ".review", texts)
    expect(page.locator(".review").get_by_text("ships together")).to_be_visible()
    page.get_by_label("Email address").fill(EMAIL)
    fill_address(page, BERLIN)
    click(page, "Place order for")
    expect_texts(page, ".receipt", texts)
    expect(page.locator(".receipt")).to_contain_text(
        "Expected to ship on March 5, 2099"
    )
    expect_to_fit(page)
    assert violations(page) == []

    click(page, "Change order")
    click(page, "Change order")
    expect_texts(page, ".review", texts)
    click(page, "Place order for")
    click(page, "Cancel order")
    click(page, "Cancel order")
    click(page, "Order again")
    expect_texts(page, "#cart", texts)


def test_checkout_follows_a_changed_field(browsers: Browsers, shop: ShopHelper) -> None:
    shop.put_item("PEN", "Pen")
    page = open_guest_checkout(browsers.page(), {"PEN": 2})
    shop.put_item("PEN", "Pen", text_field=FIELD)
    expect(page.locator("#confirm")).to_be_disabled()

    click(page, "Add text")
    page.get_by_label("Engraving").fill("Ann")
    assert violations(page) == []
    click(page, "Save")
    expect(page.get_by_role("button", name="Edit: Ann")).to_be_focused()
    click(page, "Edit: Ann")
    page.get_by_label("Engraving").fill("Bo")
    click(page, "Decrease")
    click(page, "Save")
    expect_texts(page, ".review", ["Ann", "Bo"])
    expect(page.locator("#confirm")).to_be_enabled()

    shop.put_item("PEN", "Pen", text_field={"label": ""})
    expect(page.locator(".review")).to_contain_text("no longer be personalised")
    click(page, "Remove text: Ann")
    expect_texts(page, ".review", ["Bo"])
    click(page, "Remove text: Bo")
    expect(page.locator("#confirm")).to_be_enabled()


def test_removing_one_text_and_editing_a_stale_one(browsers: Browsers) -> None:
    page = browsers.page()
    page.goto("/items/RING")
    for text in ("Jhon", "John"):
        add(page, text)
    expect_texts(page, "#cart", ["Jhon", "John"])
    page.get_by_role("link", name="View cart").click()
    click(page, "Remove: Jhon")
    expect(page.locator("#cart-total:not(.unsettled)")).to_have_text("€2.50")

    click(page, "Edit: John")
    elsewhere = {"texts": [{"text": "Jo", "quantity": 1}]}
    assert page.request.put("/api/v1/cart/items/RING/texts", data=elsewhere).ok
    expect_texts(page, "#cart", ["Jo"])
    click(page, "Save")
    expect(page.get_by_text("The text was not saved")).to_be_visible()


def test_lower_quantity_asks_which_text_stays(browsers: Browsers) -> None:
    page = browsers.page(width=320)
    page.goto("/items/RING")
    for text in ("Ann", "Bo", "Cy"):
        add(page, text)
    expect_texts(page, "#cart", ["Ann", "Bo", "Cy"])
    page.get_by_role("link", name="View cart").click()
    units = line(page, "RING").get_by_role("spinbutton")
    click(page, "Decrease quantity of Ring")
    assert violations(page) == []
    click(page, "Cancel")
    expect(units).to_have_value("3")

    units.fill("2")
    press(units, "Enter")
    click(page, "Decrease quantity of Ann")
    click(page, "Increase quantity of Cy")
    click(page, "Save")
    expect(page.get_by_role("dialog")).to_have_count(0)
    expect_texts(page, "#cart", ["Bo", "Cy"])
    expect(units).to_have_value("2")

    click(page, "Decrease quantity of Ring")
    elsewhere = {"texts": [{"text": "Jo", "quantity": 2}]}
    assert page.request.put("/api/v1/cart/items/RING/texts", data=elsewhere).ok
    expect_texts(page, "#cart", ["Jo"])
    click(page, "Save")
    expect(page.get_by_text("The quantity was not changed")).to_be_visible()


def test_button_follows_the_preorder(browsers: Browsers, shop: ShopHelper) -> None:
    shop.put_item("JUG", "Jug", preorder_date="2099-03-05")
    listing, page = browsers.page(), browsers.page()
    listing.goto("/")
    page.goto("/items/JUG")
    for day, on_card, on_page in (
        ("", "Add Jug to cart", "Add to cart"),
        ("2099-04-06", "Pre-order: Jug", "Pre-order"),
    ):
        shop.put_item("JUG", "Jug", preorder_date=day)
        expect(listing.get_by_role("button", name=on_card)).to_be_visible()
        expect(page.locator("#buy [type=submit]")).to_have_text(on_page)


def test_card_does_not_count_preorders_as_stock(
    browsers: Browsers, shop: ShopHelper
) -> None:
    def put_coat(size: str, stock: int, day: str) -> None:
        details = {"group": "Coat", "options": {"Size": size}, "preorder_date": day}
        shop.put_item(f"COAT-{size}", "Coat", 18900, stock, **details)

    put_coat("S", 5, "2099-03-05")
    put_coat("M", 5, "2099-03-05")
    search = {"group": "Coat"}
    eventually(lambda: shop.operator.call("find_items", search)["total"] == 2, "coats")
    page = browsers.page()
    page.goto("/")
    badge = page.locator('.item[data-group="Coat"] [data-stock]')
    expect(badge).to_have_text("Pre-order")
    for stock, text in ((7, "7 in stock"), (4, "Only 4 left"), (0, "Pre-order")):
        put_coat("M", stock, "")
        expect(badge).to_have_text(text)


@pytest.mark.parametrize("width", [320, 1280])
def test_preorder_badge_is_as_wide_as_its_text(browsers: Browsers, width: int) -> None:
    page = browsers.page(width=width)
    page.goto("/")
    card, price, badge = (
        item(page, "RING").locator(part).bounding_box()
        for part in (":scope", ".item-price", "[data-stock]")
    )
    assert card
    assert price
    assert badge
    assert badge["height"] * 2 < badge["width"] < card["width"] * 0.75
    assert badge["x"] == card["x"]
    assert badge["y"] >= price["y"] + price["height"]
    expect_to_fit(page)


def test_one_parcel_has_one_date(browsers: Browsers, shop: ShopHelper) -> None:
    shop.put_item("BOWL", "Bowl", preorder_date="2099-04-06")
    shop.put_item("DISH", "Dish", preorder_date="2099-03-05")
    page = open_guest_checkout(browsers.page(), {"BOWL": 1, "DISH": 1, "LAMP": 1})
    dates = page.locator(".review").get_by_text("2099")
    expect(dates).to_have_text(["Expected to ship on April 6, 2099"])
    expect(page.get_by_role("search")).to_be_hidden()
    expect(page.get_by_role("banner").get_by_text("Orders")).to_be_hidden()

    page.locator("#cart-link").click()
    expect(page.get_by_role("search")).to_be_visible()
    expect(page.locator(".cart-foot")).to_contain_text("April 6, 2099")
    click(page, "Remove Bowl")
    expect(page.locator(".cart-foot")).to_contain_text("March 5, 2099")
    click(page, "Remove Dish")
    expect(page.get_by_text("ships together")).to_have_count(0)


@pytest.mark.parametrize(
    ("method", "packed", "shipped"),
    [("Express", "Packed", "Shipped"), ("Pick up", "Ready to collect", "Collected")],
)
def test_order_shows_its_progress(
    browsers: Browsers, shop: ShopHelper, method: str, packed: str, shipped: str
) -> None:
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    fill_address(page, BERLIN)
    page.get_by_role("radio", name=method).check()
    click(page, "Place order for")
    order = shown_order(page, shop)
    reached = page.get_by_label("Order progress").locator("[aria-current]")
    expect(reached).to_have_text("Ordered")
    for call, arguments, label in (
        ("confirm_payment", {"amount": order["total"], "reference": method}, "Paid"),
        ("mark_order", {"delivery": "packed"}, packed),
        ("mark_order", {"delivery": "shipped"}, shipped),
    ):
        shop.operator.call(call, {"order": order["id"], **arguments})
        page.reload()
        expect(reached).to_have_text(label)


def test_refusal_without_live_updates(browsers: Browsers, shop: ShopHelper) -> None:
    browsers.allow_error("status of 400")
    shop.put_item("BOX", "Box")
    page = browsers.page()
    page.route_web_socket("**/*", lambda _socket: None)
    with page.expect_response("**/lookup?*"):
        open_guest_checkout(page, {"BOX": 1})
    fill_address(page, BERLIN)
    shop.put_item("BOX", "Box", text_field=FIELD, preorder_date="2099-03-05")

    click(page, "Place order for")

    expect(page.locator("#refused")).to_contain_text("Check the personal texts")
    expect(page.get_by_role("button", name="Add text")).to_be_visible()
    expect(page.locator(".review")).to_contain_text("March 5, 2099")


def test_typing_survives_updates_and_variants(
    browsers: Browsers, shop: ShopHelper
) -> None:
    for size in "SM":
        shop.put_item(size, size, group="Cup", option=size, text_field=FIELD)
    page = browsers.page()
    page.goto("/items/S")
    expect(page.get_by_text("20 in stock")).to_be_visible()
    focus(page.get_by_label("Engraving"))
    keyboard = page.context.new_cdp_session(page)
    composition = {"text": "とうきょうと", "selectionStart": 6, "selectionEnd": 6}
    keyboard.send("Input.imeSetComposition", composition)
    shop.put_item("S", "S", brand="Kiln")
    expect(page.get_by_text("Kiln")).to_be_visible()
    page.keyboard.insert_text("東京都")

    page.get_by_role("link", name="M", exact=True).click()

    expect(page.get_by_text("SKU: M")).to_be_visible()
    expect(page.get_by_label("Engraving")).to_have_value("東京都")
    expect(page.locator("#item-text-hint")).to_have_text("3 / 5")


def test_text_can_precede_the_options(browsers: Browsers, shop: ShopHelper) -> None:
    for size in "SM":
        shop.put_item(f"TAG-{size}", size, group="Tag", option=size, text_field=FIELD)
    page = browsers.page()
    page.goto("/items/TAG-S?choose")
    page.get_by_label("Engraving").fill("Ann")
    expect(page.locator("#item-text-hint")).to_have_text("3 / 5")
    page.get_by_role("link", name="M", exact=True).click()
    click(page, "Add to cart")
    expect_texts(page, "#cart", ["Ann"])


def test_template_without_box_or_date_still_sells(browsers: Browsers) -> None:
    def strip(route: Route) -> None:
        new = r'<div class="field text-box".*?</div>|<p class="preorder-date">.*?</p>'
        response = route.fetch()
        body = re.sub(f'(?s){new}|data-preorder=".*?"', "", response.text())
        route.fulfill(response=response, body=body)

    page = browsers.page()
    page.context.grant_permissions(["local-network-access"])  # A routed page needs it.
    page.route("**/items/RING", strip)
    page.goto("/items/RING")
    add(page, "Ann")

    expect(page.locator(".preorder-date")).to_have_text(
        "Expected to ship on March 5, 2099"
    )
    expect_texts(page, "#cart", ["Ann"])


@pytest.mark.parametrize(
    ("zone", "offset"), [("Pacific/Honolulu", "-10"), ("Pacific/Kiritimati", "+14")]
)
def test_delay_begins_at_midnight(browsers: Browsers, zone: str, offset: str) -> None:
    page = browsers.page()
    session = page.context.new_cdp_session(page)
    session.send("Emulation.setTimezoneOverride", {"timezoneId": zone})
    for time, words in (
        ("05T23:59", "Expected to ship"),
        ("06T00:01", "Delayed, was expected"),
    ):
        page.clock.set_fixed_time(f"2099-03-{time}{offset}:00")
        page.goto("/")
        expect(page.locator("#connection")).to_have_text("Live")
        expect(item(page, "RING")).to_contain_text(f"{words} on March 5, 2099")


def test_transfer_code_scans_in_the_dark(browsers: Browsers, tmp_path: Path) -> None:
    page = open_guest_checkout(browsers.page("dark", width=375), {"LAMP": 1})
    fill_address(page, BERLIN)
    click(page, "Place order for")
    expect(page.get_by_text("Transfer €74.40 to this account")).to_be_visible()
    expect(page.get_by_role("img", name="QR code")).to_be_visible()
    page.locator(".payment-details").screenshot(path=tmp_path / "qr.png")

    command = ["zbarimg", "--quiet", "--raw", "--nodbus", str(tmp_path / "qr.png")]
    fields = subprocess.check_output(command, text=True).splitlines()
    assert fields[5:8] == [ACCOUNT["account_holder"], ACCOUNT["iban"], "EUR74.40"]


def test_transfer_waits_for_the_shops_confirmation(browsers: Browsers) -> None:
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    fill_address(page, BERLIN)
    click(page, "Place order for")
    expect(page.locator("#to-pay")).to_contain_text("once the shop has confirmed it")


@pytest.mark.parametrize("name", ["Tee, long, Red / M", "Tee (long)"])
def test_options_have_a_line_of_their_own(
    browsers: Browsers, shop: ShopHelper, name: str
) -> None:
    options = {"Colour": "Red", "Size": "M"}
    shop.put_item("TEE", name, group="Tee, long", options=options)
    page = open_guest_checkout(browsers.page(), {"TEE": 1})
    expect(page.locator("#cart .line-options")).to_have_text("Red / M")
    expect(page.locator(".review .line-options")).to_have_text("Red / M")
    fill_address(page, BERLIN)
    click(page, "Place order for")
    expect(page.locator(".receipt .line-options")).to_have_text("Red / M")


@pytest.mark.parametrize(("product", "lines"), [("Shirt", ["Red M"]), ("Tops", [])])
def test_spaces_set_options_apart_only_after_the_products_name(
    browsers: Browsers, shop: ShopHelper, product: str, lines: list[str]
) -> None:
    options = {"Colour": "Red", "Size": "M"}
    shop.put_item("TEE", "Shirt Red M", group=product, options=options)

    page = open_guest_checkout(browsers.page(), {"TEE": 1})

    expect(page.locator(".review-name")).to_have_text("Shirt Red M")
    expect(page.locator(".review .line-options")).to_have_text(lines)


def test_replaced_order_is_not_offered_again(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    fill_address(page, BERLIN)
    click(page, "Place order for")
    order = {"order": shown_order(page, shop)["id"]}
    shop.operator.call("cancel_order", order)
    copy = shop.operator.call("get_order_copy", order)["arguments"]
    shop.operator.call(
        "create_order", {**copy, "replaces": True, "expected_total": 7440}
    )

    page.reload()

    expect(page.get_by_text("This order was replaced")).to_be_visible()
    expect(page.get_by_role("button", name="Order again")).to_have_count(0)


def test_remaining_payment_method_is_not_blamed(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("status of 4")
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    fill_address(page, BERLIN)
    expect(page.locator("#confirm")).to_contain_text("74.40")
    change_settings(shop, {"payment_methods": [{"id": "on_delivery"}]})
    try:
        click(page, "Place order for")
        expect(page.locator("#payment")).to_contain_text("methods have changed")
    finally:
        change_settings(shop, GERMANY)


def test_cart_takes_room_only_with_items(browsers: Browsers, shop: ShopHelper) -> None:
    shop.put_item("VASE", "Vase", compare_at_price=900)
    page = browsers.page()
    log_in(page, shop.create_account())
    page.goto("/")
    expect(page.get_by_text("Your cart is empty")).to_be_attached()
    expect(page.locator("#cart")).to_be_hidden()
    click(page, "Add Vase")
    expect(line(page, "VASE").get_by_text("Sale")).to_be_visible()
    expect(page.locator("#to-checkout")).to_be_enabled()
    beside_cart = page.locator("#view").bounding_box()

    held: list[Route] = []
    page.route("**/bundle.js", lambda route: held.append(route))
    page.reload(wait_until="commit")
    expect(page.locator("#footer")).to_be_visible()
    assert page.locator("#view").bounding_box() == beside_cart
    held[0].continue_()

    click(page, "Remove Vase")
    expect(page.locator("#cart")).to_be_hidden()
