"""Filters by size and colour in a German shop, with and without scripts."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    open_browsers,
    violations,
)
from tests.browser.keyboard import press
from tests.browser.settings_page import change
from tests.shop.pictures.photos import encode, noise
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.picture_client import upload
from tests.system.surroundings import ShopFolders

COLOURS = {"Dunkelblau": "#1e3a6e", "Schwarz": "#000000", "Weiß": "#ffffff"}
PRICES = {"S": 2000, "M": 2200, "XL": 2500}


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("filters") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            swatches = [{"value": name, "colour": rgb} for name, rgb in COLOURS.items()]
            change(
                shop,
                language="de",
                filter_options=["Größe", "Farbe"],
                swatches=swatches,
            )
            for size, price in PRICES.items():
                for colour in COLOURS:
                    options = {"Größe": size, "Farbe": colour}
                    shop.put_item(
                        f"{size}-{colour[0]}",
                        "Hemd",
                        price,
                        group="Hemd",
                        category="Kleidung",
                        options=options,
                    )
            last = {"options": ["Größe:XL", "Farbe:Weiß"]}
            eventually(lambda: operator.call("find_items", last)["items"], "the index")
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def test_ticking_keeps_the_focus_and_back_keeps_the_selection(browsers: Browsers):
    page = browsers.page()
    page.goto("/")
    expect(page.locator("#connection")).to_have_text("Aktuell")
    press(page.locator("summary", has_text="Größe"), "Enter")
    box, cards = page.get_by_role("checkbox", name="XL"), page.locator("#items .item")
    press(box, "Space")
    expect(cards).to_have_count(1)
    expect(cards).to_contain_text("25,00")
    expect(box).to_be_focused()
    press(page.locator("summary", has_text="Farbe"), "Enter")
    expect(page.get_by_role("checkbox", name="Weiß")).to_be_visible()
    expect(box).to_be_hidden()
    check_accessibility(page)

    cards.click(position={"x": 24, "y": 24})  # The link covers the whole card.
    expect(page.locator(".option[aria-current] .option-name")).to_have_text(["XL"])
    expect(page.locator(".option .swatch")).to_have_count(len(COLOURS))
    assert violations(page) == []
    page.go_back()
    expect(page.locator("[value='Größe:XL']")).to_be_checked()

    page.locator("#search").fill("Hemd")
    expect(cards).to_contain_text("20,00")
    expect(page.locator("[name=options]:checked")).to_have_count(0)


def test_filters_work_without_scripts(browsers: Browsers):
    page = browsers.page(width=360, scripts=False)
    page.goto("/search?q=Hemd&options=Farbe:Schwarz")
    page.locator("summary", has_text="Größe").click()
    page.get_by_role("checkbox", name="XL").check()
    page.locator("#filters [type=submit]").click()
    expect(page.locator("#items .item")).to_have_attribute("data-item", "XL-S")
    expect(page.locator("#summary")).to_be_visible()
    page.get_by_role("link", name="Filter zurücksetzen").click()
    expect(page.locator("#items .item")).to_contain_text("20,00")


def test_card_moves_on_from_a_sold_out_variant(browsers: Browsers, shop: ShopHelper):
    pictures = {}
    for width, item in enumerate(("M-D", "XL-D"), 30):
        photo = encode(noise(width, 30), "PNG")
        pictures[item] = upload(shop.cluster, shop.operator.session, photo)
        shop.operator.call("change_item", {"item": item, "pictures": [pictures[item]]})
    page = browsers.page()
    page.goto("/?options=Farbe:Dunkelblau&options=Größe:M&options=Größe:XL")
    card = page.locator("#items .item")
    expect(card).to_contain_text("22,00")

    shop.operator.call("change_item", {"item": "M-D", "stock": 0})

    expect(card).to_contain_text("25,00")
    links = [link.get_attribute("href") for link in card.get_by_role("link").all()]
    assert links == ["/items/XL-D?choose&keep=Farbe"]
    shown = "image => image.decode().then(() => image.currentSrc)"
    assert pictures["XL-D"] in card.locator("img").evaluate(shown)


def test_second_photo_is_not_another_colours_main_one(browsers, shop):
    black, back, white = (
        upload(shop.cluster, shop.operator.session, encode(noise(width, 30), "PNG"))
        for width in (40, 41, 42)
    )
    for item, pictures in (
        ("S-S", [black, back, white]),
        ("S-W", [white, black, back]),
    ):
        shop.operator.call("change_item", {"item": item, "pictures": pictures})

    def has_pictures():
        items = shop.operator.call("find_items", {"group": "Hemd"})["items"]
        return {black, white} <= {item.get("picture") for item in items}

    eventually(has_pictures, "the index")
    page = browsers.page()
    card = page.locator("#items .item")
    page.goto("/?options=Farbe:Schwarz&options=Größe:S")
    expect(page.locator("#connection")).to_have_text("Aktuell")
    card.hover()
    expect(card.locator(f".second-picture[src*='{back}']")).to_be_visible()

    page.mouse.move(0, 0)
    page.goto("/?options=Farbe:Weiß&options=Größe:S")
    expect(page.locator("#connection")).to_have_text("Aktuell")
    card.hover()
    expect(card.locator("[data-second]")).to_have_count(0)
    expect(card.locator("img")).to_have_count(1)


def test_card_keeps_the_variant_whose_sku_was_searched(browsers, shop):
    page = browsers.page()
    page.goto("/search?q=XL-S")
    shop.operator.call("change_item", {"item": "XL-S", "title": "Bluse"})

    link = page.locator("#items .item-name a")
    expect(link).to_have_text("Bluse")
    assert link.get_attribute("href").startswith("/items/XL-S")
