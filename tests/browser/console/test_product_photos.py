"""The product form gives each colour its photo, and offers a frame that fits them."""

import io
from collections.abc import Iterator

import pytest
from PIL import Image
from playwright.sync_api import Browser, Locator, Page, expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import Browsers, ShopHelper, log_in, open_browsers
from tests.browser.keyboard import keyboard_problems, press, type_text
from tests.browser.operator_page import (
    add_chip,
    choose_files,
    open_page,
    page_module,
    png,
    save_item,
    stored,
)
from tests.browser.settings_page import GROUPS, click, field
from tests.browser.shops import change_settings
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

COLOURS = {(255, 0, 0): "red", (0, 255, 0): "lime", (0, 0, 255): "blue"}


@pytest.fixture(scope="module")
def own_shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    """Run a cluster of its own, because saved settings would affect other tests."""
    folder = shop_folders.mktemp("photos") / "cluster"
    with temporary_cluster(folder, GROUPS, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def shop(own_shop: ShopHelper) -> ShopHelper:
    own_shop.operator.call("reset_inventory")
    return own_shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def colour_at(page: Page, url: str | None) -> str:
    content = page.context.request.get(url or "").body()
    pixel = Image.open(io.BytesIO(content)).convert("RGB").tobytes()[:3]
    red, green, blue = (255 * (each > 127) for each in pixel)
    return COLOURS[red, green, blue]


def gallery(page: Page, shop: ShopHelper, item: str) -> str:
    """Return the colours of an item's stored pictures, such as "red blue"."""
    found = stored(shop, item)
    names = found.get("pictures") or [found["picture"]]
    return " ".join(colour_at(page, f"/pictures/{name}") for name in names)


def choice(page: Page, value: str, number: int) -> Locator:
    row = page.get_by_role("radiogroup", name=f"Main picture of {value}")
    return row.get_by_role("radio", name=f"Picture {number}")


def add_values(page: Page, button: str, values: str) -> None:
    click(page, button)
    type_text(page, values)
    page.keyboard.press("Enter")


def upload(page: Page, *colours: str) -> None:
    choose_files(page, {f"{each}.png": png(each) for each in colours})
    expect(page.get_by_text("Uploading")).to_have_count(0)


def portrait() -> dict[str, bytes]:
    file = io.BytesIO()
    Image.new("RGB", (60, 80), "red").save(file, "PNG")
    return {"dress.png": file.getvalue()}


def test_new_dress_in_two_colours(browsers: Browsers, shop: ShopHelper) -> None:
    """Sizes that are added after the click get their colour's photo too."""
    page = open_page(browsers, shop, "add-item", width=390)
    field(page, "Title").fill("Dress")
    field(page, "Price").fill("49")
    upload(page, "red", "blue")
    add_values(page, "Add colours", "Red, Blue")
    choice(page, "Blue", 2).click()
    add_values(page, "Add sizes", "S, M, L")
    field(page, "New stock").fill("3")
    click(page, "Apply")
    check_accessibility(page)
    click(page, "Add product")
    expect(page.get_by_role("heading", level=1)).to_have_text("Dress")
    for size in "sml":
        assert gallery(page, shop, f"dress-red-{size}") == "red blue"
        assert gallery(page, shop, f"dress-blue-{size}") == "blue red"

    customer = browsers.page()
    customer.goto("/items/dress-red-m")
    customer.get_by_role("link", name="Blue").click()
    expect(customer.locator(".item-codes")).to_contain_text("dress-blue-m")
    images = customer.locator(".item-large img").all()
    shown = [colour_at(customer, each.get_attribute("src")) for each in images]
    assert shown == ["blue", "red"]
    click(customer, "Add to cart")
    expect(customer.locator(".in-cart")).to_be_visible()
    customer.goto("/#/cart")
    expect(customer.get_by_role("heading", level=1)).to_contain_text("art")
    line = customer.get_by_role("main").locator("img").first
    assert colour_at(customer, line.get_attribute("src")) == "blue"


def test_colours_keep_their_photos(browsers: Browsers, shop: ShopHelper) -> None:
    """The product's pictures can still be added, reordered and removed in one place."""

    def saved() -> list[str]:
        save_item(page)
        return [gallery(page, shop, item) for item in ("Red", "Blue")]

    for position, colour in enumerate(("Red", "Blue"), 1):
        options = {"Size": "S", "Farbe": colour}
        shop.put_item(
            colour, "Cap", group="Cap", options=options, variant_position=position
        )
    page = open_page(browsers, shop, "items/Red")
    upload(page, "red", "blue")
    assert saved() == ["red blue", "red blue"]
    press(choice(page, "Blue", 1), "ArrowRight")
    expect(choice(page, "Blue", 2)).to_be_focused()
    assert saved() == ["red blue", "blue red"]

    page.reload()
    expect(choice(page, "Blue", 2)).to_be_checked()
    assert keyboard_problems(page) == []
    expect(page.get_by_text("Main", exact=True).first).to_be_hidden()
    upload(page, "lime")
    assert saved() == ["red blue lime", "blue red lime"]
    click(page, "Move picture 3 earlier")
    click(page, "Move picture 2 earlier")
    add_chip(page, "Values of option 1", "M")
    assert saved() == ["red lime blue", "blue lime red"]
    assert gallery(page, shop, "cap-m-blue") == "blue lime red"
    expect(choice(page, "Red", 2)).to_be_checked()

    click(page, "Remove picture 3")
    assert saved() == ["red lime", "lime red"]


def test_colour_without_a_photo(browsers: Browsers, shop: ShopHelper) -> None:
    """It can take one of another colour's own. A wrong click leaves nothing behind."""
    urls = [f"https://cdn.example/{number}.png" for number in range(3)]
    for colour, own in {"Red": urls[:2], "Blue": urls[2:], "Pink": []}.items():
        options = {"Colour": colour}
        shop.put_item(colour, "Cap", group="Cap", options=options, pictures=own)
    before = [stored(shop, item) for item in ("Red", "Blue")]
    page = open_page(browsers, shop, "orders")
    page.route("https://cdn.example/*", lambda route: route.fulfill(body=png("red")))
    page.goto("/operator#items/Red")
    radios = page.get_by_role("radiogroup", name="Pink").locator("span:has(input)")
    for url in (urls[2], urls[1]):
        radios.filter(has=page.locator(f'[src="{url}"]')).get_by_role("radio").click()
    save_item(page)
    pink = stored(shop, "Pink")
    assert (pink["picture"], pink.get("pictures")) == (urls[1], None)
    assert [stored(shop, item) for item in ("Red", "Blue")] == before

    cases = {"": "", "ab ab": "ab", "acb bca": "cab", "ab ca": None, "a ba": None}
    cases |= {"abcd badc": None, "aa aa": "aa"}
    found = page_module(page, "operator/items/item_values.js").evaluate(
        """({ commonPictures }, cases) => cases.map((lists) =>
          commonPictures(lists.map((list) => [...list]))?.join("") ?? null)""",
        [each.split() for each in cases],
    )
    assert found == list(cases.values())


def test_no_offer_without_the_right(browsers: Browsers, shop: ShopHelper) -> None:
    """The page does not even ask for the settings, whose refusal would be logged."""
    user = shop.create_account("clerk")
    shop.operator.call("put_staff", {"user": user, "rights": ["catalogue"]})
    page = browsers.page()
    log_in(page, user)
    page.goto("/operator#add-item")
    choose_files(page, portrait())
    expect(page.get_by_alt_text("Picture 1 of 1")).to_have_js_property(
        "naturalWidth", 60
    )
    for label, text in {"Title": "Dress", "Price": "49"}.items():
        field(page, label).fill(text)
    expect(field(page, "Portrait frames")).to_be_hidden()
    click(page, "Add product")
    expect(page.get_by_role("heading", level=1)).to_have_text("Dress")


def test_portrait_frames(browsers: Browsers, shop: ShopHelper) -> None:
    """The offer saves nothing but the shape, and never a shop's first settings."""

    def form_with_portrait() -> tuple[Page, Locator]:
        page = open_page(browsers, shop, "add-item")
        with page.expect_response("**/api/v1/settings"):
            choose_files(page, portrait())
        return page, field(page, "Portrait frames")

    page, offer = form_with_portrait()
    expect(offer.get_by_role("link", name="Choose the shape")).to_be_visible()
    expect(offer.get_by_role("button")).to_have_text(["No, thanks"])
    upload(page, "blue")
    expect(offer).to_be_hidden()
    click(page, "Remove picture 2")
    click(page, "No, thanks")
    field(page, "Title").fill("Dress")
    expect(offer).to_be_hidden()
    assert shop.operator.call("get_settings")["version"] == 0

    change_settings(shop, {"name": "Kleid", "language": "de"})
    page, offer = form_with_portrait()
    expect(offer).to_be_visible()
    check_accessibility(page)
    change_settings(shop, {"headline": "Saved meanwhile"})
    before = shop.operator.call("get_settings")
    click(page, "Use portrait frames")
    expect(offer).to_be_hidden()
    after = shop.operator.call("get_settings")
    assert after == before | {"picture_shape": "portrait", "version": 3}
    click(page, "Add sizes")
    expect(field(page, "Option 1")).to_have_value("Größe")

    page, offer = form_with_portrait()
    field(page, "Title").fill("Dress")
    expect(offer).to_be_hidden()
