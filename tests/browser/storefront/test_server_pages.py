"""The pages that the server renders, in a browser with and without scripts."""

import io
import itertools
import json
import string

from PIL import Image
from playwright.sync_api import Page, expect

from cartnet.base.currencies import Currency
from cartnet.base.i18n import format_money
from cartnet.web.pages.placeholders import placeholder
from tests.browser.browsers import (
    Browsers,
    ShopHelper,
    expect_to_fit,
    log_in,
    violations,
)
from tests.browser.storefront.steps import IMPORT


def upload_pictures(page: Page, shop: ShopHelper, count: int) -> list[str]:
    """Upload plain pictures of different shapes, and return their names."""
    log_in(page, "operator", shop.cluster.operator_password())
    names = []
    for n in range(count):
        data = io.BytesIO()
        Image.new("RGB", (900, 500 + 400 * n), "teal").save(data, "PNG")
        response = page.context.request.post(
            "/api/v1/pictures",
            data=data.getvalue(),
            headers={"Content-Type": "image/png"},
        )
        names.append(response.json()["picture"])
    return names


def test_browsing_without_scripts(browsers: Browsers, shop: ShopHelper) -> None:
    """Search, sort, filter, variants and the gallery all work without scripts."""
    pictures = upload_pictures(browsers.page(), shop, 3)
    shop.put_item("TOWEL", "Linen towel", 900, 0)
    shop.put_item("CLOTH", "Linen cloth", 1900)
    for size, colour in itertools.product("SM", ("Red", "Blue")):
        options = {"Size": size, "Colour": colour}
        details = {"group": "Linen shirt", "options": options, "pictures": pictures}
        shop.put_item(f"{size}-{colour}", "Linen shirt", 4900, **details)
    page = browsers.page(width=360, scripts=False)
    page.goto("/items/A")

    page.get_by_role("searchbox").fill("linen")
    page.keyboard.press("Enter")
    expect(page.locator(".item")).to_have_count(3)
    page.get_by_label("Sort by").select_option("-price")
    page.get_by_role("switch", name="Available").check()
    page.get_by_role("button", name="Apply").click()
    expect(page.locator(".item-name")).to_have_text(["Linen shirt", "Linen cloth"])
    expect(page.get_by_role("button", name="Add")).to_have_count(0)
    page.get_by_role("link", name="Linen shirt", exact=True).click()
    page.get_by_role("group", name="Colour").get_by_role("link", name="Red").click()
    page.get_by_role("group", name="Size").get_by_role("link", name="M").click()
    expect(page).to_have_url(f"{browsers.url}/items/M-Red")
    expect(page.locator("#picture-3")).not_to_be_in_viewport()
    page.get_by_role("link", name="Picture 3 of 3").click()

    expect(page.locator("#picture-3")).to_be_in_viewport(ratio=0.9)
    expect(page.locator("article")).to_contain_text("enable JavaScript")


def test_card_badges_are_live(browsers: Browsers, shop: ShopHelper) -> None:
    """A card with a picture marks a sale, and shows its stock only when that is low."""
    page = browsers.page()
    shop.put_item("VASE", "Vase", 900, 6, pictures=upload_pictures(page, shop, 1))
    page.goto("/")
    stock = page.locator("[data-item=VASE] [data-stock]")
    picture = page.locator("[data-item=VASE] .item-picture")
    badge = "element => getComputedStyle(element, '::after').content"
    expect(stock).to_have_text("6 in stock")
    expect(stock).to_be_hidden()
    assert picture.evaluate(badge) == "none"

    change = {"item": "VASE", "stock": 5, "compare_at_price": 1200}
    shop.operator.call("change_item", change)

    expect(stock).to_be_visible()
    assert "Sale" in picture.evaluate(badge)


def test_extreme_items_fit_a_phone(browsers: Browsers, shop: ShopHelper) -> None:
    """The longest names and largest prices cause no overflow or accessibility fault."""
    name = "</script><img src=x>".ljust(255, "W")
    details = {"category": "W" * 255, "compare_at_price": 10**15, "description": name}
    shop.put_item("LONG", name, 10**15 - 1, **details)
    shop.put_item("OTHER", "Lamp", category="Lighting and electrical fittings")
    page = browsers.page(width=360)

    for url in ("/", "/categories", f"/categories/{'W' * 255}", "/items/LONG"):
        page.goto(url)
        expect_to_fit(page)
        assert violations(page) == [], url

    expect(page.get_by_role("heading", level=1)).to_have_text(name)
    data = page.locator("[type='application/ld+json']").first
    assert data.evaluate("script => JSON.parse(script.textContent).name") == name


def test_server_and_scripts_agree(browsers: Browsers, shop: ShopHelper) -> None:
    """Prices in any currency and placeholders look the same from either source."""
    codes = map("".join, itertools.product(string.ascii_uppercase, repeat=3))
    # Browsers disagree on the Caribbean guilder, and on the code for "no currency".
    prices = [(code, 2, 123_450) for code in codes if code not in ("XCG", "XXX")] + [
        (None, decimals, amount)
        for decimals in range(5)
        for amount in (0, 7, 1000, 10**15 - 1, 10**15)
    ]
    names = ["A", "LAMP-01", "Linen shirt", "Café 🪔", "x" * 255]
    page = browsers.page()
    page.goto("/")

    formatted = page.evaluate_handle(IMPORT, "../lib/format.js").evaluate(
        """({ formatMoney }, text) => JSON.parse(text).map(
          ([currency, decimals, sum]) => formatMoney(sum, { currency, decimals }))""",
        json.dumps(prices),
    )
    drawn = page.evaluate_handle(IMPORT, "components.js").evaluate(
        "(module, ids) => ids.map((id) => module.placeholderImage(id).innerHTML)",
        names,
    )

    assert formatted == [
        format_money(amount, Currency(code, decimals))
        for code, decimals, amount in prices
    ]
    for name, shapes in zip(names, drawn, strict=True):
        assert shapes.replace("></path>", "/>") in placeholder(name)
