"""The product list and product pages of the shop."""

import io
import re

import pytest
from PIL import Image
from playwright.sync_api import Locator, Page, Route, expect

from tests.browser.browsers import Browsers, ShopHelper, log_in, violations
from tests.browser.keyboard import keyboard_problems, press, type_into, type_text
from tests.browser.storefront.steps import item, line, quantity

DESCRIPTION = "Woven from linen.\n\nWash at 40 degrees.\nDo not tumble dry."


def add_shirts(shop: ShopHelper) -> dict[str, str]:
    """Add a shirt in three sizes, one of them sold out, and return the ids by size."""
    sizes = {}
    for size, price, stock in (("L", 4900, 0), ("S", 4900, 9), ("XL", 5500, 3)):
        details = {"group": "Linen shirt", "option": size, "category": "Clothes"}
        if size == "L":
            details["description"] = DESCRIPTION
        name = f"Linen shirt, {size}"
        sizes[size] = shop.put_item(
            shop.unique_name("SHIRT"), name, price, stock, **details
        )
    return sizes


def add_socks(shop: ShopHelper) -> None:
    """Add socks whose size L is sold out in red, and does not exist in green."""
    stocks = {"S-Blue": 9, "S-Green": 9, "S-Red": 9, "L-Blue": 4, "L-Red": 0}
    for name, stock in stocks.items():
        options = dict(zip(("Size", "Colour"), name.split("-"), strict=True))
        shop.put_item(name, f"Socks {name}", 900, stock, group="Socks", options=options)


def upload_pictures(browsers: Browsers, shop: ShopHelper, *colours: str) -> list[str]:
    """Upload one plain picture for each colour, and return their names."""
    staff = browsers.page()
    log_in(staff, "operator", shop.cluster.operator_password())
    names = []
    for colour in colours:
        file = io.BytesIO()
        Image.new("RGB", (800, 600), colour).save(file, "PNG")
        response = staff.context.request.post(
            "/api/v1/pictures",
            data=file.getvalue(),
            headers={"Content-Type": "image/png"},
        )
        assert response.ok, response.text()
        names.append(response.json()["picture"])
    return names


def option(page: Page, name: str) -> Locator:
    return page.locator(".option", has=page.get_by_text(name, exact=True))


def chosen(page: Page) -> Locator:
    return page.locator(".option[aria-current] .option-name")


def open_items(browsers: Browsers, width: int = 1280) -> Page:
    page = browsers.page(width=width)
    page.goto("/")
    expect(item(page, "A")).to_be_visible()
    return page


def test_adding_more_than_is_left(browsers: Browsers, shop: ShopHelper) -> None:
    """The product page warns at once, and the checkout's remedy keeps the focus."""
    lamp = shop.put_item(shop.unique_name("LAMP"), "Lamp", 1250, 3)
    page = browsers.page(width=375)
    page.goto(f"/items/{lamp}")
    expect(page.locator("#connection")).to_have_text("Live")
    expect(page.locator("#connection")).to_have_css("clip-path", "inset(50%)")
    article = page.locator("article")
    quantity(article).fill("9")
    page.get_by_role("button", name="Add to cart").click()
    expect(article).to_contain_text("Your cart has 9, but only 3 are available.")
    expect(page.locator(".in-cart")).to_be_visible()
    expect(page.locator(".in-cart svg")).to_be_hidden()
    assert violations(page) == []

    page.get_by_role("link", name="View cart").click()
    page.locator("#to-checkout").click()
    review = page.locator(".review")
    expect(review).to_contain_text("not available in the quantity you chose")
    review.get_by_role("button", name="Set to 3").click()
    expect(page.locator("#confirm")).to_contain_text("37.50")
    expect(page.locator("#review-title")).to_be_focused()


