"""The product list and product pages of the shop."""

from __future__ import annotations

from playwright.sync_api import Page, expect

from tests.browser.browsers import Browsers, ShopHelper, log_in, violations
from tests.browser.test_shop import item, line, quantity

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


def open_items(browsers: Browsers, width: int = 1280) -> Page:
    page = browsers.page(width=width)
    page.goto("/")
    expect(item(page, "A")).to_be_visible()
    return page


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
    friend.get_by_role("button", name="Add Café lamp to cart").click()
    expect(friend.locator("article")).to_contain_text("2 items in your cart")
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
    card.get_by_role("link", name="Choose Linen shirt").click()

    choices = page.get_by_role("group", name="Choose").get_by_role("radio")
    expect(choices).to_have_count(3)
    order = choices.evaluate_all("inputs => inputs.map((input) => input.value)")
    assert order == [sizes[size] for size in ("S", "L", "XL")]
    expect(page.get_by_role("radio", checked=True)).to_have_count(0)
    expect(page.locator("#item-price")).to_have_text("from 49.00")
    expect(page.get_by_role("button", name="to cart")).to_have_count(0)
    page.get_by_role("button", name="Choose a size").click()
    expect(page.get_by_role("alert")).to_contain_text("Choose a size first.")
    expect(choices.first).to_be_focused()
    assert violations(page) == []
    choices.first.check()
    choices.first.press("ArrowDown")
    expect(page.get_by_role("button", name="Add")).to_be_disabled()
    page.get_by_role("radio", name="XL").check()
    expect(page).to_have_url(f"{browsers.url}/items/{sizes['XL']}")
    expect(page.locator("#item-price")).to_have_text("55.00")
    expect(page.locator("#description")).to_contain_text("Woven from linen.")
    assert violations(page) == []
    page.get_by_role("button", name="Add Linen shirt, XL to cart").click()
    expect(page.locator("article")).to_contain_text("1 item in your cart")

    page.reload()
    expect(page.get_by_role("radio", name="XL")).to_be_checked()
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
    card.get_by_role("link", name="Choose Brass bell").click()

    expect(page.get_by_role("radio", name="Red")).to_be_checked()
    expect(page).to_have_url(f"{browsers.url}/items/BELL-Red")
    expect(page.get_by_role("button", name="Add Brass bell, Red")).to_be_enabled()


def test_long_prices_fit_a_phone(browsers: Browsers, shop: ShopHelper) -> None:
    """With two cards per row, neither a long price nor the button is clipped."""
    for size, price in (("S", 12_500_000), ("L", 13_300_000)):
        details = {"group": "Gravel bike", "option": size}
        shop.put_item(f"BIKE-{size}", f"Gravel bike, {size}", price, **details)
    page = open_items(browsers, width=390)
    card = page.locator(".item", has_text="Gravel bike")
    expect(card.locator(".item-price")).to_have_text("from 125,000.00")

    for part in (".item-price", ".button"):
        fits = "element => element.scrollWidth <= element.clientWidth"
        assert card.locator(part).evaluate(fits), part
    button = card.locator(".button").bounding_box()
    assert button is not None
    assert button["height"] < 48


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
