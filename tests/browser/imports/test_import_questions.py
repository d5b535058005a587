"""The questions that an import asks, on the page and on the command line."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.browser.browsers import ShopHelper, open_browsers, violations
from tests.browser.operator_page import open_page
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

MEDUSA = """\
Product Handle,Product Title,Product Status,Variant SKU,Variant Price {},\
Variant Price USD
ink,Ink,published,{}-ink,8,9
wax,Wax,draft,{}-wax,6,7
"""


@pytest.fixture(scope="module")
def euro_shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("currency") / "cluster"
    groups = {"lb": 1, "s1": 1, "it": 1}
    extra = "[shop]\ncurrency = EUR\n"
    with temporary_cluster(folder, groups, console=True, extra=extra) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


def product_row(page: Page, name: str) -> Locator:
    table = page.get_by_role("table", name="Products in the file")
    return table.get_by_role("row", name=name)


def test_page_asks_before_using_another_currency(
    chromium: Browser, euro_shop: ShopHelper
) -> None:
    content = MEDUSA.format("DKK", "page", "page").encode()
    with open_browsers(chromium, euro_shop.cluster) as browsers:
        page = open_page(browsers, euro_shop, "import")
        page.locator("#view input[type=file]").first.set_input_files(
            {"name": "products.csv", "mimeType": "text/csv", "buffer": content}
        )
        expect(page.get_by_role("alert").last).to_contain_text("the shop sells in EUR")

        page.get_by_role("button", name="Use these amounts unconverted").click()

        expect(page.get_by_text("Hidden from customers: page-wax")).to_be_visible()
        expect(product_row(page, "Wax")).to_contain_text("Hidden")
        expect(product_row(page, "Ink")).not_to_contain_text("Hidden")
        assert violations(page) == []
        page.get_by_role("button", name="Import 2 items").click()
        expect(page.get_by_role("link", name="View products")).to_be_visible()
    assert euro_shop.price("page-ink") == 900


@pytest.mark.parametrize("route", ["balancer", "console"])
def test_command_line_uses_the_shops_currency(
    route: str, euro_shop: ShopHelper
) -> None:
    cluster = euro_shop.cluster
    (cluster.folder / "products.csv").write_text(MEDUSA.format("EUR", route, route))
    url = ["--url", f"http://127.0.0.1:{cluster.console_port}"]

    done = cluster.tool(
        "import-catalog", *(url if route == "console" else []), "products.csv"
    )

    assert (done.returncode, done.stderr) == (0, "")
    assert f"Hidden from customers: {route}-wax" in done.stdout
    items = euro_shop.operator.call("get_inventory")["items"]
    for_sale = {item["id"]: item["price"] for item in items if not item.get("hidden")}
    assert for_sale[f"{route}-ink"] == 800
    assert f"{route}-wax" not in for_sale


def test_page_asks_whether_prices_are_in_cents(
    chromium: Browser, euro_shop: ShopHelper
) -> None:
    """A list titled ``price`` cannot be imported until the user answers."""
    content = b"id,name,price\nx1,Thing,50\nx2,Other,70\n"
    with open_browsers(chromium, euro_shop.cluster) as browsers:
        page = open_page(browsers, euro_shop, "import")
        page.locator("#view input[type=file]").first.set_input_files(
            {"name": "products.csv", "mimeType": "text/csv", "buffer": content}
        )
        expect(page.get_by_text("In whole amounts, x1 costs 50.00.")).to_be_visible()
        expect(page.get_by_text("In cents, x1 costs 0.50.")).to_be_visible()
        expect(page.get_by_role("button", name="Import 2 items")).to_have_count(0)
        answer = page.get_by_role("button", name="They are whole amounts")

        answer.click()

        expect(product_row(page, "Thing")).to_contain_text("50.00")
        page.get_by_role("button", name="Import 2 items").click()
        expect(page.get_by_role("link", name="View products")).to_be_visible()
    assert (euro_shop.price("x1"), euro_shop.price("x2")) == (5000, 7000)


def test_unit_is_not_remembered_for_another_file(
    chromium: Browser, euro_shop: ShopHelper
) -> None:
    with open_browsers(chromium, euro_shop.cluster) as browsers:
        page = open_page(browsers, euro_shop, "import")

        def choose(name: str, title: str, price: str) -> None:
            content = f"SKU,Name,{title},Weight (kg)\nu1,{name},{price},2\n".encode()
            page.locator("#view input[type=file]").first.set_input_files(
                {"name": f"{name}.csv", "mimeType": "text/csv", "buffer": content}
            )

        choose("Bowl", "price", "1850")
        page.get_by_role("button", name="They are cents").click()
        expect(product_row(page, "Bowl")).to_contain_text("€18.50")

        choose("Plate", "Price", "18")
        expect(product_row(page, "Plate")).to_contain_text("€18.00")
        choose("Dish", "price", "1850")
        page.get_by_role("button", name="They are whole amounts").click()
        expect(product_row(page, "Dish")).to_contain_text("€1,850.00")
        choose("Cup", "price", "1850")
        page.get_by_role("button", name="They are cents").click()
        expect(product_row(page, "Cup")).to_contain_text("€18.50")
        choose("Jar", "price", "30.50")
        expect(product_row(page, "Jar")).to_contain_text("€30.50")
        weight = page.get_by_label("Column D, Weight (kg)").locator("option:checked")
        expect(weight).to_have_text("Weight")


def test_page_asks_for_the_name_column(
    chromium: Browser, euro_shop: ShopHelper
) -> None:
    """One row that happens to match a product does not make the file an update."""
    known = {"item": "w1", "name": "Soap", "price": 100, "stock": 1}
    euro_shop.operator.call("put_item", known)
    rows = "Rosé;Wine;3.50;w1\nCafé;Pantry;4.50;w2\nThé;Pantry;5.50;w3\n"
    content = f"Xyz;category;price;sku\n{rows}".encode("cp1252")
    with open_browsers(chromium, euro_shop.cluster) as browsers:
        page = open_page(browsers, euro_shop, "import")
        page.locator("#view input[type=file]").first.set_input_files(
            {"name": "products.csv", "mimeType": "text/csv", "buffer": content}
        )
        expect(page.get_by_role("alert").last).to_contain_text(
            "Choose which column contains the name."
        )
        expect(page.get_by_role("button", name="Skip these rows")).to_have_count(0)
        assert violations(page) == []

        page.get_by_label("Column A, Xyz").select_option(label="Name")
        page.get_by_label("Encoding").select_option(
            label="Windows-1252 (Western European)"
        )

        expect(product_row(page, "Café")).to_contain_text("Category: Pantry")
        expect(page.get_by_text("start with 0: w2 (Café), w3 (Thé)")).to_be_visible()


BAD_ROWS = """\
Handle,Title,Variant SKU,Variant Price,Variant Compare At Price
jug,Jug,{0}-jug,12.00,24.00
cup,Cup,{0}-cup,cheap,
"""


def test_page_skips_bad_rows_with_one_click(
    chromium: Browser, euro_shop: ShopHelper
) -> None:
    content = BAD_ROWS.format("page").encode()
    with open_browsers(chromium, euro_shop.cluster) as browsers:
        page = open_page(browsers, euro_shop, "import")
        page.locator("#view input[type=file]").first.set_input_files(
            {"name": "products.csv", "mimeType": "text/csv", "buffer": content}
        )
        expect(page.get_by_role("alert").last).to_contain_text(
            '"cheap" is not a number'
        )

        page.get_by_role("button", name="Skip this row").click()

        expect(page.get_by_text("1 row with errors will be skipped")).to_be_visible()
        expect(page.get_by_text("gives their sale no end: page-jug")).to_be_visible()
        assert violations(page) == []
        page.get_by_role("button", name="Import 1 item").click()
        expect(page.get_by_text("1 row with errors not imported")).to_be_visible()
    assert euro_shop.price("page-jug") == 1200


def test_command_line_skips_bad_rows(euro_shop: ShopHelper) -> None:
    cluster = euro_shop.cluster
    (cluster.folder / "bad.csv").write_text(BAD_ROWS.format("command"))

    refused = cluster.tool("import-catalog", "bad.csv")
    done = cluster.tool("import-catalog", "--skip-bad-rows", "bad.csv")

    assert refused.returncode == 1
    assert "import the file with --skip-bad-rows\n" in refused.stderr
    assert (done.returncode, done.stderr) == (0, "")
    assert 'skipped row 3, Variant Price: "cheap" is not a number' in done.stdout
    assert euro_shop.price("command-jug") == 1200
