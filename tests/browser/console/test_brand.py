"""An owner gives the shop a brand and a language, and a customer sees them."""

import re
from collections.abc import Iterator

import pytest
from PIL import Image
from playwright.sync_api import Browser, Page, expect

from cartnet.web.pages.lists.listings import PRODUCTS_PER_PAGE
from tests.browser.browsers import Browsers, ShopHelper, open_browsers, violations
from tests.browser.keyboard import press
from tests.browser.operator_page import open_page
from tests.browser.settings_page import (
    GROUPS,
    click,
    expect_error,
    field,
    fill,
    open_settings,
    save,
    saved,
)
from tests.browser.shops import change_settings
from tests.shop.pictures.photos import encode
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

YELLOW = "rgb(255, 204, 0)"
WHITE = "rgb(255, 255, 255)"
SERIF = re.compile("^ui-serif")
ADD_THEME_FONT = """() => {
  const sheet = [...document.styleSheets].at(-1);
  sheet.insertRule(":root { --font: Themed }", sheet.cssRules.length);
}"""
LINE_COUNT = """(element) => {
  element.style.hyphens = "none";
  const range = new Range();
  range.selectNodeContents(element);
  return range.getClientRects().length;
}"""


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    """Run a cluster of its own, because saved settings would affect other tests."""
    folder = shop_folders.mktemp("brand") / "cluster"
    with temporary_cluster(folder, GROUPS, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def upload(page: Page, label: str, data: bytes) -> None:
    field(page, label).locator("[type=file]").set_input_files(
        {"name": "picture.png", "mimeType": "image/png", "buffer": data}
    )


def test_brand(browsers: Browsers, shop: ShopHelper) -> None:
    browsers.allow_error("415")
    page = open_page(browsers, shop, "settings?show=brand")
    upload(page, "Logo", b"not a picture")
    expect(field(page, "Logo")).to_contain_text("The file does not contain a PNG")
    upload(page, "Logo", encode(Image.new("RGB", (300, 60), "teal"), "PNG"))
    expect(page.get_by_role("img", name="Logo")).to_be_visible()
    fill(page, {"Accent colour": "FC0"})
    field(page, "Shape of product pictures").select_option("portrait")
    buttons = page.locator(".brand-preview .primary")
    expect(buttons).not_to_have_count(0)
    for button in buttons.all():
        expect(button).to_have_css("background-color", YELLOW)
    assert violations(page) == []
    save(page)
    open_settings(page, "home")
    expect(buttons.first).to_have_css("background-color", YELLOW)
    picture = encode(Image.new("RGB", (1200, 500), "teal"), "PNG")
    upload(page, "Home page picture", picture)
    expect(page.get_by_role("img", name="Home page picture")).to_be_visible()
    fill(page, {"Headline": "Hello", "About the shop": "We make lamps."})
    save(page)
    open_settings(page, "footer")
    fill(page, {"Footer text": "Open", "Contact details": "ann@example.org"})
    page.get_by_role("button", name="Add social link").click()
    fill(page, {"Social network": "Blog", "Link to your profile": "https://a.example"})
    assert violations(page) == []
    save(page)
    expected = {
        "picture_shape": "portrait",
        "home_text": "We make lamps.",
        "footer_contact": "ann@example.org",
        "social_links": [{"name": "Blog", "url": "https://a.example"}],
    }
    assert saved(shop).items() >= expected.items()
    open_settings(page, "language")
    field(page, "Shop language").select_option(label="German")
    field(page, "Formats").select_option("de-CH")
    assert violations(page) == []
    save(page)
    assert (saved(shop)["accent"], saved(shop)["language"]) == ("#ffcc00", "de-CH")
    expect(page.get_by_text("Uploaded. Save")).to_have_count(0)
    change_settings(shop, {"name": "Lumen"})

    for theme in ("light", "dark"):
        visitor = browsers.page(theme)
        visitor.goto("/")
        expect(visitor.locator(".hero-panel")).to_have_css("background-color", YELLOW)
        expect(visitor.locator(".logo")).to_have_attribute("data-shape", "wide")
        expect(visitor.locator("#brand span")).to_be_hidden()
        expect(visitor.locator(".logo")).to_have_css("box-shadow", "none")
        assert violations(visitor) == []

    visitor.get_by_role("link", name="Produkte ansehen").click()
    expect(visitor.locator("#products")).to_be_focused()
    visitor.get_by_role("link", name="Item A").click()
    expect(visitor.locator("article")).to_be_visible()
    visitor.go_back()
    expect(visitor.locator("#hero")).to_be_visible()


def test_long_word_in_the_headline(browsers: Browsers, shop: ShopHelper) -> None:
    """The word fits on one line, even in a browser that cannot hyphenate it."""
    change_settings(shop, {"headline": "Wohnzimmereinrichtungen"})
    page = browsers.page()
    page.goto("/")
    for width in (375, 800, 1280):
        page.set_viewport_size({"width": width, "height": 800})
        assert page.locator("#hero p").evaluate(LINE_COUNT) == 1


@pytest.mark.parametrize("language", ["en", "de", "fr", "es"])
def test_first_load_is_small(
    browsers: Browsers, shop: ShopHelper, language: str
) -> None:
    """A full first page transfers at most 150 kB, apart from the shop's pictures."""
    for n in range(PRODUCTS_PER_PAGE):
        shop.put_item(f"LAMP-{n}", f"Desk lamp, model {n}")
    change_settings(shop, {"language": language, "accent": "#1a7f5a"})
    page = browsers.page()
    page.goto("/")
    expect(page.locator("#connection")).to_have_attribute("data-state", "live")

    size = page.evaluate(
        """performance.getEntries()
          .filter((entry) => entry.transferSize && !entry.name.includes("/pictures/"))
          .reduce((sum, entry) => sum + entry.transferSize, 0)"""
    )

    assert 10_000 < size <= 150_000


def test_filters_and_mail_texts(browsers: Browsers, shop: ShopHelper) -> None:
    shop.put_item("CAP", "Cap", group="Cap", options={"Colour": "Navy"})
    page = open_page(browsers, shop, "settings?show=filters")
    expect(page.locator("#swatch-values [value=Navy]")).to_be_attached()
    for name in ("Colour", "colour", "Sise"):
        fill(page, {"Filter by": name})
        press(field(page, "Filter by"), "Enter")
    expect(page.get_by_text("has the option “Sise”.")).to_be_visible()
    click(page, "Add swatch")
    fill(page, {"Name of the colour": "Navy", "Colour": ""})
    click(page, "Save")
    expect_error(field(page, "Colour"), "Choose a colour.")
    fill(page, {"Colour": "008"})
    assert violations(page) == []
    click(page, "Remove Sise")
    save(page)

    open_settings(page, "email-texts")
    fill(page, {"Request to pay": "We <b>wrap</b> it."})
    assert violations(page) == []
    click(page, "Preview: Request to pay")
    mail = page.frame_locator(".mail-frame").get_by_role("main")
    expect(mail).to_contain_text("We <b>wrap</b> it.")
    assert violations(page) == []
    click(page.get_by_role("dialog"), "Close")
    save(page)
    expected = {
        "filter_options": ["Colour"],
        "swatches": [{"value": "Navy", "colour": "#000088"}],
        "mail_texts": {"unpaid": "We <b>wrap</b> it."},
    }
    assert saved(shop).items() >= expected.items()
    fill(page, {"Request to pay": ""})
    save(page)
    assert not saved(shop).get("mail_texts")


def test_picker_follows_a_typed_colour(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "settings?show=filters")
    click(page, "Add swatch")
    for text in ("green", "greenish"):
        field(page, "Colour").last.fill(text)
        assert field(page, "Colour picker").last.input_value() == "#008000"


def test_longest_mail_text_on_a_phone(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "settings?show=email-texts", width=320)
    fill(page, {"Request to pay": "Thank you." * 100})
    click(page, "Preview: Request to pay")
    close = page.get_by_role("dialog").get_by_role("button", name="Close")
    expect(close).to_be_in_viewport(ratio=1)
    close.click()
    expect(page.get_by_text("up to 1,000 characters")).to_be_visible()


def test_typeface(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "settings?show=brand")
    sans, serif = (
        page.get_by_role("radio", name=name, exact=True)
        for name in ("Sans serif", "Serif")
    )
    preview = page.locator(".brand-preview .primary").first
    expect(sans).to_be_checked()
    for name in ("serif", "rounded"):
        label = page.locator(f"label[data-typeface={name}]")
        expect(label).to_have_css("font-family", re.compile(f"^ui-{name}"))

    serif.check()
    sans.check()
    fill(page, {"Accent colour": "#225544"})
    with page.expect_request(lambda request: request.method == "PATCH") as sent:
        save(page)
    assert "typeface" not in str(sent.value.post_data)

    serif.check()
    expect(preview).to_have_css("font-family", SERIF)
    expect(page.locator("body")).not_to_have_css("font-family", SERIF)
    assert violations(page) == []
    save(page)
    assert saved(shop)["typeface"] == "serif"
    page.reload()
    expect(serif).to_be_checked()

    visitor = browsers.page()
    visitor.goto("/")
    expect(visitor.locator("body")).to_have_css("font-family", SERIF)
    visitor.evaluate(ADD_THEME_FONT)
    expect(visitor.locator("body")).to_have_css("font-family", "Themed")


@pytest.fixture
def restore_dark_mode(shop: ShopHelper) -> Iterator[None]:
    yield
    change_settings(shop, {"always_light": False})


@pytest.mark.usefixtures("restore_dark_mode")
@pytest.mark.parametrize("path", ["/", "/unsubscribe?token=made-up"])
def test_always_light_needs_no_scripts(
    browsers: Browsers, shop: ShopHelper, path: str
) -> None:
    change_settings(shop, {"always_light": True})
    page = browsers.page("dark", scripts=False)
    page.goto(path)

    expect(page.locator("html")).to_have_css("background-color", WHITE)


@pytest.mark.usefixtures("restore_dark_mode")
def test_always_light_overrides_a_visitors_choice_and_removes_the_switch(
    browsers: Browsers, shop: ShopHelper
) -> None:
    change_settings(shop, {"language": "en"})
    visitor = browsers.page()
    visitor.goto("/")
    visitor.get_by_role("button", name="Dark theme").click()
    expect(visitor.locator("html")).not_to_have_css("background-color", WHITE)

    owner = open_page(browsers, shop, "settings?show=brand")
    field(owner, "Always use light colours").check()
    expect(owner.get_by_role("img", name="Preview in the dark theme")).to_be_hidden()
    assert violations(owner) == []
    save(owner)
    visitor.reload()

    expect(visitor.locator(".footer-tools .orders-link")).to_be_attached()
    expect(visitor.locator("[data-theme-choice]")).to_have_count(0)
    expect(visitor.locator("html")).to_have_css("background-color", WHITE)


@pytest.mark.usefixtures("restore_dark_mode")
def test_always_light_reaches_an_earlier_releases_template(
    browsers: Browsers, shop: ShopHelper
) -> None:
    change_settings(shop, {"always_light": True})
    # Chromium refuses the WebSocket of a page that did not come from the server.
    browsers.allow_error("ERR_BLOCKED_BY_LOCAL_NETWORK_ACCESS_CHECKS")
    page = browsers.page("dark")
    html = page.request.get("/").text().replace(" data-always-light", "")
    html = html.replace('content="only light"', 'content="light dark"')
    page.route("/", lambda route: route.fulfill(body=html, content_type="text/html"))
    page.goto("/")

    expect(page.locator("html")).to_have_css("background-color", WHITE)
    expect(page.locator("[data-theme-choice]")).to_have_count(0)