def test_product_page_can_be_shared(browsers: Browsers, shop: ShopHelper) -> None:
    """A product's URL can be shared, and shows its description and live stock."""
    lamp = shop.put_item(
        shop.unique_name("LAMP"), "Café lamp", 1250, 9, description=DESCRIPTION
    )
    page = open_items(browsers)
    page.get_by_role("link", name="Café lamp").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Café lamp")
    expect(page).to_have_url(f"{browsers.url}/items/{lamp}")
    page.go_back()
    expect(page.get_by_role("heading", level=1)).to_have_text("Shop")
    page.go_forward()
    expect(page.get_by_role("heading", level=1)).to_have_text("Café lamp")

    friend = browsers.page("dark", width=360)
    log_in(friend, shop.create_account())
    friend.goto(page.url)
    expect(friend).to_have_title("Café lamp · cartnet")
    expect(friend.locator("#description p")).to_have_count(2)
    expect(friend.locator("article")).to_contain_text("9 in stock")
    shop.put_item(lamp, "Café lamp", 1250, 2)
    expect(friend.locator("article")).to_contain_text("Only 2 left")
    quantity(friend.locator("article")).fill("2")
    friend.get_by_role("button", name="Add to cart").click()
    expect(friend.locator("article")).to_contain_text("2 of this item in your cart")
    assert violations(friend) == []
    friend.get_by_role("link", name="View cart").click()

    expect(quantity(line(friend, lamp))).to_have_value("2")


def test_choose_a_variant(browsers: Browsers, shop: ShopHelper) -> None:
    """Variants share one card and one page, on which the sizes are in natural order.

    Each has its own price, stock and URL, and one must be chosen before adding.
    """
    sizes = add_shirts(shop)
    page = open_items(browsers)
    log_in(page, shop.create_account())
    page.reload()
    card = page.locator(".item", has_text="Linen shirt")
    expect(card).to_have_count(1)
    expect(card).to_contain_text("from 49.00")
    card.get_by_role("link", name="Linen shirt", exact=True).click()

    choices = page.get_by_role("group", name="Choose").get_by_role("link")
    expect(choices.locator(".option-name")).to_have_text(["S", "L", "XL"])
    expect(chosen(page)).to_have_count(0)
    expect(page.locator("#item-price")).to_have_text("from 49.00")
    expect(page.get_by_role("button", name="to cart")).to_have_count(0)
    page.get_by_role("button", name="Choose a size").click()
    expect(page.get_by_role("alert")).to_contain_text("Choose a size first.")
    expect(choices.first).to_be_focused()
    assert violations(page) == []
    page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    expect(chosen(page)).to_have_text("L")
    expect(option(page, "L")).to_be_focused()
    expect(page.get_by_role("button", name="Add to cart")).to_be_disabled()
    option(page, "XL").click()
    expect(page).to_have_url(f"{browsers.url}/items/{sizes['XL']}")
    expect(page.locator("#item-price")).to_have_text("55.00")
    expect(page.locator("#description")).to_contain_text("Woven from linen.")
    assert violations(page) == []
    page.get_by_role("button", name="Add to cart").click()
    expect(page.locator("article")).to_contain_text("1 of this item in your cart")

    page.reload()
    expect(chosen(page)).to_have_text("XL")
    page.go_back()
    expect(page.get_by_role("heading", level=1)).to_have_text("Shop")


