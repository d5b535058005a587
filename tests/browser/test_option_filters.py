"""Filters by size and colour in a German shop, with and without scripts."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, expect

from tests.browser.accessibility import THEMES, WIDTHS
from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    expect_to_fit,
    open_browsers,
    violations,
)
from tests.browser.keyboard import press
from tests.browser.settings_page import change
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

COLOURS = {"Dunkelblau": "#1e3a6e", "Schwarz": "#000000", "Weiß": "#ffffff"}
PRICES = {"S": 2000, "M": 2200, "XL": 2500}


@pytest.fixture(scope="module")
def shop(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ShopHelper]:
    folder = tmp_path_factory.mktemp("filters") / "cluster"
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
    for name in ("Größe", "Farbe"):
        press(page.locator("summary", has_text=name), "Enter")
    box, cards = page.get_by_role("checkbox", name="XL"), page.locator("#items .item")
    press(box, "Space")
    expect(cards).to_have_count(1)
    expect(cards).to_contain_text("25,00")
    expect(box).to_be_focused()
    expect(page.get_by_role("checkbox", name="Weiß")).to_be_visible()
    for width in reversed(WIDTHS):
        page.set_viewport_size({"width": width, "height": 860})
        expect_to_fit(page)
    for theme in THEMES:
        page.emulate_media(color_scheme=theme)
        assert violations(page) == []

    cards.get_by_role("link", name="Hemd", exact=True).click()
    expect(page.locator(".option[aria-current] .option-name")).to_have_text(["XL"])
    expect(page.locator(".option .swatch")).to_have_count(len(COLOURS))
    assert violations(page) == []
    page.go_back()
    expect(box).to_be_checked()

    page.locator("#search").fill("Hemd")
    expect(cards).to_contain_text("20,00")
    expect(page.locator("[name=options]:checked")).to_have_count(0)


def test_filters_work_without_scripts(browsers: Browsers):
    page = browsers.page(width=360, scripts=False)
    page.goto("/search?q=Hemd&options=Farbe:Schwarz")
    page.locator("summary", has_text="Größe").click()
    page.get_by_role("checkbox", name="XL").check()
    page.locator("button[form=filters]").click()
    expect(page.locator("#items .item")).to_have_attribute("data-item", "XL-S")
    page.get_by_role("link", name="Filter zurücksetzen").click()
    expect(page.locator("#items .item")).to_contain_text("20,00")
