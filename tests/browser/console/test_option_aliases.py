"""An owner merges spellings of options, and a customer's filters follow."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, expect

from tests.browser.browsers import Browsers, ShopHelper, open_browsers, violations
from tests.browser.operator_page import open_page
from tests.browser.settings_page import (
    GROUPS,
    change,
    click,
    expect_error,
    field,
    fill,
    save,
    saved,
)
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("aliases") / "cluster"
    with temporary_cluster(folder, GROUPS, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def test_merging_and_undoing(browsers: Browsers, shop: ShopHelper) -> None:
    browsers.allow_error("400")
    for name, options in {
        "Cap": {"Color": "Gray", "Size": "4-5yrs"},
        "Hat": {"Colour": "Grey", "Size": "4-5 years"},
        "Tie": {"Colour": "Ash"},
    }.items():
        shop.put_item(name, name, group=name, options=options)
    change(shop, filter_options=["Colour", "Size"])
    customer = browsers.page()

    def expect_products(*names: str) -> None:
        def is_listed() -> bool:
            customer.goto("/products?options=Colour:Grey")
            text = customer.get_by_role("main").inner_html()
            return [n for n in ("Cap", "Hat", "Tie") if f"/items/{n}" in text] == [
                *names
            ]

        eventually(is_listed, f"a list of {names}")

    expect_products("Hat")
    page = open_page(browsers, shop, "settings?show=filters")
    click(page, "Merge: “Color” looks like “Colour”")
    save(page)
    click(page, "Merge: Colour: “Grey” looks like “Gray”")
    click(page, "Merge by hand")
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("The search goes by each product's own words.")
    field(dialog, "What to merge").select_option("Colour")
    fill(dialog, {"Spelling": "Ash", "Show it as": "ASH"})
    click(dialog, "Merge")
    expect_error(field(dialog, "Show it as"), "Enter another spelling.")
    fill(dialog, {"Show it as": "Gray"})
    click(dialog, "Merge")
    save(page)
    expect_products("Cap", "Hat", "Tie")
    assert violations(page) == []

    click(page, "Merge by hand")
    fill(dialog, {"Spelling": "Size:S", "Show it as": "Small"})
    click(dialog, "Merge")
    click(page, "Save")
    expect(page.get_by_role("group", name="Merged")).to_contain_text("have no colon")
    click(page, "Undo: “Size:S” is shown as “Small”")
    click(page, "Undo: “Color” is shown as “Colour”")
    save(page)
    expect(page.get_by_text("“Color” looks like “Colour”")).to_be_visible()
    assert len(saved(shop)["option_aliases"]) == 2
    expect_products("Hat", "Tie")
