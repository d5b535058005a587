"""Takes screenshots of both pages, in both themes and at two window sizes.

``python -m tests.browser.screenshots FOLDER [PART OF A NAME]`` starts its own cluster.
The screenshots are for visual inspection; no test compares them.
"""

import sys
import tempfile
from pathlib import Path

from playwright.sync_api import Page, expect, sync_playwright

from tests.browser.browsers import Browsers, ShopHelper, Theme
from tests.browser.conftest import launch
from tests.browser.operator_page import (
    SETTINGS_VIEWS,
    VIEWS,
    add_chip,
    log_in_operator,
    override_groups,
    wait_until_loaded,
)
from tests.browser.scenes import MAIN, STATES, Scene, add_sample_items
from tests.system.clusters import temporary_cluster

SIZES = ((375, 780), (1280, 860))
THEMES: tuple[Theme, ...] = ("light", "dark")


def _operator_view(view: str) -> Scene:
    """Return a scene that opens a view of the operator's page."""

    def scene(page: Page, shop: ShopHelper) -> None:
        log_in_operator(page, shop)
        page.goto(f"/operator#{view}")
        expect(page.get_by_role("navigation", name="Operator")).to_be_visible()
        wait_until_loaded(page)
        if view == "charts":
            expect(page.get_by_text("No data yet").first).to_be_hidden()

    return scene


def _upgrade(page: Page, shop: ShopHelper) -> None:
    """Open the overview during an upgrade that some replicas have not joined yet."""
    disconnected = {"it2": "not connected"}
    older = {"s1r1": "speaks version 14", "s1r2": "speaks version 14"}
    override_groups(page, {"s1": {"awaited": older}, "it": {"awaited": disconnected}})
    _operator_view("overview")(page, shop)
    page.get_by_text("An upgrade is in progress").wait_for()


def _order(page: Page, shop: ShopHelper) -> None:
    """Place an order and open it on the operator's page."""
    contact = {"name": "Robin Keller", "address": "Bahnhofstrasse 12\n8001 Zürich"}
    with shop.customer(shop.create_account("robin")) as customer:
        customer.call("add_to_cart", {"item": "LAMP-01", "quantity": 1})
        customer.call("checkout", {"contact": contact})
    _operator_view("orders")(page, shop)
    page.locator("tr[data-order] a").first.click()
    page.get_by_role("region", name="Customer").wait_for()


def _variants(page: Page, shop: ShopHelper) -> None:
    """Make variants from the values of two options, without saving them."""
    _operator_view("items/LAMP-01")(page, shop)
    options = (("Size", "S, M, L"), ("Colour", "Red, Blue"))
    for number, (name, values) in enumerate(options, 1):
        page.get_by_role("button", name="Add option").click()
        page.get_by_label(f"Option {number}", exact=True).fill(name)
        add_chip(page, f"Values of option {number}", values)


OPERATOR_SCENES = {
    **{f"operator {view}": _operator_view(view) for view in VIEWS},
    **{
        f"operator {view.replace('?show=', ', ')}": _operator_view(view)
        for view in SETTINGS_VIEWS
    },
    "operator order": _order,
    "operator new order": _operator_view("new-order"),
    "operator item": _operator_view("items/LAMP-01"),
    "operator item, variants": _variants,
    "operator new item": _operator_view("add-item"),
    "operator arrange": _operator_view("arrange"),
    "operator import": _operator_view("import"),
    "operator overview, upgrade": _upgrade,
}


def take_screenshots(folder: Path, part: str = "") -> None:
    """Save screenshots in ``folder`` of the scenes whose names contain ``part``."""
    folder.mkdir(parents=True, exist_ok=True)
    with (
        tempfile.TemporaryDirectory() as temporary,
        temporary_cluster(Path(temporary) / "cluster", console=True) as cluster,
        sync_playwright() as playwright,
    ):
        cluster.start_all()
        browser = launch(playwright)
        browsers = Browsers(browser, f"http://127.0.0.1:{cluster.console_port}")
        with cluster.operator() as operator:
            for item in operator.call("get_inventory")["items"]:
                operator.call("remove_item", {"item": item["id"]})
            shop = ShopHelper(cluster, operator)
            add_sample_items(shop)
            for name, scene in {**MAIN, **STATES, **OPERATOR_SCENES}.items():
                if part in name:
                    _take_one(browsers, shop, folder, name, scene)
        browsers.close()
        browser.close()


def _take_one(
    browsers: Browsers, shop: ShopHelper, folder: Path, name: str, scene: Scene
) -> None:
    stem = name.replace(",", "").replace(" ", "-")
    for width, height in SIZES:
        page = browsers.page(width=width, height=height)
        scene(page, shop)
        for theme in THEMES:
            page.emulate_media(color_scheme=theme)
            page.mouse.move(0, 0)
            path = folder / f"{stem}-{width}-{theme}.png"
            page.screenshot(path=path)
            print(path)
        page.context.close()


if __name__ == "__main__":
    take_screenshots(Path(sys.argv[1]), *sys.argv[2:3])
