"""Retakes the pictures in ``docs/images``, on a cluster of its own."""

import tempfile
from io import BytesIO
from pathlib import Path

from PIL import Image
from playwright.sync_api import Page, expect, sync_playwright

from cartnet.shop.settings.sample import SAMPLE_SETTINGS
from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.conftest import launch
from tests.browser.operator_page import log_in_operator, run_command, wait_until_loaded
from tests.browser.shops import BERLIN, fill_address, open_guest_checkout
from tests.system.clusters import temporary_cluster
from tests.system.sample_shop import SAMPLE_LINES, start_with_sample

FOLDER = Path(__file__).parents[2] / "docs" / "images"


def _save(page: Page, name: str) -> None:
    """Save the page in both themes."""
    page.mouse.move(0, 0)
    for theme, suffix in (("light", ""), ("dark", "-dark")):
        page.emulate_media(color_scheme=theme)
        picture = Image.open(BytesIO(page.screenshot()))
        picture.save(FOLDER / f"{name}{suffix}.webp", quality=88, method=6)


def _place_order(shopper: Page) -> None:
    open_guest_checkout(shopper, {"sample-mug-sage": 2, "sample-teapot": 1})
    fill_address(shopper, BERLIN)
    shopper.locator("#confirm").click()
    expect(shopper.locator(".receipt")).to_be_visible()
    shopper.close()


def _save_order(page: Page) -> None:
    size = page.viewport_size
    assert size is not None
    page.set_viewport_size({"width": size["width"], "height": 752})
    page.goto("/operator#orders")
    page.locator("tr[data-order]").get_by_role("link").click()
    expect(page.get_by_text("Stoneware mug").first).to_be_visible()
    page.wait_for_load_state("networkidle")
    _save(page, "owner")
    page.set_viewport_size(size)


def main() -> None:
    with (
        tempfile.TemporaryDirectory() as temporary,
        temporary_cluster(Path(temporary) / "cluster", console=True) as cluster,
        sync_playwright() as playwright,
    ):
        cluster.warnings.append(SAMPLE_LINES)
        start_with_sample(cluster)
        browsers = Browsers(
            launch(playwright), f"http://127.0.0.1:{cluster.console_port}"
        )
        page = browsers.page(height=1400)
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            log_in_operator(page, shop)

        shopper = browsers.page(height=912)
        shopper.goto("/", wait_until="networkidle")
        _save(shopper, "shop")
        shopper.close()
        _place_order(browsers.page())
        _save_order(page)

        with cluster.operator() as operator:  # The crowd orders without any details.
            cleared = {name: [] for name in ("ask", *SAMPLE_SETTINGS)}
            cleared |= {"payment": "none"}
            operator.call("change_settings", {"expected_version": 1, **cleared})
        page.goto("/operator#overview")
        wait_until_loaded(page)
        with cluster.crowd(8) as crowd:
            crowd.wait_for_progress()
            run_command(page, "Kill", "s1r0")
            page.locator(
                '.node[aria-label*="leader of s1"]:not([data-replica=s1r0])'
            ).wait_for()
            page.locator(".toast").wait_for(state="hidden")
            _save(page, "cluster")
        browsers.close()


if __name__ == "__main__":
    main()