def test_only_variant_in_stock_is_preselected(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """A card shows the in-stock price, and preselects the only variant in stock."""
    for colour, price, stock in (("Black", 5500, 0), ("Red", 6000, 1)):
        details = {"group": "Brass bell", "option": colour}
        shop.put_item(
            f"BELL-{colour}", f"Brass bell, {colour}", price, stock, **details
        )
    page = open_items(browsers, width=390)
    card = page.locator(".item", has_text="Brass bell")
    expect(card.locator(".item-price")).to_have_text("60.00")
    card.get_by_role("link", name="Brass bell", exact=True).click()

    expect(chosen(page)).to_have_text("Red")
    expect(page).to_have_url(f"{browsers.url}/items/BELL-Red")
    expect(page.locator("article")).to_have_attribute("data-name", "Brass bell, Red")
    expect(page.get_by_role("button", name="Add to cart")).to_be_enabled()


def test_named_options_are_chosen_separately(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Size and colour each have a row, which marks what the other choice rules out."""
    add_socks(shop)
    page = open_items(browsers, width=390)
    page.get_by_role("link", name="Socks", exact=True).click()

    option(page, "L").click()
    expect(chosen(page)).to_have_text(["L"])
    expect(option(page, "Green")).to_contain_text("Not available")
    expect(option(page, "Red")).to_contain_text("Sold out")
    assert violations(page) == []
    assert keyboard_problems(page) == []
    option(page, "S").click()
    expect(option(page, "Red")).to_have_text("Red")
    option(page, "Red").click()
    expect(chosen(page)).to_have_text(["S", "Red"])
    expect(page).to_have_url(f"{browsers.url}/items/S-Red")
    page.get_by_role("button", name="Add to cart").click()

    expect(line(page, "S-Red")).to_be_attached()
    page.go_back()
    expect(page.locator(".item", has_text="Socks")).to_contain_text("1 in cart")


def test_previous_variant_is_never_added(browsers: Browsers, shop: ShopHelper) -> None:
    """While another variant is loading, the form does not add the one on screen."""
    add_socks(shop)
    page = browsers.page()
    page.goto("/items/S-Blue")
    held: list[Route] = []
    page.route("**/items/S-Red", lambda route: held.append(route), times=1)
    with page.expect_request("**/items/S-Red"):
        option(page, "Red").click()
    add = page.get_by_role("button", name="Add to cart")
    expect(add).to_be_disabled()
    press(add, "Enter")

    held[0].continue_()
    add.click()

    expect(line(page, "S-Red")).to_be_attached()
    expect(page.locator(".cart-line")).to_have_count(1)


def test_variants_are_live(browsers: Browsers, shop: ShopHelper) -> None:
    """Cards and options follow every variant, without disturbing typed text."""
    sizes = add_shirts(shop)
    card = open_items(browsers).locator(".item", has_text="Linen shirt")
    expect(card).to_contain_text("12 in stock")
    page = browsers.page()
    page.goto(f"/items/{sizes['S']}")
    field = quantity(page.locator("article"))
    field.fill("4")

    shop.operator.call("change_item", {"item": sizes["XL"], "stock": 0})

    expect(card).to_contain_text("9 in stock")
    expect(card.locator(".item-price")).to_have_text("49.00")
    expect(option(page, "XL")).to_contain_text("Sold out")
    expect(field).to_be_focused()
    expect(field).to_have_value("4")

    shop.operator.call("remove_item", {"item": sizes["S"]})
    expect(option(page, "S")).to_have_count(0)
    expect(option(page, "L")).to_be_visible()
    browsers.allow_error("status of 404")
    shop.operator.call("change_items", {"remove": [sizes["L"], sizes["XL"]]})
    expect(page.locator("#view")).to_contain_text("This product is not available")


def test_sale_prices_are_live(browsers: Browsers, shop: ShopHelper) -> None:
    """The script writes a sale price exactly as the server does."""
    lamp = shop.put_item(shop.unique_name("LAMP"), "Desk lamp", 2000)
    page = open_items(browsers)
    price = item(page, lamp).locator(".item-price")

    sale = {"item": lamp, "price": 1250, "compare_at_price": 2000}
    shop.operator.call("change_item", sale)

    expect(price).to_have_text("Sale price 12.50 Regular price 20.00")
    rendered = browsers.page(scripts=False)
    rendered.goto("/")
    assert (
        price.inner_html() == item(rendered, lamp).locator(".item-price").inner_html()
    )
    shop.operator.call("change_item", {"item": lamp, "compare_at_price": 0})
    expect(price).to_have_text("12.50")


def test_untracked_stock_is_no_number(browsers: Browsers, shop: ShopHelper) -> None:
    course = shop.put_item(shop.unique_name("COURSE"), "Course", stock=2)
    page = browsers.page()
    page.goto(f"/items/{course}")
    stock = page.locator("[data-stock]")
    expect(stock).to_have_text("Only 2 left")

    shop.operator.call("change_item", {"item": course, "track_stock": False})

    expect(stock).to_have_text("In stock")
    quantity(page.locator("article")).fill("1000000")
    page.get_by_role("button", name="Add to cart").click()
    page.get_by_role("link", name="View cart").click()
    expect(page.locator("#cart-total")).to_have_text("2,500,000.00")
    expect(page.locator(".line-note")).to_have_count(0)


def test_total_that_is_too_large(browsers: Browsers, shop: ShopHelper) -> None:
    """A cart whose total no order can have is still shown, and can be corrected."""
    palace = shop.put_item(shop.unique_name("PALACE"), "Palace", 10**15, 1_000_000)
    page = browsers.page()
    page.goto(f"/items/{palace}")
    quantity(page.locator("article")).fill("1000000")
    page.get_by_role("button", name="Add to cart").click()
    page.get_by_role("link", name="View cart").click()
    expect(page.locator("#cart")).to_contain_text("too large for one order")
    expect(page.locator("#to-checkout")).to_be_disabled()

    quantity(line(page, palace)).fill("1")
    page.keyboard.press("Enter")

    expect(page.locator("#cart-total")).to_have_text("10,000,000,000,000.00")
    expect(page.locator("#to-checkout")).to_be_enabled()


def test_gallery_and_thumbnails(browsers: Browsers, shop: ShopHelper) -> None:
    """A variant shows its sibling's pictures in the gallery, cart and order."""
    pictures = upload_pictures(browsers, shop, "navy", "teal", "olive")
    shop.put_item("CAP-S", "Cap, S", group="Cap", option="S", pictures=pictures)
    shop.put_item("CAP-L", "Cap, L", group="Cap", option="L")
    page = browsers.page(width=390)
    log_in(page, shop.create_account())
    page.goto("/items/CAP-S")

    third = page.get_by_role("link", name="Picture 3 of 3")
    press(third, "Enter")
    expect(third).to_have_attribute("aria-current", "true")
    expect(page.locator("#picture-3")).to_be_in_viewport(ratio=0.9)
    expect(page).to_have_url(f"{browsers.url}/items/CAP-S")
    assert violations(page) == []
    option(page, "L").click()
    expect(chosen(page)).to_have_text("L")
    expect(page.locator("#picture-3")).to_be_in_viewport(ratio=0.9)
    page.get_by_role("button", name="Add to cart").click()

    source = f"/pictures/{pictures[0]}?width=160"
    page.get_by_role("link", name="View cart").click()
    expect(line(page, "CAP-L").locator("img")).to_have_js_property("naturalWidth", 160)
    page.get_by_role("link", name="Check out").click()
    expect(page.locator(".review-line img")).to_have_attribute("src", source)
    page.locator("#confirm").click()
    expect(page.locator(".receipt img")).to_have_attribute("src", source)


@pytest.mark.parametrize("width", [390, 1280])
def test_picture_enlarges(browsers: Browsers, shop: ShopHelper, width: int) -> None:
    pictures = upload_pictures(browsers, shop, "navy", "teal", "olive")
    shop.put_item("JUG", "Jug", pictures=pictures)
    page = browsers.page(width=width)
    page.goto("/items/JUG")
    third = page.get_by_role("link", name="Picture 3 of 3")
    third.click()
    expect(third).to_have_attribute("aria-current", "true")
    button = page.get_by_role("button", name="Enlarge picture")

    press(button, "Enter")

    large = page.get_by_role("dialog", name="Jug").get_by_alt_text("Picture 3 of 3")
    expect(large).to_be_in_viewport(ratio=0.3)
    small = page.locator("#picture-3")
    assert large.bounding_box()["width"] > 1.8 * small.bounding_box()["width"]
    assert violations(page) == []
    page.keyboard.press("Escape")
    expect(button).to_be_focused()
    small.click()
    page.get_by_role("button", name="Close").click()
    expect(page.get_by_role("dialog")).to_have_count(0)


def test_broken_picture_shows_a_placeholder(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("ERR_FAILED")
    shop.put_item("VASE", "Vase", picture="https://pictures.test/vase.png")
    page = browsers.page()
    page.route("https://pictures.test/*", lambda route: route.abort())
    page.goto("/")

    expect(item(page, "VASE").locator("svg.tile")).to_be_visible()


def test_addresses_with_a_hash(browsers: Browsers, shop: ShopHelper) -> None:
    """A view in the hash gets the path "/", and an empty route is the home page."""
    page = browsers.page()
    for given, current, text in (
        ("/items/A#/cart", "/#/cart", "Your cart"),
        ("/#/", "/", "Item A"),
    ):
        page.goto(given)
        expect(page).to_have_url(browsers.url + current)
        expect(page.locator("#view")).to_contain_text(text)


def test_navigation_keeps_the_connection(browsers: Browsers, shop: ShopHelper) -> None:
    """Links, searches and filters load neither a document nor a second WebSocket."""
    add_shirts(shop)
    shop.put_item("GONE", "Sold-out shirt", 100, 0)
    page = open_items(browsers)
    expect(page.locator("#connection")).to_have_text("Live")
    loads: list[object] = []
    page.on("websocket", lambda socket: loads.append(socket))
    page.on("load", lambda loaded: loads.append(loaded))
    names = page.locator(".item-name")

    type_into(page.get_by_role("searchbox"), "shi")
    expect(page).to_have_url(f"{browsers.url}/search?q=shi")
    type_text(page, "rt")
    expect(page).to_have_url(f"{browsers.url}/search?q=shirt")
    page.get_by_label("Sort by").select_option("price")
    expect(names).to_have_text(["Sold-out shirt", "Linen shirt"])
    press(page.get_by_role("switch"), "Space")
    expect(names).to_have_text(["Linen shirt"])
    expect(page.get_by_role("switch")).to_be_focused()
    page.get_by_role("link", name="Linen shirt", exact=True).click()
    expect(page).to_have_title("Linen shirt · cartnet")
    expect(page.get_by_role("heading", level=1)).to_be_focused()
    page.keyboard.press("/")
    expect(page.get_by_role("searchbox")).to_have_value("")
    type_text(page, "sold\n")
    expect(names).to_have_text(["Sold-out shirt"])
    page.go_back()
    expect(page.get_by_role("heading", level=1)).to_have_text("Linen shirt")
    page.go_back()
    expect(page).to_have_url(re.compile("q=shirt&sort=price&in_stock=1$"))
    expect(page.get_by_role("searchbox")).to_have_value("shirt")
    page.go_back()

    expect(item(page, "A")).to_be_visible()
    assert loads == []


def test_long_prices_fit_a_phone(browsers: Browsers, shop: ShopHelper) -> None:
    """With two cards per row, a long price is not clipped."""
    for size, price in (("S", 12_500_000), ("L", 13_300_000)):
        details = {"group": "Gravel bike", "option": size}
        shop.put_item(f"BIKE-{size}", f"Gravel bike, {size}", price, **details)
    page = open_items(browsers, width=390)
    card = page.locator(".item", has_text="Gravel bike")
    expect(card.locator(".item-price")).to_have_text("from 125,000.00")

    fits = "element => element.scrollWidth <= element.clientWidth"
    assert card.locator(".item-price").evaluate(fits)
    assert card.evaluate(fits)


def test_search_and_categories(browsers: Browsers, shop: ShopHelper) -> None:
    """Search ignores case and accents, and each category has its own URL."""
    add_shirts(shop)
    cafe = shop.put_item(shop.unique_name("CH"), "Café lamp", category="Light")
    bowl = shop.put_item(shop.unique_name("CH"), "Müller's bowl", category="Kitchen")
    page = open_items(browsers, width=360)

    cards = page.locator(".item")
    for typed, expected in (
        ("cafe", "Café lamp"),
        ("MULLER", "Müller's bowl"),
        (bowl.lower(), "Müller's bowl"),
        ("shirt xl", "Linen shirt"),
        ("clothes", "Linen shirt"),
    ):
        page.get_by_role("searchbox").fill(typed)
        expect(cards).to_have_count(1)
        expect(cards).to_contain_text(expected)
    page.get_by_role("searchbox").fill("")
    expect(item(page, "A")).to_be_visible()
    page.get_by_role("link", name="Light", exact=True).click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Light")
    expect(cards).to_have_count(1)
    expect(item(page, cafe)).to_be_visible()
    page.reload()
    expect(cards).to_have_count(1)
    page.go_back()

    expect(item(page, "A")).to_be_visible()


def test_unknown_product_page(browsers: Browsers, shop: ShopHelper) -> None:
    """An unknown product shows a notice, and old hash-only links work from its page."""
    browsers.allow_error("status of 404")
    page = browsers.page()
    page.goto("/items/nothing")
    expect(page.locator("#view")).to_contain_text("This product is not available")
    assert violations(page) == []

    page.evaluate("location.hash = '#/orders'")
    expect(page.get_by_role("heading", level=1)).to_have_text("Orders")
    expect(page).to_have_url(f"{browsers.url}/#/orders")


def test_an_added_item_is_shown_with_the_way_to_the_checkout(browsers, shop):
    group = shop.unique_name("Cap")
    for size in "SM":
        options = {"Size": size}
        shop.put_item(f"{group}-{size}", "Cap", 900, 77, group=group, options=options)
    page = browsers.page(width=375)
    page.goto(f"/items/{group}-S")
    add, added = (
        page.get_by_role("button", name="Add to cart"),
        page.locator(".added-item"),
    )
    add.click()
    expect(added.locator("p")).to_have_text([group, "S"])
    assert violations(page) == []

    page.locator(f".option[data-item='{group}-M']").click()
    expect(added).to_be_hidden()
    add.click()
    expect(added.locator("p")).to_have_text([group, "M"])
    added.get_by_role("link", name="Check out").click()
    expect(page.get_by_role("heading", name="Checkout", exact=True)).to_be_visible()
