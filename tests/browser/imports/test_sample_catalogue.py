"""The sample catalogue, from the operator's page and from the command line."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import Browsers, ShopHelper, violations
from tests.browser.operator_page import dialog, open_page, open_view


def test_one_click_loads_it(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "")
    notice = page.get_by_role("region", name="Sample catalogue")
    expect(notice).to_contain_text("replaces any demo products")
    assert violations(page) == []
    notice.get_by_role("button", name="Load sample catalogue").click()
    notice.get_by_role("link", name="View shop").wait_for()

    shopper = browsers.page()
    shopper.goto("/")
    expect(shopper.locator(".item img")).to_have_count(16)
    expect(shopper.locator(".item img").first).to_have_js_property("complete", True)

    shop.put_item("mug", "Mug")
    open_view(page, "Products")
    notice.get_by_role("button", name="Remove samples").click()
    dialog(page, "Remove the sample").get_by_role("button", name="Remove").click()
    notice.wait_for(state="hidden")
    items = shop.operator.call("get_inventory")["items"]
    assert [item["id"] for item in items] == ["mug"]


@pytest.mark.engines("replicas", "postgresql")
def test_command(shop: ShopHelper) -> None:
    for options, output in (
        ((), "added 20 sample items (counting variants), which replace the demo items"),
        ((), "the sample catalogue is already loaded"),
        (("--remove",), "removed 20 sample items"),
    ):
        result = shop.cluster.tool("sample", *options)
        assert (result.returncode, result.stderr) == (0, "")
        assert result.stdout.startswith(output)
