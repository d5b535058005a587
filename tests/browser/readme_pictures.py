"""Retakes the pictures in ``docs/images``, on a cluster of its own."""

from __future__ import annotations

import tempfile
from io import BytesIO
from pathlib import Path

from PIL import Image
from playwright.sync_api import Page, sync_playwright

from cartnet.shop.settings.sample import SAMPLE_SETTINGS
from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.conftest import launch
from tests.browser.operator_page import log_in_operator, run_command, wait_until_loaded
from tests.system.clusters import temporary_cluster

FOLDER = Path(__file__).parents[2] / "docs" / "images"


def _save(page: Page, name: str) -> None:
    """Save the page in both themes."""
    page.mouse.move(0, 0)
    for theme, suffix in (("light", ""), ("dark", "-dark")):
        page.emulate_media(color_scheme=theme)
        picture = Image.open(BytesIO(page.screenshot()))
        picture.save(FOLDER / f"{name}{suffix}.webp", quality=88, method=6)


def main() -> None:
    with (
        tempfile.TemporaryDirectory() as temporary,
        temporary_cluster(Path(temporary) / "cluster", console=True) as cluster,
        sync_playwright() as playwright,
    ):
        cluster.start_all()
        cluster.wait_until_upgraded()
        browsers = Browsers(
            launch(playwright), f"http://127.0.0.1:{cluster.console_port}"
        )
        page = browsers.page(height=1400)
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            log_in_operator(page, shop)
            assert page.request.post("/api/v1/catalogue/sample?shop=true").ok

        shopper = browsers.page(height=1104)
        shopper.goto("/", wait_until="networkidle")
        _save(shopper, "shop")
        shopper.close()

        with cluster.operator() as operator:  # The crowd orders without any details.
            cleared = {name: [] for name in ("ask", *SAMPLE_SETTINGS)}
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
