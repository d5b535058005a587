"""The preview of the owner's own text looks like the email."""

from collections.abc import Iterator

import pytest
from PIL import Image
from playwright.sync_api import Browser, Page, expect

from tests.browser.browsers import Browsers, ShopHelper, open_browsers, violations
from tests.browser.keyboard import press
from tests.browser.operator_page import open_page
from tests.browser.settings_page import GROUPS, click, field, fill, save, saved
from tests.browser.shops import change_settings
from tests.shop.pictures.photos import encode
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

IBAN = "DE02120300000000202051"
TEXTS = "settings?show=email-texts"


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    """Run a cluster of its own, because saved settings would affect other tests."""
    folder = shop_folders.mktemp("preview") / "cluster"
    with temporary_cluster(folder, GROUPS, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def upload_logo(page: Page) -> None:
    logo = encode(Image.new("RGB", (300, 60), "teal"), "PNG")
    field(page, "Logo").locator("[type=file]").set_input_files(
        {"name": "logo.png", "mimeType": "image/png", "buffer": logo}
    )
    expect(page.get_by_role("img", name="Logo")).to_be_visible()
    save(page)


def test_preview_has_the_brand_and_links(browsers: Browsers, shop: ShopHelper) -> None:
    upload_logo(open_page(browsers, shop, "settings?show=brand"))
    change_settings(
        shop,
        {
            "accent": "#ffcc00",
            "currency": "EUR",
            "iban": IBAN,
            "account_holder": "Lumen GmbH",
            "payment_methods": [
                {"id": "bank_transfer", "instructions": f"Lumen GmbH {IBAN}"}
            ],
        },
    )
    page = open_page(browsers, shop, TEXTS, width=390)
    text = '<b style="x">Thanks</b>! See how we pack (www.shop.example/care).'
    fill(page, {"Request to pay": text})

    click(page, "Preview: Request to pay")

    mail = page.frame_locator(".mail-frame")
    card = mail.locator(".card")
    expect(card).to_contain_text(text)
    expect(card).to_have_css("border-top-color", "rgb(255, 204, 0)")
    expect(card).to_have_css("background-color", "rgb(255, 255, 255)")
    link = mail.get_by_role("link", name="www.shop.example/care")
    expect(link).to_have_attribute("href", "https://www.shop.example/care")
    expect(link).to_have_attribute("target", "_blank")
    logo, code = mail.locator("img").all()
    expect(logo).to_have_js_property("naturalWidth", 440)
    expect(code).not_to_have_js_property("naturalWidth", 0)
    assert mail.locator("html").evaluate("(e) => e.scrollWidth <= e.clientWidth")
    assert violations(page) == []

    page.emulate_media(color_scheme="dark")
    expect(card).to_have_css("background-color", "rgb(21, 25, 32)")

    press(link, "Escape")
    expect(page.get_by_role("dialog")).to_have_count(0)
    expect(field(page, "Request to pay")).to_have_value(text)


def test_placeholder_gets_a_warning(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, TEXTS)
    warning = page.get_by_text("There are no placeholders")
    for each in ("{{ order.name }}", "[Name]", "%(name)s", "*|FNAME|*", "%name%"):
        fill(page, {"Order shipped": f"Dear {each}, thanks."})
        expect(warning).to_contain_text(f"“{each}”")
    fill(page, {"Order shipped": "100% wool, 20%off or 5% [1] :-} www.a.de/%c3%a4"})
    expect(warning).to_have_count(0)

    fill(page, {"Order shipped": "Dear {name}"})
    save(page)

    assert saved(shop)["mail_texts"] == {"shipped": "Dear {name}"}
    page.reload()
    expect(warning).to_contain_text("“{name}”")
    assert violations(page) == []
