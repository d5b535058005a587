"""The Filters page proposes swatches for the names of colours."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from cartnet.shop.settings.field_types import SWATCHES_MAX
from tests.browser.browsers import Browsers, ShopHelper, open_browsers, violations
from tests.browser.keyboard import type_into
from tests.browser.operator_page import open_page, page_module
from tests.browser.settings_page import GROUPS, change, click, field, save, saved
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

COLOURS = ("Dunkelblau", "hellgrau", "Navy", "Oliv", "Paisley", "Weiß")


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    """Run a cluster of its own, because saved settings would affect other tests."""
    folder = shop_folders.mktemp("swatches") / "cluster"
    with temporary_cluster(folder, GROUPS, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            for n, colour in enumerate(COLOURS):
                shop.put_item(f"CAP{n}", "Cap", group="Cap", options={"Farbe": colour})
            shop.put_item("SOAP", "Soap", group="Soap", options={"Duft": "Lavendel"})
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    change(shop, language="de", swatches=[], option_aliases=[])
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def proposal(page: Page, option: str) -> Locator:
    return page.get_by_role("group", name=f"Proposed for the option “{option}”")


def test_one_click_adds_the_missing_colours(
    browsers: Browsers, shop: ShopHelper
) -> None:
    own = [{"value": name, "colour": "#123456"} for name in ("WEISS", "Army")]
    merge = {"option": "Farbe", "spelling": "Army", "shown_as": "Oliv"}
    change(shop, swatches=own, option_aliases=[merge])
    page = open_page(browsers, shop, "settings?show=filters", width=320)
    missing = ["Dunkelblau", "hellgrau", "Navy"]
    expect(proposal(page, "Farbe").get_by_role("listitem")).to_have_text(missing)
    dots = proposal(page, "Farbe").locator("circle").all()
    colours = [dot.get_attribute("fill") for dot in dots]
    expect(page.get_by_text("No unsaved changes")).to_be_visible()
    expect(proposal(page, "Duft")).to_be_hidden()
    page.get_by_text("Other options that may be colours").click()
    expect(proposal(page, "Duft")).to_contain_text("Lavendel")
    assert violations(page) == []

    click(page, "Add 3 swatches")

    expect(proposal(page, "Farbe")).to_be_hidden()
    expect(field(page, "Colour picker").nth(2)).to_be_focused()
    assert saved(shop)["swatches"] == own
    save(page)
    added = [{"value": v, "colour": c} for v, c in zip(missing, colours, strict=True)]
    assert saved(shop)["swatches"] == own + added
    page.get_by_role("button", name="Remove swatch").last.click()
    expect(proposal(page, "Farbe").get_by_role("listitem")).to_have_text(["Navy"])


def test_proposals_stay_within_the_limit(browsers: Browsers, shop: ShopHelper) -> None:
    own = [{"value": f"No. {n}", "colour": "#123456"} for n in range(SWATCHES_MAX - 2)]
    change(shop, swatches=own)
    page = open_page(browsers, shop, "settings?show=filters")
    expect(proposal(page, "Farbe")).to_contain_text("some are left out")
    click(page, "Add 2 swatches")
    expect(page.locator(".swatch-proposals")).to_be_hidden()
    save(page)
    assert len(saved(shop)["swatches"]) == SWATCHES_MAX


def test_typed_name_fills_in_the_colour(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "settings?show=filters")
    click(page, "Add swatch")
    name, colour = field(page, "Name of the colour"), field(page, "Colour")
    type_into(name, "Rose gold")
    expect(colour).to_have_value("#d3a08e")
    type_into(name, " stripes")
    expect(colour).to_have_value("")
    colour.fill("#123456")
    name.fill("Black")
    expect(colour).to_have_value("#123456")
    colour.fill("")
    name.fill("Navy")
    save(page)
    name.fill("Our navy")
    expect(colour).to_have_value("#202c4a")


def test_names(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "settings?show=filters")
    module = page_module(page, "operator/items/colour_names.js")

    def find(name: str, language: str = "en") -> str | None:
        colour: str | None = module.evaluate(
            "(module, args) => module.colourOfName(...args)", [name, language]
        )
        return colour

    for names in (
        ("Navy", " NAVY  blue", "navy-blue", "Bleu marine", "Azul marino"),
        ("Olive", "Verde oliva", "Olivgrün", "olivgruen", "Vert olive"),
        ("Light grey", "hellgrau", "Gris clair", "gris claro", "LightGray"),
        ("Dark blue", "Dunkelblau", "Bleu foncé", "BLEU FONCE", "Azul oscuro"),
        ("Dusty rose", "Altrosa", "Vieux rose"),
    ):
        assert len({find(name) for name in names}) == 1, names
        assert find(names[0])
    for name in ("", "Light", "Black/White", "Schwarz-Weiß", "Red 2", "constructor"):
        assert find(name) is None, name
    dark, plain, light = (
        bytes.fromhex(str(find(name))[1:]) for name in ("Dark red", "Red", "Light red")
    )
    assert all(a < b < c for a, b, c in zip(dark, plain, light, strict=True))
    assert find("Lila", "de-CH") == find("Purple") != find("Lila", "es")
