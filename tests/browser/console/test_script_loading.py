"""The operator's page loads its scripts and styles as bundles."""

from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.operator_page import SHOP_VIEWS, open_page, wait_until_loaded

LOADED = """() => performance.getEntriesByType("resource")
  .map(({ name }) => name.split("/").slice(5).join("/"))
  .filter((path) => /^(js|css|generated)\\//.test(path))"""


def test_all_views_need_three_files(browsers: Browsers, shop: ShopHelper) -> None:
    """No view loads a script later, when an upgrade may have removed it."""
    page = open_page(browsers, shop)
    for view in SHOP_VIEWS:
        page.goto(f"/operator#{view}")
        wait_until_loaded(page)

    assert sorted(page.evaluate(LOADED)) == [
        "css/operator_bundle.css",
        "js/lib/theme_early.js",
        "js/operator/bundle.js",
    ]
