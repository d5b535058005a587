"""Unit prices, related products, private stock, and the settings behind them."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, expect

from cartnet.shop.addresses.model import EU_COUNTRIES
from tests.browser.browsers import (
    Browsers,
    ShopHelper,
    Theme,
    expect_to_fit,
    open_browsers,
    violations,
)
from tests.browser.operator_page import open_page
from tests.browser.settings_page import (
    GROUPS,
    add_method,
    click,
    expect_error,
    field,
    fill,
    open_settings,
    save,
    saved,
    section,
)
from tests.browser.shops import change_settings, open_guest_checkout
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders

DESCRIPTION = """## Brewing

- **Two** minutes
- See [our guide](https://example.org/guide)

| Water | Tea |
|---|--:|
| 1 l | 12 g |"""


@pytest.fixture(scope="module")
def own_shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    """Run a cluster of its own, because saved settings would affect other tests."""
    folder = shop_folders.mktemp("product") / "cluster"
    with temporary_cluster(folder, GROUPS, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def shop(own_shop: ShopHelper) -> ShopHelper:
    """Provide the shop with its default settings, two sizes of a tea and a pot."""
    change_settings(own_shop, dict.fromkeys(saved(own_shop).keys() - {"version"}))
    own_shop.operator.call("reset_inventory")
    tea = {"group": "tea-1", "title": "Sencha", "brand": "Yama", "category": "Tea"}
    for size, price in (("100 g", 498), ("500 g", 1900)):
        own_shop.put_item(
            f"TEA-{size[:3]}",
            "Sencha",
            price,
            options={"Size": size},
            net_content=size,
            description_markdown=DESCRIPTION,
            **tea,
        )
    own_shop.put_item("POT", "Pot", 3000, 3, category="Tea")
    return own_shop


@pytest.fixture
def browsers(chromium: Browser, own_shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, own_shop.cluster) as browsers:
        yield browsers


@pytest.mark.parametrize(("theme", "width"), [("light", 1280), ("dark", 360)])
def test_unit_prices_and_related_products_are_live(
    browsers: Browsers, shop: ShopHelper, theme: Theme, width: int
) -> None:
    page, home = browsers.page(theme, width), browsers.page()
    home.goto("/")
    card = home.locator("[data-group=tea-1]")
    page.goto("/items/TEA-100")
    unit_price = page.locator("article .unit-price")
    expect(unit_price).to_have_text("100 g 49.80 per kg")

    page.get_by_role("link", name="500 g").click()
    expect(unit_price).to_have_text("500 g 38.00 per kg")
    shop.operator.call("change_item", {"item": "TEA-500", "price": 1999})
    shop.operator.call("change_item", {"item": "TEA-100", "stock": 0})

    expect(unit_price).to_have_text("500 g 39.98 per kg")
    expect(card.locator(".unit-price")).to_have_text("500 g 39.98 per kg")
    expect(card.get_by_role("heading")).to_have_text("Sencha")
    related = page.get_by_role("region", name="More in Tea")
    # A busy machine may leave them out.
    eventually(lambda: page.reload() and related.count(), "related products appear")
    shop.operator.call("change_item", {"item": "POT", "price": 2500})
    expect(related.locator(".item-price")).to_have_text("25.00")
    related.get_by_role("button", name="Add Pot to cart").click()
    expect(related).to_contain_text("1 in cart")
    assert violations(page) == []
    expect_to_fit(page)


def test_private_stock(browsers: Browsers, shop: ShopHelper) -> None:
    """Neither a live change, the cart nor a refused checkout names the number."""
    browsers.allow_error("409")
    change_settings(shop, {"ask": ["email"]})
    settings = open_page(browsers, shop, "settings?show=stock")
    field(settings, "Show customers how many units are left").uncheck()
    save(settings)
    change_settings(shop, {})
    shop.put_item("POT", "Pot", 3000, 0)
    page = browsers.page()
    page.goto("/items/POT")
    stock = page.locator("article [data-stock]")
    expect(stock).to_have_text("Sold out")

    shop.put_item("POT", "Pot", 3000, 77)

    expect(stock).to_have_text("In stock")
    page.goto("about:blank")
    open_guest_checkout(page, {"POT": 90})
    expect(page.locator("#view .line-note")).to_have_text("Not enough in stockRemove")
    page.locator("#confirm").click()
    expect(page.locator("#refused")).to_contain_text("You requested 90; fewer are left")
    assert "77" not in page.locator("main").inner_text()
    page.goto("/items/POT")
    expect(page.locator(".too-many")).to_contain_text("more than is available")


def test_home_category(browsers: Browsers, shop: ShopHelper) -> None:
    settings = open_page(browsers, shop, "settings?show=home")
    field(settings, "Products on the home page").select_option("Tea")
    save(settings)
    change_settings(shop, {})
    page = browsers.page()

    page.goto("/")

    expect(page.locator(".item-name")).to_have_text(["Pot", "Sencha"])
    assert violations(page) == []
    page.get_by_role("link", name="All", exact=True).click()
    expect(page.locator(".item")).to_have_count(5)
    page.get_by_label("Sort by").select_option("-price")
    expect(page).to_have_url(f"{browsers.url}/products?sort=-price")
    shop.operator.call("reset_inventory")
    settings.reload()
    expect(section(settings, "Home page")).to_contain_text("has no visible products")


def test_european_union(browsers: Browsers, shop: ShopHelper) -> None:
    """One choice is saved as the member states, and comes back as one choice."""
    page = open_page(browsers, shop, "settings?show=shipping")
    add_method(page, "Parcel", "5", "Germany")
    abroad = add_method(page, "Abroad", "12", "EU", "Norway")
    click(abroad, "Show the EU's countries")
    click(abroad, "Remove Germany")
    save(page)
    open_settings(page, "tax")
    tax = section(page, "Tax")
    click(tax, "Add the missing rates")
    fill(tax.get_by_role("group", name="Norway"), {"Standard rate": "0"})
    union = tax.get_by_role("group", name="European Union")
    fill(union, {"Standard rate": "19", "Reduced rate": "7"})
    click(tax, "Add tax rate")
    new = tax.get_by_role("group", name="New tax rate")
    field(new, "Country").select_option(label="France")
    fill(tax.get_by_role("group", name="France"), {"Standard rate": "20"})
    click(page, "Save")
    expect_error(field(union, "Country"), "Choose your own country")
    open_settings(page, "details")
    field(page, "Country").select_option(label="Germany")
    save(page)
    with page.expect_response("**/api/v1/settings"):
        open_settings(page, "tax")

    save(page)

    settings, members = saved(shop), set(EU_COUNTRIES)
    assert len(members) == 27
    assert set(settings["shipping_methods"][1]["countries"]) == members ^ {"DE", "NO"}
    assert {" ".join(each.values()) for each in settings["tax_rates"]} == {
        *(f"{code} standard 19" for code in members - {"FR"}),
        *(f"{code} reduced 7" for code in members - {"FR"}),
        *("FR standard 20", "NO standard 0"),
    }
    page.reload()
    open_settings(page, "shipping")
    expect(abroad.locator(".chip")).to_have_text(
        ["European Union except Germany", "Norway"]
    )
    open_settings(page, "tax")
    expect(tax.locator(".tax-row")).to_have_count(3)
    expect(page.get_by_text("No unsaved changes")).to_be_visible()
    assert violations(page) == []
    click(tax.get_by_role("group", name="France"), "Remove tax rate")
    save(page)
    assert len(saved(shop)["tax_rates"]) == 2 * 27 + 1
